package main

import (
	"bytes"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling"
	"tabraft/www/cli"
)

// offeredPackages are the Go packages that users may import: see www/docs/reference/compatibility.md.
var offeredPackages = []string{
	"raft", "raft/kv", "raft/node", "raft/node/tlsnet", "raft/node/wal", "raft/server", "raft/stage",
	"raft/lab/labgob", "raft/lab/labrpc", "raft/lab/raftapi", "raft/lab/tester",
	"raft/lab/service/kvtest", "raft/lab/service/rpc",
}

// offeredList is the file that lists each public name with its signature, one per line.
const offeredList = "offered.txt"

var addOffered = flag.Bool("add", false, "add to "+offeredList+" what is new")

// Code written against an earlier version must work with this one, so no line of offered.txt is ever removed or
// changed. The flag -add adds new lines.
func TestOfferedNamesStay(t *testing.T) {
	tier.Lab(t)
	now := make(map[string]bool)
	for _, dir := range offeredPackages {
		for _, line := range exported(t, dir) {
			now["go "+dir+": "+line] = true
		}
	}
	for _, line := range slices.Concat(pageCalls(t), flagsOf(t), pages(t), metricNames(t), exitStatuses(t)) {
		now[line], now[withoutAdditions(line)] = true, true
	}
	addJSONFields(now, "lab run", "", reflect.TypeFor[builder.Report]())
	addJSONFields(now, "/healthz", "", reflect.TypeFor[signaling.Health]())
	for _, line := range exported(t, "raft/lab/suite") { // users may call only this package's function Test
		if strings.HasPrefix(line, "func Test(") {
			now["go raft/lab/suite: "+line] = true
		}
	}
	text, err := os.ReadFile(offeredList)
	if err != nil && !*addOffered {
		t.Fatal(err)
	}
	listed := make(map[string]bool)
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		listed[line] = true
		if !now[line] {
			t.Errorf("others may use this, and it is gone or has changed: %s", line)
		}
	}
	fresh := slices.DeleteFunc(slices.Sorted(maps.Keys(now)), func(line string) bool { return listed[line] })
	if len(fresh) == 0 {
		return
	}
	if !*addOffered {
		t.Fatalf("this is offered from now on:\n%s\nIf that is right: "+
			"TABRAFT_TIERS=lab go test ./signaling/cmd/tabraft -run TestOfferedNamesStay -add", strings.Join(fresh, "\n"))
	}
	all := slices.Sorted(slices.Values(append(slices.Collect(maps.Keys(listed)), fresh...)))
	must.Succeed(t, os.WriteFile(offeredList, []byte(strings.Join(all, "\n")+"\n"), 0o644))
}

// withoutAdditions returns a TypeScript declaration without what only adds to it: an option that may also be undefined,
// and the optional fields of an error. Code that was written against the result compiles with the declaration.
func withoutAdditions(line string) string {
	if strings.HasPrefix(line, "page Options: ") && strings.Contains(line, "?: ") {
		return strings.TrimSuffix(line, " | undefined")
	}
	return strings.NewReplacer("(Error & Partial<Failure>)", "Error", "Error & Partial<Failure>", "Error").Replace(line)
}

