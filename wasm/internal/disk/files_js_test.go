package disk

import (
	"syscall/js"
	"testing"
	"time"

	"tabraft/raft/node/wal"
	"tabraft/wasm/internal/browser"
)

// nameWithFiles is like name, for a test that needs OPFS.
func nameWithFiles(t *testing.T) string {
	where := name(t)
	if openFolder(where).IsUndefined() {
		t.Skip("this test runs in a Worker only")
	}
	return where
}

func setUserAgent(t *testing.T, agent string) {
	navigator := js.Global().Get("navigator")
	js.Global().Get("Object").Call("defineProperty", navigator, "userAgent",
		map[string]any{"value": agent, "configurable": true})
	t.Cleanup(func() { navigator.Delete("userAgent") })
}

func TestOnlyChromiumBeginsToUseFiles(t *testing.T) {
	existing := nameWithFiles(t)
	ok(t, take(t, opened(t, existing), id).Close())
	for agent, kind := range map[string]string{
		"(Macintosh) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/26.0 Safari/605.1.15":        "IndexedDB",
		"(iPhone) AppleWebKit/605.1.15 (KHTML, like Gecko) CriOS/140.0 Mobile/15E148 Safari/604.1": "IndexedDB",
		"(X11; rv:153.0) Gecko/20100101 Firefox/153.0":                                             "IndexedDB",
		"(Android 10; K) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/156.0 Mobile Safari/537.36": "file",
	} {
		setUserAgent(t, "Mozilla/5.0 "+agent)
		if got := opened(t, name(t)).Kind(); got != kind {
			t.Errorf("%s: new storage has the backend %s, want %s", agent, got, kind)
		}
		if got := opened(t, existing).Kind(); got != "file" {
			t.Errorf("%s: a server in files is looked for in %s", agent, got)
		}
	}
}

func TestClosedFileIsNotTakenForAFullDisk(t *testing.T) {
	f, err := opened(t, nameWithFiles(t)).openFile("closed")
	ok(t, err)
	ok(t, f.Close())
	_, err = f.WriteAt([]byte{1}, 0)
	want(t, err, ErrClosed)
}

// slowFile blocks the Worker in each Sync, as a slow disk does.
type slowFile struct{ *file }

func (f slowFile) Sync() error {
	for began := time.Now(); time.Since(began) < 10*time.Millisecond; {
	}
	return f.file.Sync()
}

func TestStreamOfAppendsLetsTheWorkerHandleEvents(t *testing.T) {
	d := opened(t, nameWithFiles(t))
	a, err := d.openFile("a")
	ok(t, err)
	b, err := d.openFile("b")
	ok(t, err)
	store := wal.NewFiles(slowFile{a}, b, browser.Log{})
	defer store.Close()
	ok(t, store.Load(nil))

	handled := false
	js.Global().Call("setTimeout", browser.Func(func(js.Value) { handled = true }))
	for range 20 {
		ok(t, store.Append(make([]byte, wal.RecordHeader+1)))
	}
	if !handled {
		t.Error("an event has waited for all 20 appends")
	}
}
