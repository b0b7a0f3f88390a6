package runner

import (
	"encoding/json"
	"syscall/js"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/suite"
)

// served carries out the order of the page around the program. It returns false if there is no
// page.
func served(makeRaft any, services []suite.Lab) bool {
	host := js.Global().Get("tabraftLab")
	if host.Type() != js.TypeObject {
		return false
	}
	tell := func(kind string, news any) {
		text, err := json.Marshal(news)
		if err != nil {
			kind, text = "refused", []byte(`"a result cannot be written as JSON"`)
		}
		host.Call("tell", kind, string(text))
	}
	var o Request
	if err := json.Unmarshal([]byte(host.Get("order").String()), &o); err != nil {
		tell("refused", err.Error())
		return true
	}
	if o.Explain != "" {
		crash, found := suite.ExplainCrash(o.Explain)
		e := CrashReport{Found: found}
		if found && o.Disclosure.Has(disclosure.Everything) {
			e.Text, e.Code = crash.String(), crash.Code
		} else if found {
			e.Text = "look at what it has printed"
		}
		tell("crash", e)
		return true
	}
	if len(o.Gaps) > 0 {
		var all []gapcases.Answers
		gapcases.Ask(makeRaft, func(a gapcases.Answers) {
			all = append(all, a)
			tell("rows", all)
		}, o.Gaps...)
		return true
	}
	if o.Shorten != "" && o.Disclosure.Has(disclosure.Everything) {
		tell("short", suite.Shortest(makeRaft, o.Shorten, func(tried int) { tell("tried", tried) }))
		return true
	}
	if o.Room != nil {
		tell("refused", sit(*o.Room, makeRaft, services, host.Get("port")).Error())
		return true
	}
	// A number is read without allocating memory. That would change the run: see suite.Options.Lines.
	clock := func() time.Duration { return time.Duration(host.Get("now").Float() * float64(time.Millisecond)) }
	if err := runOrder(o, makeRaft, services, clock, tell); err != nil {
		tell("refused", err.Error())
	}
	return true
}
