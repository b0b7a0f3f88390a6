package tester

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unsafe"

	"tabraft/raft/lab/raftapi"
)

// DrainTime is how long the adapter keeps receiving from a killed Raft whose ApplyMsg needs conversion, so that a
// goroutine blocked in a send can exit. A test runner must wait at least this long before it looks for leaked
// goroutines.
const DrainTime = time.Second

// A msgForm describes how a student's ApplyMsg type converts to raftapi.ApplyMsg.
type msgForm struct {
	msg reflect.Type
	// same is set if the student's type differs from raftapi.ApplyMsg only in its name.
	same bool
	// fields has, for each field of raftapi.ApplyMsg, the index of the student's
	// field, or -1.
	fields []int
	// commandsOnly is set if the student's type has no field CommandValid, as in the first years. Every message is then
	// a command.
	commandsOnly bool
	// lacks names the snapshot fields that the student's type is missing. If it is not empty, no message counts as a
	// snapshot.
	lacks string
	// old is set if the student's type has no field SnapshotIndex, as in the years until 2020.
	old bool
}

var apiMsg = reflect.TypeFor[raftapi.ApplyMsg]()

// olderNames maps fields of raftapi.ApplyMsg to their names in earlier years.
var olderNames = map[string]string{"CommandIndex": "Index", "SnapshotValid": "UseSnapshot"}

func adaptMsg(msg reflect.Type) (msgForm, error) {
	f := msgForm{msg: msg}
	if msg.Kind() != reflect.Struct {
		return f, fmt.Errorf("applyCh carries %v, want a struct ApplyMsg", msg)
	}
	if msg.ConvertibleTo(apiMsg) {
		f.same = true
		return f, nil
	}
	var lacks []string
	for i := range apiMsg.NumField() {
		want := apiMsg.Field(i)
		got, ok := msg.FieldByName(want.Name)
		if !ok {
			got, ok = msg.FieldByName(olderNames[want.Name])
		}
		needed := want.Name == "Command" || want.Name == "CommandIndex"
		fits := ok && len(got.Index) == 1 && (got.Type.AssignableTo(want.Type) ||
			got.Type.Kind() == reflect.Bool && want.Type.Kind() == reflect.Bool)
		switch {
		case fits:
			f.fields = append(f.fields, got.Index[0])
		case needed && ok:
			return f, fmt.Errorf("%v.%s is a %v, want %v", msg, got.Name, got.Type, want.Type)
		case needed:
			return f, fmt.Errorf("%v has no field %s", msg, want.Name)
		default:
			f.fields = append(f.fields, -1)
			f.commandsOnly = f.commandsOnly || want.Name == "CommandValid"
			if want.Name == "SnapshotValid" || want.Name == "Snapshot" || want.Name == "SnapshotIndex" {
				lacks = append(lacks, want.Name)
			}
		}
	}
	if len(lacks) > 0 {
		f.lacks = strings.Join(lacks, ", ") + " in its ApplyMsg"
		f.old = slices.Contains(lacks, "SnapshotIndex")
	}
	return f, nil
}

// channel returns a channel of the student's ApplyMsg type whose messages arrive on applyCh.
func (f msgForm) channel(applyCh chan raftapi.ApplyMsg, killed <-chan struct{}) reflect.Value {
	if f.same {
		// Reinterpret applyCh itself, which is safe because both element types have the same memory layout. A
		// forwarding goroutine would buffer one message, and so hide a Raft that sends on applyCh while holding its
		// lock.
		return reflect.NewAt(reflect.ChanOf(reflect.BothDir, f.msg), unsafe.Pointer(&applyCh)).Elem()
	}
	ch := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, f.msg), 0)
	go f.pump(ch, applyCh, killed)
	return ch
}

// pump converts the student's messages and forwards them. It exits DrainTime after the Raft was killed.
func (f msgForm) pump(from reflect.Value, to chan<- raftapi.ApplyMsg, killed <-chan struct{}) {
	var over <-chan time.Time
	for {
		// One of killed and over is nil, so its case is never selected.
		i, v, open := reflect.Select([]reflect.SelectCase{
			{Dir: reflect.SelectRecv, Chan: from},
			{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(killed)},
			{Dir: reflect.SelectRecv, Chan: reflect.ValueOf(over)},
		})
		switch i {
		case 1:
			killed, over = nil, time.After(DrainTime)
			continue
		case 2:
			return
		}
		if !open {
			close(to) // the student's Raft has closed its own channel
			return
		}
		msg := f.convert(v)
		for sent := false; !sent; {
			select {
			case to <- msg:
				sent = true
			case <-killed:
				killed, over = nil, time.After(DrainTime)
			case <-over:
				return
			}
		}
	}
}

func (f msgForm) convert(v reflect.Value) raftapi.ApplyMsg {
	var msg raftapi.ApplyMsg
	out := reflect.ValueOf(&msg).Elem()
	for i, from := range f.fields {
		if from >= 0 {
			out.Field(i).Set(v.Field(from).Convert(out.Field(i).Type()))
		}
	}
	if f.commandsOnly {
		msg.CommandValid = !msg.SnapshotValid
	}
	msg.SnapshotValid = msg.SnapshotValid && f.lacks == ""
	return msg
}
