package labrpc_test

import (
	"fmt"

	"tabraft/raft/lab/labrpc"
)

type Greeter struct{}

type Greeting struct{ Text string }

func (Greeter) Greet(name string, reply *Greeting) { reply.Text = "Good morning, " + name }

// A client end reaches a server until the end is disabled.
func Example() {
	network := labrpc.MakeNetwork()
	defer network.Cleanup()
	server := labrpc.MakeServer()
	server.AddService(labrpc.MakeService(Greeter{}))
	network.AddServer("server 1", server)
	end := network.MakeEnd("the way to server 1")
	network.Connect("the way to server 1", "server 1")

	for _, enabled := range []bool{true, false} {
		network.Enable("the way to server 1", enabled)
		var reply Greeting
		ok := end.Call("Greeter.Greet", "Diego", &reply)
		fmt.Println(ok, reply.Text)
	}
	// Output:
	// true Good morning, Diego
	// false
}
