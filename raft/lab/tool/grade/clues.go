package grade

import (
	"bytes"
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/submission"
)

// clues.go: notices a student's work in files that are not Go files, so that such a submission does not get 0 points.

// clues records signs that the student's work is in files other than Go files.
type clues struct {
	misnamed      []string // files that contain a Raft or a part of one, and archives without an extension
	renamed       []string // files that the lab's page has saved, and that have lost their extension
	patches       []string // the output of diff
	opaque        []string // files that are too large to read or are not text, apart from documents
	hasLink       bool     // some text file contains a URL
	hasRepository bool     // there is a Git repository
}

var (
	// goDiff matches a unified diff of a Go file.
	goDiff = regexp.MustCompile(`(?m)^\+\+\+ .*\.go\b.*\n@@ `)
	// documents lists the extensions of reports and pictures, which nobody submits instead of code.
	documents = []string{".pdf", ".png", ".jpg", ".jpeg", ".gif"}
)

// classify records the clues in a file. content is nil if the file is too large to read. classify reports whether the
// file stands in for the Raft, as opposed to being data or a note beside it.
func (c *clues) classify(name string, content []byte) (isSubstitute bool) {
	text, notText := textfile.Read(content)
	if errors.Is(notText, textfile.ErrEncoding) {
		text, notText = string(content), nil
	}
	c.hasLink = c.hasLink || hasLink(content)
	c.hasRepository = c.hasRepository || path.Base(name) == "HEAD" // a bare repository
	switch ext := strings.ToLower(path.Ext(name)); {
	case strings.Contains("/"+name, copiedLabPath), slices.Contains(documents, ext):
	case ext == ".patch", ext == ".diff", goDiff.MatchString(text):
		c.patches = append(c.patches, name)
	case submission.IsSaved(content):
		c.renamed = append(c.renamed, name)
		return true
	case looksLikeRaft([]byte(text)), ext == "" && bytes.HasPrefix(content, []byte(gradebook.ZipMagic)):
		c.misnamed = append(c.misnamed, name)
		return true
	case raftMethod.MatchString(text):
		c.misnamed = append(c.misnamed, name)
	case content == nil, notText != nil:
		c.opaque = append(c.opaque, name)
	}
	return false
}

var webAddress = regexp.MustCompile(`https?://|\bgit@|\bgit(hub|lab)\.`)

// hasLink reports whether a file is text that contains a URL. PDFs are excluded, because their metadata always has
// URLs.
func hasLink(file []byte) bool {
	text, _ := textfile.Read(file)
	return !strings.HasPrefix(text, "%PDF") && webAddress.MatchString(text)
}

// looksLikeRaft reports whether a text contains a Raft, or a link that opens one in the browser lab.
func looksLikeRaft(text []byte) bool {
	has := func(s string) bool { return bytes.Contains(text, []byte(s)) }
	return has("func Make(") && has("package ") && has("labrpc") || has("/#") && has("work=")
}
