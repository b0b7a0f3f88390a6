package gapcases

import (
	"cmp"
	"fmt"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
)

// clients has gap 10. A client asks one server after another, in any order.
var clients = []Table{{
	Gap: 10, You: "You ask %s.",
	Rows: []Row{
		{"There are 3 servers. S0 has not answered.", "every server", state{of: 3}, 0},
		{"There are 3 servers. S2, the last one, has not answered.", "every server", state{of: 3}, 2},
		{"There are 4 servers. S1 has not answered.", "every server", state{of: 4}, 1},
		{"There are 5 servers. S3 has not answered.", "every server", state{of: 5}, 3},
	},
	ask: func(p *program, has state, gets any) string {
		clerk := server{value: p.service("MakeClerk").Call([]reflect.Value{reflect.ValueOf(ends(has.of, silent))})[0]}
		asked, leader := map[int]bool{}, clerk.variable("leader")
		put(leader, reflect.ValueOf(gets))
		const often = 200 // also enough for a client that chooses by chance
		for range often {
			clerk.call("next")
			n := int(leader.Int())
			if n < 0 || n >= has.of {
				return fmt.Sprintf("S%d, which does not exist", n)
			}
			asked[n] = true
		}
		if len(asked) == has.of {
			return "every server"
		}
		var names []string
		for _, n := range slices.Sorted(maps.Keys(asked)) {
			names = append(names, nameOf(n))
		}
		return "only " + strings.Join(names, " and ")
	},
}}

// op is a command in the log of the service.
type op struct {
	Id, Client       int64
	Number           int
	Kind, Key, Value string
}

// read reads x. Its number is no new one, so gap 12 does not matter.
func read(id, client int64) op { return op{Id: id, Client: client, Number: 1, Kind: "Get", Key: "x"} }

// write appends 2 to x.
func write(number int) op { return op{Client: 3, Number: number, Kind: "Append", Key: "x", Value: "2"} }

// waiting has the ops for which requests wait, and one op that is carried out.
type waiting struct {
	ids []int64
	op  op
}

