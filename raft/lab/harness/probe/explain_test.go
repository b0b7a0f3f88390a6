package probe

import (
	"testing"

	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
)

func TestMessagesOfTestersHaveTheirKinds(t *testing.T) {
	for kind, messages := range map[rules.Kind][]string{
		rules.BadSnapshot: {"nil snapshot", "decode error", "snapshot decode error", "snapshot Decode() error",
			"apply error: server 1 snapshot doesn't match m.SnapshotIndex", "ingestSnap err failed to decode snapshot"},
		rules.ApplyDiffers: {"committed values do not match: index 2, 3, 4",
			"committed values at index 2 do not match"},
		rules.LostCommand: {"didn't find a value"},
		rules.NoAgreement: {"one(10) failed to reach agreement", "cmd 101 missing in [100 102]"},
		rules.LogTooLarge: {"Log size too large", "persister.RaftStateSize() 9000, but maxraftstate 1000"},
		causes.TooSlow:    {"Get too few ops 3", "Two few gets finished 2; expected more than 10"},
		causes.WrongAnswer: {"Put err ErrMaybe", `1: Get "k" err ErrNoKey`, "Put k ver 2 err ErrVersion",
			"0: put failed ErrNoKey", "Wrong error ErrNoKey", "2: 5 puts on server > ok+maybe 4"},
		causes.WrongConfig: {"TestJoinBasic5A: joinGroups failed", "TestProgressJoin: leave failed", "missing group 3",
			"wanted 2 groups, got 1", "max 7 too much larger than min 3", "len(Groups) wrong"},
		causes.StaysLarge: {"snapshot + persisted Raft state are too big: 200000 > 117000"},
		rules.BadState:    {"got index 2 but expected 1", "Start() failed", "expected 80 instead of 78"},
	} {
		for _, message := range messages {
			if got := kindOf(message); got != kind {
				t.Errorf("%q is %q, want %q", message, got, kind)
			}
		}
	}
}
