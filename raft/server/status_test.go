package server_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"tabraft/raft/server/clustertest"
	"tabraft/raft/testkit/must"
)

func wantLines(t *testing.T, handler http.HandlerFunc, patterns ...string) {
	t.Helper()
	w := httptest.NewRecorder()
	handler(w, nil)
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)^" + pattern + "$").MatchString(w.Body.String()) {
			t.Errorf("no line is %q in\n%s", pattern, w.Body)
		}
	}
}

func TestStatusAndMetricsSayWhoLeadsAndWhoIsBehind(t *testing.T) {
	clustertest.Run(t, 3, newCounter, func(t *testing.T, c *clustertest.Cluster[*counter]) {
		c.Propose([]byte("opens the leader's session"))
		leader := c.Leader()
		behind, current := leader%3+1, (leader+1)%3+1
		time.Sleep(time.Second)
		stopped := c.Server(behind)
		c.Stop(behind)
		for range 7 {
			_, err := c.Server(leader).Propose(t.Context(), nil)
			must.Succeed(t, err)
		}
		time.Sleep(2 * time.Second)
		wantLines(t, c.Server(leader).ServeStatus,
			fmt.Sprintf(`Server %d leads in term \d+\.`, leader),
			`ID +ADDRESS +ROLE +ENTRIES BEHIND +SILENT FOR`,
			fmt.Sprintf(`%d +server%[1]d:7001 +leader +- +-`, leader),
			fmt.Sprintf(`%d +\S+ +voter +7 +2(\.\d+)?s`, behind),
			fmt.Sprintf(`%d +\S+ +voter +0 +\d+m?s`, current))
		wantLines(t, c.Server(current).ServeStatus,
			fmt.Sprintf(`Server %d follows server %d .*`, current, leader), fmt.Sprintf(`%d +\S+ +leader .*`, leader))
		wantLines(t, stopped.ServeStatus, `Server \d has stopped: .*`)
		wantLines(t, c.Server(current).ServeMetrics, fmt.Sprint("tabraft_leader_id ", leader))
		wantLines(t, c.Server(leader).ServeMetrics,
			fmt.Sprintf(`tabraft_lag_entries{server="%d"} 7`, behind),
			fmt.Sprintf(`tabraft_lag_entries{server="%d"} 0`, current))
		c.Stop(leader)
		time.Sleep(2 * time.Second)
		wantLines(t, c.Server(current).ServeStatus, `Server \d knows no leader .*`)
	})
}
