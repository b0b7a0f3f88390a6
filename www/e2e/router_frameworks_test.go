package e2e

// The applications of the guide routers.md for SvelteKit and Vue, as they are in www/examples.

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/tier"
)

func TestRouterGuideInSvelteKit(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	app := newFrameworkApp(t)
	app.addExample("sveltekit")
	useGuideApp(t, app.serve(buildWithSvelteKit(app.project)), framework{
		isHydrated: `document.querySelector("#svelte-announcer") !== null`,
		followLink: func(tb *tab, to string) {
			const add = `document.body.append(Object.assign(document.createElement("a"), { href: %q, text: "Go" }))`
			tb.eval(fmt.Sprintf(add, to), nil)
			tb.find("body > a").nth(-1).click()
		},
	})
}

func TestRouterGuideInVue(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	app := newFrameworkApp(t)
	app.addExample("vue")
	app.policy = strings.TrimSpace(doctest.Find(t, "default-src 'self'; script-src"))
	useGuideApp(t, app.serve(buildWithVite(app.project, "/")), framework{
		isHydrated: "true",
		followLink: func(tb *tab, to string) {
			const push = `document.querySelector("main").__vue_app__.config.globalProperties.$router.push(%q)`
			tb.eval(fmt.Sprintf(push, to), nil)
		},
	})
}

func useGuideApp(t *testing.T, page string, f framework) {
	t.Run("two lists", func(t *testing.T) { switchLists(t, page, f) })
	t.Run("the download fails", func(t *testing.T) { createListWithoutTheProgram(t, page, f) })
	t.Run("people come and go", func(t *testing.T) { holdMeeting(t, page, f) })
}

// switchLists takes a guest from one list to another, in each way that does not open a tab.
func switchLists(t *testing.T, page string, f framework) {
	m := newMeeting(t, page, f)
	other := &meeting{framework: f, t: t, owner: m.people[1]}
	other.createList(page)
	path, _, _ := strings.Cut(m.invitation, "#")
	guest := m.people[2]
	guest.tab = guest.browser.open(page + "lists/new")
	guest.find("main").wantText("You need an invitation")
	guest.navigate(path)
	guest.find("main").wantText("You need an invitation")

	guest.leaveBy(fmt.Sprintf("location.assign(%q)", m.invitation))
	m.waitInList(guest)
	m.add(guest)
	f.followLink(guest.tab, strings.TrimPrefix(other.invitation, strings.TrimSuffix(page, "/")))
	other.waitInList(guest)
	other.add(guest)

	// An item that is added just before a link is followed still arrives, and in its own list.
	guest.find("input[name=item]").fill("Hasty\r")
	f.followLink(guest.tab, strings.TrimPrefix(path, strings.TrimSuffix(page, "/")))
	m.waitInList(guest)
	m.add(guest)
	other.owner.find("ul").wantText("Hasty")
	waitTrue(t, guest, "only this list's items", spreadTimeout, `!/Hasty/.test(document.body.innerText)`)

	guest.leaveBy(fmt.Sprintf("location.assign(%q)", m.invitation[:len(m.invitation)-3]))
	guest.find("main").wantText("Copy all of it")
	guest.navigate(path)
	m.waitInList(guest)
	m.add(guest)
}
