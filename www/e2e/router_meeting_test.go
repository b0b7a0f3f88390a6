package e2e

// An owner and two guests use the application of the guide routers.md, each in a browser of their own.

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/tier"
)

func TestPeopleComeAndGoInTheRouterGuide(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	app := withGuide(t, newViteApp(t))
	built := buildWithVite(app.project, "/")
	var broken atomic.Pointer[http.HandlerFunc] // if set, it answers the requests for tab.wasm
	page := app.serve(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answer := broken.Load(); answer != nil && strings.HasSuffix(r.URL.Path, ".wasm") {
			w.Header().Set("Cache-Control", "max-age=31536000, immutable") // as some hosts do for a whole folder
			answer.ServeHTTP(w, r)
			return
		}
		built.ServeHTTP(w, r)
	}))
	for name, answer := range answersDuringADeployment {
		t.Run("the browser caches "+name, func(t *testing.T) {
			broken.Store(&answer)
			defer broken.Store(nil)
			createListAfterAnError(t, page, func() { broken.Store(nil) })
		})
	}
	t.Run("the download fails", func(t *testing.T) { createListWithoutTheProgram(t, page, inReact) })
	t.Run("people come and go", func(t *testing.T) { holdMeeting(t, page, inReact) })
}

var answersDuringADeployment = map[string]http.HandlerFunc{
	"an error":        http.NotFound,
	"a fallback page": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<!doctype html><p>Lists") },
	"a part of the file": func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/wasm")
		fmt.Fprint(w, "\x00asm")
	},
	"a redirect to itself": func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, r.URL.Path, http.StatusPermanentRedirect)
	},
}

// A framework says how a test drives the guide's application.
type framework struct {
	// isHydrated is a JavaScript condition. A page that a server has rendered shows its button before that works.
	isHydrated string
	// followLink goes to another path without loading the page.
	followLink func(tb *tab, to string)
}

var inReact = framework{
	isHydrated: `Object.keys(document.querySelector("button")).some((key) => key.startsWith("__reactProps"))`,
	followLink: func(tb *tab, to string) {
		tb.eval(fmt.Sprintf("router.setTarget(%q)", to), nil)
		waitTrue(tb.t, tb, "the link", loadTimeout, fmt.Sprintf("router.target === %q", to))
		tb.find("#target").click()
	},
}

// waitForStartPage waits until the button "New list" works.
func (f framework) waitForStartPage(t *testing.T, tb *tab) {
	t.Helper()
	waitTrue(t, tb, "the start page", loadTimeout, `location.pathname === "/" &&
		document.querySelector("button")?.textContent === "New list" && `+f.isHydrated)
}

// A person has at most one tab.
type person struct {
	*tab     // nil while it is closed
	name     string
	browser  *browser
	isInList bool
}

type meeting struct {
	framework
	t          *testing.T
	invitation string
	owner      *person
	people     []*person
	// acknowledged has the items that the page of their author has shown.
	acknowledged []string
}

// newMeeting lets the owner create a list. The guests have not opened it yet.
func newMeeting(t *testing.T, page string, f framework) *meeting {
	m := &meeting{framework: f, t: t}
	for _, name := range []string{"the owner", "the first guest", "the second guest"} {
		m.people = append(m.people, &person{name: name, browser: startBrowser(t, browserOptions{})})
	}
	m.owner = m.people[0]
	m.createList(page)
	return m
}

func holdMeeting(t *testing.T, page string, f framework) {
	m := newMeeting(t, page, f)
	m.followTheGuidesTable()
	m.comeAndGo()
}

func (m *meeting) comeAndGo() {
	random, rounds := tier.Rand(m.t), 1
	if tier.Enabled("nightly") {
		rounds = 4
	}
	for range rounds {
		for range 8 {
			p := m.people[random.IntN(len(m.people))]
			moves := m.movesOf(p)
			moves[random.IntN(len(moves))](p)
			m.addIfOwnerIsThere()
		}
		for _, i := range random.Perm(len(m.people)) {
			m.close(m.people[i])
		}
		m.open(m.owner)
		m.add(m.owner)
	}
}

// recordRequests notes whether the page has ever asked its user to get an invitation, however briefly.
const recordRequests = `new MutationObserver((changes) => {
	const texts = changes.flatMap(({ target, addedNodes }) => [target, ...addedNodes]).map((node) => node.textContent)
	window.hasAsked ||= texts.some((text) => /an invitation|ask for an? /i.test(text))
}).observe(document.querySelector("main"), { subtree: true, childList: true, characterData: true })`

func (m *meeting) createList(page string) {
	m.owner.tab, m.owner.isInList = m.owner.browser.open(page), true
	m.waitForStartPage(m.t, m.owner.tab)
	m.owner.eval(recordRequests, nil)
	m.owner.button("New list").click()
	m.invitation = m.owner.find("output").wantText("#room=")
	m.add(m.owner)
	waitTrue(m.t, m.owner, "no request for an invitation", spreadTimeout, "window.hasAsked === false")
}

// createListWithoutTheProgram presses "New list" while tab.wasm cannot be downloaded, and again when it can. Then the
// file disappears, as in a deployment, and the open page must still create another list.
func createListWithoutTheProgram(t *testing.T, page string, f framework) {
	tb := startBrowser(t, browserOptions{}).open(page)
	mustCall(tb, network.Enable, network.EnableParams{})
	block := func(isBlocked bool) {
		pattern := &network.BlockPattern{URLPattern: "*://*:*/*.wasm", Block: isBlocked}
		mustCall(tb, network.SetBlockedURLs, network.SetBlockedURLsParams{URLPatterns: []*network.BlockPattern{pattern}})
	}
	f.waitForStartPage(t, tb)
	block(true)
	failToCreateList(t, tb)

	block(false)
	tb.button("New list").click()
	first := tb.find("output").wantText("#room=")

	block(true)
	f.followLink(tb, "/")
	f.waitForStartPage(t, tb)
	tb.button("New list").click()
	if second := tb.find("output").wantText("#room="); second == first {
		t.Errorf("both lists have the invitation %s", first)
	}
}

