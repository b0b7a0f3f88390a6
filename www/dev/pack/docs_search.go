//go:build !live

package main

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/yuin/goldmark/ast"
	table "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/util"
)

// searchIndex is the text of the manual by section, which www/src/manual/search.ts loads on first use.
type searchIndex manual

// indexedSection is one section in the searchIndex.
type indexedSection struct {
	Page    string `json:"page"`
	Heading string `json:"heading"`
	Address string `json:"address"`
	Text    string `json:"text"`
}

func (searchIndex) address() string { return "docs/search.json" }

func (all searchIndex) render(templateContext) ([]byte, error) {
	sections := []*indexedSection{}
	for _, file := range slices.Sorted(maps.Keys(all)) {
		if file != "README.md" {
			sections = append(sections, all[file].sections()...)
		}
	}
	return json.Marshal(sections)
}

func (c *chapter) sections() (sections []*indexedSection) {
	for n := c.parse().FirstChild(); n != nil; n = n.NextSibling() {
		if h, ok := n.(*ast.Heading); ok {
			section := &indexedSection{Page: c.title, Address: c.address()}
			if h.Level > 1 {
				section.Heading, section.Address = plainText(h, c.source), c.address()+"#"+headingID(h)
			}
			sections = append(sections, section)
		} else if _, isTable := n.(*table.Table); isTable && c.file == glossary {
			sections = append(sections, c.glossaryEntries(n)...)
		} else if len(sections) > 0 {
			sections[len(sections)-1].Text += blockText(n, c.source)
		}
	}
	return sections
}

// glossary is the chapter in which each row of a table is a search result, and the target of a link.
const glossary = "learn/glossary.md"

func (c *chapter) glossaryEntries(rows ast.Node) (entries []*indexedSection) {
	for _, row := range descendants[*table.TableRow](rows) {
		entries = append(entries, &indexedSection{Page: c.title, Heading: plainText(row.FirstChild(), c.source),
			Address: c.address() + "#" + c.entryID(row), Text: blockText(row.LastChild(), c.source)})
	}
	return entries
}

// entryID returns the id of a glossary's entry: "split-vote".
func (c *chapter) entryID(row *table.TableRow) string {
	term := strings.ReplaceAll(plainText(row.FirstChild(), c.source), ",", "")
	return strings.ToLower(strings.ReplaceAll(term, " ", "-"))
}

// markEntries gives the glossary's entries their ids.
func (c *chapter) markEntries(doc ast.Node) {
	if c.file != glossary {
		return
	}
	for _, row := range descendants[*table.TableRow](doc) {
		row.SetAttributeString("id", []byte(c.entryID(row)))
	}
}

// blockText returns the text of a block on one line, with a space at its end.
func blockText(block ast.Node, source []byte) string {
	var all strings.Builder
	for _, n := range descendants[ast.Node](block) {
		switch n := n.(type) {
		case *ast.Text:
			all.Write(util.UnescapePunctuations(n.Value(source)))
			if n.SoftLineBreak() {
				all.WriteString(" ")
			}
		case *ast.AutoLink:
			all.Write(n.Label(source))
		case *ast.FencedCodeBlock:
			all.Write(n.Lines().Value(source))
		case *table.TableCell, *ast.ListItem:
			if all.Len() > 0 {
				all.WriteString(" · ")
			}
		}
	}
	return strings.Join(append(strings.Fields(all.String()), ""), " ")
}
