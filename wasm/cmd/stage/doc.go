//go:build !js

package main

func main() {
	println("this program runs in a Worker of the page: build it with GOOS=js GOARCH=wasm (make)")
}
