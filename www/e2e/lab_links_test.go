package e2e

import (
	"testing"

	"tabraft/raft/testkit/tier"
)

func TestLinkKeepsTheFilesOfAServedFolder(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := newStudent(t)
	url, _ := startLab(t, s.folder)
	b := startBrowser(t, browserOptions{})
	link := b.openLab(url).copyLink()
	s.write("later.go", "package textbook // saved after the link\n")
	tb := b.open(link)
	tb.find(".from-link:not([hidden])").wantText("The link has other code than myraft")
	waitTrue(t, tb, "the folder's files, without an editor or an offer to restore", loadTimeout,
		`lab.save().includes("saved after the link") && document.querySelector("code-editor").readOnly &&
			!document.body.innerText.includes("Restore it")`)
}
