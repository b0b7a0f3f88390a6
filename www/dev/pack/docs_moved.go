//go:build !live

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// redirect is a former page of the manual. It is a static page that forwards in the browser, because servers never
// see the fragment and static hosts cannot redirect.
type redirect struct {
	name      string            // "api", served at /docs/api/
	Target    string            // the new address of the page
	Fragments map[string]string // the new addresses of its sections, keyed by their former ids
}

// findRedirects reads moved.txt. Each line has an old address and the chapter that replaces it, both with an optional
// fragment. The line for a page comes before the lines for that page's sections.
func findRedirects(folder string, all manual) (pages []page, _ error) {
	list, err := os.ReadFile(filepath.Join(folder, "moved.txt"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var last *redirect
	for line := range strings.Lines(string(list)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		from, to, _ := strings.Cut(line, " ")
		name, fragment, _ := strings.Cut(from, "#")
		file, id, _ := strings.Cut(to, "#")
		if all[file] == nil {
			return nil, fmt.Errorf("moved.txt: there is no page %s", file)
		}
		target, err := all[file].addressOf(id)
		switch {
		case err != nil:
			return nil, fmt.Errorf("moved.txt: %w", err)
		case fragment == "":
			last = &redirect{name: name, Target: target, Fragments: map[string]string{}}
			pages = append(pages, last)
		case last == nil || last.name != name:
			return nil, fmt.Errorf("moved.txt: %s must follow the line of %s", from, name)
		default:
			last.Fragments[fragment] = target
		}
	}
	return pages, err
}

func (r *redirect) address() string { return chapterAddress(r.name) }

func (r *redirect) render(s templateContext) ([]byte, error) {
	return s.fill("manual/moved.html", r.address(), r)
}
