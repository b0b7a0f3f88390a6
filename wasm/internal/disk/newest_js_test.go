package disk

import (
	"errors"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node/wal"
)

// committed returns a save with a log of n entries, all of which are committed.
func committed(n uint64) *raft.Save {
	s := &raft.Save{HardState: raft.HardState{Term: 7, Vote: id, Commit: n}}
	for index := range n {
		s.Entries = append(s.Entries, raft.Entry{Index: index + 1, Term: 7})
	}
	return s
}

// storeServer stores a server of a cluster, and returns its log and its store, which are still open.
func storeServer(t *testing.T, d *Disk, id raft.ID, cluster, commit uint64) (*wal.Log, wal.Store) {
	store := take(t, d, id)
	l := log(t, store)
	ok(t, l.SetMeta(wal.Meta{ID: id, Cluster: cluster}))
	ok(t, save(l, committed(commit)))
	return l, store
}

// chooseNewest returns the server that a tab takes, or raft.None.
func chooseNewest(t *testing.T, d *Disk, own raft.ID) (mine raft.ID) {
	_, err := d.ChooseNewest("r", own, func(raft.ID) bool { return false }, func(s Server) (bool, error) {
		store, err := d.Take("r", s)
		if errors.Is(err, ErrTaken) {
			return false, nil
		}
		if err == nil {
			t.Cleanup(func() { store.Close() })
			log(t, store)
			mine = s.ID
		}
		return err == nil, err
	})
	if err != nil {
		t.Error(err)
	}
	return mine
}

func TestTabTakesTheNewestIdleServer(t *testing.T) {
	type stored struct{ cluster, commit uint64 }
	for claim, c := range map[string]struct {
		servers []stored // their IDs are 1, 2 and so on
		want    raft.ID  // the choice of a tab that ran server 1
	}{
		"its own is behind":            {[]stored{{9, 2}, {9, 5}, {9, 3}}, 2},
		"its own was never admitted":   {[]stored{{0, 0}, {9, 5}, {9, 0}}, 2},
		"its own is as new as any":     {[]stored{{9, 5}, {9, 5}}, 1},
		"another cluster has got more": {[]stored{{9, 2}, {9, 3}, {8, 5}}, 2},
	} {
		t.Run(claim, func(t *testing.T) {
			d := opened(t, name(t))
			for i, s := range c.servers {
				_, store := storeServer(t, d, raft.ID(i+1), s.cluster, s.commit)
				store.Close()
			}
			if got := chooseNewest(t, d, 1); got != c.want {
				t.Errorf("the tab got %v, want %v", got, c.want)
			}
			if all, err := d.InRoom("r"); len(all) != len(c.servers) {
				t.Errorf("%d servers are left: %v", len(all), err)
			}
		})
	}
}

// On plain HTTP, which has neither files nor Web Locks, a suspended tab's server seems idle.
func TestComparingLogsLeavesASuspendedTabItsServer(t *testing.T) {
	where := name(t)
	suspended, d := opened(t, where), opened(t, where)
	_, store := storeServer(t, d, other, 9, 5)
	store.Close()
	l, _ := storeServer(t, suspended, id, 9, 2)
	if suspended.claims != nil {
		suspended.claims.release(id)
	}
	if got := chooseNewest(t, d, raft.None); got != other {
		t.Errorf("the tab got %v, want %v", got, other)
	}
	ok(t, save(l, entry(3, "written after the suspension")))
}

// A browser restores three tabs at once. None takes a server that another is reading for one that runs.
func TestTabsThatCompareLogsAtOnceGetAllServers(t *testing.T) {
	where := name(t)
	first := opened(t, where)
	for n := range raft.ID(3) {
		_, store := storeServer(t, first, id+n, 9, uint64(n))
		store.Close()
	}
	got, taken := make(chan raft.ID), map[raft.ID]bool{}
	for range 3 {
		d := opened(t, where)
		go func() { got <- chooseNewest(t, d, raft.None) }()
	}
	for range 3 {
		taken[<-got] = true
	}
	if len(taken) != 3 || taken[raft.None] {
		t.Errorf("the tabs got %v", taken)
	}
}
