package raft

import (
	"math/rand/v2"
	"slices"
	"time"
)

// model_explore_test.go: breadth-first exploration of a model. A cluster state is a list of numbers, which identify its
// servers' states, the messages sent so far, and the history that the checks need.

// model describes an exploration.
type model struct {
	name    string
	cfg     Config
	voters  int      // servers 1..voters are the initial voters; servers that are no members start with empty disks
	elected bool     // server 1 starts as the leader of term 2, with all entries committed everywhere
	maxTerm uint64   // states with a later term are not explored
	limits  limits   // how often each input may happen
	targets []uint32 // the sets of voters that inReconfigure may request, as bit masks
	// If sync is set, saves take no time. If lazy is set, calling Ready is a separate input, because a driver may call
	// Ready late. If stale is set, requests from a term before the receiver's are delivered instead of dropped.
	sync, lazy, stale bool
	// If fast is set, the cores are told that the network is fast. A narrow round chooses followers by ID, so such a
	// model must be distinct.
	fast bool
	// If learners is set, every server that is no voter is a learner, also at the start.
	learners bool
	// tails has an uncommitted entry for each initial log.
	tails map[ID]Entry
	// distinct turns off symmetry reduction. Models with a leadership handover need this, because the leader breaks
	// ties between followers by ID.
	distinct bool
	// listed is the list of servers passed to Recover. If assumeRollback is set, every restart begins a recovery.
	listed         []ID
	assumeRollback bool
	covers         string // the events that must occur, comma-separated; explorer.note defines their names
	fault          fault
}

// limits has a limit for each kind of input. An input without a limit never happens, except for
// inDeliver and inReport, which are always possible.
type limits [inputKinds]uint8

// unlimited is the limit of an input that may happen any number of times. Such inputs are not counted, because they
// lead to finitely many states anyway.
const unlimited = 255

const inputKinds = int(inHelp) + 1

// modelHistory records the past events that the checks need.
type modelHistory struct {
	leaders [8]ID             // by term
	commits string            // for each committed entry: its content, and the term in which it was committed
	least   string            // by ticket: the number of committed entries when the read was requested
	used    [inputKinds]uint8 // how often each limited input happened
}

type knownHistory struct {
	modelHistory
	sums sums
}

// modelState is one state of the cluster.
type modelState struct {
	servers [modelServers]uint32
	history uint32
	// net holds the sent messages that may still have an effect. Each may be delivered at any time, any number of times
	// or never, so loss, delay, duplication and reordering need no separate inputs.
	net []uint32
}

type explorer struct {
	*model
	fault     *fault
	rng       *rand.Rand
	renamings []renaming
	buf       []byte

	servers   []*modelServer
	serverOf  map[sum128]uint32
	messages  []modelMessage
	messageOf map[sum128]uint32
	reports   []Report
	reportOf  map[string]uint32
	contents  []Entry
	contentOf map[contentKey]uint16
	logs      map[string]modelLog
	histories []knownHistory
	historyOf map[modelHistory]uint32
	outcomes  []outcome
	known     numberTable // memoized outcomes, by server and input

	// Every state seen, in the order of discovery.
	seen    sumTable
	parents []uint32
	via     []input

	initial     modelState
	child       modelState // the result of the last call of explorer.next
	childTotal  sums
	current     []uint32 // the states of this search depth, encoded by modelState.pack
	coming      []uint32 // the states of the next search depth
	transitions int
	met         map[string]int
	// For tests of the model checker: symmetryClasses has the canonical hashes of the visited states, and
	// withoutMessages has the hashes of those states with their messages left out.
	symmetryClasses, withoutMessages *sumTable
	depth                            int
	began                            time.Time
}

func newExplorer(m *model) *explorer {
	x := &explorer{model: m, fault: m.fault.withDefaults(), rng: rand.New(rand.NewPCG(1, 1)),
		serverOf: map[sum128]uint32{}, messageOf: map[sum128]uint32{}, contentOf: map[contentKey]uint16{},
		reportOf: map[string]uint32{},
		logs:     map[string]modelLog{}, historyOf: map[modelHistory]uint32{}, met: map[string]int{}, began: time.Now()}
	x.renamings = []renaming{{0, 1, 2, 3}, {0, 1, 3, 2}, {0, 2, 1, 3}, {0, 2, 3, 1}, {0, 3, 1, 2}, {0, 3, 2, 1}}
	if m.distinct {
		x.renamings = x.renamings[:1]
	}
	x.initialize()
	return x
}

