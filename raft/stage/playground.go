package stage

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft"
	linear "tabraft/raft/linearizability"
)

// playground.go: a scenario without goals, in which the page offers every move of the lessons.

const (
	// With playgroundSettings a message carries one entry, so that replication can be stopped halfway, as Figure 8
	// requires.
	playgroundSettings = "timeout=300ms heartbeat=100ms append=1"
	// playgroundStart begins with Raft as in the paper, without extensions.
	playgroundStart = "new %s " + playgroundSettings + " prevote=off checkquorum=off stickiness=off\ntick 1\nplay 80ms"
	resetSettings   = "configure " + playgroundSettings
)

// BeginPlayground opens the playground with 3, 5 or 7 servers. A run that is open in it is kept as a branch.
func (s *Story) BeginPlayground(servers int) error {
	if servers != 3 && servers != 5 && servers != 7 {
		return usagef("The playground starts with 3, 5 or 7 servers, and not with %d.", servers)
	}
	var kept []branch
	if a := &s.attempt; a.isPlayground {
		if !slices.Equal(actionsIn(s.lines), actionsIn(a.setup)) {
			s.saveBranch(a.begin)
		}
		kept = s.branches
	}
	ids := []raft.ID{1, 2, 3, 4, 5, 6, 7}[:servers]
	err := s.setUp(fmt.Sprintf(playgroundStart, joinIDs(ids, " ")), attempt{isPlayground: true})
	s.branches = kept
	return err
}

// continuesOther reports whether the playground has a history that does not begin with its start commands, such as a
// lesson's.
func (s *Story) continuesOther() bool {
	return s.attempt.isPlayground && (len(s.lines) == 0 || s.lines[0] != s.attempt.setup[0])
}

// playgroundJSON describes the playground's switches and moves, as Playground in www/src/simulator/view.ts.
func (w *World) playgroundJSON() string {
	actionList := func(actions []action) string {
		var all []string
		for _, a := range actions {
			all = append(all, a.json())
		}
		return list(all)
	}
	var menus []string
	for _, menu := range w.serverMoves() {
		menus = append(menus, actionList(menu))
	}
	var sides []string
	for _, h := range w.hosts {
		first := slices.IndexFunc(w.hosts, func(other *host) bool { return !w.isCut(h.id, other.id) })
		sides = append(sides, strconv.Itoa(first))
	}
	o, on := object{'{'}, extensionsIn(&w.cfg)
	o.raw("extensions", switchList(extensions[:], on[:]))
	o.raw("serverMoves", list(menus))
	o.raw("clusterMoves", actionList(w.clusterMoves()))
	o.raw("keyMoves", w.keyMovesJSON())
	o.raw("sides", list(sides))
	o.text("inherited", enumerate(w.inheritedSettings()))
	o.text("reset", resetSettings)
	return o.end()
}

// serverMoves returns the moves in each server's menu, beside those that stop it, cut it off and fire its timer.
func (w *World) serverMoves() [][]action {
	requests := w.requests()
	menus := make([][]action, len(w.hosts))
	for i, h := range w.hosts {
		if h.core != nil {
			for _, r := range requests {
				menus[i] = append(menus[i], action{r.label, fmt.Sprintf("ask %d %s", h.id, r.commands)})
			}
			if h.seen.applied > h.seen.SnapshotIndex && h.seen.applied <= h.core.View().CommitIndex {
				menus[i] = append(menus[i], action{"Take a snapshot", fmt.Sprintf("compact %d", h.id)})
			}
		}
		menus[i] = slices.Concat(menus[i], w.partitionMoves(h), w.membershipMoves(h))
	}
	return menus
}

// requests returns what clients can ask of a server, with the arguments of "ask" that follow the server. A client whose
// write is unanswered keeps waiting, so that it can retry.
func (w *World) requests() []action {
	ops := w.ops.Ops()
	var idle, waiting []int
	for client := 1; client <= maxServers; client++ {
		if op, known := w.last[client]; known && ops[op].Kind == linear.Put && ops[op].Return == 0 {
			waiting = append(waiting, client)
		} else {
			idle = append(idle, client)
		}
	}
	slices.SortFunc(waiting, func(a, b int) int { return w.last[a] - w.last[b] })
	client := append(idle, waiting...)[0] // if all are waiting, the one that has waited longest gives up
	value := 1
	for _, op := range ops {
		if op.Kind == linear.Put {
			value++
		}
	}
	requests := []action{
		{fmt.Sprintf("Write x=%d", value), fmt.Sprintf("%d x=%d", client, value)},
		{"Read x", strconv.Itoa(client)},
	}
	if len(waiting) > 0 {
		latest := waiting[len(waiting)-1]
		requests = append(requests, action{"Retry x=" + ops[w.last[latest]].Value, fmt.Sprintf("%d again", latest)})
	}
	return requests
}

// partitionMoves lets a server join those that are cut off, as long as they remain a minority, or leave them again.
func (w *World) partitionMoves(h *host) []action {
	if w.isCutOff(h) {
		return w.reconnectMoves(h)
	}
	minority := w.ids(w.isCutOff)
	if len(minority) == 0 || 2*(len(minority)+1) > len(w.hosts) {
		return nil
	}
	majority := w.ids(func(other *host) bool { return other != h && !w.isCutOff(other) })
	return []action{{"Cut off together with " + enumerate(w.names(w.isCutOff)),
		"partition " + joinIDs(append(minority, h.id), ",") + " " + joinIDs(majority, ",")}}
}

