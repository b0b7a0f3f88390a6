package e2e

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
)

// A spare is a running browser that a test has finished with. The next test reuses it, because starting a browser costs
// as much CPU time as opening two tabs. The next test's pages have a different port, and so a different origin, which
// hides the earlier test's stored data from them.
type spare struct {
	profile      string
	realTimeouts bool
	ctx          context.Context
	cancel       context.CancelFunc
}

var spares struct {
	sync.Mutex
	all []spare
}

// takeSpare gives a spare browser to b, and reports whether there was one.
func (b *browser) takeSpare() bool {
	spares.Lock()
	defer spares.Unlock()
	i := slices.IndexFunc(spares.all, func(s spare) bool {
		return s.ctx.Err() == nil && s.realTimeouts == b.options.realTimeouts
	})
	if i < 0 {
		return false
	}
	s := spares.all[i]
	spares.all = slices.Delete(spares.all, i, i+1)
	b.profile, b.ctx, b.cancel = s.profile, s.ctx, s.cancel
	return true
}

// leave closes all tabs except the first blank one, and adds the browser to the spares. It returns false if the browser
// cannot be reused.
func (b *browser) leave() bool {
	if !b.options.plain() || b.restarted || !b.running() || b.t.Failed() {
		return false
	}
	first := chromedp.FromContext(b.ctx).Target.TargetID
	for deadline := time.Now().Add(closeTimeout); ; time.Sleep(pollEvery) {
		ids, err := b.pages()
		if err != nil || time.Now().After(deadline) {
			return false
		}
		if len(ids) == 1 && ids[0] == first {
			break
		}
		for _, id := range ids {
			if id != first {
				// Ignore the error from a page that has closed itself meanwhile.
				_, _ = callBrowser(b, target.CloseTarget, target.CloseTargetParams{TargetID: id})
			}
		}
	}
	for _, tb := range b.tabs {
		tb.cancel()
	}
	spares.Lock()
	defer spares.Unlock()
	spares.all = append(spares.all, spare{b.profile, b.options.realTimeouts, b.ctx, b.cancel})
	return true
}

// endSpares stops all spare browsers after the last test.
func endSpares() {
	for _, s := range spares.all {
		b := browser{profile: s.profile, ctx: s.ctx, cancel: s.cancel}
		b.kill()
		removeProfile(s.profile)
	}
}
