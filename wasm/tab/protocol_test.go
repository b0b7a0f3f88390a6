//go:build !js

package tab

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab/view"
)

// otherReleases has the digests of other releases, and the word for those that must be refused.
var otherReleases = map[string]struct {
	change  func(*digest)
	refusal string
}{
	"the previous release":         {func(d *digest) { d.Protocol-- }, ""},
	"the next release":             {func(d *digest) { d.Protocol++ }, ""},
	"the release after the next":   {func(d *digest) { d.Protocol += 2 }, "new"},
	"two releases ago":             {func(d *digest) { d.Protocol -= 2 }, "old"},
	"without a number":             {func(d *digest) { d.Protocol = 0 }, "old"},
	"with an older storage report": {func(d *digest) { d.StorageReport = `{"cluster":7}` }, "old"},
}

// One of two voters runs another release for a while.
func TestOnlyNeighboringReleasesShareARoom(t *testing.T) {
	t.Parallel()
	for name, release := range otherReleases {
		t.Run(name, func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) {
				var isOther atomic.Bool
				own := w.startFirst()
				w.changeDigest = func(d *digest) {
					if isOther.Load() {
						release.change(d)
					}
				}
				other := w.join()
				w.awaitVoters(own, other)
				own.must(put("before", "1"))
				reload := func(asOther bool) {
					other.Crash()
					isOther.Store(asOther)
					must.Succeed(t, other.Restart())
				}

				reload(true)
				if release.refusal == "" {
					w.awaitVoters(own, other)
					other.must(put("beside", "1"))
					if refused := own.State().Refused; refused != "" {
						t.Errorf("refused %s", refused)
					}
					return
				}
				time.Sleep(time.Minute)
				wantRefusal(t, own, other, release.refusal)
				if r := w.awaitReply(other.submit(put("refused", "1"))); r.err == nil {
					t.Error("the refused server has committed a write")
				}

				reload(false)
				w.awaitVoters(own, other)
				if other.must(get("before")).Value == nil {
					t.Error("a write is lost")
				}
				if own.refusedOf(other.id, "its tabraft") {
					t.Errorf("after the reload: %s", own.State().Refused)
				}
			})
		})
	}
}

// wantRefusal checks that a server has reported once that the other one is too old or too new, and waits for it.
func wantRefusal(t *testing.T, own, other *testServer, age string) {
	t.Helper()
	s, problem := own.State(), view.NoQuorum
	if age == "new" {
		problem = view.Outdated
	}
	if !own.refusedOf(other.id, "too "+age) {
		t.Errorf("refused %q", s.Refused)
	}
	if s.Problem != problem || !strings.Contains(s.Reason, view.Name(other.id)) || !strings.Contains(s.Reason, age+"er") {
		t.Errorf("%s: %s", s.Problem, s.Reason)
	}
	if s.OffersFound() || own.ForceNewCluster(raft.None) == nil {
		t.Error("the server may continue without the other one, which is running")
	}
	if n := own.count(func(e view.Event) bool { return e.Kind == "error" }); n != 1 {
		t.Errorf("%d errors were reported, want one", n)
	}
}

func TestNewcomerNamesTheOldPageThatCannotAdmitIt(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		w.changeDigest = otherReleases["without a number"].change
		old := w.startFirst()
		w.changeDigest = nil
		newcomer := w.join()
		time.Sleep(time.Minute)
		s := newcomer.State()
		if s.Problem != view.Joining || s.Cause != "" || !strings.Contains(s.Reason, "older one of "+view.Name(old.id)) {
			t.Errorf("%s, because of %q: %s", s.Problem, s.Cause, s.Reason)
		}
		old.must(put("alone", "1"))
	})
}
