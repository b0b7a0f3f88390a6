//go:build !live

package main

import (
	"bytes"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/parser"
	"github.com/yuin/goldmark/text"
)

// The manual is read both on GitHub and on the site: www/docs/learn/tour.md is served at /docs/learn/tour/, and
// README.md at /docs/. Links are written for GitHub and rewritten here. A link to another file of the repository
// leads to a copy of its text, except that the core's transcripts are played at /learn/. A link to a missing file or
// heading is an error. The template is www/src/manual/manual.html.
//
// The comment <!-- stage: lesson=1 --> embeds the simulator, with the fragment of a link to /learn/.

// transcripts is the folder of the core's transcripts, relative to the manual.
const transcripts = "../../raft/testdata/"

// manual holds the chapters of www/docs by their slash-separated file names.
type manual map[string]*chapter

// chapter is one page of the manual.
type chapter struct {
	file     string // "learn/tour.md"
	all      manual
	source   []byte
	title    string
	headings []navLink // the headings other than the title; Address is each heading's id
}

// navLink is a link in the navigation.
type navLink struct {
	Title, Address string
	Here           bool
}

// navSection is a heading of the manual's first page with the chapters listed below it.
type navSection struct {
	Title string
	Pages []navLink
}

// manualPage is the data of the template.
type manualPage struct {
	Title          string
	Sections       []navSection
	Headings       []navLink
	Previous, Next *navLink
	Body           template.HTML // safe, because goldmark omits raw HTML
}

var markdown = goldmark.New(goldmark.WithExtensions(extension.GFM),
	goldmark.WithParserOptions(parser.WithAutoHeadingID()))

// findManual returns the chapters and the search index. Documents in the repository's root, such as SECURITY.md, are
// chapters too if the table of contents lists them.
func findManual(folder string) ([]page, error) {
	all := make(manual)
	err := fs.WalkDir(os.DirFS(folder), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		return all.read(folder, name)
	})
	if err != nil {
		return nil, err
	}
	for _, link := range descendants[*ast.Link](all["README.md"].parse()) {
		if name := string(link.Destination); topLevel(name) {
			if err := all.read(folder, name); err != nil {
				return nil, err
			}
		}
	}
	var pages []page
	for _, name := range slices.Sorted(maps.Keys(all)) {
		pages = append(pages, all[name])
	}
	return append(pages, searchIndex(all)), nil
}

func (all manual) read(folder, name string) (err error) {
	c := &chapter{file: name, all: all}
	all[name] = c
	c.source, err = os.ReadFile(filepath.Join(folder, name))
	for _, h := range descendants[*ast.Heading](c.parse()) {
		if h.Level == 1 {
			c.title = plainText(h, c.source)
		} else {
			c.headings = append(c.headings, navLink{Title: plainText(h, c.source), Address: headingID(h)})
		}
	}
	return err
}

// topLevel reports whether a path, relative to the manual, names a document in the repository's root folder.
func topLevel(name string) bool { return path.Dir(name) == "../.." && path.Ext(name) == ".md" }

func (c *chapter) address() string {
	if topLevel(c.file) {
		return chapterAddress("internals/" + strings.ToLower(path.Base(c.file)))
	}
	return chapterAddress(c.file)
}

func (c *chapter) parse() ast.Node { return markdown.Parser().Parse(text.NewReader(c.source)) }

// descendants returns the nodes of one type in a tree, in document order.
func descendants[T ast.Node](root ast.Node) (found []T) {
	if n, ok := root.(T); ok {
		found = append(found, n)
	}
	for child := root.FirstChild(); child != nil; child = child.NextSibling() {
		found = append(found, descendants[T](child)...)
	}
	return found
}

func headingID(h *ast.Heading) string {
	id, _ := h.AttributeString("id")
	return string(id.([]byte))
}

// plainText returns the text of an inline node or a heading.
func plainText(n ast.Node, source []byte) string {
	var all strings.Builder
	for _, t := range descendants[*ast.Text](n) {
		all.Write(t.Value(source))
	}
	return all.String()
}

func (c *chapter) render(s templateContext) ([]byte, error) {
	doc := c.parse()
	if err := c.rewriteLinks(doc, s); err != nil {
		return nil, fmt.Errorf("%s: %w", c.file, err)
	}
	c.embedSimulators(doc)
	c.markEntries(doc)
	for _, h := range descendants[*ast.Heading](doc) {
		if h.Level > 1 {
			link := ast.NewLink()
			link.Destination = []byte("#" + headingID(h))
			link.SetAttributeString("class", []byte("anchor"))
			link.AppendChild(link, ast.NewString([]byte("#")))
			h.AppendChild(h, link)
		}
	}
	var body bytes.Buffer
	if err := markdown.Renderer().Render(&body, c.source, doc); err != nil {
		return nil, fmt.Errorf("%s: %w", c.file, err)
	}
	data := manualPage{Title: c.title, Sections: c.navigation(), Headings: c.headings, Body: template.HTML(body.String())}
	var order []navLink
	for _, section := range data.Sections {
		order = append(order, section.Pages...)
	}
	for i := 1; i < len(order); i++ {
		if order[i].Here {
			data.Previous = &order[i-1]
		} else if order[i-1].Here {
			data.Next = &order[i]
		}
	}
	return s.fill("manual/manual.html", c.address(), data)
}