// service has the gaps 11 to 15.
var service = []Table{
	{
		Gap: 11, You: "Then %s.", Needs: []int{12}, maps: true,
		Rows: []Row{
			{"A request waits for op 7. Op 7 is carried out: it reads x, which is 1.", "op 7 gets 1",
				state{}, waiting{[]int64{7}, read(7, 3)}},
			{"Nobody waits at this server. Op 7 is carried out.", "nobody gets an answer", state{}, waiting{nil, read(7, 3)}},
			{"A request waits for op 7. Op 8 is carried out.", "nobody gets an answer",
				state{}, waiting{[]int64{7}, read(8, 3)}},
			{"Two requests wait, for op 7 and op 8. Op 8 is carried out.", "op 8 gets 1",
				state{}, waiting{[]int64{7, 8}, read(8, 3)}},
			{"A request waits for op 7. Op 8 is carried out, of client 7.", "nobody gets an answer",
				state{}, waiting{[]int64{7}, read(8, 7)}},
		},
		ask: func(p *program, _ state, gets any) string {
			kv, requests := p.startService(-1, silent), map[int64]chan string{}
			for _, id := range gets.(waiting).ids {
				requests[id] = make(chan string, 1)
			}
			*variable[map[int64]chan string](kv, "waiting") = maps.Clone(requests)
			kv.carryOut(gets.(waiting).op)
			text := ""
			for _, id := range gets.(waiting).ids {
				select {
				case value := <-requests[id]:
					text += fmt.Sprintf(" and op %d gets %s", id, value)
				default:
				}
			}
			if text == "" {
				return "nobody gets an answer"
			}
			return strings.TrimPrefix(text, " and ")
		},
	},
	{
		Gap: 12, You: "Then x is %s.", Needs: []int{11},
		Rows: []Row{
			{"x is 1. The last write of client 3 was number 5. Its number 6 comes: append 2.", "12", state{}, []op{write(6)}},
			{"x is 1. Number 5 of client 3 comes again: append 2.", "1", state{}, []op{write(5)}},
			{"x is 1. Number 4 of client 3 comes late: append 2.", "1", state{}, []op{write(4)}},
			{"x is 1. Number 6 is in the log twice: append 2.", "12", state{}, []op{write(6), write(6)}},
			{"x is 1. Number 6 of client 3 comes: put 2.", "2",
				state{}, []op{{Client: 3, Number: 6, Kind: "Put", Key: "x", Value: "2"}}},
			{"x is 1. The numbers 6 and 7 come: append 2, twice.", "122", state{}, []op{write(6), write(7)}},
			{"x is 1. The client has read something as number 6. Now number 7 is in the log twice: append 2.", "12",
				state{}, []op{write(7), write(7)}},
			{"x is 1. Number 6 only reads x.", "1", state{}, []op{{Client: 3, Number: 6, Kind: "Get", Key: "x"}}},
		},
		ask: func(p *program, _ state, gets any) string {
			kv := p.startService(-1, silent)
			for _, op := range gets.([]op) {
				// Also where nobody is answered, because of gap 11, the write has an effect.
				go kv.carryOut(op)
				synctest.Wait()
			}
			return (*variable[map[string]string](kv, "data"))["x"]
		},
	},
	{
		Gap: 13, You: "You answer %s.", Needs: []int{11, 14},
		Rows: []Row{
			{"You lead, and x is 1. A client reads x.", "1", state{role: leader}, obedient},
			{"You do not lead. A client reads x.", "that it should ask another server", state{}, silent},
			{"You lead, and have x=1. You are cut off, and cannot know whether another leader has changed x. A client reads x.",
				"nothing", state{role: leader}, silent},
			{"You lead, and have x=1. Then you learn that the others follow a new leader. A client reads x.",
				"that it should ask another server", state{role: leader}, following},
		},
		ask: func(p *program, has state, gets any) string {
			return p.asked(has, gets.(answering), "Get", struct {
				Key    string
				Client int64
				Number int
			}{"x", 3, 6})
		},
	},
	{
		Gap: 14, You: "You answer %s.", Needs: []int{11},
		Rows: []Row{
			{"You lead. A client writes, and a majority has the write at once.", "that it is done",
				state{role: leader}, obedient},
			{"You lead. A client writes, and a majority has the write after 0.2 s.", "that it is done",
				state{role: leader}, slow},
			{"You lead. A client writes, and then you learn that the others follow a new leader.",
				"that it should ask another server", state{role: leader}, following},
			{"You lead term 4. A client writes. You lose your office, and get it back in term 9.",
				"that it should ask another server", state{role: leader, currentTerm: 9}, silent},
		},
		ask: func(p *program, has state, gets any) string {
			return p.asked(has, gets.(answering), "PutAppend", struct {
				Key, Value, Op string
				Client         int64
				Number         int
			}{"x", "2", "Put", 3, 6})
		},
	},
	{
		Gap: 15, You: "You take %s.", Needs: []int{11},
		Rows: []Row{
			{"maxraftstate is 100, and Raft's state has 300 bytes. Op 3 was carried out.", "a snapshot up to op 3",
				state{}, size{100, 300}},
			{"maxraftstate is 100, and Raft's state has 100 bytes. Op 3 was carried out.", "a snapshot up to op 3",
				state{}, size{100, 100}},
			{"maxraftstate is 100, and Raft's state has 99 bytes. Op 3 was carried out.", "no snapshot", state{}, size{100, 99}},
			{"maxraftstate is -1, and Raft's state has 300 bytes. Op 3 was carried out.", "no snapshot", state{}, size{-1, 300}},
		},
		ask: func(p *program, _ state, gets any) string {
			kv := p.startService(gets.(size).limit, silent)
			rf := kv.raft()
			rf.become(state{currentTerm: 4, votedFor: nobody, log: []int{0, 1, 1, 1, 1}, commitIndex: 4})
			kv.persister.Save(make([]byte, gets.(size).state), nil)
			messages := kv.variable("applyCh")
			msg := reflect.New(messages.Type().Elem()).Elem()
			fill(msg, struct{ CommandIndex int }{3})
			field(msg, "CommandValid").SetBool(true)
			field(msg, "Command").Set(kv.op(write(6)))
			messages.Send(msg)
			synctest.Wait()
			rf.Lock()
			defer rf.Unlock()
			switch n := rf.number("snapshotIndex"); {
			case n == 0:
				return "no snapshot"
			case kv.persister.SnapshotSize() == 0:
				return "an empty snapshot"
			default:
				return fmt.Sprintf("a snapshot up to op %d", n)
			}
		},
	},
}

