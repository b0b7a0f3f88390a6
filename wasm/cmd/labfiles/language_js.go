package main

import (
	"encoding/json"
	"syscall/js"

	"tabraft/raft/lab/tool/language"
)

// serveLanguage sets host.answer, which takes a language.Request and returns its answer, both as JSON. It never
// returns. After a panic, the page starts another Worker.
func serveLanguage(host js.Value) {
	var outlines map[string][]string
	decode(host.Get("outlines"), &outlines)
	workspace := language.New(outlines)
	// The callback does the work itself, because it never blocks and the Worker has nothing else to do.
	host.Set("answer", js.FuncOf(func(_ js.Value, args []js.Value) any {
		var request language.Request
		decode(args[0], &request)
		text, err := json.Marshal(workspace.Answer(request))
		if err != nil {
			panic(err) // answers contain only strings, numbers and bools
		}
		return string(text)
	}))
	select {}
}

// decode decodes JSON that the page or the site's build has written.
func decode(text js.Value, to any) {
	if err := json.Unmarshal([]byte(text.String()), to); err != nil {
		panic(err)
	}
}
