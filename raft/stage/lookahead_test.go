package stage

import (
	"fmt"
	"testing"
)

// BenchmarkAction measures one action of the page, after a few others and after many. In "dead end" the lookahead runs
// to its limit. GOOS=js GOARCH=wasm gives the times of a browser.
func BenchmarkAction(b *testing.B) {
	for _, c := range []struct{ name, move string }{{"on the path", "read 5"}, {"dead end", "cut 5"}} {
		for _, earlier := range []int{20, 200} {
			b.Run(fmt.Sprintf("%s after %d", c.name, earlier), func(b *testing.B) {
				s := NewStory()
				s.Call("lesson", 3, "")
				run := func(command string) { s.Call("run", float64(s.at)/1e6, command) }
				for i := range earlier {
					run([]string{"crash 5", "propose leader x=1", "restart 5", "read 2"}[i%4])
					run("play 100ms")
				}
				for _, command := range []string{c.move, "crash leader", "play 1s"} {
					run(command)
				}
				for b.Loop() {
					run("bug run-twice off") // an action that changes nothing
				}
			})
		}
	}
}
