package disk

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall/js"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/wasm/internal/browser"
)

// avoidsFiles reports whether new storage uses IndexedDB in this browser, even though it has OPFS.
//
// Files can crash Firefox (seen in ESR 153). If a Worker is terminated during a write, as by a reload, Firefox may
// close the FileSystemSyncAccessHandle before the write's callback runs, and that crashes the tab's process. A page
// cannot delay the end of its Worker.
//
// WebKit suspends hidden tabs without an event, so they would keep their files locked. It also has such files only on
// Apple's systems, where the tests do not run.
func avoidsFiles() bool {
	agent := js.Global().Get("navigator").Get("userAgent").String()
	isWebKit := strings.Contains(agent, "AppleWebKit/") && !strings.Contains(agent, "AppleWebKit/537.") // Chromium's
	return isWebKit || strings.Contains(agent, "Firefox/")
}

// openFolder opens a directory in OPFS. It returns undefined if OPFS is unavailable, or outside a Worker, where files
// cannot be written synchronously.
func openFolder(name string) js.Value {
	files := js.Global().Get("FileSystemFileHandle")
	if files.Type() != js.TypeFunction ||
		files.Get("prototype").Get("createSyncAccessHandle").Type() != js.TypeFunction {
		return js.Undefined()
	}
	var folder js.Value
	err := try(func() { folder = js.Global().Get("navigator").Get("storage").Call("getDirectory") })
	if err == nil {
		folder, err = await(folder)
	}
	if err == nil {
		folder, err = await(folder.Call("getDirectoryHandle", name, map[string]any{"create": true}))
	}
	if err != nil { // OPFS is unavailable in some private windows
		return js.Undefined()
	}
	return folder
}

// await waits for a promise.
func await(promise js.Value) (js.Value, error) {
	ctx, cancel := context.WithTimeout(context.Background(), busyTimeout)
	defer cancel()
	value, err := browser.Await(ctx, promise)
	return value, translate(err)
}

// awaitExclusive waits for a call that fails if another tab has the file open. WebKit reports that as an
// InvalidStateError.
func awaitExclusive(promise js.Value) (js.Value, error) {
	value, err := await(promise)
	if errors.Is(err, ErrClosed) {
		err = ErrTaken
	}
	return value, err
}

var fileSuffixes = [2]string{"-a", "-b"}

// openFiles opens a server's files exclusively.
func (d *Disk) openFiles(id raft.ID) (wal.Store, error) {
	var files [2]wal.File
	for i, end := range fileSuffixes {
		f, err := d.openFile(id.String() + end)
		if err != nil {
			if i > 0 {
				files[0].Close()
			}
			return nil, err
		}
		files[i] = f
	}
	return wal.NewFiles(files[0], files[1], browser.Log{}), nil
}

func (d *Disk) openFile(name string) (*file, error) {
	entry, err := await(d.folder.Call("getFileHandle", name, map[string]any{"create": true}))
	if err != nil {
		return nil, err
	}
	handle, err := awaitExclusive(entry.Call("createSyncAccessHandle"))
	if err != nil {
		return nil, err
	}
	return &file{disk: d, name: name, handle: handle, at: js.Global().Get("Object").New()}, nil
}

func (d *Disk) deleteFiles(id raft.ID) error {
	for _, end := range fileSuffixes {
		_, err := awaitExclusive(d.folder.Call("removeEntry", id.String()+end))
		if err != nil && !errors.Is(err, ErrCleared) { // ErrCleared means that the file does not exist
			return err
		}
	}
	return nil
}

// file is a wal.File in OPFS.
type file struct {
	disk   *Disk
	name   string
	handle js.Value // the FileSystemSyncAccessHandle
	at     js.Value // a reusable options object that holds the offset
}

// try runs a file operation, unless the site's data has been deleted. After a deletion, writes would succeed silently,
// and Chromium would hang when closing the file.
func (f *file) try(do func()) error {
	if f.disk.broken != nil {
		return f.disk.broken
	}
	return try(do)
}

// tryWrite is like try, for an operation that needs space. WebKit reports both a full disk and a closed file as an
// InvalidStateError, but only an open file still tells its size.
func (f *file) tryWrite(do func()) error {
	err := f.try(do)
	if !errors.Is(err, ErrClosed) {
		return err
	}
	if _, sizeErr := f.Size(); sizeErr != nil {
		return err
	}
	return fmt.Errorf("%w, or its disk has failed", ErrQuota)
}

func (f *file) Name() string { return f.name }

func (f *file) Size() (size int64, err error) {
	err = f.try(func() { size = int64(f.handle.Call("getSize").Float()) })
	return size, err
}

func (f *file) ReadAt(b []byte, offset int64) (n int, err error) {
	err = f.try(func() {
		for n < len(b) {
			f.at.Set("at", float64(offset)+float64(n))
			part := browser.Scratch(min(browser.MaxScratch, len(b)-n))
			got := f.handle.Call("read", part, f.at).Int()
			if got == 0 {
				return
			}
			n += js.CopyBytesToGo(b[n:n+got], part)
		}
	})
	if err == nil && n < len(b) {
		err = io.EOF
	}
	return n, err
}

func (f *file) WriteAt(b []byte, offset int64) (n int, err error) {
	err = f.tryWrite(func() {
		for n < len(b) {
			f.at.Set("at", float64(offset)+float64(n))
			part := browser.Scratch(min(browser.MaxScratch, len(b)-n))
			size := js.CopyBytesToJS(part, b[n:])
			// Without space, Chromium may return 2^32-8 instead of throwing an error.
			if f.handle.Call("write", part, f.at).Int() != size {
				return
			}
			n += size
		}
	})
	if err == nil && n < len(b) {
		err = ErrQuota
	}
	return n, err
}

func (f *file) Truncate(size int64) error {
	return f.tryWrite(func() { f.handle.Call("truncate", float64(size)) })
}

func (f *file) Sync() error { return f.tryWrite(func() { f.handle.Call("flush") }) }

func (f *file) Close() error { return f.try(func() { f.handle.Call("close") }) }
