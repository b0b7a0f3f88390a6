package main

import (
	"bytes"
	"fmt"
	"html/template"
	"io/fs"
	"net/url"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/signaling/client"
	"tabraft/www/internal/site"
)

// page is a page of the site. It can be rendered before the names of the assets are known.
type page interface {
	address() string // relative to the site's root: "", "lab/room/"
	render(s templateContext) ([]byte, error)
}

// templateContext holds what a page's template can refer to.
type templateContext struct {
	src    string // folder of all templates
	signal string
	later  []string // names of assets that are still being built
	asset  func(name string) (*siteFile, error)

	watching bool // pages load reloadScript
}

// templatePage is a page rendered from a folder's index.html. The string is the folder's address.
type templatePage string

func findPages(src string) ([]page, error) {
	var pages []page
	err := filepath.WalkDir(src, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.Name() != "index.html" {
			return err
		}
		folder, err := filepath.Rel(src, filepath.Dir(name))
		address := ""
		if folder != "." {
			address = filepath.ToSlash(folder) + "/"
		}
		pages = append(pages, templatePage(address))
		return err
	})
	return pages, err
}

func (p templatePage) address() string { return string(p) }

func (p templatePage) render(s templateContext) ([]byte, error) {
	return s.fill(p.address()+"index.html", p.address(), nil)
}

// chapterAddress returns the address of a file of the manual.
func chapterAddress(file string) string {
	if file == "README.md" {
		return "docs/"
	}
	return "docs/" + strings.TrimSuffix(file, ".md") + "/"
}

// rootFrom returns the relative URL of the site's root, for the page at an address.
func rootFrom(address string) string {
	return "./" + strings.Repeat("../", strings.Count(address, "/"))
}

// webSocketURL returns the address of the WebSocket at a signaling server or an MQTT broker, without its password.
func webSocketURL(signal string) string {
	u, err := url.Parse(strings.TrimPrefix(signal, client.BrokerPrefix))
	if err != nil {
		return "" // unreachable: main has validated the address
	}
	u.User, u.Fragment, u.RawQuery = nil, "", ""
	return u.String()
}

// fill executes the named template for the page at an address.
func (s templateContext) fill(name, address string, data any) ([]byte, error) {
	root := rootFrom(address)
	signal, elsewhere := s.signal, ""
	switch {
	case strings.Contains(signal, "://"):
		elsewhere = webSocketURL(signal)
	case signal != "":
		signal = root + signal
	}
	asset := func(name string) (string, error) {
		p, err := s.asset(name)
		if err != nil {
			return "", err
		}
		return root + p.target, nil
	}
	t, err := template.New(path.Base(name)).Funcs(template.FuncMap{
		"root":          func() string { return root },
		"signal":        func() string { return signal },
		"policy":        func() string { return site.Policy(elsewhere) },
		"sandboxPolicy": func() string { return site.SandboxPolicy },
		"watching":      func() bool { return s.watching },
		"asset":         asset,
		"manual":        s.manualSection,
		"made": func(name string) (string, error) {
			if slices.Contains(s.later, name) {
				return "", nil
			}
			return asset(name)
		},
		"size": func(name string) (int, error) {
			p, err := s.asset(name)
			if err != nil {
				return 0, err
			}
			return len(p.raw), nil
		},
	}).ParseFiles(filepath.Join(s.src, "head.html"), filepath.Join(s.src, filepath.FromSlash(name)))
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	if err := t.Execute(&b, data); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return b.Bytes(), nil
}
