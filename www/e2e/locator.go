package e2e

import (
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// locator.go: the one way to find an element, to wait for it and to use it, in any browser.
//
//	tb.button("Hand in").click()
//	tb.find("dialog").field("Your name").fill("Zoë")
//	tb.find(".results").wantText("8 of 9")

//go:embed locator.js
var locatorScript string

// A locator describes one visible element of a page. It looks the element up anew for each use, and waits until exactly
// one matches.
type locator struct {
	page  *pageAPI
	steps []step
	limit time.Duration
}

// A step narrows a search: see locator.js.
type step struct {
	CSS   string `json:"css,omitempty"`
	Name  string `json:"name,omitempty"`
	Words string `json:"words,omitempty"`
	Index int    `json:"index"`
}

// point is a position in a page's viewport, in CSS pixels.
type point struct{ X, Y float64 }

// located is the result of locator.js.
type located struct {
	Problem  string
	IsHidden bool
	HasFocus bool
	Count    int
	Text     string
	At       point
}

func (p *pageAPI) document() locator { return locator{page: p, limit: loadTimeout} }

// find returns the element of the page that matches a CSS selector.
func (p *pageAPI) find(css string) locator { return p.document().find(css) }

// button returns the page's button with a name: see locator.button.
func (p *pageAPI) button(name string) locator { return p.document().button(name) }

// field returns the page's input field with a label.
func (p *pageAPI) field(label string) locator { return p.document().field(label) }

func (l locator) then(s step) locator {
	l.steps = append(slices.Clip(l.steps), s)
	return l
}

// find returns the element within l that matches a CSS selector.
func (l locator) find(css string) locator { return l.then(step{CSS: css}) }

// named keeps the elements whose text or label is name or, if there is none, begins with it.
func (l locator) named(name string) locator { return l.then(step{Name: name}) }

// having keeps the elements whose text contains some words. Case matters.
func (l locator) having(words string) locator { return l.then(step{Words: words}) }

// nth keeps one of several matches. The first has the index 0, and the last -1.
func (l locator) nth(index int) locator { return l.then(step{Index: index}) }

// button returns the button, link or menu within l that is named so.
func (l locator) button(name string) locator {
	return l.find(`button, a[href], summary, [role="button"], [role="tab"]`).named(name)
}

// field returns the input field within l that has a label.
func (l locator) field(label string) locator { return l.find("input, textarea, select").named(label) }

// within replaces loadTimeout as the limit of the wait, for work that takes longer.
func (l locator) within(limit time.Duration) locator {
	l.limit = limit
	return l
}

func (l locator) String() string {
	var parts []string
	for _, s := range l.steps {
		switch {
		case s.CSS != "":
			parts = append(parts, s.CSS)
		case s.Name != "":
			parts = append(parts, fmt.Sprintf("named %q", s.Name))
		case s.Words != "":
			parts = append(parts, fmt.Sprintf("having %q", s.Words))
		default:
			parts = append(parts, fmt.Sprintf("number %d", s.Index))
		}
	}
	return fmt.Sprintf("<%s> in %v", strings.Join(parts, " "), l.page.tab)
}

// look runs locator.js once.
func (l locator) look(purpose string) (found located, err error) {
	steps, _ := json.Marshal(l.steps) // a step always marshals
	err = l.page.tryEval(fmt.Sprintf("(() => {%s\nreturn locate(%s, %q)})()", locatorScript, steps, purpose), &found)
	if err == nil && found.Problem != "" {
		err = errors.New(found.Problem)
	}
	return found, err
}

// tryText returns the element's text without waiting, for the condition of a waitFor.
func (l locator) tryText() (string, error) {
	found, err := l.look("read")
	return found.Text, err
}

// text waits for the element, and returns its text.
func (l locator) text() string {
	l.page.t.Helper()
	return l.wantText("")
}

// wantText waits until the element shows some words, and returns its whole text. Case does not matter.
func (l locator) wantText(words string) (text string) {
	l.page.t.Helper()
	waitFor(l.page.t, fmt.Sprintf("%q in %v", words, l), l.limit, func() (err error) {
		if text, err = l.tryText(); err == nil && !contains(text, words) {
			err = fmt.Errorf("it shows:\n%s", text)
		}
		return err
	})
	return text
}

// wantVisible waits until at least one element matches.
func (l locator) wantVisible() {
	l.page.t.Helper()
	l.nth(0).wantCount(1)
}

// wantFocus waits until the element has the keyboard's focus.
func (l locator) wantFocus() {
	l.page.t.Helper()
	waitFor(l.page.t, fmt.Sprintf("the focus in %v", l), l.limit, func() error {
		found, err := l.look("read")
		if err == nil && !found.HasFocus {
			err = errors.New("it is elsewhere")
		}
		return err
	})
}

// count returns how many elements match now.
func (l locator) count() int {
	l.page.t.Helper()
	found, err := l.look("count")
	if err != nil {
		l.page.t.Fatalf("count %v: %v", l, err)
	}
	return found.Count
}

// wantCount waits until n elements match. With 0, it waits until the element is gone.
func (l locator) wantCount(n int) {
	l.page.t.Helper()
	waitFor(l.page.t, fmt.Sprintf("%d of %v", n, l), l.limit, func() error {
		found, err := l.look("count")
		if err == nil && found.Count != n {
			err = fmt.Errorf("there are %d", found.Count)
		}
		return err
	})
}

// click waits until the element is enabled, uncovered and still, and clicks it. It first brings a hidden tab to the
// front, as a person would have to.
func (l locator) click() {
	l.page.t.Helper()
	l.clickWith(l.page.tab.clickAt)
}

// clickWith is like click, for another gesture. If the page changes before the mouse button goes down, the page gets no
// event, and the gesture is repeated.
func (l locator) clickWith(gesture func(point)) {
	l.page.t.Helper()
	waitFor(l.page.t, fmt.Sprintf("a click on %v", l), l.limit, func() error { return l.tryClick(gesture) })
}

// tryClick makes one attempt of clickWith, for the condition of a waitFor.
func (l locator) tryClick(gesture func(point)) error {
	found, err := l.look("click")
	if found.IsHidden {
		l.page.tab.front()
	}
	if err != nil {
		return err
	}
	gesture(found.At)
	hasMissed := false
	// This fails if the click has made the tab leave the page, which only a hit can do.
	_ = l.page.tryEval("(window.clickGuard?.abort(), window.clickGuard?.hasMissed === true)", &hasMissed)
	if hasMissed {
		return errors.New("the click has missed")
	}
	return nil
}

// clickAny clicks the match that a random number picks, or does nothing if there is none.
func (l locator) clickAny(random int) {
	l.page.t.Helper()
	waitFor(l.page.t, fmt.Sprintf("a click on any %v", l), l.limit, func() error {
		count := l.count()
		if count == 0 {
			return nil
		}
		return l.nth(random % count).tryClick(l.page.tab.clickAt)
	})
}

// fill clicks into a field, and types a text in place of its content.
func (l locator) fill(text string) {
	l.page.t.Helper()
	l.click()
	l.page.tab.pressWithControl("a")
	l.page.tab.press(text)
}

// choose opens a drop-down list, and chooses the option whose text begins with name by typing it.
func (l locator) choose(name string) {
	l.page.t.Helper()
	l.click()
	l.page.tab.press(name + "\r")
	l.wantText(name)
}
