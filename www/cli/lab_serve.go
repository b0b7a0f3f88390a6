//go:build !live

package cli

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
	"tabraft/www"
	"tabraft/www/internal/site"
)

const labServeAbout = `Serve the page of the lab with your own files: it compiles them each time you save one, tests your
Raft and the key/value service on it, and runs them across tabs. FOLDER is your package. Only this computer can open the page. -addr :8080 also
lets others see your files, and -tells says how much they see of a failed test.`

// labServe is `tabraft lab serve`.
func labServe(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o := serveOptions{host: "127.0.0.1", page: "lab/", hint: "to run the tests"}
	flags := newFlags("lab serve", labServeAbout)
	o.define(flags)
	var plan disclosure.Plan
	tellsFlag(flags, &plan)
	dir := ""
	if status, ok := parseFlags(flags, args, &dir, stdout, stderr); !ok {
		return status
	}
	dir, err := builder.Locate(dir)
	if err == nil {
		switch submission.ServiceIn(os.DirFS(dir), ".") {
		case "", course.KVRaft, course.KVRaft1:
			_, err = builder.PageFiles(dir)
		default:
			err = fmt.Errorf("%s is a service for which the page has no tests: use tabraft lab run", dir)
		}
	}
	if err == nil {
		o.mount = (&labFolder{dir: dir, tells: plan}).mount
		err = listenAndServe(ctx, o, stdout, stderr)
	}
	return ended("lab serve", err, stderr)
}

// A labFolder is a student's package that /lab/ shows. The page asks for its files and compiles them
// itself.
type labFolder struct {
	dir   string
	tells disclosure.Plan

	mu   sync.Mutex
	last labFiles // as they were found last
}

func (l *labFolder) mount(mux *http.ServeMux) {
	mux.HandleFunc("GET /lab/{$}", func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery == "" {
			w.Header().Set("Location", "?folder")
			w.WriteHeader(http.StatusFound)
			return
		}
		www.Site().ServeHTTP(w, r)
	})
	mux.HandleFunc("GET /lab/files", func(w http.ResponseWriter, r *http.Request) {
		site.SetPolicy(w.Header())
		w.Header().Set("Cache-Control", "no-store")
		answer, version := l.answer()
		for r.FormValue("after") == version {
			if !l.changes(r.Context()) {
				w.WriteHeader(http.StatusNoContent)
				return
			}
			answer, version = l.answer()
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("ETag", version)
		_, _ = w.Write(answer) // an error means that the client has gone
	})
}

// A page that has the newest version of the files waits this long for another one. The time is short, since browsers
// send few requests to a site at once.
const waitForChange = time.Second

// changes waits until something changes in the folder, and reports whether it has. What the package imports from
// elsewhere is not looked at: the page's next request reads it.
func (l *labFolder) changes(ctx context.Context) bool {
	before := l.looks()
	for end := time.Now().Add(waitForChange); ctx.Err() == nil && time.Now().Before(end); {
		time.Sleep(waitForChange / 20)
		if l.looks() != before {
			return true
		}
	}
	return false
}

// looks returns the names, sizes and times of the Go files. To read the files takes much longer.
func (l *labFolder) looks() string {
	var all strings.Builder
	_ = filepath.WalkDir(l.dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && path != l.dir && entry.Name()[0] == '.' {
			return filepath.SkipDir // .git has many files
		}
		if err == nil && filepath.Ext(path) == ".go" {
			if info, err := entry.Info(); err == nil {
				fmt.Fprintln(&all, path, info.Size(), info.ModTime().UnixNano())
			}
		}
		return nil // a file that has just gone is a change, too
	})
	return all.String()
}

// answer returns the files as the page gets them, and a name of this version.
func (l *labFolder) answer() (answer []byte, version string) {
	answer, _ = json.Marshal(l.files()) // strings are never an error
	return answer, fmt.Sprintf(`"%x"`, sha256.Sum256(answer))
}

// labFiles are the files of the student's Raft and service, and of the student's other packages that they
// import.
type labFiles struct {
	Folder string    `json:"folder"` // only its name, since pages must not learn paths
	Files  []labFile `json:"files"`
	// Problem says why the files cannot be read, for example while they are being changed.
	Problem string `json:"problem"`
	// Tells is how much the page tells of a run.
	Tells disclosure.Plan `json:"tells,omitempty"`
}

type labFile struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

// files returns the files of the packages. Editors and git write one file after another. So after a change it
// reads until it finds the same twice, and the page gets no mixture of old and new files.
func (l *labFolder) files() labFiles {
	l.mu.Lock()
	defer l.mu.Unlock()
	for range 10 {
		before := l.last
		if l.last = l.read(); reflect.DeepEqual(l.last, before) {
			break
		}
	}
	return l.last
}

// read reads the packages. If they are in a course's checkout, builder.PageFiles adapts them to the lab.
func (l *labFolder) read() labFiles {
	f := labFiles{Folder: builder.Name(l.dir), Tells: l.tells}
	files, err := builder.PageFiles(l.dir)
	if err != nil {
		f.Problem = strings.ReplaceAll(err.Error(), filepath.Dir(l.dir)+string(filepath.Separator), "")
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		f.Files = append(f.Files, labFile{name, files[name]})
	}
	return f
}
