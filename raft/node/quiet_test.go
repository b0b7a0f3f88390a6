//go:build !js

package node

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSetQuietWithoutAnIdleIntervalExcusesNoLateHeartbeat(t *testing.T) {
	withLoneServer(t, Recovery{}, func(t *testing.T, s *loneServer) {
		s.SetQuiet(time.Hour)
		synctest.Wait()
		if s.leaderSilence() != s.cfg.Raft.HeartbeatInterval {
			t.Errorf("it expects a heartbeat every %v", s.leaderSilence())
		}
	})
}
