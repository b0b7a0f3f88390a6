//go:build !live

package main

import (
	"bytes"
	"fmt"
	"html/template"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
)

// The manual is read on GitHub and on the page: www/docs/tour.md is served at /docs/tour/,
// README.md at /docs/. Its links work on GitHub, and are rewritten here. A link to another file of
// the repository leads to a copy of its text, but a story of the core's tests is played at /learn/.
// A link to a missing file or heading is an error. www/src/manual/manual.html is the template.
//
// The comment <!-- stage: lesson=1 --> shows the stage there, with what a link to /learn/ has after its #.
// GitHub does not show it.

// stories is the folder of the core's stories, relative to the manual.
const stories = "../../raft/testdata/"

// manual is all of www/docs, by file name.
type manual map[string]*chapter

// chapter is one page of the manual.
type chapter struct {
	file    string // "tour.md"
	all     manual
	source  []byte
	anchors map[string]bool
}

var markdown = goldmark.New(goldmark.WithExtensions(extension.GFM), goldmark.WithParserOptions(parser.WithAutoHeadingID()))

func findManual(folder string) ([]page, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	all := make(manual)
	var pages []page
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".md" {
			continue
		}
		source, err := os.ReadFile(filepath.Join(folder, e.Name()))
		if err != nil {
			return nil, err
		}
		c := &chapter{file: e.Name(), all: all, source: source, anchors: make(map[string]bool)}
		_ = c.headings(c.parse(), func(h *ast.Heading, id string) { c.anchors[id] = true })
		all[c.file] = c
		pages = append(pages, c)
	}
	return pages, nil
}

func (c *chapter) address() string { return chapterAddress(c.file) }

func (c *chapter) parse() ast.Node { return markdown.Parser().Parse(text.NewReader(c.source)) }

func (c *chapter) headings(doc ast.Node, f func(h *ast.Heading, id string)) error {
	return ast.Walk(doc, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if h, ok := n.(*ast.Heading); ok && entering {
			id, _ := h.AttributeString("id")
			f(h, string(id.([]byte)))
		}
		return ast.WalkContinue, nil
	})
}

func (c *chapter) render(s surroundings) ([]byte, error) {
	doc := c.parse()
	if err := c.relink(doc, s); err != nil {
		return nil, fmt.Errorf("%s: %w", c.file, err)
	}
	c.embed(doc)
	title := "Manual"
	_ = c.headings(doc, func(h *ast.Heading, id string) {
		if h.Level == 1 {
			title = string(h.Lines().Value(c.source))
			return
		}
		link := ast.NewLink()
		link.Destination = []byte("#" + id)
		link.SetAttributeString("class", []byte("anchor"))
		link.AppendChild(link, ast.NewString([]byte("#")))
		h.AppendChild(h, link)
	})
	var body bytes.Buffer
	if err := markdown.Renderer().Render(&body, c.source, doc); err != nil {
		return nil, fmt.Errorf("%s: %w", c.file, err)
	}
	return s.fill("manual/manual.html", c.address(), struct {
		Title string
		Pages []entry
		Body  template.HTML // safe, since goldmark leaves out raw HTML
	}{title, c.contents(), template.HTML(body.String())})
}

// entry is a page in the list of pages.
type entry struct {
	Title, Address string
	Here           bool
}

// contents returns the pages that the manual's first page links to, in its order.
func (c *chapter) contents() []entry {
	first := c.all["README.md"]
	if first == nil {
		return nil
	}
	pages := []entry{{"All pages", rootFrom(c.address()) + first.address(), c == first}}
	_ = ast.Walk(first.parse(), func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if link, ok := n.(*ast.Link); ok && entering {
			if to := c.all[string(link.Destination)]; to != nil {
				pages = append(pages, entry{words(link, first.source), rootFrom(c.address()) + to.address(), to == c})
			}
		}
		return ast.WalkContinue, nil
	})
	return pages
}

// words returns the text inside a node.
func words(n ast.Node, source []byte) string {
	if text, ok := n.(*ast.Text); ok {
		return string(text.Value(source))
	}
	all := ""
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		all += words(child, source)
	}
	return all
}

var stageComment = regexp.MustCompile(`^<!-- stage: ([\w=&.-]+) -->\s*$`)

// embed replaces the comments that stand for the stage.
func (c *chapter) embed(doc ast.Node) {
	for n := doc.FirstChild(); n != nil; n = n.NextSibling() {
		block, ok := n.(*ast.HTMLBlock)
		if !ok {
			continue
		}
		found := stageComment.FindSubmatch(block.Lines().Value(c.source))
		if found == nil {
			continue
		}
		frame := ast.NewString(fmt.Appendf(nil, `<iframe src="%sembed/#%s" title="The stage: a small cluster" loading="lazy"></iframe>`,
			rootFrom(c.address()), template.HTMLEscapeString(string(found[1]))))
		frame.SetCode(true) // written as it is
		paragraph := ast.NewParagraph()
		paragraph.AppendChild(paragraph, frame)
		doc.ReplaceChild(doc, n, paragraph)
		n = paragraph
	}
}

// relink replaces the addresses of links and pictures by their addresses on the site.
func (c *chapter) relink(doc ast.Node, s surroundings) error {
	return ast.Walk(doc, func(n ast.Node, entering bool) (_ ast.WalkStatus, err error) {
		if !entering {
			return ast.WalkContinue, nil
		}
		switch n := n.(type) {
		case *ast.Image:
			n.Destination, err = c.resolve(n.Destination, s)
		case *ast.Link:
			n.Destination, err = c.resolve(n.Destination, s)
		}
		return ast.WalkContinue, err
	})
}

func (c *chapter) resolve(destination []byte, s surroundings) ([]byte, error) {
	to, err := url.Parse(string(destination))
	if err != nil || to.IsAbs() {
		return destination, err
	}
	root := rootFrom(c.address())
	other := c.all[to.Path]
	switch {
	case to.Path == "":
		other = c
	case other != nil:
		to.Path = root + other.address()
	case strings.HasPrefix(to.Path, "../examples/") && strings.HasSuffix(to.Path, ".html"):
		_, err := os.Stat(filepath.Join(s.src, "../docs", to.Path))
		return []byte(root + strings.TrimPrefix(to.Path, "../")), err
	case strings.HasPrefix(to.Path, stories):
		_, err := os.Stat(filepath.Join(s.src, "../docs", to.Path))
		name := strings.TrimSuffix(strings.TrimPrefix(to.Path, stories), ".txt")
		return []byte(root + "learn/#story=" + name), err
	default:
		p, err := s.asset("../docs/" + to.Path)
		if err != nil {
			return nil, err
		}
		return []byte(root + p.target), nil
	}
	if to.Fragment != "" && !other.anchors[to.Fragment] {
		return nil, fmt.Errorf("the manual has no %q", destination)
	}
	return []byte(to.String()), nil
}
