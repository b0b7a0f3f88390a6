package main

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/lab/tool/toolchain/gorelease"
)

// waitingPage is a placeholder (www/src/manual/waiting.html) for a page whose files `make run` is still building. It
// shows the progress of the build, and opens the real page when that is ready.
type waitingPage struct {
	page
	Made, All int    // numbers of finished files and of all files
	Why       string // why the page cannot be built, or ""
}

func (p waitingPage) Title() string {
	if p.Why != "" {
		return "This page needs another Go"
	}
	return "This page is still being built"
}

// Section returns the section of the site that the page belongs to, as <tabraft-header> names it.
func (p waitingPage) Section() string {
	section, _, _ := strings.Cut(p.address(), "/")
	if section == "docs" {
		return "manual"
	}
	return section
}

func (p waitingPage) render(s templateContext) ([]byte, error) {
	return s.fill("manual/waiting.html", p.address(), p)
}

// leaveOutUnmade moves the files that could not be built out of o.built, and into o.later and o.unmade.
// raft/lab/tool/compiler marks such a file by replacing its content with the reason.
func (o *options) leaveOutUnmade() {
	o.unmade = map[string]string{}
	o.built = slices.DeleteFunc(o.built, func(name string) bool {
		file, err := os.Open(name)
		if err != nil {
			return false // readAssets reports the error
		}
		defer file.Close()
		text, _ := io.ReadAll(io.LimitReader(file, 1000))
		if !strings.HasPrefix(string(text), gorelease.Unknown) {
			return false
		}
		name = filepath.Base(name)
		o.later, o.unmade[name] = append(o.later, name), string(text)
		return true
	})
}

// withWaitingPages substitutes placeholders for the pages that need a file that is still being built.
func (o options) withWaitingPages(pages []page) ([]page, error) {
	if len(o.later) == 0 {
		return pages, nil
	}
	for i, p := range pages {
		_, needs := p.(waitingPage) // with the build tag live, the manual's pages are already placeholders
		why := ""
		note := func(name string) (*siteFile, error) {
			needs, why = needs || slices.Contains(o.later, name), cmp.Or(why, o.unmade[name])
			return &siteFile{}, nil
		}
		if _, err := p.render(templateContext{src: o.src, later: o.later, asset: note}); err != nil {
			return nil, err
		}
		if needs {
			pages[i] = waitingPage{p, len(o.built), len(o.built) + len(o.later), why}
		}
	}
	return pages, nil
}