// navigation returns the table of contents, which is defined by the headings and links of the manual's first page.
func (c *chapter) navigation() (sections []navSection) {
	first := c.all["README.md"]
	for _, n := range descendants[ast.Node](first.parse()) {
		if h, ok := n.(*ast.Heading); ok && h.Level == 2 {
			sections = append(sections, navSection{Title: plainText(h, first.source)})
		} else if link, ok := n.(*ast.Link); ok && len(sections) > 0 {
			if to := c.all[string(link.Destination)]; to != nil {
				last := &sections[len(sections)-1]
				last.Pages = append(last.Pages, navLink{to.title, rootFrom(c.address()) + to.address(), to == c})
			}
		}
	}
	return sections
}

var stageComment = regexp.MustCompile(`^<!-- stage: ([\w=&.-]+) -->\s*$`)

// embedSimulators replaces each <!-- stage: … --> comment with an iframe that shows the simulator.
func (c *chapter) embedSimulators(doc ast.Node) {
	for _, block := range descendants[*ast.HTMLBlock](doc) {
		found := stageComment.FindSubmatch(block.Lines().Value(c.source))
		if found == nil {
			continue
		}
		frame := ast.NewString(fmt.Appendf(nil, `<iframe src="%sembed/#%s" title="Raft simulator" loading="lazy"></iframe>`,
			rootFrom(c.address()), template.HTMLEscapeString(string(found[1]))))
		frame.SetCode(true) // so that the HTML is not escaped
		paragraph := ast.NewParagraph()
		paragraph.AppendChild(paragraph, frame)
		block.Parent().ReplaceChild(block.Parent(), block, paragraph)
	}
}

// rewriteLinks replaces the destinations of links and images with their addresses on the site.
func (c *chapter) rewriteLinks(doc ast.Node, s templateContext) error {
	var destinations []*[]byte
	for _, image := range descendants[*ast.Image](doc) {
		destinations = append(destinations, &image.Destination)
	}
	for _, link := range descendants[*ast.Link](doc) {
		destinations = append(destinations, &link.Destination)
	}
	for _, destination := range destinations {
		address, err := c.resolve(string(*destination), s)
		if err != nil {
			return err
		}
		*destination = []byte(address)
	}
	for _, link := range descendants[*ast.Link](doc) {
		if parent := link.Parent(); len(link.Destination) == 0 {
			for link.HasChildren() {
				parent.InsertBefore(parent, link, link.FirstChild())
			}
			parent.RemoveChild(parent, link)
		}
	}
	return nil
}

// resolve returns the address of a link's destination on the site, or "" if the site does not have it.
func (c *chapter) resolve(destination string, s templateContext) (string, error) {
	to, err := url.Parse(destination)
	if err != nil || to.IsAbs() {
		return destination, err
	}
	root, file := rootFrom(c.address()), path.Join(path.Dir(c.file), to.Path)
	file = strings.TrimPrefix(file, "../../www/docs/")
	switch {
	case to.Path == "":
		_, err := c.addressOf(to.Fragment)
		return destination, err
	case c.all[file] != nil:
		address, err := c.all[file].addressOf(to.Fragment)
		return root + address, err
	case topLevel(c.file) && path.Ext(file) != ".png":
		return "", nil // the site omits the source files that these documents link to
	case strings.HasPrefix(file, "../examples/") && path.Ext(file) == ".html":
		_, err := os.Stat(filepath.Join(s.src, "../docs", file))
		return root + strings.TrimPrefix(file, "../"), err
	case strings.HasPrefix(file, transcripts):
		_, err := os.Stat(filepath.Join(s.src, "../docs", file))
		return root + "learn/#story=" + strings.TrimSuffix(path.Base(file), ".txt"), err
	}
	p, err := s.asset("../docs/" + file)
	if err != nil {
		return "", err
	}
	return root + p.target, nil
}

// addressOf returns the address of one of the chapter's headings, or of the chapter itself if id is empty.
func (c *chapter) addressOf(id string) (string, error) {
	if id == "" {
		return c.address(), nil
	}
	for _, h := range c.headings {
		if h.Address == id {
			return c.address() + "#" + id, nil
		}
	}
	return "", fmt.Errorf("%s has no heading #%s", c.file, id)
}

// manualSection returns the HTML below a second-level heading of the manual. Its links are not adapted.
func (s templateContext) manualSection(file, heading string) (template.HTML, error) {
	source, err := os.ReadFile(filepath.Join(s.src, "../docs", file))
	_, section, found := strings.Cut(string(source), "\n## "+heading+"\n")
	if !found {
		return "", errors.Join(err, fmt.Errorf("%s has no section %q", file, heading))
	}
	section, _, _ = strings.Cut(section, "\n## ")
	var html strings.Builder
	err = markdown.Convert([]byte(section), &html)
	return template.HTML(html.String()), err // safe, because goldmark omits raw HTML
}
