package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// The examples are pages that users copy and put beside the site's files. The site also serves them at
// examples/NAME.html. The site's Content Security Policy forbids inline scripts and styles, so pack moves those into
// separate files.

var (
	exampleStyle  = regexp.MustCompile(`(?s)<style>(.*?)</style>`)
	exampleScript = regexp.MustCompile(`(?s)<script type="module">(.*?)</script>`)
	exampleImport = regexp.MustCompile(`from "\./(\w+\.js)"`)
)

// examples returns the files of all examples in a folder.
func examples(folder string) ([]*siteFile, error) {
	names, err := filepath.Glob(filepath.Join(folder, "*.html"))
	if err != nil {
		return nil, err
	}
	var pieces []*siteFile
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		target := "examples/" + strings.TrimSuffix(filepath.Base(name), ".html")
		for _, found := range exampleImport.FindAllSubmatch(text, -1) {
			if module := string(found[1]); module != "tabraft.js" {
				body, err := os.ReadFile(filepath.Join(folder, module))
				if err != nil {
					return nil, err
				}
				pieces = append(pieces, &siteFile{source: "examples/" + module, target: "examples/" + module, raw: body})
			}
		}
		take := func(pattern *regexp.Regexp, ext, tag string) {
			text = pattern.ReplaceAllFunc(text, func(found []byte) []byte {
				body := pattern.FindSubmatch(found)[1]
				body = []byte(strings.ReplaceAll(string(body), `"./tabraft.js"`, `"../tabraft.js"`))
				pieces = append(pieces, &siteFile{source: target + ext, target: target + ext, raw: body})
				return []byte(tag)
			})
		}
		base := filepath.Base(target)
		take(exampleStyle, ".css", `<link rel="stylesheet" href="`+base+`.css">`)
		take(exampleScript, ".js", `<script type="module" src="`+base+`.js"></script>`)
		pieces = append(pieces, &siteFile{source: target + ".html", target: target + ".html", raw: text})
	}
	return pieces, nil
}
