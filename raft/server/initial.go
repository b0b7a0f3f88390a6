package server

import (
	"errors"
	"reflect"
	"sync"

	"tabraft/raft/node"
)

// initial.go: compares the states in which state machines begin. Only commands are replicated, so a log gives one
// result only if it is always applied to the same initial state.

var errOtherInitialState = errors.New("this state machine does not begin like the one that this process has used " +
	"with the directory, so it may have the log's commands already: pass one with a new state, or call " +
	"Server.Snapshot before the restart")

// An initialState describes the snapshot of a state machine that has not been given a command or a snapshot. It is the
// zero value if that is unknown, or does not matter.
type initialState struct {
	// size is all that servers compare with each other, because a snapshot may name its server or its process.
	size uint64
	// counts has the number of each byte. It ignores their order, because an encoding such as gob does not sort a map.
	counts [256]uint32
}

func (state *initialState) Write(data []byte) (int, error) {
	state.size += uint64(len(data))
	for _, b := range data {
		state.counts[b]++
	}
	return len(data), nil
}

func initialStateOf(m node.StateMachine) initialState {
	if _, onDisk := m.(node.DiskMachine); onDisk {
		return initialState{} // it is reset, or has a checkpoint
	}
	var first, second initialState
	if backUpUnusedMachine(&first, m) != nil || backUpUnusedMachine(&second, m) != nil {
		return initialState{}
	}
	if first != second {
		return initialState{} // each snapshot has the time, or a nonce
	}
	return first
}

// initialStates has the initialState of each machineSlot that this process has applied commands to.
var initialStates sync.Map

// A machineSlot stands for all state machines of one type that are started with one directory.
type machineSlot struct {
	dir  string
	kind reflect.Type
}

// checkUnused returns the initial state of a machine that is about to get a directory's log from its first entry, or an
// error if it may have that log already. The address of a machine does not tell: a new one may wrap a used state.
func checkUnused(dir string, m node.StateMachine) (initialState, error) {
	if isUsed(m) {
		return initialState{}, errUsedMachine
	}
	state := initialStateOf(m)
	earlier, found := initialStates.Load(machineSlot{dir, reflect.TypeOf(m)})
	if found && state.size != 0 && state != earlier {
		return initialState{}, errOtherInitialState
	}
	return state, nil
}

// noteInitialState records that a machine which began in a state has been given commands from a directory.
func noteInitialState(dir string, m node.StateMachine, state initialState) {
	if state.size != 0 {
		initialStates.Store(machineSlot{dir, reflect.TypeOf(m)}, state)
	}
}
