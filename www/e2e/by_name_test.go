package e2e

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
)

// byNamePage has enter(), which changes the fragment and joins. It resolves to the invitation or to the error's code.
const byNamePage = `import * as library from "tabraft"
	let cluster
	window.library = library
	window.enter = async (options, fragment) => {
		await cluster?.leave()
		history.replaceState(null, "", location.pathname + (fragment && "#" + fragment))
		cluster = undefined
		try {
			window.tabraft = cluster = await library.join({ storage: "app", signal: %q, quorum: "host", ...options })
			return cluster.state().room.link.split("#")[1]
		} catch (error) {
			return error.code
		}
	}`

func TestRoomOpensByItsName(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	signaling := startServer(t)
	page := pageWith(t, func() string { return fmt.Sprintf(byNamePage, signaling.url) })
	acceptPages(signaling, page)
	owner, guest := startBrowser(t, browserOptions{}).open(page), startBrowser(t, browserOptions{}).open(page)
	open := func(tb *tab, options, fragment string) (result string) {
		waitTrue(t, tb, "the page", loadTimeout, "window.library !== undefined")
		tb.eval(fmt.Sprintf("enter(%s, %q)", options, fragment), &result)
		return result
	}
	invitation := open(owner, `{ room: "new" }`, "")
	room, err := client.ParseFragment(invitation)
	must.Succeed(t, err)
	wrong, err := client.NewRoom(room.Name)
	must.Succeed(t, err)
	byName := fmt.Sprintf("{ room: %q }", room.Name)
	withKey := func(key string) string { return fmt.Sprintf("{ room: %q, key: %s }", room.Name, key) }
	expect := func(who string, tb *tab, options, fragment, want string) {
		t.Helper()
		if got := open(tb, options, fragment); got != want {
			t.Fatalf("%s: join(%s) at #%s gives %s, want %s", who, options, fragment, got, want)
		}
	}
	write := func(tb *tab) {
		t.Helper()
		waitTrue(t, tb, "a write", gatherTimeout, `tabraft.put("a", "b").then(() => true, String)`)
		waitTrue(t, tb, "the owner's report", gatherTimeout, `tabraft.fresh().then(({ waiting, members, voting }) =>
			!waiting && members.some((m) => m.reachable && m.device === voting.host))`)
	}

	// This key leads to the owner's own server, which can commit alone.
	forged := room.RotateKey().Fragment()
	expect("the owner with a wrong invitation", owner, byName, forged, forged)
	write(owner)
	expect("the owner", owner, byName, "", invitation)

	// A browser that is killed loses what it wrote to localStorage in its last seconds.
	owner.eval("tabraft.leave().then(() => localStorage.clear())", nil)
	expect("the owner after a crash", owner, byName, "", invitation)
	owner.eval("tabraft.leave().then(() => localStorage.clear())", nil)
	expect("the owner with a wrong invitation", owner, byName, wrong.Fragment(), wrong.Fragment())
	expect("the owner, whose localStorage has only that key", owner, byName, "", invitation)
	expect("the owner, who opens the last room", owner, "{}", "", invitation)
	expect("the owner afterwards", owner, byName, "", invitation)

	owner.eval(`void (Storage.prototype.setItem = () => { throw new DOMException("full", "QuotaExceededError") })`, nil)
	second := open(owner, `{ room: "new" }`, "")
	secondName, _, _ := strings.Cut(strings.TrimPrefix(second, "room="), "&")
	expect("an owner whose localStorage is full", owner, fmt.Sprintf("{ room: %q }", secondName), "", second)
	owner.reload()
	expect("the owner after a reload", owner, byName, "", invitation)

	expect("a stranger", guest, byName, "", "link")
	expect("a stranger with another room's invitation", guest, byName, client.UniqueRoom().Fragment(), "link")
	expect("a program that passes the key", guest, withKey(fmt.Sprintf("%q", invitation[len(invitation)-24:])), "",
		invitation)
	write(guest)
	expect("a guest whose program has passed the key", guest, byName, "", "link")

	expect("a guest with a wrong invitation", guest, byName, wrong.Fragment(), wrong.Fragment())
	expect("a guest with the invitation", guest, byName, invitation, invitation)
	write(guest)
	expect("a guest with a wrong invitation", guest, byName, wrong.Fragment(), wrong.Fragment())
	for _, damaged := range []string{invitation[:len(invitation)-3], "room=" + room.Name} {
		expect("a guest with a damaged invitation", guest, byName, damaged, "link")
	}
	for _, key := range []string{"undefined", "null", `""`} {
		expect("a program without a key", guest, withKey(key), invitation, "link")
	}
	expect("a program with another storage", guest, fmt.Sprintf(`{ room: %q, storage: "b" }`, room.Name), "", "link")
	expect("the guest", guest, byName, "", invitation)
	write(guest)

	// The guest misses a rotation, and gets the new invitation.
	expect("the guest, who leaves", guest, withKey(`""`), "", "link")
	rotated := roomOfLink(owner, "tabraft.newLink().then(tabraft.fresh).then(({ room }) => room.link)").Fragment()
	waitTrue(t, owner, "one server for the new key", spreadTimeout,
		fmt.Sprintf(`library.join({ storage: "app", ...%s }).then((c) => c.leave().then(() => c === tabraft))`, byName))
	expect("the guest with the new invitation", guest, byName, rotated, rotated)
	write(guest)
	expect("the guest after a rotation", guest, byName, "", rotated)

	guest.eval("tabraft.leave().then(() => library.deleteRoom(tabraft.state().room.link))", nil)
	expect("a guest who has deleted the room", guest, byName, "", "link")
}
