package probe

import (
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/harness/rules"
)

func TestDigestCoversEveryGroupOfShards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var groups []*group
		for id := range 3 {
			groups = append(groups, &group{id: id, observer: rules.New(rules.Config{Servers: 3, StartTime: time.Now()})})
		}
		for _, g := range groups {
			before := digestOf(groups)
			g.observer.ServerStarted(0, 1, 0)
			if digestOf(groups) == before {
				t.Errorf("the digest ignores group %d", g.id)
			}
		}
	})
}
