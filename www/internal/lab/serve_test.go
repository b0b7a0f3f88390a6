package lab

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/testkit/must"
	"tabraft/www/internal/clitest"
	"tabraft/www/internal/command"
)

func TestLabServeRejectsInvalidArguments(t *testing.T) {
	for _, c := range []struct {
		args   []string
		status int
		words  string
	}{
		{[]string{"serve", t.TempDir()}, command.ExitFailed, "no package with a function Make"},
		{[]string{"serve", "a", "b"}, command.ExitUsage, "it takes one folder, 2 were named"},
		{[]string{"serve", "-addr", "nonsense", "../../../raft/lab/textbook"}, command.ExitFailed, "not host:port"},
	} {
		status, _, errs := lab(t, c.args...)
		if status != c.status || !strings.Contains(errs, c.words) {
			t.Errorf("lab %q gave %d and %q, want %d and %q", c.args, status, errs, c.status, c.words)
		}
	}
}

// The page receives the files of the student's package.
func TestLabFolderServesPackageFiles(t *testing.T) {
	folder := t.TempDir()
	for _, name := range []string{"raft.go", "raft_test.go", "notes.txt"} {
		must.Succeed(t, os.WriteFile(filepath.Join(folder, name), []byte("package raft\n\nfunc Make() {}\n"), 0o644))
	}
	mux := http.NewServeMux()
	plan := disclosure.Plan{{Step: disclosure.Seed}}
	(&labFolder{dir: folder, disclose: plan}).mount(mux)
	get := func(path string, want int) *httptest.ResponseRecorder {
		t.Helper()
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
		if w.Code != want {
			t.Errorf("%s: %d, want %d", path, w.Code, want)
		}
		return w
	}
	answer := get("/lab/files", http.StatusOK)
	var f labFiles
	if err := json.Unmarshal(answer.Body.Bytes(), &f); err != nil || len(f.Files) != 1 || f.Files[0] != (labFile{"raft.go", "package raft\n\nfunc Make() {}\n"}) {
		t.Errorf("files %+v, %v", f, err)
	}
	if !strings.Contains(answer.Header().Get("Content-Security-Policy"), "default-src 'none'") {
		t.Error("the files have no policy")
	}
	if len(f.Disclosure) != 1 || f.Disclosure[0].Step != disclosure.Seed {
		t.Errorf("the page may tell %v, want %v", f.Disclosure, plan)
	}
	get("/lab/", http.StatusFound)
	get("/lab/elsewhere", http.StatusNotFound)

	// Errors must not reveal local paths.
	must.Succeed(t, os.Remove(filepath.Join(folder, "raft.go")))
	if text := get("/lab/files", http.StatusOK).Body.String(); !strings.Contains(text, "Make") || strings.Contains(text, filepath.Dir(folder)) {
		t.Errorf("without a Raft it says %s", text)
	}
}

// The student's files are private. They must not be served to other computers, or to another site whose host name
// resolves to this server (DNS rebinding).
func TestLabServesOnlyLocalRequests(t *testing.T) {
	if got := clitest.RunOnce(Run, "serve", "-h"); !strings.Contains(got.Stdout, `(default "127.0.0.1:8080")`) {
		t.Errorf("it listens elsewhere: %s", got.Stdout)
	}
	got := clitest.RunOnce(Run, "serve", "-addr", "0", textbookFolder)
	if got.Status != command.ExitOK || strings.Contains(got.Stdout, "other computers") {
		t.Errorf("with a port alone: %+v", got)
	}
}

// A long poll returns when a file changes, or without content after a second.
func TestLabFolderLongPollReturnsOnChange(t *testing.T) {
	folder := t.TempDir()
	write := func(text string) {
		err := os.WriteFile(filepath.Join(folder, "new"), []byte("package raft\n\nfunc Make() {"+text+"}\n"), 0o600)
		if err == nil {
			err = os.Rename(filepath.Join(folder, "new"), filepath.Join(folder, "raft.go"))
		}
		if err != nil {
			t.Error(err)
		}
	}
	write("")
	mux := http.NewServeMux()
	(&labFolder{dir: folder}).mount(mux)
	synctest.Test(t, func(t *testing.T) {
		ask := func(after string) (*httptest.ResponseRecorder, time.Duration) {
			begun, w := time.Now(), httptest.NewRecorder()
			mux.ServeHTTP(w, httptest.NewRequest("GET", "/lab/files?after="+url.QueryEscape(after), nil))
			return w, time.Since(begun)
		}
		first, took := ask("")
		if first.Code != http.StatusOK || took != 0 {
			t.Errorf("the first answer: %d after %v", first.Code, took)
		}
		if again, took := ask(first.Header().Get("ETag")); again.Code != http.StatusNoContent || took != waitForChange {
			t.Errorf("without a change: %d after %v", again.Code, took)
		}
		go func() {
			time.Sleep(waitForChange / 4)
			write("changed()")
		}()
		changed, took := ask(first.Header().Get("ETag"))
		if !strings.Contains(changed.Body.String(), "changed()") || took > waitForChange/2 {
			t.Errorf("after a change: %d, %s after %v", changed.Code, changed.Body, took)
		}
	})
}

// While git rewrites the files one by one, the page gets either the old files or the new ones, never a mixture.
func TestLabFolderNeverMixesVersions(t *testing.T) {
	folder := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Error(err)
		}
	}
	const raft = "package myraft\n\ntype Raft struct{}\n\nfunc Make() *Raft { return nil }\n\n"
	change := func(version int) {
		lock := filepath.Join(folder, "lock.go")
		write("lock.go", "package myraft\n")
		write("raft.go", fmt.Sprint(raft, "// version ", version, "\n"))
		write("util.go", fmt.Sprint("package myraft\n\n// version ", version, "\n"))
		err := os.Remove(lock)
		for hang := time.Now().Add(clitest.WaitTimeout); err != nil && time.Now().Before(hang); { // retry, as git does
			err = os.Remove(lock) // fails on Windows while the file is being read
		}
		if err != nil {
			t.Error(err)
		}
	}
	change(0)
	l := &labFolder{dir: folder}
	for version := range 100 {
		changed := make(chan struct{})
		go func() {
			change(version)
			close(changed)
		}()
		found := l.files()
		<-changed
		versions := map[string]bool{}
		for _, f := range found.Files {
			_, is, _ := strings.Cut(f.Text, "// version ")
			versions[is] = true
		}
		// A mixture is allowed if it includes lock.go, which has no version and marks the change as incomplete.
		if len(versions) > 1 && !versions[""] {
			t.Fatalf("the page gets files of several versions: %v", found.Files)
		}
	}
}
