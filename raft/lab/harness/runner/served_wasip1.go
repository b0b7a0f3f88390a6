package runner

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	_ "time/tzdata" // the sandbox has no time zones on its disk

	"tabraft/raft/lab/suite"
)

// Under GOOS=wasip1 the host writes two lines to the standard input: a seal, and the JSON of a
// Request. Each event is a line in the host's file /dev/events that begins with the seal:
//
//	SEAL KIND JSON
//
// So the student's code may close or replace its standard output. It can write to that file too, but does not know the
// seal, because this package is initialized first: see importPath in package grade.
var (
	seal, order = readOrder(os.Stdin)
	events, _   = os.OpenFile("/dev/events", os.O_WRONLY, 0) // without a host there are no events
)

func readOrder(from io.Reader) (seal, order string) {
	in := bufio.NewReader(from)
	seal, _ = in.ReadString('\n') // without a host both are empty
	order, _ = in.ReadString('\n')
	return strings.TrimSpace(seal), order
}

// served carries out the order of the host around the program. It returns false if there is none.
func served(makeRaft any, services []suite.Lab) bool {
	if seal == "" {
		return false
	}
	tell := func(kind string, news any) {
		text, err := json.Marshal(news)
		if err != nil {
			kind, text = "refused", []byte(`"a result cannot be written as JSON"`)
		}
		fmt.Fprintf(events, "\n%s %s %s\n", seal, kind, text)
	}
	var o Request
	err := json.Unmarshal([]byte(order), &o)
	if err == nil {
		err = runOrder(o, makeRaft, services, nil, tell)
	}
	if err != nil {
		tell("refused", err.Error())
	}
	return true
}
