package e2e

// The part of TestRollingUpgrade that upgrades a room of two pages and two peers, and the site that serves them.
//
// Each write stores its number. A put has a key of its own, and a large value replaces the server's previous one. The
// other kinds append the number to a list that all servers share, where a write that is applied twice appears twice.

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// largeValueBytes is near the limit of a value, so that a message with it is sent in fragments.
const largeValueBytes = 60_000

// upgradeRoom takes a room from the previous program to the current one. In this order of steps, a new peer meets an
// old site, and new pages and peers both meet old pages and peers.
func upgradeRoom(t *testing.T, previous, current string) {
	r := startUpgradedRoom(t, previous)
	r.load.waitWrites()

	r.restartPeer(r.peers[0], current)
	r.letEachLead()

	r.site.stop()
	r.site.program = current
	r.site.start()
	r.reloadPage(r.pages[0])
	r.letEachLead()
	r.sendSnapshot(r.pages[0], r.pages[1])
	r.sendSnapshot(r.pages[1], r.pages[0])

	r.restartPeer(r.peers[1], current)
	r.letEachLead()

	r.reloadPage(r.pages[1])
	r.letEachLead()
}

// A roomServer is a page or a peer.
type roomServer interface {
	fmt.Stringer
	tryState() (State, error)
	entries() (map[string]string, error)
}

// An upgradedRoom is the room under test, with its clients.
type upgradedRoom struct {
	t       *testing.T
	site    *server
	pages   []*tab
	peers   []*scriptedPeer
	servers []roomServer          // the pages and the peers
	ids     map[roomServer]string // an upgrade must not change them
	load    *writeLoad
}

// startUpgradedRoom starts a room with a client at each server. Each page has its own browser.
func startUpgradedRoom(t *testing.T, program string) *upgradedRoom {
	r := &upgradedRoom{t: t, load: newWriteLoad(t), ids: map[roomServer]string{}, site: startServer(t)}
	r.site.stop()
	r.site.program = program
	r.site.start()
	first := waitWritable(t, startBrowser(t, browserOptions{realTimeouts: true}).open(r.site.url))
	link := first.state().Room.Link
	r.pages = []*tab{first, waitWritable(t, startBrowser(t, browserOptions{realTimeouts: true}).open(link))}
	for _, tb := range r.pages {
		preparePage(tb)
		r.servers = append(r.servers, tb)
	}
	for i := range 2 {
		p := &scriptedPeer{t: t, name: fmt.Sprint("peer ", i+1), link: link, dir: t.TempDir()}
		p.start(program)
		r.peers, r.servers = append(r.peers, p), append(r.servers, p)
	}
	waitVoters(t, len(r.servers), r.pages...)
	for _, s := range r.servers {
		state, err := s.tryState()
		must.Succeed(t, err)
		r.ids[s] = state.ID
	}
	for _, tb := range r.pages {
		r.load.addClient(pageWriters(tb, r.ids[tb])...)
	}
	for _, p := range r.peers {
		r.load.addClient(p.writers(r.ids[p])...)
	}
	return r
}

func (r *upgradedRoom) restartPeer(p *scriptedPeer, program string) {
	r.t.Helper()
	r.t.Logf("upgrading %v", p)
	p.life.kill()
	p.start(program)
}

// reloadPage reloads a page until it has the site's files, because the service worker shows the stored page if the
// site answers late.
func (r *upgradedRoom) reloadPage(tb *tab) {
	r.t.Helper()
	r.t.Logf("upgrading %s", tb.in())
	answer, err := http.Get(r.site.url)
	must.Succeed(r.t, err)
	defer answer.Body.Close()
	served, err := io.ReadAll(answer.Body)
	must.Succeed(r.t, err)
	waitFor(r.t, "the site's new page", upgradeTimeout, func() error {
		tb.reload()
		waitTrue(r.t, tb, "the page's server", loadTimeout, "Boolean(window.tabraft)")
		var files []string
		tb.eval(`[document.querySelector("script[src]").getAttribute("src"),
			document.querySelector("meta[name=tabraft-wasm]").content]`, &files)
		for _, file := range files {
			if !strings.Contains(string(served), file) {
				return fmt.Errorf("the page still uses %s", file)
			}
		}
		return nil
	})
	preparePage(tb)
}

// letEachLead waits for writes under each server's leadership, and checks all writes.
func (r *upgradedRoom) letEachLead() {
	r.t.Helper()
	r.load.waitWrites()
	for _, s := range r.servers {
		elect := func() (uint64, error) { return r.elect(s) }
		r.load.waitWritesUnder(r.ids[s], elect, func() (uint64, error) {
			state, err := s.tryState()
			return state.Term, err
		})
	}
	r.check()
}

