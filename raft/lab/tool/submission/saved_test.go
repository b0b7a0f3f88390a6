package submission

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/flate"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"golang.org/x/tools/txtar"

	"tabraft/raft/testkit/must"
)

func entry(name, text string) txtar.File { return txtar.File{Name: name, Data: []byte(text)} }

func same(a, b []txtar.File) bool {
	return slices.EqualFunc(a, b, func(a, b txtar.File) bool { return a.Name == b.Name && bytes.Equal(a.Data, b.Data) })
}

// A file may contain lines that look like file headers. The page writes testdata/saved.json in this format: see
// www/src/lab/workspace/work.test.ts.
func TestSavedRaftRoundTrips(t *testing.T) {
	text, err := os.ReadFile("testdata/saved.json")
	must.Succeed(t, err)
	var example struct {
		Files []struct{ Name, Text string }
		Saved string
	}
	must.Succeed(t, json.Unmarshal(text, &example))
	var want []txtar.File
	for _, f := range example.Files {
		want = append(want, entry(f.Name, f.Text))
	}
	if files, ofPage, err := readArchive([]byte(example.Saved)); err != nil || !ofPage || !same(files, want) {
		t.Errorf("%q, %v", files, err)
	}
}

// Early versions of the page did not escape lines that look like file headers.
func TestRaftSavedByFirstVersions(t *testing.T) {
	raft := "package raft\n\n/*\n-- leader election --\n-- see log.go --\n*/\n\nvar help = `\n-- x.go --\nno package\n`\n"
	broken := "package raft\n\n/* this comment does not end\n"
	saved := "-- raft.go --\n" + raft + "-- broken.go --\n" + broken + "-- log.go --\n// Package raft is mine.\npackage raft\n-- notes --\nhello\n"
	files, _, err := readArchive([]byte(saved))
	if want := []txtar.File{entry("raft.go", raft), entry("broken.go", broken), entry("log.go", "// Package raft is mine.\npackage raft\n"), entry("notes", "hello\n")}; err != nil || !same(files, want) {
		t.Errorf("%q, %v", files, err)
	}
}

// Each case is the same Raft in a different file or archive format.
func TestUnpackSupportedFormats(t *testing.T) {
	const raft = "package raft\n\n// grüß dich\n"
	want := []txtar.File{entry("raft.go", raft)}
	saved := "-- raft.go --\n" + raft
	windows := strings.ReplaceAll(saved, "\n", "\r\n")
	wide := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(windows)) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	var packed bytes.Buffer
	deflate, _ := flate.NewWriter(&packed, flate.BestCompression)
	io.WriteString(deflate, saved)
	deflate.Close()
	link := "http://localhost:8080/lab/#test=Backup2B&seed=3&work=" + base64.RawURLEncoding.EncodeToString(packed.Bytes())
	for name, archive := range map[string][]byte{
		"a saved file":                    []byte(saved),
		"with a comment":                  []byte("My Raft.\n\n" + saved),
		"with a byte-order mark":          []byte("\ufeff" + saved),
		"with Windows' line ends":         []byte(windows),
		"by PowerShell's >":               wide,
		"with spaces behind the name":     []byte("-- raft.go --  \t\n" + raft),
		"with a space of a web page":      []byte("-- raft.go --\u00a0\n" + raft),
		"in a message of a chat program":  []byte("Look:\n\n```\n" + saved + "```\nBye!"),
		"its Go file in such a message":   []byte("```go\r\n" + raft + "```"),
		"compressed":                      gzipped([]byte(saved)),
		"a Go file":                       []byte(raft),
		"a link":                          []byte(link),
		"a link in a sentence":            []byte("My Raft: <" + link[:90] + "\r\n" + link[90:] + ">. Can you help?\r\n"),
		"a .tar":                          tarred("./raft.go", raft),
		"a .tar.gz":                       gzipped(tarred("raft.go", raft, "raft.log", "no Go", "._raft.go", "\x00\x05")),
		"a .zip":                          zipped("raft.go", raft, "__MACOSX/._raft.go", "\x00\x05", ".git/x.go", "no"),
		"a .zip with names that lead out": zipped("../../raft.go", raft),
		"a saved file in a .zip":          zipped("myraft.txtar", saved, "__MACOSX/._myraft.txtar", "\x00\x05"),
		"a .tar.gz in a .zip":             zipped("raft.tar.gz", string(gzipped(tarred("raft.go", raft)))),
		"a .tar of the oldest form":       oldTar("raft.go", raft),
	} {
		if files, _, err := readArchive(archive); err != nil || !same(files, want) {
			t.Errorf("%s: %q, %v", name, files, err)
		}
	}
}

