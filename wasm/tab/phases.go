package tab

// This file is the state machine of a server's lifecycle.

// phase is a state of the lifecycle.
type phase int

const (
	noTransition phase = iota // the event leaves the phase unchanged
	stopped                   // the server crashed or failed; the user can restart it
	pausing                   // the storage is busy or full; the server restarts automatically
	opening                   // opening the storage for the next incarnation
	cancelled                 // stopped while opening
	postponed                 // the storage became busy or full while opening
	running
	ended // stopped permanently
)

// event is an input of the state machine.
type event int

const (
	start  event = iota // the user starts the server, or a pause is over
	opened              // opening has finished; if it failed, an earlier event has reported that
	crash               // the user crashes the server
	fail                // the storage failed
	pause               // the storage is busy or full
	leave               // the tab is closed
	finish              // any other permanent stop
)

// phases is the transition table. An event that is not listed changes nothing.
var phases = [...][finish + 1]phase{
	stopped:   {start: opening, leave: ended},
	pausing:   {start: opening, leave: ended, crash: stopped},
	opening:   {opened: running, crash: cancelled, fail: cancelled, pause: postponed, leave: ended, finish: ended},
	cancelled: {opened: stopped, leave: ended},
	postponed: {opened: pausing, leave: ended, crash: cancelled},
	running:   {crash: stopped, fail: stopped, pause: pausing, leave: ended, finish: ended},
	ended:     {},
}
