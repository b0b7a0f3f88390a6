package e2e

import (
	"fmt"
	"html"
	"image"
	"image/draw"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// The geometry of the animation, in pixels.
const (
	paneWidth, paneHeight = 400, 560
	paneGap, paneTop      = 12, 92
)

// paneStyle fits the first page into a pane: the ring above the console, and nothing else.
const paneStyle = `
	body > :not(main), main > :not(tabraft-ring, tabraft-console), tabraft-console :is(header, .examples),
	tabraft-election { display: none !important }
	tabraft-ring, tabraft-console { position: fixed !important; width: auto !important; margin: 0 !important }
	tabraft-ring { inset: 6px 6px 142px !important }
	tabraft-console { inset: auto 6px 6px !important; height: 130px !important; padding-top: 8px; justify-content: end }
	::placeholder { color: transparent !important }`

// A recording shows tabs side by side, below a caption and their titles.
type recording struct {
	tabs     []*tab // a closed tab is nil
	backdrop *tab
	frames   []*image.RGBA
	delays   []int
}

// recordFailover makes the README's animation.
func recordFailover(t *testing.T) {
	r := startRoom(t, browserOptions{realTimeouts: true})
	rec := &recording{backdrop: r.openWith("about:blank", openOptions{window: true})}
	rec.backdrop.view(3*paneWidth+4*paneGap, paneTop+paneHeight+paneGap, "light")
	r.openTab = func() *tab { return r.openWith(r.server.url, openOptions{window: true}) }
	rec.tabs = r.openTabs(3)
	leader := r.waitCluster(3, rec.tabs...)
	for _, tb := range rec.tabs {
		fitIntoPane(tb)
	}
	followers := except(rec.tabs, leader)

	rec.record("Three tabs form a Raft cluster. The ★ leads.", 12, 100)
	rec.typeInto(followers[0], "Write in one tab.", "put color green")
	waitTrue(t, leader, "the write", spreadTimeout, `tabraft.get("color").then(({ value }) => value === "green")`)
	rec.record("The write is replicated and committed.", 8, 120)
	followers[0].eval("document.activeElement.blur()", nil)
	rec.record("Now close the leader.", 4, 80)
	rec.tabs[slices.Index(rec.tabs, leader)] = nil
	leader.close()
	r.waitLeader(leadTimeout, 3, followers...)
	term := followers[0].state().Term
	rec.record("The other two have a new leader, in a new term.", 14, 160)
	rec.typeInto(followers[1], "The write has survived. Write again.", "put shape circle")
	followers[1].find(answers).wantText(`"circle"`)
	rec.record("Two of three are a majority. The closed server lacks this write.", 8, 260)
	followers[1].eval("document.activeElement.blur()", nil)
	reopened := r.openTab()
	fitIntoPane(reopened)
	rec.tabs[slices.Index(rec.tabs, nil)] = reopened
	r.waitCluster(3, rec.tabs...)
	rec.record("Reopen the tab, and it catches up.", 10, 260)

	if followers[0].state().Term != term {
		t.Fatal("there was a second election; record again when the machine is less busy")
	}
	data, err := encodeGIF(rec.frames, rec.delays)
	must.Succeed(t, err)
	saveImage(t, "failover.gif", data, 1_500_000)
}

func fitIntoPane(tb *tab) {
	tb.view(paneWidth, paneHeight, "light")
	tb.eval(fmt.Sprintf("document.adoptedStyleSheets = [new CSSStyleSheet()], "+
		"document.adoptedStyleSheets[0].replaceSync(%q)",
		paneStyle), nil)
}

func (rec *recording) typeInto(tb *tab, caption, command string) {
	tb.press("/")
	for word := range strings.SplitAfterSeq(command, " ") {
		tb.press(word)
		rec.record(caption, 1, 35)
	}
	tb.press("\r")
}

// record adds frames of 100 ms each. The last frame lasts for hold instead, in hundredths of a second.
func (rec *recording) record(caption string, frames, hold int) {
	backdrop := rec.drawBackdrop(caption)
	for range frames {
		frame := image.NewRGBA(backdrop.Rect)
		copy(frame.Pix, backdrop.Pix)
		for i, tb := range rec.tabs {
			if tb != nil {
				pane := tb.capture()
				draw.Draw(frame, pane.Rect.Add(image.Pt(paneLeft(i), paneTop)), pane, image.Point{}, draw.Src)
			}
		}
		rec.frames, rec.delays = append(rec.frames, frame), append(rec.delays, 10)
	}
	rec.delays[len(rec.delays)-1] = hold
}

func paneLeft(i int) int { return paneGap + i*(paneWidth+paneGap) }

func (rec *recording) drawBackdrop(caption string) *image.RGBA {
	page := `<style>body { margin: 0; background: #1f2733; color: #fff; font: 16px system-ui, sans-serif }
		h1 { margin: 12px; font-size: 26px; text-align: center }
		div { position: absolute; box-sizing: border-box; overflow: hidden; white-space: nowrap; text-overflow: ellipsis }
		</style><h1>` + html.EscapeString(caption) + "</h1>"
	for i, tb := range rec.tabs {
		title, style := "Tab closed", fmt.Sprintf("border: 2px dashed #8593a4; text-align: center; font-size: 22px; "+
			"height: %[1]dpx; line-height: %[1]dpx", paneHeight+32)
		if tb != nil {
			tb.eval("document.title", &title)
			style = "height: 32px; padding: 6px 12px; border-radius: 8px 8px 0 0; background: #dde3ea; color: #17202b"
		}
		page += fmt.Sprintf(`<div style="left: %dpx; top: %dpx; width: %dpx; %s">%s</div>`,
			paneLeft(i), paneTop-32, paneWidth, style, html.EscapeString(title))
	}
	rec.backdrop.eval(fmt.Sprintf("void (document.body.innerHTML = %q)", page), nil)
	return rec.backdrop.capture()
}