// size is a limit for the size of Raft's state, and the size.
type size struct{ limit, state int }

// service returns a function of the student's service.
func (p *program) service(name string) reflect.Value { return reflect.ValueOf(p.find(name)) }

// find returns a function of a package below that of the Raft.
func (p *program) find(name string) any {
	in := func(f any) string { return runtime.FuncForPC(reflect.ValueOf(f).Pointer()).Name() }
	raft, _, _ := strings.Cut(in(p.make), ".Make")
	for _, f := range functions {
		if f.name == name && strings.HasPrefix(in(f.value), raft+"/") {
			return f.value
		}
	}
	panic(Missing(name))
}

// startService starts a server of the service, in which x is 1 and the last write of client 3 had the number 5.
func (p *program) startService(maxraftstate int, answer answering) server {
	start, persister := p.service("StartKVServer"), tester.MakePersister()
	if t := start.Type(); t.NumIn() != 4 || t.In(0) != reflect.TypeFor[[]*labrpc.ClientEnd]() ||
		t.In(2) != reflect.TypeFor[*tester.Persister]() {
		panic(Missing("StartKVServer"))
	}
	kv := serverOf(start.Call([]reflect.Value{reflect.ValueOf(ends(3, answer)), reflect.ValueOf(2),
		reflect.ValueOf(persister), reflect.ValueOf(maxraftstate)})[0], persister)
	kv.Lock()
	defer kv.Unlock()
	*variable[map[string]string](kv, "data") = map[string]string{"x": "1"}
	*variable[map[int64]int](kv, "last") = map[int64]int{3: 5}
	return kv
}

// raft returns the Raft below a server of the service.
func (s server) raft() server { return serverOf(s.variable("rf"), s.persister) }

// op returns a command of ours as one of the student's.
func (s server) op(from op) reflect.Value {
	to := reflect.New(s.function("apply", 1).Type().In(1)).Elem()
	fill(to, from)
	return to
}

func (s server) carryOut(op op) { s.function("apply", 1).Call([]reflect.Value{s.value, s.op(op)}) }

// asked lets a client ask a server of the service, and says what it answers. The server leads term 4, unless has is a
// follower. If has is a leader of a later term, the server becomes that while the client waits.
func (p *program) asked(has state, answer answering, method string, args any) string {
	kv := p.startService(-1, answer)
	rf := kv.raft()
	if has.role == leader {
		rf.become(state{role: leader, currentTerm: 4, votedFor: 2, log: []int{0}, matchIndex: []int{0, 0, 0}})
		put(rf.variable("nextIndex"), reflect.ValueOf([]int{1, 1, 1}))
		rf.variable("awaiting").Set(reflect.ValueOf(make([]bool, 3)))
	}
	text := make(chan string, 1)
	go func() {
		reply := kv.request(method, args)
		switch err := field(reply, "Err").String(); {
		case err == "ErrWrongLeader":
			text <- "that it should ask another server"
		case !reply.FieldByName("Value").IsValid():
			text <- "that it is done"
		default:
			text <- cmp.Or(reply.FieldByName("Value").String(), "with an empty text")
		}
	}()
	synctest.Wait()
	if has.currentTerm > 0 {
		rf.Lock()
		put(rf.variable("currentTerm"), reflect.ValueOf(has.currentTerm))
		rf.Unlock()
	}
	defer rf.end()
	select {
	case is := <-text:
		return is
	case <-time.After(time.Second):
		return "nothing"
	}
}
