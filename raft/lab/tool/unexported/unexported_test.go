package unexported

import (
	"strings"
	"testing"

	"tabraft/raft/lab/harness/unsent"
)

const source = `package raft

import "time"

type Args struct {
	term     int
	inHelper int
	me       int
	sentAt   time.Time
	printed  string
}

type Reply struct {
	granted bool
	scratch int
	base
}

type base struct{ Term int }

type Request struct{ key string }

type Entry struct {
	cmd   any
	shown string
}

func (e Entry) String() string { return e.shown }

type Packed struct{ bits int }

func (p Packed) GobEncode() ([]byte, error) { return []byte{byte(p.bits)}, nil }

type Raft struct {
	me    int
	log   []Entry
	inbox chan *Request
}

func (rf *Raft) Vote(args *Args, reply *Reply) {
	DPrintf("%v", args.printed)
	reply.scratch = rf.me + rf.helper(args)
	reply.granted = args.term > reply.scratch
}

func (rf *Raft) helper(args *Args) int { return args.inHelper }

func (rf *Raft) Put(args *Request, reply *Reply) { rf.inbox <- args }

func (rf *Raft) serve() string { return (<-rf.inbox).key }

func (rf *Raft) onReply(args *Args, reply *Reply) any {
	if reply.granted && reply.Term > 0 && time.Since(args.sentAt) < time.Second {
		return rf.log[0].cmd
	}
	return nil
}

func (rf *Raft) restore() int {
	var saved struct{ vote int }
	return saved.vote
}
`

func TestOnlyAFieldThatItsReceiverReadsIsFound(t *testing.T) {
	sources := map[string]string{"mine/raft.go": source, "mine/raft_test.go": source, "other/notes.go": "not Go"}
	for _, c := range []struct {
		typeName, field string
		declaration     string // the start of the line that is found; "" for a harmless field
	}{
		{"raft.Args", "term", "term "},
		{"raft.Args", "inHelper", "inHelper "},
		{"raft.Reply", "granted", "granted "},
		{"raft.Reply", "base", "base"},
		{"raft.Entry", "cmd", "cmd "},
		{"raft.Request", "key", "type Request "},
		{"struct { vote int }", "vote", "var saved "},
		{"raft.Args", "me", ""},
		{"raft.Args", "sentAt", ""},
		{"raft.Args", "printed", ""},
		{"raft.Reply", "scratch", ""},
		{"raft.Entry", "shown", ""},
		{"raft.Packed", "bits", ""},
		{"sync.Mutex", "mu", ""},
	} {
		line := ""
		if found := Find(sources, []unsent.Field{{Type: c.typeName, Name: c.field}}); found != nil {
			line = strings.TrimSpace(strings.Split(sources[found.File], "\n")[found.Line-1])
		}
		if !strings.HasPrefix(line, c.declaration) || c.declaration == "" && line != "" {
			t.Errorf("%s of %s: found %q, want %q", c.field, c.typeName, line, c.declaration)
		}
	}
}
