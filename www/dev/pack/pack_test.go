package main

import (
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/andybalholm/brotli"

	"tabraft/raft/lab/tool/toolchain/gorelease"
	"tabraft/raft/testkit/must"
)

// writeFile writes a file below a folder and returns its path.
func writeFile(t *testing.T, folder, name, text string) string {
	t.Helper()
	full := filepath.Join(folder, name)
	must.Succeed(t, os.MkdirAll(filepath.Dir(full), 0o755))
	must.Succeed(t, os.WriteFile(full, []byte(text), 0o644))
	return full
}

// tree reads a folder and returns the content of each file by path.
func tree(t *testing.T, folder string) map[string]string {
	t.Helper()
	files := make(map[string]string)
	err := fs.WalkDir(os.DirFS(folder), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		body, err := os.ReadFile(filepath.Join(folder, name))
		files[name] = string(body)
		return err
	})
	must.Succeed(t, err)
	return files
}

// The broker's URL in a page's Content Security Policy does not include the password.
func TestPolicyForBroker(t *testing.T) {
	if got := webSocketURL("mqtt+wss://mia:secret@broker:8084/mqtt#stun=x:1"); got != "wss://broker:8084/mqtt" {
		t.Error(got)
	}
	if got := webSocketURL("wss://raft.example.org/signal"); got != "wss://raft.example.org/signal" {
		t.Error(got)
	}
}

// sources writes the sources of a small site.
func sources(t *testing.T) options {
	t.Helper()
	dir := t.TempDir()
	o := options{src: filepath.Join(dir, "src"), docs: filepath.Join(dir, "docs"), out: filepath.Join(dir, "out"),
		cache: filepath.Join(dir, "cache"), signal: "signal", plain: true}
	writeFile(t, o.src, "head.html", `{{define "head"}}<title>{{.}}</title>{{signal}} {{end}}`)
	writeFile(t, o.src, "manual/manual.html", `{{template "head" .Title}}{{.Body}}`)
	writeFile(t, o.src, "index.html", `{{template "head" "Top"}}{{root}} {{asset "main.ts"}}`)
	writeFile(t, o.src, "lab/room/index.html", `{{template "head" "Room"}}{{root}} {{asset "main.ts"}} {{asset "tab.wasm"}} {{size "tab.wasm"}}`)
	writeFile(t, o.docs, "README.md", "# Manual")
	writeFile(t, o.src, "main.ts", `import { answer } from "./answer"; console.log(answer as number);`)
	writeFile(t, o.src, "answer.ts", `export const answer: number = 42;`)
	writeFile(t, o.src, moduleSource, `declare const PROGRAM: string, WORKER: string; export const parts = [new URL(PROGRAM, import.meta.url), WORKER];`)
	writeFile(t, o.src, "client/api.ts", `export declare const parts: unknown[];`)
	writeFile(t, o.src, "client/testing.ts", `declare const RUNTIME: string; export const runtime = RUNTIME;`)
	writeFile(t, o.src, "client/testing-api.ts", `export declare const runtime: string;`)
	writeFile(t, o.src, "client/server.worker.ts", `console.log("worker" as string);`)
	o.built = []string{writeFile(t, dir, "build/tab.wasm", strings.Repeat("wasm", 1000)), writeFile(t, dir, "build/wasm_exec.js", "exec();")}
	return o
}

func pack(t *testing.T, o options) map[string]string {
	t.Helper()
	must.Succeed(t, run(o))
	return tree(t, o.out)
}

func TestServiceWorkersStayInTheirFolder(t *testing.T) {
	o := sources(t)
	writeFile(t, o.src, "learn/offline.service.ts", `console.log("service" as string);`)
	writeFile(t, o.src, "learn/index.html", `{{template "head" "Learn"}}{{asset "learn/offline.service.ts"}}`)
	files := pack(t, o)
	if files["learn/offline.service.js"] == "" || !strings.HasSuffix(files["learn/index.html"], "./../learn/offline.service.js") {
		t.Errorf("the page is %q", files["learn/index.html"])
	}
}

// Bundlers copy the WebAssembly file only if its URL is a string literal in the module.
func TestModuleHasLiteralProgramURL(t *testing.T) {
	o := sources(t)
	for _, name := range []string{"hooks.ts", "generated.d.ts"} {
		writeFile(t, o.src, "client/react/"+name, "export {}")
	}
	files := pack(t, o)
	address := regexp.MustCompile(`new URL\("\./(assets/tab-[0-9a-f]{12}\.wasm)",import\.meta\.url\)`).FindStringSubmatch(files["tabraft.js"])
	if address == nil || files[address[1]] == "" || !strings.Contains(files["tabraft.js"], "exec();") {
		t.Errorf("the module is %q", files["tabraft.js"])
	}
	must.Succeed(t, runPackage(o))
	files = tree(t, o.out)
	if !strings.Contains(files["tabraft.js"], `new URL("./tab.wasm",import.meta.url)`) || files["tab.wasm"] == "" ||
		files["tabraft.d.ts"] == "" || files["testing.js"] == "" || len(files) != 8 {
		t.Errorf("the package has %d files, and its module is %q", len(files), files["tabraft.js"])
	}
}

