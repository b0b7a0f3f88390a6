package grade

import (
	"embed"
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"hash/fnv"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
)

// copies.go: notices submissions that are identical, or close to tabraft's own solution. It only writes notes for the
// teacher. A rewritten or merely similar copy needs a plagiarism checker: see similar.go.

const (
	// gramTokens is the length of the token sequences that are compared, about three lines.
	gramTokens = 24
	// similarityThreshold is the fraction of a solution's sequences that a submission must contain to be flagged.
	// Independent Rafts and services from public repositories stay far below it.
	similarityThreshold = 0.4
)

// A fingerprint has a hash of every sequence of gramTokens tokens within a declaration. It ignores comments, layout,
// imports, the names of identifiers and files, and the order of declarations. It also ignores the starter code that a
// student may leave out: package raftapi, DPrintf and Debug.
type fingerprint map[uint64]bool

func fingerprintOf(files map[string]string) fingerprint {
	f := fingerprint{}
	for name, text := range files {
		if path.Ext(name) != ".go" || path.Base(path.Dir(name)) == "raftapi" {
			continue
		}
		set := token.NewFileSet()
		// After a syntax error, ParseFile still returns a partial tree.
		tree, _ := parser.ParseFile(set, "", text, parser.SkipObjectResolution)
		for _, d := range tree.Decls {
			from, to := set.Position(d.Pos()).Offset, set.Position(d.End()).Offset
			if from < to && !isBoilerplate(d) {
				f.add(tokensOf(text[from:to]))
			}
		}
	}
	return f
}

// isBoilerplate reports whether a declaration is an import, or declares only the skeleton's DPrintf or Debug.
func isBoilerplate(d ast.Decl) bool {
	switch d := d.(type) {
	case *ast.FuncDecl:
		return d.Recv == nil && d.Name.Name == "DPrintf"
	case *ast.GenDecl:
		if len(d.Specs) == 1 {
			if v, ok := d.Specs[0].(*ast.ValueSpec); ok {
				return len(v.Names) == 1 && v.Names[0].Name == "Debug"
			}
		}
		return d.Tok == token.IMPORT
	}
	return false
}

func (f fingerprint) add(tokens []string) {
	for i := range max(1, len(tokens)-gramTokens+1) {
		sum := fnv.New64a()
		io.WriteString(sum, strings.Join(tokens[i:min(len(tokens), i+gramTokens)], " "))
		f[sum.Sum64()] = true
	}
}

// tokensOf returns the tokens of Go code, without semicolons and with every identifier replaced by IDENT.
func tokensOf(code string) (all []string) {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), []byte(code), nil, 0)
	for {
		switch _, kind, text := s.Scan(); {
		case kind == token.EOF:
			return all
		case kind.IsLiteral() && kind != token.IDENT:
			all = append(all, text)
		case kind != token.SEMICOLON:
			all = append(all, kind.String())
		}
	}
}

// solutionFolders lists the folders of lab.Services that make up a lab's solution. The solution of an unlisted lab is
// the folder with the lab's name.
var solutionFolders = map[course.Kind][][]string{
	course.KVRaft: {{"kvraft"}, {"raftkv"}}, course.ShardKV: {{"shardkv", "shardctrler"}},
	course.Lock: {{"kvsrv1/lock"}}, course.RSM: {{"kvraft1/rsm"}},
}

// solutions returns the files of each solution that ships with tabraft for a service, or for Raft.
func solutions(service course.Kind) (all []map[string]string) {
	if service == "" {
		return []map[string]string{embeddedFiles(lab.Textbook, "textbook")}
	}
	alternatives := solutionFolders[service]
	if alternatives == nil {
		alternatives = [][]string{{string(service)}}
	}
	for _, folders := range alternatives {
		files := map[string]string{}
		for _, folder := range folders {
			maps.Copy(files, embeddedFiles(lab.Services, "service/"+folder))
		}
		all = append(all, files)
	}
	return all
}

// embeddedFiles returns the files below a folder, apart from tests, by their paths from the folder's parent.
func embeddedFiles(from embed.FS, folder string) map[string]string {
	files := map[string]string{}
	fs.WalkDir(from, folder, func(name string, _ fs.DirEntry, _ error) error {
		if text, err := from.ReadFile(name); err == nil && !strings.HasSuffix(name, "_test.go") {
			files[strings.TrimPrefix(name, path.Dir(folder)+"/")] = string(text)
		}
		return nil
	})
	return files
}

// shareOf returns the fraction of a solution's token sequences that also occur in f.
func (f fingerprint) shareOf(solution fingerprint) float64 {
	shared := 0
	for gram := range solution {
		if f[gram] {
			shared++
		}
	}
	return float64(shared) / float64(max(1, len(solution)))
}

// Compare adds the notes that depend on the whole class. It sets each scorecard's Copied, and returns the names of the
// unused files that most submissions have, which the notes then omit. It skips nil scorecards.
func Compare(all []*Scorecard, service course.Kind) (common []string) {
	all = slices.DeleteFunc(slices.Clone(all), func(m *Scorecard) bool { return m == nil })
	var shipped []fingerprint
	for _, files := range solutions(service) {
		shipped = append(shipped, fingerprintOf(files))
	}
	for _, m := range all {
		var notes, twins []string
		for _, other := range all {
			if other != m && len(m.code) > 0 && maps.Equal(m.code, other.code) {
				twins = append(twins, other.Name)
			}
		}
		if len(twins) > maxNamed {
			twins = append(twins[:maxNamed], fmt.Sprintf("%d more", len(twins)-maxNamed))
		}
		if len(twins) > 0 {
			notes = append(notes,
				"apart from names and comments, the code is identical to that of "+strings.Join(twins, ", "))
		}
		share := 0.0
		for _, solution := range shipped {
			share = max(share, m.code.shareOf(solution))
		}
		if share >= similarityThreshold {
			notes = append(notes, fmt.Sprintf("it contains %.0f%% of the solution that ships with tabraft", 100*share))
		}
		m.Copied = strings.Join(notes, "; ")
	}
	return omitCommon(all)
}
