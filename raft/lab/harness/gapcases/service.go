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

// clients holds the cases of gap 10. Any order of retries is accepted if it reaches every server.
var clients = []Table{{
	Gap: 10,
	Rows: []Row{
		{"S0 does not answer. Which of the 3 servers do your retries reach?", "S0, S1, S2", state{size: 3}, 0},
		{"S2, the last of 3 servers, does not answer. Which servers do your retries reach?",
			"S0, S1, S2", state{size: 3}, 2},
		{"S1 does not answer. Which of the 4 servers do your retries reach?", "S0, S1, S2, S3", state{size: 4}, 1},
		{"S3 does not answer. Which of the 5 servers do your retries reach?", "S0, S1, S2, S3, S4", state{size: 5}, 3},
	},
	run: func(p *program, given state, input any) string {
		servers := reflect.ValueOf(ends(given.size, silent))
		clerk := server{value: p.serviceFunc("MakeClerk").Call([]reflect.Value{servers})[0]}
		asked, leader := map[int]bool{}, clerk.variable("leader")
		setValue(leader, reflect.ValueOf(input))
		const often = 200 // enough even for a client that chooses at random
		for range often {
			clerk.call("next")
			n := int(leader.Int())
			if n < 0 || n >= given.size {
				return fmt.Sprintf("S%d, which does not exist", n)
			}
			asked[n] = true
		}
		var names []string
		for _, n := range slices.Sorted(maps.Keys(asked)) {
			names = append(names, nameOf(n))
		}
		if len(asked) < given.size {
			return "only " + strings.Join(names, ", ")
		}
		return strings.Join(names, ", ")
	},
}}

// op is a command in the log of the service.
type op struct {
	Id, Client       int64
	Number           int
	Kind, Key, Value string
}

// read returns a Get of x, with a request number that is new, so that no answer to gap 12 takes it for a duplicate.
func read(id, client int64) op { return op{Id: id, Client: client, Number: 6, Kind: "Get", Key: "x"} }

// write returns a command that appends 2 to x.
func write(number int) op { return op{Client: 3, Number: number, Kind: "Append", Key: "x", Value: "2"} }

// put returns a command that sets x to 2.
func put(number int) op { return op{Client: 3, Number: number, Kind: "Put", Key: "x", Value: "2"} }

func (o op) withID(id int64) op {
	o.Id = id
	return o
}

// waiting is the input of a case for gap 11: the IDs of the operations that requests wait for, and the operation to
// apply.
type waiting struct {
	ids []int64
	op  op
}

// answered applies an operation while some requests wait, and describes the results that they get.
func (p *program) answered(given waiting) string {
	kv, requests := p.startService(-1, silent), map[int64]chan string{}
	for _, id := range given.ids {
		requests[id] = make(chan string, 1)
	}
	*variable[map[int64]chan string](kv, "waiting") = maps.Clone(requests)
	kv.apply(given.op)
	var results []string
	for _, id := range given.ids {
		select {
		case value := <-requests[id]:
			// A client ignores the result of a write. A read must get x, even if gap 12 has wrongly changed it.
			text := fmt.Sprintf("request %d", id)
			if given.op.Kind == "Get" && value != (*variable[map[string]string](kv, "data"))["x"] {
				text += fmt.Sprintf(", but it gets %q", value)
			}
			results = append(results, text)
		default:
		}
	}
	return cmp.Or(strings.Join(results, " and "), nobodyAnswered)
}

const nobodyAnswered = "nobody"

// Gaps 12 and 11 are in one function, in this order. A request that gets no result looks the same whether gap 12 has
// returned early or gap 11 has skipped it, so only the text of gap 12 can tell whose fault that is.
func (p *program) mayReturnEarly() bool { return strings.Contains(p.texts[12], "return") }

// asNewWrite returns the same case with an operation that no answer to gap 12 has a reason to skip.
func (w waiting) asNewWrite() waiting {
	w.op.Number, w.op.Kind, w.op.Value = 6, "Put", "1"
	return w
}

// reachesReply reports whether the code in gap 12 lets a request get a result when its operation is applied.
func (p *program) reachesReply(applied op) bool {
	applied.Id = 7
	given := waiting{[]int64{7}, applied}
	gets := func(given waiting) bool {
		result := make(chan string, 1)
		Go(func() { result <- p.answered(given) }) // a wrong answer to gap 11 may block
		synctest.Wait()
		return len(result) > 0 && <-result != nobodyAnswered
	}
	return !p.mayReturnEarly() || gets(given) || !gets(given.asNewWrite())
}