func TestPagesUseRelativeAssetURLs(t *testing.T) {
	files := pack(t, sources(t))
	top := regexp.MustCompile(`^<title>Top</title>\./signal \./ \./(assets/main-[0-9a-f]{12}\.js)$`).FindStringSubmatch(files["index.html"])
	room := regexp.MustCompile(`^<title>Room</title>\./\.\./\.\./signal \./\.\./\.\./ \./\.\./\.\./(\S+) \./\.\./\.\./(assets/tab-[0-9a-f]{12}\.wasm) 4000$`).
		FindStringSubmatch(files["lab/room/index.html"])
	if top == nil || room == nil || top[1] != room[1] {
		t.Fatalf("the pages are %q and %q", files["index.html"], files["lab/room/index.html"])
	}
	if script := files[top[1]]; !strings.Contains(script, "console.log(42)") {
		t.Errorf("the bundle is %q", script)
	}
	program := strings.Repeat("wasm", 1000)
	if files[room[2]] != program {
		t.Errorf("the program was changed")
	}
	unzipped, err := gzip.NewReader(strings.NewReader(files[room[2]+".gz"]))
	must.Succeed(t, err)
	for form, r := range map[string]io.Reader{"gzip": unzipped, "brotli": brotli.NewReader(strings.NewReader(files[room[2]+".br"]))} {
		if body, err := io.ReadAll(r); err != nil || string(body) != program {
			t.Errorf("%s form does not unpack: %v", form, err)
		}
	}
	for name := range files {
		if strings.HasPrefix(name, top[1]+".") {
			t.Errorf("%s is there though it is larger than the file itself", name)
		}
	}
}

func TestEmbeddedSiteHasCompressedFormsOnly(t *testing.T) {
	o := sources(t)
	o.plain = false
	for name := range pack(t, o) {
		if strings.HasSuffix(name, ".wasm") {
			t.Errorf("%s is there uncompressed", name)
		}
	}
}

func TestPackReplacesOnlyItsOwnFiles(t *testing.T) {
	o := sources(t)
	writeFile(t, o.out, "CNAME", "raft.example.org")
	writeFile(t, o.out, "assets/thesis.txt", "mine")
	before := pack(t, o)
	if again := pack(t, o); len(again) != len(before) {
		t.Errorf("a second run made %d files of %d", len(again), len(before))
	}
	writeFile(t, o.src, "answer.ts", `export const answer = 43;`)
	must.Succeed(t, os.RemoveAll(filepath.Join(o.src, "lab")))
	after := pack(t, o)
	for name := range after {
		if strings.HasPrefix(name, "lab/") || strings.HasPrefix(name, "assets/main") && before[name] != "" {
			t.Errorf("%s of the earlier run was left", name)
		}
	}
	if after["CNAME"] == "" || after["assets/thesis.txt"] == "" {
		t.Error("a file that is not pack's was removed")
	}
	for name := range tree(t, o.cache) {
		if strings.Contains(name, "partial") {
			t.Errorf("the cache keeps %s", name)
		}
	}
}

func TestMissingAssetIsAnError(t *testing.T) {
	for file, text := range map[string]string{
		"index.html": `{{template "head" ""}}{{asset "gone.wasm"}}`,
		"main.ts":    `import "./gone";`,
	} {
		o := sources(t)
		writeFile(t, o.src, file, text)
		if err := run(o); err == nil {
			t.Errorf("%s names something that does not exist, and pack made the site", file)
		}
	}
}

func TestManualRewritesGitHubLinks(t *testing.T) {
	o := sources(t)
	writeFile(t, o.docs, "README.md", "# Manual\n\n[Tour](tour.md#two-leaders)")
	writeFile(t, o.docs, "tour.md", "# The tour\n\n## Two leaders\n\n![ring](ring.png) [back](README.md) [here](#two-leaders) <script>x</script> [Figure 8](../../raft/testdata/figure8.txt)")
	writeFile(t, o.docs, "../../raft/testdata/figure8.txt", "new 1 2 3")
	writeFile(t, o.docs, "ring.png", "a picture")
	files := pack(t, o)
	if page := files["docs/index.html"]; !strings.Contains(page, `<a href="./../docs/tour/#two-leaders">Tour</a>`) {
		t.Errorf("the first page is %s", page)
	}
	page := files["docs/tour/index.html"]
	for _, want := range []string{"<title>The tour</title>", `id="two-leaders"`, `src="./../../assets/ring-`, `href="./../../docs/"`, `href="#two-leaders"`,
		`href="./../../learn/#story=figure8"`} {
		if !strings.Contains(page, want) {
			t.Errorf("%s is missing in %s", want, page)
		}
	}
	if strings.Contains(page, "<script>") {
		t.Error("HTML in the manual's text came through")
	}
	for _, broken := range []string{"[a](gone.md)", "[a](tour.md#gone)", "[a](#gone)", "![a](gone.png)"} {
		writeFile(t, o.docs, "README.md", "# Manual\n\n"+broken)
		if err := run(o); err == nil || !strings.Contains(err.Error(), "gone") {
			t.Errorf("%s: %v", broken, err)
		}
	}
}