// openRaft returns the checkout of an archive's Raft, and the Raft's folder in it.
func openRaft(archive []byte) (checkout fs.FS, folder string, err error) {
	files, err := Unpack(archive)
	if err != nil {
		return nil, "", err
	}
	found, err := Find(files, ".")
	checkout, folder = found.Checkout()
	return checkout, folder, err
}

// On Windows, a .zip can have file names in a legacy code page.
func TestUnpackNamesOfOtherEncodings(t *testing.T) {
	const german, chinese = "\x9abung/raft.go", "\xca\xb5\xd1\xe9/raft.go"
	for _, name := range []string{german, chinese} {
		files, folder, err := openRaft(zipped(name, "package raft\n\nimport _ \"6.5840/labrpc\"\n\nfunc Make() {}\n"))
		if err != nil {
			t.Fatalf("%q: %v", name, err)
		}
		if text, err := fs.ReadFile(files, path.Join(folder, "raft.go")); err != nil || !strings.Contains(string(text), "func Make") {
			t.Errorf("%q: %q, %v", name, text, err)
		}
	}
}

func TestUnpackSaysWhatIsWrong(t *testing.T) {
	locked, deep := zipped("raft.go", "package raft\n"), strings.Repeat("a/", MaxName/2)+"raft.go"
	for _, signature := range []string{"PK\x03\x04", "PK\x01\x02"} { // both headers have an encryption flag
		i := bytes.Index(locked, []byte(signature))
		locked[i+map[string]int{"PK\x03\x04": 6, "PK\x01\x02": 8}[signature]] |= 1
	}
	for name, c := range map[string]struct {
		archive []byte
		words   string
	}{
		"nothing":  {nil, "a line such as -- raft.go --"},
		"no names": {[]byte("hello\n"), "a line such as -- raft.go --"},
		"a file without a name": {[]byte("package raft\n\nfunc Make() {}\n-- log.go --\npackage raft\n"),
			"write a line such as -- raft.go -- before it"},
		"another encoding": {[]byte("-- raft.go --\npackage raft\n\n// gr\xfc\xdf dich\n"),
			"line 4 is not UTF-8"},
		"a damaged link": {[]byte("http://localhost:8080/lab/#work=y8wvKk0qzSvRS8rPz1FIzs"),
			"copy it again, to its end"},
		"formatted text":         {[]byte("{\\rtf1\\ansi package raft}"), "save it as plain text"},
		"a .7z":                  {[]byte("7z\xbc\xaf\x27\x1c"), "it is .7z; unpack it, or pack the folder as .zip"},
		"a .zip without Go":      {zipped("essay.txt", "hello"), "no Go files"},
		"an empty .zip":          {zipped(), "no Go files"},
		"a .zip with a password": {locked, "it has a password"},
		"half a .zip":            {zipped("raft.go", "package raft\n")[:40], "not a valid zip file"},
		"half a .tar.gz": {gzipped(tarred("raft.go", strings.Repeat("package raft\n", 99)))[:60],
			"unexpected EOF"},
		"a file that grows a lot": {zipped("raft.go", strings.Repeat(" ", MaxFile+1)),
			"no Raft can be read from it: raft.go: unpacked, it is longer than 4 MiB"},
		"files that grow a lot": {
			bytes.Repeat(gzipped(tarred("a.go", strings.Repeat(" ", MaxFile))[:512+MaxFile]), 17),
			"longer than 64 MiB"},
		"an archive in an archive": {gzipped(gzipped(gzipped(gzipped([]byte("-- raft.go --\n"))))),
			"inside 4 other archives"},
		"a long path in a .zip": {zipped(deep, "package raft\n"), "a path of more than 1024 bytes"},
		"a long path in a .tar": {tarred(deep, "package raft\n"), "a path of more than 1024 bytes"},
		"a long path in a text": {[]byte("-- " + deep + " --\npackage raft\n"), "a path of more than 1024 bytes"},
		"a very long file":      {make([]byte, MaxArchive+1), "leave out what is not Go"},
	} {
		if files, err := Unpack(c.archive); err == nil || files != nil || !strings.Contains(err.Error(), c.words) {
			t.Errorf("%s: %v, want %q", name, err, c.words)
		}
	}
}

