package e2e

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/systeminfo"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/cdproto/tracing"
	"github.com/chromedp/chromedp"

	"tabraft/raft/testkit/must"
)

// renderer.go: finds the process of a tab.

// pid returns the ID of the tab's renderer. That is usually the one process that started with the page. If none or
// several did, as when a service worker starts too, pid reads it from a trace, which takes longer.
func (tb *tab) pid() int {
	t := tb.browser.t
	t.Helper()
	if tb.renderer != 0 {
		return tb.renderer
	}
	ctx, done := context.WithTimeout(tb.ctx, callTimeout)
	defer done()
	batches, complete := chromedp.Events(ctx, tracing.DataCollected), chromedp.Events(ctx, tracing.TracingComplete)
	mustCall(tb, tracing.Start, tracing.StartParams{TraceConfig: &tracing.TraceConfig{
		IncludedCategories: []string{"disabled-by-default-devtools.timeline"}, ExcludedCategories: []string{"*"},
	}})
	mustCall(tb, tracing.End, cdp.Empty{})
	for _, err := range complete { // a browser records one trace at a time
		must.Succeed(t, err)
		break
	}
	for batch := range batches {
		for _, event := range batch.Value {
			if tb.renderer = processOfFrame(event, tb.id); tb.renderer != 0 {
				return tb.renderer
			}
		}
	}
	t.Fatalf("%v: the trace does not name its process", tb)
	return 0
}

// processOfFrame returns the process that a trace event lists for a frame, or 0.
func processOfFrame(event []byte, id target.ID) int {
	type frame struct {
		Frame     target.ID
		ProcessID int
	}
	var e struct {
		Args struct{ Data struct{ Frames []frame } }
	}
	_ = json.Unmarshal(event, &e) // other events have other shapes
	for _, f := range e.Args.Data.Frames {
		if f.Frame == id {
			return f.ProcessID
		}
	}
	return 0
}

// renderers returns the process ids of the browser's renderers.
func (b *browser) renderers() []int {
	b.t.Helper()
	info, err := callBrowser(b, systeminfo.GetProcessInfo, cdp.Empty{})
	if err != nil {
		b.t.Fatalf("list the browser's processes: %v", err)
	}
	var pids []int
	for _, p := range info.ProcessInfo {
		if p.Type == "renderer" {
			pids = append(pids, int(p.ID))
		}
	}
	return pids
}

// onlyNew returns the only number that is in after and not in before. If there is not exactly one,
// it returns 0.
func onlyNew(before, after []int) int {
	found := 0
	for _, pid := range after {
		if slices.Contains(before, pid) {
			continue
		}
		if found != 0 {
			return 0
		}
		found = pid
	}
	return found
}
