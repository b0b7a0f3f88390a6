package e2e

// A walk through the application of the guide routers.md, under the guide's Content Security Policy.

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
)

// withGuide adds the guide's application for react-router to an empty one.
func withGuide(t *testing.T, app *routerApp) *routerApp {
	app.addForReactRouter()
	app.addBlocks("", withProbes(guideFiles(t, "lists.js", "List.jsx", "main.jsx"), ".")...)
	app.addBlocks("", doctest.Find(t, `src="/main.jsx"`))
	return app
}

// guideFiles returns the code of the guide's scripts with the given names.
func guideFiles(t *testing.T, names ...string) (blocks []string) {
	for _, name := range names {
		blocks = append(blocks, doctest.Find(t, "// "+name+"\n"))
	}
	return blocks
}

func TestRouterGuide(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	walkThroughGuide(t, withGuide(t, newViteApp(t)))
}

func TestRouterGuideInReactRouter8(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	walkThroughGuide(t, withGuide(t, newFrameworkApp(t)))
}

func walkThroughGuide(t *testing.T, app *routerApp) {
	app.policy = strings.TrimSpace(doctest.Find(t, "default-src 'self'; script-src"))
	walkThroughLists(t, app.serve(buildWithVite(app.project, "/")), app.signaling)
}

func TestRouterGuideInNext(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	app := newNextApp(t)
	app.addForNext()
	app.addExample("next")
	const list = "app/lists/[name]/page.jsx"
	app.add(list, withProbes([]string{doctest.Read(t, "www/examples/next/"+list)}, "../..")[0])
	policy := strings.TrimSpace(doctest.Find(t, "default-src 'self'; script-src"))
	app.policy = strings.Replace(policy, "script-src", "script-src 'unsafe-inline'", 1)
	page := app.serve(buildWithNext(app.project))
	t.Run("one user", func(t *testing.T) { walkThroughLists(t, page, app.signaling) })
	t.Run("the download fails", func(t *testing.T) { createListWithoutTheProgram(t, page, inReact) })
	t.Run("people come and go", func(t *testing.T) { holdMeeting(t, page, inReact) })
}

// A listWalk is a user with one tab, and a model of the list that it must show.
type listWalk struct {
	*tab
	t       *testing.T
	random  *rand.Rand
	page    string
	ledger  *ledger
	lists   []client.Room // a friend's, and those that the user has created
	current string
}

func walkThroughLists(t *testing.T, page string, signaling *server) {
	w := &listWalk{tab: startBrowser(t, browserOptions{}).open(blank), t: t, random: tier.Rand(t), page: page,
		ledger: newLedger(t), lists: startFriend(t, signaling)}

	// No room opens without a key, not even the one that would be created.
	w.navigate(page + "lists/new")
	w.tab.find("main").wantText("You need an invitation")
	// The first key is kept even if the user signs in before the page has joined.
	w.navigate(page + w.invitation(w.lists[0])[1:])
	waitTrue(t, w.tab, "the key", loadTimeout,
		"Object.keys(localStorage).some((key) => key.startsWith('tabraft/key/'))")
	w.current = w.lists[0].Name
	w.signIn()

	steps := w.steps()
	for range 3 {
		for _, i := range w.random.Perm(len(steps)) {
			t.Logf("in %s: %s", w.current, steps[i].name)
			steps[i].take()
		}
	}
	w.ledger.check(func(room client.Room) *tab {
		followRouterLink(w.tab, "/lists/"+room.Name)
		return w.tab
	})
}

type listStep struct {
	name string
	take func()
}

func (w *listWalk) steps() []listStep {
	return []listStep{
		{"create a list, and add an item", w.createList},
		{"follow an invitation, and refresh", func() {
			w.followInvitation()
			refreshRouter(w.tab)
			w.expect(w.current)
		}},
		{"follow an invitation, and a link without a key to the previous list", func() {
			previous := w.current
			w.followInvitation()
			followRouterLink(w.tab, "/lists/"+previous)
			w.expect(previous)
		}},
		{"follow an invitation, and go back", func() {
			previous := w.current
			w.followInvitation()
			w.leaveBy("history.back()")
			w.expect(previous)
		}},
		{"sign in", w.signIn},
		{"open a damaged invitation, and then the list", func() {
			w.eval(fmt.Sprintf(`location.hash = "room=%s&key=damaged"`, w.current), nil)
			w.tab.find("main").wantText("This invitation is damaged")
			w.navigate(w.page + "lists/" + w.current)
			w.expect(w.current)
		}},
	}
}

func (w *listWalk) expect(name string) {
	w.t.Helper()
	w.current = name
	w.ledger.visit(w.tab, name)
}

func (w *listWalk) invitation(room client.Room) string { return room.Link("/lists/" + room.Name) }

func (w *listWalk) followInvitation() {
	room := w.lists[w.random.IntN(len(w.lists))]
	for room.Name == w.current {
		room = w.lists[w.random.IntN(len(w.lists))]
	}
	followRouterLink(w.tab, w.invitation(room))
	w.expect(room.Name)
}

func (w *listWalk) createList() {
	w.navigate(w.page)
	inReact.waitForStartPage(w.t, w.tab)
	w.button("New list").click()
	link := w.tab.find("output").wantText("#room=")
	room := roomOfLink(w.tab, `document.querySelector("output").textContent`)
	if want := w.page + w.invitation(room)[1:]; link != want {
		w.t.Errorf("the invitation is %s, want %s", link, want)
	}
	w.lists = append(w.lists, room)
	w.expect(room.Name)
	w.field("Item").fill("milk at " + room.Name)
	w.press("\r")
	w.tab.find("ul").wantText("milk")
}

// signIn visits another origin, which redirects to the list's path as an identity provider does.
func (w *listWalk) signIn() {
	provider := below(w.t, "", http.HandlerFunc(func(response http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			http.Redirect(response, r, w.page+"lists/"+w.current, http.StatusSeeOther)
			return
		}
		fmt.Fprint(response, `<!doctype html><form method="post"><button>Sign in</button></form>`)
	}))
	w.leaveBy(fmt.Sprintf("location.href = %q", provider))
	w.button("Sign in").click()
	w.expect(w.current)
}

// followRouterLink clicks a link of the application's router, and waits until the router has shown its page.
func followRouterLink(tb *tab, to string) {
	t := tb.browser.t
	tb.eval(fmt.Sprintf("router.setTarget(%q)", to), nil)
	waitTrue(t, tb, "the link", loadTimeout, fmt.Sprintf("router.target === %q", to))
	tb.find("#target").click()
	waitTrue(t, tb, "the page "+to, loadTimeout, fmt.Sprintf(`router.path === %q.split("#")[0]`, to))
}

// refreshRouter runs a Server Action in Next.js, and navigates to the router's own location in react-router.
func refreshRouter(tb *tab) {
	tb.eval("window.versionBefore = router.version, void router.refresh()", nil)
	waitTrue(tb.browser.t, tb, "the refresh", loadTimeout, "router.version !== versionBefore")
}
