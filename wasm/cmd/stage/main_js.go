// Command stage is the Worker program of the lessons page. It exposes package raft/stage to
// www/src/simulator/stage.worker.ts.
package main

import (
	"fmt"
	"syscall/js"

	"tabraft/raft/stage"
)

// main exports one function, stage(verb, at, text), which calls stage.Story.Call and returns JSON.
func main() {
	story := stage.NewStory()
	js.Global().Set("stage", js.FuncOf(func(_ js.Value, args []js.Value) (reply any) {
		defer func() {
			if r := recover(); r != nil {
				reply = stage.Failure(fmt.Sprint(r)) // an unrecovered panic would end the program
			}
		}()
		return story.Call(args[0].String(), args[1].Float(), args[2].String())
	}))
	select {}
}