// initialize creates the initial state.
func (x *explorer) initialize() {
	conf := Configuration{Voters: idsOf(1<<(x.voters+1) - 2)}
	conf.Learners = x.learnersBeside(conf.Voters)
	disk := initialDisk(conf)
	h := modelHistory{}
	for id := ID(1); id <= modelServers; id++ {
		s := &modelServer{core: &Core{cfg: Config{ID: id}}}
		if conf.IsMember(id) {
			s.disk = disk
		}
		if e, ok := x.tails[id]; ok {
			s.disk = disk.replay(&Save{HardState: HardState{Term: e.Term, Vote: 1, Commit: 1}, Entries: []Entry{e}})
		}
		o := outcome{}
		x.start(s)
		x.ready(s, &o)
		canonical(s.core)
		x.initial.servers[id-1] = x.serverNumber(s)
	}
	first := x.servers[x.initial.servers[0]].log.contents[0]
	h.commits = string(encodeCommit(first, 1))
	x.initial.history = x.historyNumber(&h)
	if x.elected {
		x.elect()
	}
	x.initial.net = nil
	x.child, x.childTotal = x.initial.copy(), x.total(&x.initial)
	total := x.total(&x.initial)
	x.seen.add(total.least(len(x.renamings)))
	x.parents, x.via = append(x.parents, 0), append(x.via, 0)
	x.coming = x.initial.pack(x.coming)
}

// learnersBeside returns the learners of a configuration with the given voters.
func (m *model) learnersBeside(voters []ID) []ID {
	if !m.learners {
		return nil
	}
	return slices.DeleteFunc(idsOf(allServers), func(id ID) bool { return slices.Contains(voters, id) })
}

// elect makes server 1 the leader. Its first entry commits, and all servers learn of the commit.
func (x *explorer) elect() {
	m := x.model
	x.model = &model{cfg: m.cfg, maxTerm: 2,
		limits: limits{inTimeout: unlimited, inHeartbeat: unlimited, inLose: m.limits[inLose]}}
	x.do(newInput(inTimeout, 0, 0))
	x.settle()
	for range 2 {
		x.do(newInput(inHeartbeat, 0, 0))
		x.settle()
	}
	x.model = m
	clear(x.met)
}

// do applies an input to the initial state, and reports whether the state changed.
func (x *explorer) do(in input) bool {
	total := x.total(&x.initial)
	what, broken := x.next(&x.initial, &total, in)
	if broken != "" {
		panic(broken)
	}
	if what == stepNew {
		x.initial = x.child.copy()
	}
	return what == stepNew
}

// settle delivers all messages and reports all saves until nothing changes.
func (x *explorer) settle() {
	for again := true; again; {
		again = false
		for i := range modelServers {
			for len(x.servers[x.initial.servers[i]].core.saves.pending) > 0 {
				again = x.do(newInput(inReport, i, 0)) || again
			}
		}
		for _, m := range x.initial.copy().net {
			again = x.do(newInput(inDeliver, int(x.messages[m].To)-1, m)) || again
		}
	}
}

func (st *modelState) copy() modelState {
	c := *st
	c.net = append([]uint32(nil), st.net...)
	return c
}

// pack appends a state to a list. unpack reads a state and returns the rest of the list.
func (st *modelState) pack(to []uint32) []uint32 {
	to = append(to, st.servers[0], st.servers[1], st.servers[2], st.history, uint32(len(st.net)))
	return append(to, st.net...)
}

func (st *modelState) unpack(from []uint32) []uint32 {
	copy(st.servers[:], from)
	st.history = from[modelServers]
	n := from[modelServers+1]
	st.net = from[modelServers+2:][:n]
	return from[modelServers+2+n:]
}

// total returns the hash of a state: the sum of all its parts.
func (x *explorer) total(st *modelState) (t sums) {
	n := len(x.renamings)
	for _, s := range st.servers {
		t.add(&x.servers[s].sums, n)
	}
	for _, m := range st.net {
		t.add(&x.messages[m].sums, n)
	}
	t.add(&x.histories[st.history].sums, n)
	return t
}