func TestManualHasTopLevelDocumentsAndSearchIndex(t *testing.T) {
	o := sources(t)
	writeFile(t, o.docs, "README.md", "# Manual\n\n[Security](../../SECURITY.md)")
	writeFile(t, o.docs, "../../SECURITY.md", "# Security\n\n[reads](www/docs/build/api.md#reads) in [code](raft)")
	writeFile(t, o.docs, "build/api.md", "# API\n\n## Reads\n\nThey are\n`linearizable`.")
	files := pack(t, o)
	for file, want := range map[string]string{
		"docs/internals/security/index.html": `<a href="./../../../docs/build/api/#reads">reads</a> in code</p>`,
		"docs/search.json":                   `"address":"docs/build/api/#reads","text":"They are linearizable. "`,
	} {
		if !strings.Contains(files[file], want) {
			t.Errorf("%s lacks %s:\n%s", file, want, files[file])
		}
	}
}

func TestGlossaryEntriesAreSearchResults(t *testing.T) {
	o := sources(t)
	writeFile(t, o.docs, "README.md", "# Manual")
	writeFile(t, o.docs, "learn/glossary.md",
		"# Glossary\n\n| Term | Meaning |\n|---|---|\n| split vote | no `quorum` |\n| term | a period |")
	files := pack(t, o)
	for file, want := range map[string]string{
		"docs/learn/glossary/index.html": `<tr id="split-vote">`,
		"docs/search.json":               `"split vote","address":"docs/learn/glossary/#split-vote","text":"no quorum "`,
	} {
		if !strings.Contains(files[file], want) {
			t.Errorf("%s lacks %s:\n%s", file, want, files[file])
		}
	}
}

func TestThousands(t *testing.T) {
	for n, want := range map[int]string{0: "0", 999: "999", 1000: "1,000", 1234567: "1,234,567"} {
		if got := thousands(n); got != want {
			t.Errorf("thousands(%d) = %s, want %s", n, got, want)
		}
	}
}

// Files with the same content are compressed concurrently. No compression may read a cache file that another is still
// writing.
func TestIdenticalFilesCompressConcurrently(t *testing.T) {
	for range 20 {
		raw := []byte(strings.Repeat("the same ", 1000))
		pieces := []*siteFile{{source: "a", raw: raw}, {source: "b", raw: raw}, {source: "c", raw: raw}}
		must.Succeed(t, compressAll(pieces, t.TempDir(), true))
	}
}

// The oldest supported browsers lack relative colors, and paint a shape black if they cannot parse its color.
func TestStylesWorkInOldestSupportedBrowsers(t *testing.T) {
	styles := 0
	err := filepath.WalkDir("../../src", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".css" {
			return err
		}
		styles++
		text, err := os.ReadFile(path)
		if found := regexp.MustCompile(`[a-z]+\(from .*`).Find(text); found != nil {
			t.Errorf("%s: %s", path, found)
		}
		return err
	})
	if err != nil || styles == 0 {
		t.Errorf("%d styles, %v", styles, err)
	}
}

// A page whose program is still being built is replaced by a placeholder. Pages that only prefetch the program are not.
func TestPagesWaitForTheirPrograms(t *testing.T) {
	o := sources(t)
	writeFile(t, o.src, "manual/waiting.html", `{{template "head" "Wait"}}{{.Made}} of {{.All}}{{.Why}}`)
	writeFile(t, o.src, "learn/index.html", `{{template "head" "Learn"}}{{with made "lab.wasm"}}ahead {{.}}{{end}}`)
	writeFile(t, o.src, "lab/index.html", `{{template "head" "Lab"}}{{asset "lab.wasm"}}`)
	o.later = []string{"lab.wasm"}
	files := pack(t, o)
	if lab, learn := files["lab/index.html"], files["learn/index.html"]; !strings.HasSuffix(lab, "2 of 3") || strings.Contains(learn, "ahead") || !strings.Contains(learn, "Learn") {
		t.Errorf("before the program is made:\n%s\n%s", lab, learn)
	}
	unknown := writeFile(t, filepath.Dir(o.built[0]), "lab.wasm", gorelease.Unknown+", go1.99")
	o.built, o.later = append(o.built, unknown), nil
	o.leaveOutUnmade()
	files = pack(t, o)
	if lab, learn := files["lab/index.html"], files["learn/index.html"]; !strings.HasSuffix(lab, "go1.99") ||
		strings.Contains(learn, "ahead") {
		t.Errorf("with a Go that cannot make it:\n%s\n%s", lab, learn)
	}
	o.built, o.later = append(o.built, writeFile(t, filepath.Dir(o.built[0]), "lab.wasm", "lab")), nil
	files = pack(t, o)
	if lab, learn := files["lab/index.html"], files["learn/index.html"]; !strings.Contains(lab, "assets/lab-") || !strings.Contains(learn, "ahead ./../assets/lab-") {
		t.Errorf("afterwards:\n%s\n%s", lab, learn)
	}
}