// exported returns the exported declarations of a package, without the names of parameters.
func exported(t *testing.T, dir string) (lines []string) {
	set := token.NewFileSet()
	names, err := filepath.Glob(filepath.Join("../../..", dir, "*.go"))
	if err != nil || len(names) == 0 {
		t.Fatalf("%s: %d files, %v", dir, len(names), err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(set, name, nil, 0)
		must.Succeed(t, err)
		ast.FileExports(file)
		for _, d := range file.Decls {
			switch d := d.(type) {
			case *ast.FuncDecl:
				receiver := ""
				if d.Recv != nil {
					receiver = source(d.Recv.List[0].Type)
					if !ast.IsExported(strings.TrimPrefix(receiver, "*")) {
						continue
					}
					receiver = "(" + receiver + ") "
				}
				lines = append(lines, "func "+receiver+d.Name.Name+signature(d.Type))
			case *ast.GenDecl:
				for _, spec := range d.Specs {
					lines = append(lines, declared(d.Tok, spec)...)
				}
			}
		}
	}
	return lines
}

// declared returns the lines of offered.txt for one declaration of a type, constants or variables.
func declared(kind token.Token, spec ast.Spec) (lines []string) {
	switch spec := spec.(type) {
	case *ast.ValueSpec:
		for _, name := range spec.Names {
			lines = append(lines, strings.TrimSpace(fmt.Sprintf("%s %s %s", kind, name.Name, source(spec.Type))))
		}
	case *ast.TypeSpec:
		of, fields, text := "type "+spec.Name.Name, (*ast.FieldList)(nil), func(e ast.Expr) string { return " " + source(e) }
		switch underlying := spec.Type.(type) {
		case *ast.StructType:
			lines, fields = append(lines, of+" struct"), underlying.Fields
		case *ast.InterfaceType:
			lines, fields = append(lines, of+" interface"), underlying.Methods
			text = func(e ast.Expr) string {
				if method, ok := e.(*ast.FuncType); ok {
					return signature(method)
				}
				return " " + source(e) // an embedded interface
			}
		default:
			return append(lines, of+" "+source(spec.Type))
		}
		for _, field := range fields.List {
			for _, name := range field.Names {
				lines = append(lines, of+", "+name.Name+text(field.Type))
			}
			if field.Names == nil {
				lines = append(lines, of+","+text(field.Type))
			}
		}
	}
	return lines
}

// signature returns the types of a function's parameters and results.
func signature(f *ast.FuncType) string {
	types := func(list *ast.FieldList) string {
		var all []string
		if list != nil {
			for _, field := range list.List {
				all = append(all, slices.Repeat([]string{source(field.Type)}, max(1, len(field.Names)))...)
			}
		}
		return strings.Join(all, ", ")
	}
	results := types(f.Results)
	if strings.Contains(results, ", ") {
		results = "(" + results + ")"
	}
	return strings.TrimSpace("(" + types(f.Params) + ") " + results)
}

// source formats Go syntax on one line.
func source(e ast.Expr) string {
	var b bytes.Buffer
	if e != nil {
		_ = printer.Fprint(&b, token.NewFileSet(), e) // writing to a buffer cannot fail
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

var (
	comments     = regexp.MustCompile(`(?s)/\*.*?\*/|//[^\n]*`)
	declarations = regexp.MustCompile(`(?s)export (?:interface (\w+)([^{]*)\{(.*?)\n\}|(?:type|declare function) (\w+)(.*?);\n)`)
)

// pageCalls returns api.ts's declarations of window.tabraft and join(), one line per member.
func pageCalls(t *testing.T) (lines []string) {
	text, err := os.ReadFile("../../../www/src/client/api.ts")
	must.Succeed(t, err)
	unwrap := strings.NewReplacer("( ", "(", ", )", ")") // Prettier puts long parameter lists on several lines
	add := func(name, text string) {
		if text = unwrap.Replace(strings.Join(strings.Fields(text), " ")); text != "" {
			lines = append(lines, "page "+name+" "+text)
		}
	}
	for _, d := range declarations.FindAllStringSubmatch(comments.ReplaceAllString(string(text), ""), -1) {
		for value := range strings.SplitSeq(d[5], "|") { // one line per value, because a union type may gain values
			add(d[4], strings.TrimPrefix(value, " ="))
		}
		if d[1] == "Page" { // the interface Page is not public API
			continue
		}
		add(d[1], d[2])
		for member := range strings.SplitSeq(d[3], ";\n") {
			add(d[1]+":", strings.TrimSuffix(member, ";"))
		}
	}
	if len(lines) == 0 {
		t.Fatal("api.ts has no declarations")
	}
	return lines
}

// pages returns the routes of the pages, the manual (including its moved pages) and the JavaScript modules.
func pages(t *testing.T) (lines []string) {
	for _, folder := range []struct{ path, ending, above, as string }{
		{"../../../www/src", "/index.html", "", "/"}, {"../../../www/docs", ".md", "/docs", "/"}, {"../../../www/src/client", ".module.ts", "", ".js"},
	} {
		err := fs.WalkDir(os.DirFS(folder.path), ".", func(name string, _ fs.DirEntry, err error) error {
			if place, ok := strings.CutSuffix("/"+name, folder.ending); ok && place != "/lab/frame" {
				lines = append(lines, "route "+folder.above+strings.TrimSuffix(place, "/README")+folder.as)
			}
			return err
		})
		must.Succeed(t, err)
	}
	for _, moved := range regexp.MustCompile(`(?m)^(\w+) `).FindAllStringSubmatch(doctest.Read(t, "www/docs/moved.txt"),
		-1) {
		lines = append(lines, "route /docs/"+moved[1]+"/")
	}
	return lines
}

// flagsOf returns the flags of every command. Each can also be set as an environment variable.
func flagsOf(t *testing.T) (lines []string) {
	for _, line := range []string{"serve", "peer", "sim", "lab new", "lab run", "lab serve", "lab grade"} {
		var help bytes.Buffer
		status := cli.Run(t.Context(), append(strings.Fields(line), "-h"), &help, &help)
		found := regexp.MustCompile(`(?m)^  -(\S+)`).FindAllStringSubmatch(help.String(), -1)
		if status != 0 || len(found) == 0 {
			t.Fatalf("tabraft %s -h: status %d\n%s", line, status, &help)
		}
		for _, flag := range found {
			lines = append(lines, "tabraft "+line+" -"+flag[1])
		}
	}
	return lines
}
