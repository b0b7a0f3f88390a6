package runner

import (
	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/suite"
)

// An Request tells the program under GOOS=js or GOOS=wasip1 what to do: see served_wasip1.go for the
// latter. Before a page's Worker starts the program,
// it sets
//
//	globalThis.tabraftLab = { order: JSON of an Order, get now() {...}, tell(kind, json) {...} }
//
// now is the real time in milliseconds. The program reads the order, calls tell for each event, and
// ends. It does not wait for messages, so that a run depends only on its seed. It does not touch
// other parts of the page. These are the kinds of events and their JSON:
//
//	begin    {"test", "seed"}   a test begins
//	result   Told               it has ended
//	crash    Explained          answer to Explain
//	rows     []rows.Answers     answer to Rows
//	short    []suite.Short      answer to Shorten
//	exam     []exam.Question    answer to Exam
//	tried    a number           how many runs that has taken so far
//	refused  a string           why the order cannot be carried out
type Request struct {
	// Test names the test to run, Seed is its seed.
	Test string `json:"test,omitempty"`
	Seed uint64 `json:"seed,omitempty,string"`
	// Mode says which checks end the run.
	Mode suite.Mode `json:"mode,omitempty"`
	// Real runs a course's own test in real time: see package checkout/probe.
	Real bool `json:"real,omitempty"`
	// Changes are messages of that run that come later, or never. Calls have the numbers of the run.
	Changes []labrpc.Change `json:"changes,omitempty"`
	// Shorten, if not empty, is a broken rule. Short runs are looked for that break it, and no test is run.
	Shorten rules.Rule `json:"shorten,omitempty"`
	// Replay is the command that repeats the run. It is for the report.
	Replay string `json:"replay,omitempty"`
	// Lines is set to find the line that broke a rule. The run can differ from the run without
	// Lines: see suite.Options.
	Lines bool `json:"lines,omitempty"`
	// Story is set to get the story of a run that passes.
	Story bool `json:"story,omitempty"`
	// Disclosure is how much the teacher lets students see. What it closes never leaves the program.
	Disclosure disclosure.Step `json:"tells,omitempty"`
	// Explain, if not empty, is the text that an earlier program wrote to its standard error before
	// it ended. Then no test is run.
	Explain string `json:"explain,omitempty"`
	// Gaps, if not empty, are gaps. Their rows are tried, and no test is run: see package gapcases.
	Gaps []int `json:"rows,omitempty"`
	// Exam is set to get questions about short runs. Seed chooses them.
	Exam bool `json:"exam,omitempty"`
	// Room, if set, makes the program a server of a room until it is stopped: see Seat.
	Room *Seat `json:"room,omitempty"`
}

// A Seat is the place of a server in a room. The program exchanges messages with the room through a
// MessagePort, which the Worker sets as tabraftLab.port. A message is an array that begins with a
// word:
//
//	to the program                    from the program
//	"begin", state, snapshot
//	"frame", seat, frame              "frame", seat, frame
//	"down", seat                      "digest", JSON of a room.Digest
//	"saved"                           "save", state, snapshot
//	"start", number, command          "answer", number, text, whether it is an error
//	"snapshot", number
//	"ask", number, operation
//
// States, snapshots and frames are Uint8Arrays. "begin" comes first. For the others, see package
// room. "saved" answers "save" when the state is durable. "answer" follows when the student's
// method has returned. An operation is the JSON of a room.Operation, and so is its answer.
type Seat struct {
	Seats int `json:"seats"`
	Me    int `json:"me"`
}

// Result is a result with its report as text.
type Result struct {
	suite.Result
	Line string `json:"line"` // its time and numbers, if it passed
	Text string `json:"text"`
}

// CrashReport says why a program ended.
type CrashReport struct {
	Found bool   `json:"found"`
	Text  string `json:"text"`
	// Code is the place in the student's code where the program ended, if there is one.
	Code *rules.Code `json:"code,omitempty"`
}
