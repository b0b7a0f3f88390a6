//go:build !js

// Command labfiles reads the files that a user uploads to the lab's page: see submission.ReadUpload. It runs in a
// Worker (www/src/lab/workspace/reader.worker.ts), sends one answer, and exits.
package main

func main() {
	println("this program runs in a Worker of the lab's page: build it with GOOS=js GOARCH=wasm (make)")
}