// elect transfers leadership to a server, and returns its term.
func (r *upgradedRoom) elect(s roomServer) (uint64, error) {
	_, transferErr := r.pages[0].command("transfer", r.ids[s])
	state, err := s.tryState()
	if err == nil && state.ID != r.ids[s] {
		r.t.Fatalf("%v is server %s, and was %s", s, state.ID, r.ids[s])
	}
	if err != nil || state.Role != "leader" {
		return 0, fmt.Errorf("%v is %s (%v)", s, state.Role, errors.Join(transferErr, err))
	}
	return state.Term, nil
}

// sendSnapshot lets a page fall so far behind another one, which leads, that it needs a snapshot.
func (r *upgradedRoom) sendSnapshot(from, to *tab) {
	r.t.Helper()
	waitFor(r.t, from.in()+" to lead", upgradeTimeout, func() error {
		_, err := r.elect(from)
		return err
	})
	to.must("crash")
	for range fillerBytes / largeValueBytes {
		waitFor(r.t, "a large value", upgradeTimeout, func() error {
			_, err := from.command("put", "filler", largeValue(0))
			return err
		})
	}
	from.must("snapshot")
	to.must("restart")
	r.load.waitWrites()
	r.check()
}

// check waits until every server has each acknowledged write exactly once.
func (r *upgradedRoom) check() {
	r.t.Helper()
	records := r.load.outcomes()
	for _, s := range r.servers {
		waitFor(r.t, fmt.Sprintf("the acknowledged writes at %v", s), gatherTimeout, func() error {
			entries, err := s.entries()
			if err != nil {
				return err
			}
			return checkEntries(entries, records)
		})
	}
	for _, tb := range r.pages {
		waitFor(r.t, "the acknowledged actions at "+tb.in(), gatherTimeout, func() error {
			var list string
			if err := tb.tryEval("actions.state", &list); err != nil {
				return err
			}
			return checkList(list, "dispatch", records)
		})
	}
}

// checkEntries checks one server's copy of the store.
func checkEntries(entries map[string]string, records []writeRecord) error {
	for _, r := range records {
		switch r.kind {
		case "put":
			for _, number := range r.acked {
				if got := entries[fmt.Sprint("put/", number)]; got != strconv.Itoa(number) {
					return fmt.Errorf("put %d of %s has the value %q", number, r.server, got)
				}
			}
		case "large":
			value := entries["large/"+r.server]
			if !isLargeValueSince(value, r) {
				return fmt.Errorf("the large value of %s is %.20q… of %d bytes, after write %d",
					r.server, value, len(value), slices.Max(r.acked))
			}
		}
	}
	if entries["updateAll"] != entries["copy"] {
		return fmt.Errorf("updateAll has written %q and %q", entries["updateAll"], entries["copy"])
	}
	return errors.Join(
		checkList(entries["update"], "update", records),
		checkList(entries["updateAll"], "updateAll", records),
		checkList(entries["lock"], "lock", records),
	)
}

// isLargeValueSince reports whether a value is whole, and can be the latest one of a writer. That is the last
// acknowledged one, a later one, or one whose write has failed, because such a write may take effect at any time.
func isLargeValueSince(value string, r writeRecord) bool {
	first, _, _ := strings.Cut(value, " ")
	number, err := strconv.Atoi(first)
	isReplaced := slices.Contains(r.acked, number) && number != slices.Max(r.acked)
	return err == nil && value == largeValue(number) && !isReplaced
}

// checkList checks that a list has each acknowledged write of a kind, and no write twice.
func checkList(list, kind string, records []writeRecord) error {
	applied := map[string]bool{}
	for number := range strings.FieldsSeq(list) {
		if applied[number] {
			return fmt.Errorf("%s %s was applied twice", kind, number)
		}
		applied[number] = true
	}
	for _, r := range records {
		for _, number := range r.acked {
			if r.kind == kind && !applied[strconv.Itoa(number)] {
				return fmt.Errorf("%s %d of %s is missing", kind, number, r.server)
			}
		}
	}
	return nil
}

func largeValue(number int) string {
	word := fmt.Sprint(number, " ")
	return strings.Repeat(word, largeValueBytes/len(word))
}

// preparePage defines a page's writes. Like the peers, the page removes no absent server, because on a busy machine a
// step can take longer than the default time.
func preparePage(tb *tab) {
	tb.eval("tabraft.settings({ removeAfterMs: 0 })", nil)
	tb.eval(pageWrites, nil)
}

// pageWrites is JavaScript that defines the writes that append to a list. The write under the lock does not compare the
// list, so two holders at a time would lose a number.
const pageWrites = `{
	const append = (list, number) => (list ?? "") + " " + number;
	window.actions = tabraft.machine("actions", { initial: "", reduce: append });
	window.writes = {
		update: (number) => tabraft.update("update", (list) => append(list, number)),
		updateAll: (number) => tabraft.updateAll(["updateAll", "copy"], (lists) =>
			({ updateAll: append(lists.updateAll, number), copy: append(lists.copy, number) })),
		lock: (number) => tabraft.lock("lock", async (held) => {
			const { value } = await tabraft.get("lock");
			await held.updateAll([], () => ({ lock: append(value, number) }));
		}),
		dispatch: (number) => actions.dispatch(number),
	};
	undefined;
}`

