package view

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh"
)

func TestCauses(t *testing.T) {
	type facts = func(*Facts)
	after := func(d time.Duration) facts {
		return func(f *Facts) { f.Node.Leader, f.Run.LeaderlessSince = raft.None, f.Now-d }
	}
	soon, later, stuck := after(4*time.Second), after(GoneAfter), after(StuckAfter)
	joins, lost, dropped := (*Facts).makeJoining, (*Facts).disconnectAll, (*Facts).dialAll
	oneLeft := func(f *Facts) { // the leader
		f.closeTab(2, time.Second)
		f.Run.Reports[3] = Report{At: f.Now - time.Second, Standing: Standing{Role: "follower"}}
	}
	allLeft := func(f *Facts) { oneLeft(f); f.closeTab(3, time.Second) }
	led := func(f *Facts) { f.Run.Reports[3] = Report{Standing: Standing{Role: "follower", Leader: 2}} }
	noSignaling := func(f *Facts) { f.Run.Mesh.Signaling = mesh.SignalingOffline }
	refused := func(f *Facts) { f.Run.Mesh.Refusal = &signaling.Error{Code: signaling.CodeRoomFull} }
	stored := func(f *Facts) { f.Run.StoredHere = []raft.ID{2} }
	ownPage := func(f *Facts) { f.InApplication = false }
	onlyVoter := func(f *Facts) {
		f.Node.Configuration = raft.Configuration{Voters: []raft.ID{1}, Learners: []raft.ID{2}}
		f.Node.Role, f.Node.Leader, f.Run.LeaderlessSince = raft.Leader, 1, -1
	}
	withLearner := func(f *Facts) {
		f.Node.Configuration = raft.Configuration{Voters: []raft.ID{2}, Learners: []raft.ID{1, 3}}
	}
	withGuest := func(f *Facts) { f.Run.Reports[2] = Report{Device: 8} }
	for name, c := range map[string]struct {
		facts []facts
		want  Cause
	}{
		"all is well":                       {nil, ""},
		"only signaling is lost":            {[]facts{noSignaling}, ""},
		"an election":                       {[]facts{soon}, ""},
		"elections keep failing":            {[]facts{stuck}, ""},
		"the others have just left":         {[]facts{allLeft, soon}, ""},
		"the others are gone":               {[]facts{allLeft, later}, causePaused},
		"offline":                           {[]facts{lost}, causeNetwork},
		"packets are dropped for a moment":  {[]facts{dropped, after(time.Second)}, ""},
		"packets are dropped":               {[]facts{dropped, soon}, causeDisconnected},
		"the others are online, but silent": {[]facts{dropped, stuck}, causeDisconnected},
		"the room works without it":         {[]facts{oneLeft, withLearner, led, stuck}, ""},
		"rejected by signaling":             {[]facts{lost, refused, stuck}, causeDisconnected},
		"a suspended tab has a voter":       {[]facts{allLeft, stored, later}, causeOtherTab},
		"a tab was closed in the demo":      {[]facts{allLeft, stored, later, ownPage}, causePaused},
		"a host is offline":                 {[]facts{lost, onlyVoter, withGuest}, causeNetwork},
		"a room without guests is offline":  {[]facts{lost, onlyVoter}, ""},

		"a newcomer asks":                    {[]facts{joins, soon}, ""},
		"a working room does not admit it":   {[]facts{joins, led, stuck}, ""},
		"it comes to a paused room":          {[]facts{oneLeft, joins, later}, causePaused},
		"it then loses signaling":            {[]facts{oneLeft, joins, noSignaling, stuck}, causePaused},
		"it comes to an empty room":          {[]facts{allLeft, joins, soon}, causeAlone},
		"it is offline":                      {[]facts{lost, joins, soon}, causeNetwork},
		"it is rejected by signaling":        {[]facts{lost, joins, refused, stuck}, ""},
		"it connects":                        {[]facts{joins, dropped, later}, ""},
		"a firewall blocks it":               {[]facts{joins, dropped, stuck}, causeNetwork},
		"a suspended tab has the only voter": {[]facts{allLeft, joins, stored, soon}, causeOtherTab},
		"signaling still lists that tab":     {[]facts{joins, dropped, stored, stuck}, causeOtherTab},
	} {
		f := healthyFacts(3)
		f.InApplication = true
		for _, change := range c.facts {
			change(f)
		}
		s := f.State()
		if s.Cause != c.want || strings.Contains(s.Reason, "Close this site's other tabs") != (c.want == causeOtherTab) {
			t.Errorf("%s: the cause is %q, want %q; the reason is %q", name, s.Cause, c.want, s.Reason)
		}
	}
}

// For any facts, a cause is true. Each cause is also found at least once.
func TestEveryCauseIsTrue(t *testing.T) {
	isAlone := func(f *Facts) bool { return !f.any(func(k mesh.LinkStatus) bool { return connected(k) && !near(k) }) }
	isTrue := map[Cause]func(*Facts) bool{
		"": func(*Facts) bool { return true },
		causeNetwork: func(f *Facts) bool {
			return isAlone(f) && (f.Run.Offline || f.signals(mesh.SignalingOffline) || f.isNew() && f.any(present))
		},
		causeDisconnected: func(f *Facts) bool { return isAlone(f) && !f.commits() },
		causeOtherTab: func(f *Facts) bool {
			isAway := func(id raft.ID) bool { return !connected(LinkTo(id, f.Run.Mesh.Links)) }
			return !f.commits() && slices.ContainsFunc(f.Run.StoredHere, isAway)
		},
		causeAlone:  (*Facts).isNew,
		causePaused: func(f *Facts) bool { return !f.commits() && (!f.isNew() || f.any(connected)) },
	}
	found := map[Cause]bool{}
	for seed := range uint64(20_000) {
		f := randomFacts(rand.New(rand.NewPCG(seed, 0)))
		f.InApplication = true
		cause := f.State().Cause
		found[cause] = true
		if !isTrue[cause](f) {
			t.Fatalf("seed %d: the cause is %q, with these facts:\n%+v\n%+v", seed, cause, f.Node, f.Run)
		}
	}
	if len(found) != len(isTrue) {
		t.Errorf("found only %v", found)
	}
}
