//go:build race

package reference

// The race detector makes the tests with the most commands take minutes. Without it, all 28 run.
func init() { *flagTests = "2A|2B|Persist|Figure82C|UnreliableAgree|2D" }
