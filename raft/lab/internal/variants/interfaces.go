package variants

import "slices"

// ownMessage gives the textbook the ApplyMsg of 2018, plus a custom field for snapshots.
var ownMessage = []Patch{
	patch("apply.go", `if msg.SnapshotIndex > rf.lastApplied {
			rf.lastApplied = msg.SnapshotIndex`, `if rf.pendingIndex > rf.lastApplied {
			rf.lastApplied = rf.pendingIndex`),
	patch("raft.go", `SnapshotValid bool
	Snapshot      []byte
	SnapshotTerm  int
	SnapshotIndex int`, "SnapshotData []byte // if CommandValid is not set"),
	patch("raft.go", "pending          *ApplyMsg  // an installed", `pendingIndex     int
	pending          *ApplyMsg  // an installed`),
	patch("snapshot.go", `rf.pending = &ApplyMsg{
		SnapshotValid: true,
		Snapshot:      args.Data,
		SnapshotTerm:  term,
		SnapshotIndex: index,
	}`, `rf.pendingIndex = index
	rf.pending = &ApplyMsg{SnapshotData: args.Data}`),
}

// interfaceVariants use an ApplyMsg, Persister or Make that is custom or comes from another year of the course.
var interfaceVariants = []Variant{
	{Name: "its-own-snapshot-message",
		Belief:  "Until 2020 students designed the message with a snapshot. Part D cannot read it.",
		Patches: ownMessage},
	{Name: "saves-lastapplied",
		Belief: "Until 2020, the tests' service kept its state across a crash, and Persister returned nil if empty.",
		Patches: slices.Concat(ownMessage, []Patch{
			patch("apply.go", "defer rf.mu.Unlock()", `defer rf.mu.Unlock()
	rf.persist() // the service has everything up to lastApplied now`),
			patch("persist.go", "rf.snapshotIndex, rf.log} {", "rf.snapshotIndex, rf.log, rf.lastApplied} {"),
			patch("persist.go", "&snapshotIndex, &log} {", "&snapshotIndex, &log, &rf.lastApplied} {"),
			patch("persist.go", "if len(state) == 0 {", "if state == nil {"),
			patch("raft.go", "	rf.lastApplied = rf.snapshotIndex\n", ""),
		})},
	{Name: "names-its-types", Belief: "A command is a Command, and a state is a State.",
		Patches: []Patch{
			patch("raft.go", "Command      any", "Command      Command"),
			patch("raft.go", "func (rf *Raft) Start(command any)", "func (rf *Raft) Start(command Command)"),
			patch("raft.go", "// Role is", `// Command is what a service wants to agree on.
type Command interface{}

// State is what a service saves.
type State []byte

// Role is`),
			patch("snapshot.go", "Snapshot(index int, snapshot []byte)",
				"Snapshot(index int, snapshot State)"),
		}},
	{Name: "saves-snapshot-separately",
		Belief: "The Persister has a method for the snapshot, as in 2016, 2017 and COS-418.",
		Patches: []Patch{patch("persist.go", "rf.persister.Save(buf.Bytes(), rf.snapshot)",
			`rf.persister.SaveRaftState(buf.Bytes())
	rf.persister.SaveSnapshot(rf.snapshot)`)}},
	{Name: "make-with-an-option", Belief: "The service passes an extra argument to Make.",
		Patches: []Patch{patch("raft.go", "applyCh chan ApplyMsg) *Raft {", "applyCh chan ApplyMsg, gid ...int) *Raft {")}},
}