func readArchive(archive []byte) (files []txtar.File, isSaved bool, err error) {
	x, err := extract(archive)
	if err != nil {
		return nil, false, err
	}
	return x.files, x.isSaved, nil
}

func gzipped(content []byte) []byte {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	z.Write(content)
	z.Close()
	return b.Bytes()
}

// tarred and zipped create archives from alternating file names and contents.
func tarred(files ...string) []byte {
	var b bytes.Buffer
	t := tar.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		t.WriteHeader(&tar.Header{Name: files[i], Size: int64(len(files[i+1])), Mode: 0o644})
		io.WriteString(t, files[i+1])
	}
	t.Close()
	return b.Bytes()
}

// oldTar creates an archive of one file in the V7 tar format, which has no magic number.
func oldTar(name, text string) []byte {
	packed := tarred(name, text)
	const sum, signature, header = 148, 257, 512
	clear(packed[signature:header])
	copy(packed[sum:], "        ")
	total := 0
	for _, b := range packed[:header] {
		total += int(b)
	}
	copy(packed[sum:], fmt.Sprintf("%06o\x00 ", total))
	return packed
}

func zipped(files ...string) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for i := 0; i < len(files); i += 2 {
		if w, err := z.Create(files[i]); err == nil {
			io.WriteString(w, files[i+1])
		}
	}
	z.Close()
	return b.Bytes()
}

// Students often submit the whole checkout.
func TestOpenFindsTheRaftOfACheckout(t *testing.T) {
	const raft = "package raft\n\nimport \"../labrpc\"\n\nfunc Make() {}\n"
	for archive, want := range map[string]string{
		"-- raft.go --\n" + raft + "-- old/raft.go --\n" + raft:                                     ".: old raft.go",
		"-- 6.824/src/raft/raft.go --\n" + raft + "-- 6.824/src/labrpc/a.go --\npackage labrpc\n":   "raft: labrpc raft",
		"-- 6.5840-main/src/go.mod --\nmodule 6.5840\n-- 6.5840-main/src/raft1/raft.go --\n" + raft: "raft1: go.mod raft1",
		"-- util.go --\npackage raft\n-- mine/raft.go --\n" + raft:                                  ".: raft.go",
		"-- a/raft.go --\n" + raft + "-- b/raft.go --\n" + raft:                                     ".: raft.go",
		"-- a/raft.go --\n" + raft + "func (*Raft) Vote(a, b *int) {}\n-- b/mine.go --\n" + raft:    ".: mine.go",
		"-- notes.txt --\n": ".: notes.txt",
		"-- a/raft.go --\n" + raft + "-- b/raft.go --\n" + raft + "//": "pack one of them alone",
	} {
		files, folder, err := openRaft([]byte(archive))
		got := fmt.Sprint(err)
		if err == nil {
			got = folder + ":"
			entries, _ := fs.ReadDir(files, ".")
			for _, e := range entries {
				got += " " + e.Name()
			}
		}
		if !strings.HasSuffix(got, want) {
			t.Errorf("%.30q: %s, want %s", archive, got, want)
		}
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add([]byte("-- raft.go --\npackage raft\n/*\n-- x --\n*/"))
	f.Add(zipped("raft.go", "package raft\n"))
	f.Add(gzipped(tarred("raft.go", "package raft\n")))
	f.Fuzz(func(t *testing.T, archive []byte) {
		files, err := Unpack(archive)
		if err != nil {
			return
		}
		must.Succeed(t, fs.WalkDir(files, ".", func(string, fs.DirEntry, error) error { return nil }))
	})
}

// Unpack restores the files from the output of Save and of Link.
func TestSaveAndLink(t *testing.T) {
	files := map[string]string{
		"raft.go":        "package raft\n\n/*\n-- leader election --\n\\-- twice --\n*/\n",
		"clock/clock.go": "package clock // without a line end",
		"empty.go":       "",
	}
	link, err := Link(files)
	must.Succeed(t, err)
	for _, saved := range []string{Save(files), "http://localhost:8080/lab/#test=Backup2B&seed=3&work=" + link} {
		got, err := Unpack([]byte(saved))
		must.Succeed(t, err)
		for name, want := range files {
			if text, err := fs.ReadFile(got, name); err != nil || string(text) != want {
				t.Errorf("%s: %q, %v", name, text, err)
			}
		}
	}
}
