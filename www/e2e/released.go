package e2e

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/released"
	"tabraft/raft/testkit/tier"
)

// released.go: data stored by released versions, which every later version must open without loss. testdata/released
// has a folder for each version, named after its commit. Package released lists them.
//
//	room-link.txt             the invitation to the room
//	origin-room.json.gz       a browser's storage of the page after the room's tabs were closed
//	origin-indexeddb.json.gz  the same for another room, whose two servers have their logs in IndexedDB
//	peer                      the folder of a `tabraft peer` that was the room's fourth server
//	origin-lab.json.gz        a browser's storage with work in the lab
//	myraft.txtar              that work, saved as a file
//	links.json                a link of each form
//	class-link.txt            a class's link; its storage is in origin-teacher.json.gz and origin-student.json.gz
//	origin-game.json.gz       a browser's storage with a room of the React guide's game, whose link is game-link.txt
//	class-file.json           that class, saved as a file
//	origin-shared-*.json.gz   a computer that Ann Lee, Bob Ray and Cy Fox have used in turn, with "// by Ann" and so on in
//	                          their code. In "arrived", Cy has not opened the lab yet. In "left", he has left the class,
//	                          and a stranger has done a lesson. "teacher" has been away since Bob joined
//
// A browser's storage consists of localStorage, the IndexedDB databases, and the OPFS files by path. Each object store
// has its keyPath and its rows, as [key, value]. Bytes are in base64, and inside a row they are written as {base64}.
type release struct{ released.Release }

// releasesWith returns the releases that have a kind of sample, oldest first. Only the nightly tier gets all of them.
func releasesWith(kind released.Kind) []release {
	var releases []release
	for _, r := range released.With(kind) {
		if !r.Nightly || tier.Enabled("nightly") {
			releases = append(releases, release{r})
		}
	}
	return releases
}

// newestWith returns the newest release that has a kind of sample.
func newestWith(kind released.Kind) release {
	releases := released.With(kind)
	return release{releases[len(releases)-1]}
}

// path returns the path of one of the release's samples.
func (r release) path(name string) string {
	return filepath.Join("testdata", "released", r.Commit, name)
}

func (r release) read(t testing.TB, name string) string {
	t.Helper()
	f, err := os.Open(r.path(name))
	must.Succeed(t, err)
	defer f.Close()
	var from io.Reader = f
	if strings.HasSuffix(name, ".gz") {
		if from, err = gzip.NewReader(f); err != nil {
			t.Fatal(err)
		}
	}
	text, err := io.ReadAll(from)
	must.Succeed(t, err)
	return strings.TrimSpace(string(text))
}

// link rewrites a stored link to point to this server.
func (s *server) link(stored string) string {
	_, path, _ := strings.Cut(strings.TrimPrefix(stored, "http://"), "/")
	return s.url + path
}

// peerFolder returns a temporary copy of the release's data folder for `tabraft peer`.
func (r release) peerFolder(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	must.Succeed(t, os.CopyFS(dir, os.DirFS(r.path("peer"))))
	return dir
}

// restore loads the storage of a released version into a browser. No other page of the server may be open.
func (b *browser) restore(s *server, r release, name string) {
	b.t.Helper()
	tb := b.open(s.url + "healthz")
	waitTrue(b.t, tb, "a page without storage", loadTimeout, `location.pathname === "/healthz"`)
	stored, err := json.Marshal(json.RawMessage(r.read(b.t, name)))
	must.Succeed(b.t, err)
	tb.eval("("+restoreStorage+")("+string(stored)+")", nil)
	tb.close()
}

const restoreStorage = `async ({ localStorage: items, databases, files }) => {
	const bytes = (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
	const revived = (v) => JSON.parse(JSON.stringify(v), (_, part) => typeof part?.base64 === "string" ? bytes(part.base64) : part);
	for (const [key, value] of Object.entries(items)) localStorage.setItem(key, value);
	for (const { name, version, stores } of databases) await new Promise((resolve, reject) => {
		const request = indexedDB.open(name, version);
		request.onupgradeneeded = () => {
			for (const [name, { keyPath, rows }] of Object.entries(stores)) {
				const store = request.result.createObjectStore(name, { keyPath });
				for (const [key, value] of rows) store.add(revived(value), ...(keyPath === null ? [key] : []));
			}
		};
		request.onerror = () => reject(request.error);
		request.onsuccess = () => { request.result.close(); resolve(); };
	});
	for (const [path, text] of Object.entries(files)) {
		const folders = path.split("/"), name = folders.pop();
		let folder = await navigator.storage.getDirectory();
		for (const next of folders) folder = await folder.getDirectoryHandle(next, { create: true });
		const file = await (await folder.getFileHandle(name, { create: true })).createWritable();
		await file.write(bytes(text));
		await file.close();
	}
}`