// service holds the cases of gaps 11 to 15.
var service = []Table{
	{
		Gap: 11, Question: "Who gets a result?", randomized: true,
		Rows: []Row{
			{"A request waits for operation 7, a read of x. You apply it.", "request 7",
				state{}, waiting{[]int64{7}, read(7, 3)}},
			{"A request waits for operation 7, a Put. You apply it.", "request 7",
				state{}, waiting{[]int64{7}, put(6).withID(7)}},
			{"A request waits for operation 7, an Append. You apply it.", "request 7",
				state{}, waiting{[]int64{7}, write(6).withID(7)}},
			{"A request waits for operation 7, which repeats an earlier write. You apply it.", "request 7",
				state{}, waiting{[]int64{7}, write(5).withID(7)}},
			{"No request waits at this server. You apply a read.", "nobody", state{}, waiting{nil, read(7, 3)}},
			{"No request waits at this server. You apply an Append.", "nobody",
				state{}, waiting{nil, write(6).withID(7)}},
			{"A request waits for operation 7. You apply operation 8.", "nobody",
				state{}, waiting{[]int64{7}, put(6).withID(8)}},
			{"Requests wait for operations 7 and 8. You apply 8.", "request 8",
				state{}, waiting{[]int64{7, 8}, read(8, 3)}},
			{"A request waits for operation 7. You apply operation 8, from client 7.", "nobody",
				state{}, waiting{[]int64{7}, read(8, 7)}},
		},
		run: func(p *program, _ state, input any) string {
			result := p.answered(input.(waiting))
			if result == nobodyAnswered && p.mayReturnEarly() {
				return p.answered(input.(waiting).asNewWrite())
			}
			return result
		},
	},
	{
		Gap: 12, Question: "x is 1, and this client's last write was number 5.",
		Rows: []Row{
			{"Write 6 appends 2. What is x?", "12", state{}, []op{write(6)}},
			{"Write 5, which appends 2, is retried. What is x?", "1", state{}, []op{write(5)}},
			{"Write 4, which appends 2, arrives late. What is x?", "1", state{}, []op{write(4)}},
			{"Write 6 appends 2, and is in the log twice. What is x?", "12", state{}, []op{write(6), write(6)}},
			{"Write 6 puts 2. What is x?", "2", state{}, []op{put(6)}},
			{"Write 5, which puts 2, is retried. What is x?", "1", state{}, []op{put(5)}},
			{"Write 6 puts 2, another client appends 2, and write 6 is in the log again. What is x?", "22",
				state{}, []op{put(6), {Client: 4, Number: 1, Kind: "Append", Key: "x", Value: "2"}, put(6)}},
			{"Writes 6 and 7 each append 2. What is x?", "122", state{}, []op{write(6), write(7)}},
			{"Number 6 was a read. Write 7 appends 2, and is in the log twice. What is x?", "12",
				state{}, []op{write(7), write(7)}},
			{"Write 5 is retried, and its request waits. Does it get a result?", "yes", state{}, write(5)},
			{"Number 6 reads x, and its request waits. Does it get a result?", "yes", state{}, read(0, 3)},
			{"Number 6 only reads x. What is x?", "1", state{}, []op{{Client: 3, Number: 6, Kind: "Get", Key: "x"}}},
		},
		run: func(p *program, _ state, input any) string {
			if applied, ok := input.(op); ok {
				return map[bool]string{true: "yes", false: "no: it waits forever"}[p.reachesReply(applied)]
			}
			kv := p.startService(-1, silent)
			for _, op := range input.([]op) {
				// A wrong answer to gap 11 may block after the write, most likely if no request waits.
				*variable[map[int64]chan string](kv, "waiting") = map[int64]chan string{op.Id: make(chan string, 1)}
				Go(func() { kv.apply(op) })
				synctest.Wait()
			}
			return (*variable[map[string]string](kv, "data"))["x"]
		},
	},
	{
		Gap: 13, Needs: []int{11, 12, 14},
		Rows: []Row{
			{"You are the leader, and x is 1. What does Get(x) return?", "1", state{role: leader}, agreeing},
			{"You are a follower. What does Get(x) return?", "ErrWrongLeader", state{}, silent},
			{"You are the leader but cut off, so x may have changed elsewhere. What does Get(x) return?",
				"no reply yet", state{role: leader}, silent},
			{"You believe you are the leader, but the others follow a new one. What does Get(x) return?",
				"ErrWrongLeader", state{role: leader}, inLaterTerm},
		},
		run: func(p *program, given state, input any) string {
			return p.reply(given, input.(peerBehavior), "Get", struct {
				Key    string
				Client int64
				Number int
			}{"x", 3, 6})
		},
	},
	{
		Gap: 14, Needs: []int{11, 12},
		Rows: []Row{
			{"You are the leader, and a Put commits at once. What do you reply?", "OK",
				state{role: leader}, agreeing},
			{"You are the leader, and a Put takes 0.2 s to commit. What do you reply?", "OK",
				state{role: leader}, slow},
			{"You start a Put, and then learn that there is a new leader. What do you reply?",
				"ErrWrongLeader", state{role: leader}, inLaterTerm},
			{"You start a Put in term 4, are deposed, and are reelected in term 9. What do you reply?",
				"ErrWrongLeader", state{role: leader, currentTerm: 9}, silent},
		},
		run: func(p *program, given state, input any) string {
			return p.reply(given, input.(peerBehavior), "PutAppend", struct {
				Key, Value, Op string
				Client         int64
				Number         int
			}{"x", "2", "Put", 3, 6})
		},
	},
	{
		Gap: 15, Question: "You have just applied entry 3.",
		Needs: []int{11},
		Rows: []Row{
			{"maxraftstate is 100 and Raft's state has 300 bytes. Do you take a snapshot?", "yes, up to entry 3",
				state{}, size{100, 300}},
			{"maxraftstate is 100 and Raft's state has 100 bytes. Do you take a snapshot?", "yes, up to entry 3",
				state{}, size{100, 100}},
			{"maxraftstate is 100 and Raft's state has 99 bytes. Do you take a snapshot?",
				"no", state{}, size{100, 99}},
			{"maxraftstate is -1 and Raft's state has 300 bytes. Do you take a snapshot?",
				"no", state{}, size{-1, 300}},
		},
		run: func(p *program, _ state, input any) string {
			kv := p.startService(input.(size).limit, silent)
			rf := kv.raft()
			rf.setState(state{currentTerm: 4, votedFor: nobody, log: []int{0, 1, 1, 1, 1}, commitIndex: 4})
			kv.persister.Save(make([]byte, input.(size).state), nil)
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
				return "no"
			case kv.persister.SnapshotSize() == 0:
				return "yes, but an empty one"
			default:
				return fmt.Sprintf("yes, up to entry %d", n)
			}
		},
	},
}

