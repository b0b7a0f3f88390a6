//go:build !js

// Command labfiles reads the files that a user uploads to the lab's page: see submission.ReadUpload. It runs in a
// Worker (www/src/lab/workspace/reader.worker.ts), sends one answer, and exits.
//
// In the Worker of www/src/lab/editor/language.worker.ts, it instead answers the editor's requests: see package
// language. Both jobs need Go's runtime and parser, so one program is a much smaller download than two.
package main

func main() {
	println("this program runs in a Worker of the lab's page: build it with GOOS=js GOARCH=wasm (make)")
}