// putWriters returns the writers of the server id that need only put.
func putWriters(id string, put func(key, value string) error) []writer {
	return []writer{
		{id, "put", func(number int) error { return put(fmt.Sprint("put/", number), strconv.Itoa(number)) }},
		{id, "large", func(number int) error { return put("large/"+id, largeValue(number)) }},
	}
}

func pageWriters(tb *tab, id string) []writer {
	writers := putWriters(id, func(key, value string) error {
		_, err := tb.command("put", key, value)
		return err
	})
	for _, kind := range []string{"update", "updateAll", "lock", "dispatch"} {
		writers = append(writers, writer{id, kind, func(number int) error {
			return tb.evalWithin(commandTimeout, fmt.Sprintf("writes.%s(%d).then(() => {})", kind, number), nil)
		}})
	}
	return writers
}

// A scriptedPeer is `tabraft peer -calls`. Several goroutines may make calls, also while it is restarted.
type scriptedPeer struct {
	t               *testing.T
	name, link, dir string
	life            *process
	starts          int

	mu             sync.Mutex // held during a call
	calls, answers *os.File
	reader         *bufio.Reader // of answers
}

func (p *scriptedPeer) String() string { return p.name }

// start starts the peer on its directory.
func (p *scriptedPeer) start(program string) {
	in, calls, err := os.Pipe()
	must.Succeed(p.t, err)
	defer in.Close()
	answers, out, err := os.Pipe()
	must.Succeed(p.t, err)
	defer out.Close()
	life, err := startProcessWith(processOptions{in: in, out: out}, program,
		"peer", "-calls", "-v", "-room", p.link, "-data", p.dir, "-remove-after", "0")
	must.Succeed(p.t, err)
	p.life = life
	p.starts++
	keepOutput(p.t, fmt.Sprintf("%v, start %d", p, p.starts), life)
	p.t.Cleanup(func() {
		life.kill()
		calls.Close()
		answers.Close()
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	p.calls, p.answers, p.reader = calls, answers, bufio.NewReader(answers)
}

// call makes a call, and decodes its answer into out unless out is nil.
func (p *scriptedPeer) call(out any, call ...any) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	deadline := time.Now().Add(upgradeTimeout)
	p.calls.SetDeadline(deadline)
	p.answers.SetDeadline(deadline)
	if err := json.NewEncoder(p.calls).Encode(call); err != nil {
		return err
	}
	line, err := p.reader.ReadBytes('\n')
	if err != nil {
		p.answers.Close() // a late answer must not be taken for that of the next call
		return err
	}
	var failure Failure
	if err := json.Unmarshal(line, &failure); err != nil {
		return err
	}
	switch {
	case failure.Code != "":
		return &failure
	case out == nil:
		return nil
	}
	return json.Unmarshal(line, out)
}

func (p *scriptedPeer) tryState() (State, error) {
	var s State
	err := p.call(&s, "state")
	return s, err
}

func (p *scriptedPeer) entries() (map[string]string, error) {
	var answer struct{ Values map[string]string }
	err := p.call(&answer, "entries", "")
	return answer.Values, err
}

// appended reads a list, which is nil if it is absent, and also returns it with a number at its end.
func (p *scriptedPeer) appended(key string, number int) (list *string, longer string, err error) {
	var read Result
	err = p.call(&read, "get", key)
	if read.Value != nil {
		longer = *read.Value
	}
	return read.Value, fmt.Sprint(longer, " ", number), err
}

// writers returns the same writers as a page has, except for the machine, which a peer only stores.
func (p *scriptedPeer) writers(id string) []writer {
	put := func(key, value string) error { return p.call(nil, "put", key, value) }
	return append(putWriters(id, put),
		writer{id, "update", p.update}, writer{id, "updateAll", p.updateAll}, writer{id, "lock", p.updateLocked})
}

func (p *scriptedPeer) update(number int) error {
	list, longer, err := p.appended("update", number)
	if err != nil {
		return err
	}
	return p.call(nil, "cas", "update", list, longer)
}

func (p *scriptedPeer) updateAll(number int) error {
	list, longer, err := p.appended("updateAll", number)
	if err != nil {
		return err
	}
	return p.call(nil, "updateAll",
		map[string]any{"updateAll": list, "copy": list}, map[string]any{"updateAll": longer, "copy": longer})
}

func (p *scriptedPeer) updateLocked(number int) error {
	defer p.call(nil, "unlock", "lock")
	if err := p.call(nil, "lock", "lock"); err != nil {
		return err
	}
	_, longer, err := p.appended("lock", number)
	if err != nil {
		return err
	}
	return p.call(nil, "updateAll", map[string]any{}, map[string]any{"lock": longer}, "lock")
}
