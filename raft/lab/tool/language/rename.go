package language

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// A Place is an offset in a student's file.
type Place struct {
	File   string
	Offset int
}

// An occurrence is an identifier in the student's files.
type occurrence struct {
	Place
	name *ast.Ident
	// object is what the name denotes, or nil. declared is where that was declared, or token.NoPos.
	object   types.Object
	declared token.Pos
}

// occurrences type-checks all files with their bodies. It returns their identifiers in order, and the type errors.
func (w *Workspace) occurrences() (all []occurrence, problems []string) {
	info := &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	packages := map[string][]*ast.File{}
	for _, name := range slices.Sorted(maps.Keys(w.files)) {
		f := w.files[name]
		for _, d := range f.declarations {
			copied := *d.tree.File
			copied.Name = ast.NewIdent("p")
			packages[packageOf(name)] = append(packages[packageOf(name)], &copied)
			for n := range ast.Preorder(d.tree.File) {
				offset := int(n.Pos()-d.tree.FileStart) - len(f.header)
				if id, ok := n.(*ast.Ident); ok && offset >= 0 {
					all = append(all, occurrence{Place: Place{name, d.start + offset}, name: id})
				}
			}
		}
	}
	config := types.Config{Importer: w, DisableUnusedImportCheck: true,
		Error: func(err error) { problems = append(problems, err.(types.Error).Msg) }}
	for _, importPath := range slices.Sorted(maps.Keys(packages)) {
		_, _ = config.Check(importPath, w.positions, packages[importPath], info) // problems has the errors
	}
	for i := range all {
		o := &all[i]
		defined, defines := info.Defs[o.name]
		if o.object = cmp.Or(info.Uses[o.name], defined); o.object != nil {
			o.declared = o.object.Pos()
		} else if defines { // the variable of a type switch
			o.declared = o.name.Pos()
		}
	}
	return all, problems
}

// sameAs returns the occurrences that denote the same as the one at a place.
func sameAs(all []occurrence, at Place) []occurrence {
	i := slices.IndexFunc(all, func(o occurrence) bool { return o.Place == at })
	if i < 0 || !all[i].declared.IsValid() {
		return nil
	}
	// An embedded field is declared by an occurrence of its type, whose name it shares.
	declarations := map[token.Pos]token.Pos{}
	for _, o := range all {
		declarations[o.name.Pos()] = o.declared
	}
	origin := func(o occurrence) token.Pos { return cmp.Or(declarations[o.declared], o.declared) }
	return slices.DeleteFunc(slices.Clone(all), func(o occurrence) bool { return origin(o) != origin(all[i]) })
}

// References returns the declaration and the uses of the name at an offset of a file.
func (w *Workspace) References(name string, offset int) (places []Place) {
	start, _ := w.wordAt(name, offset)
	all, _ := w.occurrences()
	for _, o := range sameAs(all, Place{name, start}) {
		places = append(places, o.Place)
	}
	return places
}

// Rename returns the new text of each file that changes if the name at an offset is renamed. It fails if that would
// change what any name denotes, or add a compile error. The workspace stays as it is.
func (w *Workspace) Rename(name string, offset int, to string) (map[string]string, error) {
	if !token.IsIdentifier(to) || to == "_" {
		return nil, fmt.Errorf("%q is not a name that Go allows", to)
	}
	start, end := w.wordAt(name, offset)
	all, problems := w.occurrences()
	found := sameAs(all, Place{name, start})
	i := slices.IndexFunc(found, func(o occurrence) bool { return o.name.Pos() == o.declared })
	if i < 0 {
		return nil, errors.New("only a name that your files declare can be renamed")
	}
	old := w.files[name].text[start:end]
	if p := w.unresolved(all, old); p != nil {
		return nil, fmt.Errorf("a compile error hides what %s means at %s:%d. Correct that first", old, p.File, p.Line)
	}
	places := w.mentions(found[i])
	for _, o := range found {
		places = append(places, o.Place)
	}
	slices.SortFunc(places, func(a, b Place) int { return b.Offset - a.Offset })
	changed := map[string]string{}
	for _, p := range places {
		text := cmp.Or(changed[p.File], w.files[p.File].text)
		changed[p.File] = text[:p.Offset] + to + text[p.Offset+len(old):]
	}
	for name, text := range changed {
		defer w.SetFile(name, w.files[name].text)
		w.SetFile(name, text)
	}
	after, more := w.occurrences()
	if len(more) > len(problems) {
		first := max(0, slices.IndexFunc(more, func(p string) bool { return !slices.Contains(problems, p) }))
		return nil, fmt.Errorf("the code would not compile: %s", more[first])
	}
	was, is := bindings(all), bindings(after)
	for i, o := range all[:min(len(all), len(after))] {
		if o.declared.IsValid() && was[i] != is[i] {
			return nil, fmt.Errorf("%s already means something else at %s:%d", to, o.File,
				w.position(o.File, o.Offset).Line)
		}
	}
	return changed, nil
}

// bindings returns for each occurrence the number of the one that declares it, counted from 1, or 0.
func bindings(all []occurrence) (declaredBy []int) {
	numbers := map[token.Pos]int{}
	for i, o := range all {
		numbers[o.name.Pos()] = i + 1
	}
	for _, o := range all {
		declaredBy = append(declaredBy, numbers[o.declared])
	}
	return declaredBy
}

// unresolved returns the position of an identifier with the given text whose meaning is unknown, or nil.
func (w *Workspace) unresolved(all []occurrence, word string) *position {
	known := map[Place]bool{}
	for _, o := range all {
		known[o.Place] = o.object != nil || o.declared.IsValid()
	}
	for _, name := range slices.Sorted(maps.Keys(w.files)) {
		f := w.files[name]
		for l := range lexemes(f.text) {
			if l.token != token.IDENT || known[Place{name, l.offset}] || f.declarationAt(l.offset) == nil {
				continue
			}
			if start, end := w.wordAt(name, l.offset); f.text[start:end] == word {
				return w.position(name, l.offset)
			}
		}
	}
	return nil
}

// mentions returns the places outside the code that name a declaration: the first word of its comment, and strings such
// as "Raft.RequestVote", by which labrpc finds a method.
func (w *Workspace) mentions(declaration occurrence) (places []Place) {
	word, text := declaration.name.Name, w.files[declaration.File].text
	for at := lineStart(text, declaration.Offset); at > 0; {
		at = lineStart(text, at-1)
		comment, isComment := strings.CutPrefix(strings.TrimLeft(text[at:], " \t"), "//")
		if !isComment {
			break
		} else if strings.HasPrefix(comment, " "+word+" ") {
			places = append(places, Place{declaration.File, len(text) - len(comment) + 1})
		}
	}
	before, after := `"`, "."
	if method, ok := declaration.object.(*types.Func); ok && method.Signature().Recv() != nil {
		receiver := method.Signature().Recv().Type().String()
		before, after = `"`+receiver[strings.LastIndex(receiver, ".")+1:]+".", `"`
	} else if _, isType := declaration.object.(*types.TypeName); !isType {
		return places
	}
	for name, f := range w.files {
		for l := range lexemes(f.text) {
			if packageOf(name) == packageOf(declaration.File) &&
				strings.HasPrefix(f.text[l.offset:], before+word+after) {
				places = append(places, Place{name, l.offset + len(before)})
			}
		}
	}
	return places
}