// reconnectMoves moves a server to the largest other side of a partition. The page's own "Reconnect" would connect it to
// all sides at once, or to nobody if all the others are unplugged. If each server that is cut off is alone, and some
// server is not, that makes no difference.
func (w *World) reconnectMoves(h *host) []action {
	if cutOff := w.countHosts(w.isCutOff); cutOff == w.countHosts(w.isUnplugged) && cutOff < len(w.hosts) {
		return nil
	}
	var sides [][]raft.ID
	largest := -1
	for _, first := range w.hosts {
		side := w.ids(func(other *host) bool { return other != h && !w.isCut(first.id, other.id) })
		if first == h || side[0] != first.id {
			continue
		}
		if w.isCut(h.id, first.id) && (largest < 0 || len(side) > len(sides[largest])) {
			largest = len(sides)
		}
		sides = append(sides, side)
	}
	if largest < 0 { // another server reaches both sides, so the cut links form no partition
		return nil
	}
	sides[largest] = append(sides[largest], h.id)
	command := "partition"
	for _, side := range sides {
		command += " " + joinIDs(side, ",")
	}
	return []action{{"Reconnect", command}}
}

// membershipMoves asks the leader to add a server to the voters or to remove it, by joint consensus.
func (w *World) membershipMoves(h *host) []action {
	leader := w.currentLeader()
	if leader == nil {
		return nil
	}
	label, voters := "Add to the voters", slices.Clone(leader.seen.conf.Voters)
	if i := slices.Index(voters, h.id); i < 0 {
		voters = append(voters, h.id)
	} else {
		label, voters = "Remove from the voters", slices.Delete(voters, i, i+1)
	}
	if len(voters) == 0 {
		return nil
	}
	return []action{{label, fmt.Sprintf("reconfigure %d voters=(%s)", leader.id, joinIDs(voters, " "))}}
}

// clusterMoves returns the moves that concern no single server. One that is impossible now has no commands.
func (w *World) clusterMoves() []action {
	add, restart, heal := action{label: "New server"}, action{label: "Restart all"}, action{label: "Reconnect all"}
	if len(w.hosts) < maxServers {
		add.commands = fmt.Sprintf("join %d", len(w.hosts)+1)
		if cutOff := w.ids(w.isCutOff); len(cutOff) > 0 {
			add.commands += fmt.Sprintf(" apart=(%s)", joinIDs(cutOff, " "))
		}
	}
	if len(w.runningHosts(nil)) < len(w.hosts) {
		restart.commands = "restart"
	}
	if len(w.cutLinks) > 0 {
		heal.commands = "heal"
	}
	return []action{restart, heal, add, {"Add voters at once (unsafe)", w.imposeCommand()}}
}

// keyMovesJSON returns the commands of the moves that have a key. One that is impossible now has none.
func (w *World) keyMovesJSON() string {
	o := object{'{'}
	if leader := w.currentLeader(); leader != nil {
		o.text("write", fmt.Sprintf("ask %d %s", leader.id, w.requests()[0].commands))
		o.text("restartLeader", fmt.Sprintf("crash %d\nrestart %[1]d", leader.id))
	}
	waiting := slices.DeleteFunc(w.runningHosts(nil), func(h *host) bool {
		return h.leads() || !h.seen.conf.IsVoter(h.id)
	})
	slices.SortStableFunc(waiting, func(a, b *host) int {
		return cmp.Compare(a.core.NextDeadline()-a.now, b.core.NextDeadline()-b.now)
	})
	if len(waiting) > 0 {
		o.text("timeOutOne", fmt.Sprintf("tick %d", waiting[0].id))
	}
	if len(waiting) > 1 {
		o.text("timeOutTwo", fmt.Sprintf("tick %d %d", waiting[0].id, waiting[1].id))
	}
	o.text("restartAll", "restart")
	o.text("fork", playText(tick))
	return o.end()
}

// imposeCommand makes all servers voters without joint consensus, and tells only those that are present. It returns ""
// if that would add no voter, or would change more than who votes.
func (w *World) imposeCommand() string {
	present := slices.DeleteFunc(slices.Clone(w.hosts), func(h *host) bool { return !w.isPresent(h) })
	if len(present) == 0 {
		return ""
	}
	source := slices.MaxFunc(present, func(a, b *host) int { return compareLogs(&a.seen.log, &b.seen.log) })
	wouldChangeLog := func(h *host) bool {
		return h.disk.Snapshot != nil || h.seen.log.last() > 0 && compareLogs(&h.seen.log, &source.seen.log) != 0
	}
	if len(source.seen.conf.Voters) == len(w.hosts) || slices.ContainsFunc(present, wouldChangeLog) ||
		!w.canExtend(&source.seen.log) {
		return ""
	}
	others := w.ids(func(h *host) bool { return h != source && w.isPresent(h) })
	all := w.ids(func(*host) bool { return true })
	return fmt.Sprintf("impose %s voters=(%s)", joinIDs(append([]raft.ID{source.id}, others...), " "), joinIDs(all, " "))
}

// canExtend reports whether "impose" can append an entry of a log's last term without violating Log Matching. That
// term's leader must not have written at that index, and must not be able to do so later.
func (w *World) canExtend(l *log) bool {
	term := l.term(l.last())
	_, isTaken := w.entries[entryID{l.last() + 1, term}]
	return l.last() > 0 && !isTaken && !slices.ContainsFunc(w.hosts, func(h *host) bool {
		return h.leads() && h.seen.Term == term && !w.isPresent(h)
	})
}

// ids returns the ids of the servers that match.
func (w *World) ids(match func(*host) bool) (ids []raft.ID) {
	for _, h := range w.hosts {
		if match(h) {
			ids = append(ids, h.id)
		}
	}
	return ids
}

func joinIDs(ids []raft.ID, separator string) string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = strconv.Itoa(int(id))
	}
	return strings.Join(words, separator)
}