// violation is a violated invariant, with the input and the state that led to it.
type violation struct {
	state uint32
	in    input
	what  string
}

func (v *violation) Error() string { return v.what }

// explore visits all states within the bounds. It stops early at the first violation, or when the number of states
// reaches the parameter most.
func (x *explorer) explore(most int) *violation {
	st := modelState{}
	for number := uint32(0); len(x.coming) > 0; x.depth++ {
		x.current, x.coming = x.coming, x.current[:0]
		for rest := x.current; len(rest) > 0; number++ {
			rest = st.unpack(rest)
			total := x.total(&st)
			var bad *violation
			x.inputs(&st, func(in input) bool {
				what, broken := x.next(&st, &total, in)
				if broken != "" {
					bad = &violation{number, in, broken}
					return false
				}
				if what == stepNew {
					x.visit(number, in, &total)
				}
				return true
			})
			if bad != nil {
				return bad
			}
			if len(x.parents) >= most {
				return nil
			}
		}
	}
	return nil
}

// complete reports whether all states within the bounds were visited.
func (x *explorer) complete() bool { return len(x.coming) == 0 }

// visit adds x.child to the seen states and to the search queue, unless it was seen before.
func (x *explorer) visit(parent uint32, in input, total *sums) {
	x.transitions++
	key := x.childTotal.least(len(x.renamings))
	if x.symmetryClasses != nil {
		x.symmetryClasses.add(key)
		key = x.childTotal[0]
	}
	if !x.seen.add(key) {
		return
	}
	if x.withoutMessages != nil {
		st := x.child
		st.net = nil
		total := x.total(&st)
		x.withoutMessages.add(total.least(len(x.renamings)))
	}
	x.parents, x.via = append(x.parents, parent), append(x.via, in)
	x.coming = x.child.pack(x.coming)
}

// inputs calls try with each possible input in a state until try returns false.
func (x *explorer) inputs(st *modelState, try func(input) bool) {
	for _, m := range st.net {
		if !try(newInput(inDeliver, int(x.messages[m].To)-1, m)) {
			return
		}
	}
	used := &x.histories[st.history].used
	may := func(kind inputKind) bool {
		most := x.limits[kind]
		return most == unlimited || used[kind] < most
	}
	for i := range modelServers {
		s := x.servers[st.servers[i]]
		at := func(kind inputKind, arg int) bool { return try(newInput(kind, i, uint32(arg))) }
		if !x.ofServer(s, used, may, at) || x.limits[inLose] > 0 && !x.ofRecovery(st, s, may, at) {
			return
		}
	}
}

// ofServer calls try with each possible non-message input to one server. It returns false as soon as try does.
func (x *explorer) ofServer(s *modelServer, used *[inputKinds]uint8, may func(inputKind) bool, try func(inputKind, int) bool) bool {
	leads := s.core.role == Leader
	ok := true
	one := func(kind inputKind, when bool, arg int) {
		ok = ok && (!when || !may(kind) || try(kind, arg))
	}
	if x.lazy {
		ok = try(inReady, 0)
	}
	for i, p := range s.core.saves.pending {
		ok = ok && (p.done || try(inReport, i))
	}
	one(inTimeout, !leads && s.core.currentTerm < x.maxTerm, 0)
	one(inHeartbeat, leads, 0)
	one(inLapse, true, 0)
	for written := 0; written <= s.unwritten(); written++ {
		one(inCrash, true, written)
	}
	one(inPropose, leads, int(used[inPropose]))
	one(inCompact, s.core.lastApplied > s.core.SnapshotIndex(), 0)
	one(inGiveUp, leads && s.core.transfer.target != None, 0)
	one(inHandOver, leads, 0)
	one(inRead, s.core.leader != None, int(used[inRead])+1)
	one(inOverlap, s.core.overlapDeadline() != never, 0)
	for _, bits := range x.targets {
		one(inReconfigure, leads, int(bits))
	}
	for id := ID(1); id <= modelServers; id++ {
		other := id != s.id()
		one(inTransfer, leads && other, int(id))
		one(inPeerDown, other, int(id))
	}
	return ok
}

func (s *modelServer) unwritten() (n int) {
	for _, w := range s.saving {
		if !w.onDisk {
			n++
		}
	}
	return n
}
