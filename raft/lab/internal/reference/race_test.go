//go:build race

package reference

// With the race detector, skip the lab's tests that send the most commands, because they would take minutes.
func init() { *flagTests = "2A|2B|Persist|Figure82C|UnreliableAgree|2D" }
