//go:build !js

package runner

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
)

// connect reads two lines from the standard input: a random token, and the request. Each event is then a line
//
//	TOKEN KIND JSON
//
// in the file Request.Events or, under WASI, in the host's file /dev/events. So the student's code may close or replace
// its standard output, and nothing that it prints is mistaken for an event.
var connect = sync.OnceValues(func() (*Host, error) {
	in, h, events := bufio.NewReader(os.Stdin), &Host{}, os.Stdout
	token, _ := in.ReadString('\n') // if the token is missing, reading the request fails too
	err := json.NewDecoder(in).Decode(&h.Request)
	if err == nil && runtime.GOOS == "wasip1" {
		events, err = os.OpenFile("/dev/events", os.O_WRONLY, 0)
	} else if h.Events != 0 {
		events = os.NewFile(h.Events, "events")
	}
	h.send = func(kind string, value []byte) {
		fmt.Fprintf(events, "\n%s %s %s\n", strings.TrimSpace(token), kind, value)
	}
	return h, err
})
