package recovery

import (
	"testing"

	"tabraft/raft"
)

func admitted(incarnation uint32, index uint64) *Report {
	return &Report{Incarnation: incarnation, Admitted: raft.Position{Index: index}}
}

func TestLaterAdmissionOrElseTheListedAddressKeepsAnID(t *testing.T) {
	for name, c := range map[string]struct {
		newcomer, incumbent uint64 // their admissions
		dialed, wins        bool
	}{
		"a replacement": {9, 5, false, true},
		"a replaced machine at the listed address": {5, 9, true, false},
		"a copy at the listed address":             {0, 5, true, true},
		"a copy elsewhere":                         {0, 5, false, false},
		"an original while its copy recovers":      {5, 0, false, false},
		"an unnoticed copy at the listed address":  {5, 5, true, true},
		"an unnoticed copy elsewhere":              {5, 5, false, false},
	} {
		from := Peer{ID: 2, Dialed: c.dialed}
		_, err := new(Twins).Screen(0, &History{}, from, true, admitted(1, c.newcomer), admitted(2, c.incumbent))
		if (err == nil) != c.wins {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestReplacedDirectoryReturnsOnlyAtTheListedAddress(t *testing.T) {
	var h History
	for i, step := range []struct {
		admission        uint64
		dialed, accepted bool
	}{{9, false, true}, {5, false, false}, {5, true, true}, {0, false, true}} {
		_, err := new(Twins).Screen(0, &h, Peer{ID: 2, Dialed: step.dialed}, true, admitted(1, step.admission), nil)
		if (err == nil) != step.accepted {
			t.Errorf("step %d: %v", i, err)
		}
	}
}
