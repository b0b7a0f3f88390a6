package main

import (
	"encoding/json"
	"syscall/js"

	"golang.org/x/tools/txtar"

	"tabraft/raft/lab/tool/submission"
	"tabraft/wasm/internal/browser"
)

func main() {
	if host := js.Global().Get("labLanguage"); host.Truthy() {
		serveLanguage(host)
	}
	host := js.Global().Get("labFiles")
	given := host.Get("files")
	var files []txtar.File
	for i := range given.Length() {
		f := given.Index(i)
		content := browser.Bytes(f.Get("content"), submission.MaxArchive)
		files = append(files, txtar.File{Name: f.Get("name").String(), Data: content})
	}
	a := answer{Files: []file{}, Notes: []string{}}
	if b, err := submission.ReadUpload(files); err != nil {
		a.Problem = err.Error()
	} else {
		for _, f := range b.Files {
			a.Files = append(a.Files, file{f.Name, string(f.Data)})
		}
		a.Whole, a.Gaps, a.Notes = b.Whole, b.Gaps, append(a.Notes, b.Notes...)
	}
	text, err := json.Marshal(a)
	if err != nil {
		panic(err) // an answer contains only strings and a bool
	}
	host.Call("answer", string(text))
}
