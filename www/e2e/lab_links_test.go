package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// The Raft and the database each have a file with a word that says whose code it is.
func TestRestoreItBringsBackTheStudentsOwnLatestWork(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(startServer(t).url)
	write := func(folder, word string) {
		tb.eval(fmt.Sprintf(`lab.write(%q, "package a // whose: %s\n")`, folder+"whose.go", word), nil)
	}
	want := func(words string) {
		t.Helper()
		waitFor(t, "the code of "+words, loadTimeout, func() error {
			var text string
			err := tb.tryEval(`lab.files().map(({ name, text }) => name.length + text).sort().reverse().join()`, &text)
			found := strings.Join(regexp.MustCompile(`whose: \w+`).FindAllString(text, -1), " ")
			if found = strings.ReplaceAll(found, "whose: ", ""); err == nil && found != words {
				err = fmt.Errorf("it has %q", found)
			}
			return err
		})
	}
	open := func(link, words string) {
		t.Helper()
		tb.leaveBy(fmt.Sprintf(`location.assign(%q)`, link))
		want(words)
		tb.find(".from-link:not([hidden])").wantText("Restore it")
	}
	restore := func(words string) {
		t.Helper()
		tb.find(".from-link").button("Restore it").click()
		want(words)
	}
	write("", "graded")
	graded := tb.copyLink()
	write("", "friend")
	write("kvraft/", "friendsDatabase")
	friend := tb.copyLink()

	write("", "own")
	write("kvraft/", "database")
	open(graded, "graded database")
	write("kvraft/", "laterDatabase")
	open(friend, "friend friendsDatabase")
	tb.reload()
	tb.waitLab()
	open(graded, "graded friendsDatabase")
	restore("own laterDatabase")

	open(graded, "graded laterDatabase")
	write("", "edited")
	open(friend, "friend friendsDatabase")
	restore("edited laterDatabase")

	// The link's version has the same text as the one that starting over has kept.
	write("", "latest")
	tb.fileMenu("the course's empty skeleton")
	want("laterDatabase")
	tb.fileMenu("Earlier versions")
	tb.find("dialog.versions li").nth(0).button("Restore").click()
	want("latest laterDatabase")
	open(graded, "graded laterDatabase")
	restore("latest laterDatabase")
}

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
