package lab

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
	"tabraft/www"
	"tabraft/www/internal/command"
	"tabraft/www/internal/serve"
	"tabraft/www/internal/serve/natsbus"
	"tabraft/www/internal/site"
)

const labServeAbout = `Serve the lab's page with the package in FOLDER. The page recompiles it whenever you save a
file, tests your Raft and its key/value service, and runs them across tabs. By default only this computer can open the
page. With -addr :8080 others can see your files too, and -disclose limits what they see of a failed test.`

// labServe is `tabraft lab serve`.
func labServe(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o := serve.Options{Host: "127.0.0.1", Page: "lab/", Hint: "to run the tests", ConnectBus: natsbus.Connect}
	flags := command.NewFlags("lab serve", labServeAbout)
	o.Define(flags)
	var plan disclosure.Plan
	discloseFlag(flags, &plan)
	dir := ""
	if status, ok := command.ParseFlags(flags, args, &dir, stdout, stderr); !ok {
		return status
	}
	found, work, err := filesForPage(dir)
	if err == nil {
		for _, text := range work.Advice {
			fmt.Fprintln(stderr, "Note:", text)
		}
		o.Mount = (&labFolder{dir: found.Path(found.Named), disclose: plan}).mount
		err = serve.ListenAndServe(ctx, o, stdout, stderr)
	}
	return command.ExitStatus("lab serve", err, stderr)
}

// A labFolder is a student's package that /lab/ shows. The page fetches its files and compiles them itself.
type labFolder struct {
	dir      string
	disclose disclosure.Plan

	mu   sync.Mutex
	last labFiles // the result of the last read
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
			if !l.awaitChange(r.Context()) {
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

// waitForChange is the timeout of the page's long poll for changed files. It is short because browsers limit the number
// of concurrent requests to a site.
const waitForChange = time.Second

// awaitChange waits for a change in the folder, and reports whether there was one. It does not watch imported packages
// outside the folder, because the page's next request rereads those anyway.
func (l *labFolder) awaitChange(ctx context.Context) bool {
	before := l.fingerprint()
	for end := time.Now().Add(waitForChange); ctx.Err() == nil && time.Now().Before(end); {
		time.Sleep(waitForChange / 20)
		if l.fingerprint() != before {
			return true
		}
	}
	return false
}

// fingerprint returns the names, sizes and modification times of the Go files. This is much cheaper than reading the
// files.
func (l *labFolder) fingerprint() string {
	var all strings.Builder
	library := filepath.Join(l.dir, builder.LibraryFolder)
	_ = filepath.WalkDir(l.dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && path != l.dir && (entry.Name()[0] == '.' || path == library) {
			return filepath.SkipDir // .git and the copy of the lab's packages have many files
		}
		if err == nil && filepath.Ext(path) == ".go" {
			if info, err := entry.Info(); err == nil {
				fmt.Fprintln(&all, path, info.Size(), info.ModTime().UnixNano())
			}
		}
		return nil // ignore errors: a deleted file drops out of the fingerprint, which counts as a change
	})
	return all.String()
}

// answer returns the JSON response with the files, and its ETag.
func (l *labFolder) answer() (answer []byte, version string) {
	answer, _ = json.Marshal(l.files()) // encoding strings cannot fail
	return answer, fmt.Sprintf(`"%x"`, sha256.Sum256(answer))
}

// labFiles holds the files of the student's Raft and service, and of any other student packages that those import.
type labFiles struct {
	Folder string    `json:"folder"` // only the base name, because the page must not learn local paths
	Files  []labFile `json:"files"`
	// Problem says why the files cannot be read, for example while they are being changed.
	Problem string `json:"problem"`
	// Disclosure limits the details that the page shows of a run.
	Disclosure disclosure.Plan `json:"tells,omitempty"`
}

type labFile struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

// files returns the files of the packages. Editors and git write files one at a time, so files rereads the packages
// until two reads agree, to avoid sending a mixture of old and new files.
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

// filesForPage returns the student's work at a path, in the page's layout.
func filesForPage(at string) (builder.Location, *submission.Work, error) {
	l, err := builder.Locate(at)
	if err != nil {
		return l, nil, err
	}
	work, err := l.ImportForPage()
	if err != nil {
		return l, nil, fmt.Errorf("%s: %w", l.Name(), err)
	}
	return l, work, nil
}

// read reads the packages, and adapts those of a course's checkout to the lab.
func (l *labFolder) read() labFiles {
	f := labFiles{Disclosure: l.disclose}
	found, work, err := filesForPage(l.dir)
	if err != nil {
		f.Problem = strings.ReplaceAll(err.Error(), filepath.Dir(l.dir)+string(filepath.Separator), "")
		return f
	}
	f.Folder = found.Name()
	files := work.Sources()
	for _, name := range slices.Sorted(maps.Keys(files)) {
		f.Files = append(f.Files, labFile{name, files[name]})
	}
	return f
}
