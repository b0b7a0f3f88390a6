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
			`ID +CONNECTION +ROLE +ENTRIES BEHIND +SILENT FOR`,
			fmt.Sprintf(`%d +this server +leader +- +-`, leader),
			fmt.Sprintf(`%d +none, dialing server%[1]d:7001 +voter +7 +2(\.\d+)?s`, behind),
			fmt.Sprintf(`%d +(to|from) \S+ +voter +0 +\d+m?s`, current))
		wantLines(t, c.Server(current).ServeStatus,
			fmt.Sprintf(`Server %d follows server %d .*`, current, leader), fmt.Sprintf(`%d +(to|from) \S+ +leader .*`, leader))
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

func TestStatusShowsTheConnectionsWithoutAQuorum(t *testing.T) {
	clustertest.Run(t, 5, newCounter, func(t *testing.T, c *clustertest.Cluster[*counter]) {
		c.Stop(5)
		c.Partition(1, 2)
		time.Sleep(5 * time.Second)
		wantLines(t, c.Server(1).ServeStatus, `Server 1 knows no leader .*`, `2 +(to server2:7001|from \S+) +voter .*`,
			`3 +none, dialing server3:7001 +voter .*`, `5 +none, dialing server5:7001 +voter .*`)
		c.Wipe(5)
		c.Partition(5)
		c.Start(5)
		wantLines(t, c.Server(5).ServeStatus, `1 +none, dialing server1:7001 +- .*`, `5 +this server +- .*`)
	})
}