// createListAfterAnError presses "New list" while the host lacks tab.wasm, and again after deploy has added it.
func createListAfterAnError(t *testing.T, page string, deploy func()) {
	tb := startBrowser(t, browserOptions{}).open(page)
	mustCall(tb, network.ClearBrowserCache, cdp.Empty{})
	inReact.waitForStartPage(t, tb)
	failToCreateList(t, tb)

	deploy()
	tb.button("New list").click()
	tb.find("output").wantText("#room=")
}

// failToCreateList presses "New list", and waits for an error that names the program.
func failToCreateList(t *testing.T, tb *tab) {
	tb.eval(`window.alert = (text) => { window.alerted = text }`, nil)
	tb.button("New list").click()
	waitTrue(t, tb, "an error, and a button that works", loadTimeout,
		`/not created.*tab\.wasm/.test(window.alerted) && !document.querySelector("button").disabled`)
}

// followTheGuidesTable takes an order in which a dynamic quorum would leave the only vote with a guest.
func (m *meeting) followTheGuidesTable() {
	rows := regexp.MustCompile("(?m)\\. \\| `(.*)` \\|$").
		FindAllStringSubmatch(doctest.Read(m.t, "www/docs/build/routers.md"), -1)
	first, second := m.people[1], m.people[2]
	m.open(first)
	m.add(first)
	m.leaveByLink(m.owner)
	first.find("main").wantText(rows[0][1])
	first.find("ul").wantText(m.acknowledged[len(m.acknowledged)-1])
	m.close(first)
	m.open(second)
	second.find("main").wantText(rows[1][1])
	m.open(m.owner)
	m.addItem(m.owner, rows[2][1])
	second.find("ul").wantText(rows[2][1])
	m.add(second)
}

func (m *meeting) movesOf(p *person) []func(*person) {
	switch {
	case p.tab == nil:
		return []func(*person){m.open}
	case !p.isInList:
		return []func(*person){m.open, m.close}
	}
	return []func(*person){m.leaveByLink, m.reload, m.close}
}

// open shows the list: by Back from the start page, and otherwise in a new tab. The owner uses the plain path.
func (m *meeting) open(p *person) {
	m.t.Log(p.name, "opens the list")
	switch {
	case p.tab != nil:
		p.leaveBy("history.back()")
	case p == m.owner:
		path, _, _ := strings.Cut(m.invitation, "#")
		p.tab = p.browser.open(path)
	default:
		p.tab = p.browser.open(m.invitation)
	}
	m.waitInList(p)
}

func (m *meeting) waitInList(p *person) {
	p.find("output").wantText(m.invitation)
	p.isInList = true
}

func (m *meeting) leaveByLink(p *person) {
	m.t.Log(p.name, "follows a link to the start page")
	m.followLink(p.tab, "/")
	m.waitForStartPage(m.t, p.tab)
	p.isInList = false
}

func (m *meeting) reload(p *person) {
	m.t.Log(p.name, "reloads")
	p.reload()
	m.waitInList(p)
}

func (m *meeting) close(p *person) {
	if p.tab != nil {
		m.t.Log(p.name, "closes the tab")
		p.close()
	}
	p.tab, p.isInList = nil, false
}

// addIfOwnerIsThere lets everybody write to whom the guide promises that.
func (m *meeting) addIfOwnerIsThere() {
	for _, p := range m.people {
		if m.owner.isInList && p.isInList {
			m.add(p)
		}
	}
}

func (m *meeting) add(p *person) { m.addItem(p, "An item") }

// addItem adds an item with the form, and checks that the page has each earlier one exactly once. A guest's page may
// not have noticed yet that the owner was away, so the user tries another item after an alert.
func (m *meeting) addItem(p *person, text string) {
	for attempt := 1; ; attempt++ {
		item := fmt.Sprintf("%s %d.%d of %s", text, len(m.acknowledged)+1, attempt, p.name)
		if m.submit(p, item) {
			m.acknowledged = append(m.acknowledged, item)
			break
		}
		m.t.Log(item, "was not confirmed")
		if attempt == 5 {
			m.t.Fatalf("%s cannot write", p.name)
		}
	}
	var shown []string
	p.eval(`[...document.querySelectorAll("li")].map((row) => row.textContent)`, &shown)
	shown = slices.DeleteFunc(shown, func(item string) bool { return !slices.Contains(m.acknowledged, item) })
	if !slices.Equal(shown, m.acknowledged) {
		m.t.Fatalf("%s sees %q, want %q", p.name, shown, m.acknowledged)
	}
}

// submit reports whether the item has appeared in the list, rather than an alert.
func (m *meeting) submit(p *person, item string) (isShown bool) {
	p.field("Item").fill(item)
	p.eval(`void Object.assign(window, { hasAlerted: false, alert: () => { window.hasAlerted = true } })`, nil)
	p.button("Add").click()
	shows := fmt.Sprintf(`[...document.querySelectorAll("li")].some((row) => row.textContent === %q)`, item)
	waitTrue(m.t, p, "the result of "+item, loadTimeout,
		`document.querySelector("input[name=item]").value === "" && (hasAlerted || `+shows+")")
	p.eval(shows, &isShown)
	return isShown
}