// size is the input of a case for gap 15: maxraftstate, and the actual size of Raft's state.
type size struct{ limit, state int }

// serviceFunc returns the function of the student's service with the given name.
func (p *program) serviceFunc(name string) reflect.Value { return reflect.ValueOf(p.find(name)) }

// find returns a registered function of the service on the program's Raft. That service is in a subpackage of the
// student's Raft, unless the textbook has taken that Raft's place.
func (p *program) find(name string) any {
	in := func(f any) string { return runtime.FuncForPC(reflect.ValueOf(f).Pointer()).Name() }
	raft, _, _ := strings.Cut(in(p.make), ".Make")
	for _, f := range functions {
		isOnRaft := strings.HasPrefix(in(f.value), raft+"/") || strings.HasSuffix(raft, "/textbook")
		if f.name == name && isOnRaft {
			return f.value
		}
	}
	panic(Missing(name))
}

// startService starts a server of the service, in which x is 1 and the last write of client 3 had the number 5.
func (p *program) startService(maxraftstate int, answer peerBehavior) server {
	start, persister := p.serviceFunc("StartKVServer"), tester.MakePersister()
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

// raft returns the Raft instance of a key/value server.
func (s server) raft() server { return serverOf(s.variable("rf"), s.persister) }

// op converts a command to the student's Op type.
func (s server) op(from op) reflect.Value {
	to := reflect.New(s.function("apply", 1).Type().In(1)).Elem()
	fill(to, from)
	return to
}

func (s server) apply(op op) { s.function("apply", 1).Call([]reflect.Value{s.value, s.op(op)}) }

// reply sends a client's request to a key/value server and describes the reply. A leader starts in term 4. If
// given.currentTerm is set, the server moves to that term while the request is waiting.
func (p *program) reply(given state, answer peerBehavior, method string, args any) string {
	kv := p.startService(-1, answer)
	rf := kv.raft()
	if given.role == leader {
		rf.setState(state{role: leader, currentTerm: 4, votedFor: 2, log: []int{0}, matchIndex: []int{0, 0, 0}})
		setValue(rf.variable("nextIndex"), reflect.ValueOf([]int{1, 1, 1}))
		rf.variable("awaiting").Set(reflect.ValueOf(make([]bool, 3)))
	}
	text := make(chan string, 1)
	Go(func() {
		reply := kv.request(method, args)
		switch err := field(reply, "Err").String(); {
		case err == "ErrWrongLeader":
			text <- "ErrWrongLeader"
		case !reply.FieldByName("Value").IsValid():
			text <- "OK"
		default:
			text <- cmp.Or(reply.FieldByName("Value").String(), "an empty value")
		}
	})
	synctest.Wait()
	if given.currentTerm > 0 {
		rf.Lock()
		setValue(rf.variable("currentTerm"), reflect.ValueOf(given.currentTerm))
		rf.Unlock()
	}
	defer rf.kill()
	select {
	case is := <-text:
		return is
	case <-time.After(time.Second):
		return "no reply yet"
	}
}
