package main

import (
	"fmt"
	"strings"
)

// sizes returns the table of sizes that pack prints. The HTML pages are summed up in one line.
func sizes(pieces []*siteFile) string {
	var b strings.Builder
	var pages, total [3]int
	line := func(name string, n [3]int) {
		fmt.Fprintf(&b, "  %-28s %12s %12s %12s\n", name, thousands(n[0]), thousands(n[1]), thousands(n[2]))
	}
	fmt.Fprintf(&b, "  %-28s %12s %12s %12s\n", "bytes", "raw", "gzip", "brotli")
	count := 0
	for _, p := range pieces {
		n := [3]int{len(p.raw), p.transferSize(".gz"), p.transferSize(".br")}
		for i := range n {
			total[i] += n[i]
		}
		if strings.HasSuffix(p.target, ".html") {
			count++
			for i := range n {
				pages[i] += n[i]
			}
			continue
		}
		line(p.source, n)
	}
	line(fmt.Sprint(count, " pages"), pages)
	line("all", total)
	return b.String()
}

// transferSize returns how many bytes a client downloads for a file, if it accepts the encoding with the given suffix.
func (p *siteFile) transferSize(suffix string) int {
	if body, ok := p.packed[suffix]; ok {
		return len(body)
	}
	return len(p.raw)
}

// thousands formats 1234567 as 1,234,567.
func thousands(n int) string {
	s := fmt.Sprint(n)
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}
