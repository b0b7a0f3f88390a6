//go:build !js

// Command labfiles reads what somebody brings to the lab's page: see submission.Bring. It runs in a
// Worker (www/src/lab/workspace/reader.worker.ts), gives one answer, and ends.
package main

func main() {
	println("this program runs in a Worker of the lab's page: build it with GOOS=js GOARCH=wasm (make)")
}
