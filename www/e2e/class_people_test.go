package e2e

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/released"
	"tabraft/raft/testkit/tier"
)

const arrivalDialog = ".class-identity"

// continueAs answers the question who is at the computer.
func continueAs(page *tab, name string) *tab {
	page.t.Helper()
	page.find(arrivalDialog).button("Continue as " + name).click()
	return page
}

// pressInCard presses a button under the student's name in the header.
func pressInCard(page *tab, name, label string) {
	page.t.Helper()
	page.front()
	page.find("class-status > button").named(name).click()
	page.find("class-status").button(label).click()
}

// wantCodeOf waits until the lab has the comments "// by NAME" of exactly these authors, which commas separate.
func wantCodeOf(page *tab, authors string) {
	page.t.Helper()
	waitTrue(page.t, page, "the code of "+authors, labBuildTimeout, fmt.Sprintf(`((is) => is === %q || "[" + is + "]")(
		[...new Set(lab.save().match(/(?<=\/\/ by )(Ann|Bob|Cy)\b/g))].join())`, authors))
}

// A guest, Ann and Bob use one computer. www/test/class has the other orders, and the tabs that learn late.
func TestStudentsShareAComputer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	desk, computer := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	teacher, link := desk.openClass(s.url)
	code := teacher.find(".letters").wantText(" ")
	finishLesson := func(page *tab) {
		stageHas(t, page, "a new run", `stage.opened && !stage.lastView.done.includes(true)`)
		page.eval(firstLesson, nil)
		page.find("a.next").wantVisible()
	}

	// Ann does not claim a guest's lesson, although she has come in the same tab.
	ann := computer.open(s.url + "learn/")
	finishLesson(ann)
	ann.navigate(s.url + "join/")
	ann.field("Code").fill(code + kb.Enter)
	ann.find(arrivalDialog).wantText("A guest has left lesson 1")
	wantReadable(t, ann, "class, a guest's work")
	ann.find(arrivalDialog).button("It is not mine").click()
	enterName(ann, "Ann")
	waitRows(t, teacher, "Ann Lesson 1 0 of")
	ann.find("class-status > button").wantText(code)

	// She works while the teacher's page is closed, and leaves her tab open.
	teacher.close()
	ann.find("class-status").wantText("teacher away")
	finishLesson(ann)
	ann.navigate(s.url + "lab/")
	ann.waitLab()
	ann.writeFiles("", map[string]string{"ann.go": "package raft // by Ann\n"})
	annsLink := ann.copyLink()
	ann.fileMenu("the course's empty skeleton")
	ann.waitVersion("before")
	ann.writeFiles("", map[string]string{"ann.go": "package raft // by Ann\n"})

	bob := computer.open(link)
	bob.find(arrivalDialog).wantText("Continue as Ann")
	wantReadable(t, bob, "class, who is there")
	bob.press(kb.Escape)
	bob.find(arrivalDialog).button("Someone new").click()
	bob.find(arrivalDialog).button("It is mine").click()
	bob.answerDialogs(false)
	bob.find(".class-name [type=checkbox]").click()
	waitTrue(t, bob, "a warning", spreadTimeout, `window.asked?.includes("Other people have work")`)
	enterName(bob, "Bob")
	waitTrue(t, ann, "her tab without her code", loadTimeout, `!window.lab && !!document.querySelector("dialog:modal")`)
	ann.close()
	teacher = desk.open(s.url + "class/")
	waitRows(t, teacher, "Ann Away 1 of", "Bob Lesson 1 · finished 1 of")

	// Bob has none of her code, until he opens her link.
	bob.front()
	bob.navigate(s.url + "lab/")
	wantCodeOf(bob, "")
	bob.fileMenu("Earlier versions")
	bob.find("dialog.versions").wantText("There is none yet")
	bob.press(kb.Escape)
	bob.writeFiles("", map[string]string{"bob.go": "package raft // by Bob\n"})
	bob.leaveBy(fmt.Sprintf("location.assign(%q)", annsLink))
	wantCodeOf(bob, "Ann")
	bob.find(".from-link:not([hidden])").button("Back to my code").click()
	wantCodeOf(bob, "Bob")

	bob.eval(`void (URL.createObjectURL = (blob) => (blob.text().then((text) => (window.saved = text)), "#"))`, nil)
	pressInCard(bob, "Bob", "Save my work and remove it")
	waitTrue(t, bob, "his file", loadTimeout, `window.saved?.includes("by Bob") && !saved.includes("by Ann")`)
	wantReadable(t, bob, "class, removal")
	bob.find(".class-removal").button("Remove my work").click()
	bob.find("tabraft-header").button("Sign in").wantVisible()
	wantCodeOf(bob, "")
	waitTrue(t, bob, "the storage without Bob", loadTimeout, `indexedDB.databases().then((all) =>
		!JSON.stringify(localStorage).includes("Bob") && !all.some(({ name }) => name === "tabraft-work"))`)
	bob.close()

	// Ann comes back from a bookmark, and takes the computer home.
	ann = computer.open(s.url + "lab/")
	ann.find(arrivalDialog + " li").wantCount(1)
	ann.find(arrivalDialog + " [type=checkbox]").click()
	wantCodeOf(continueAs(ann, "Ann"), "Ann")
	ann.close()
	ann = computer.open(link)
	waitRows(t, teacher, "Ann Lesson 1 · finished 1 of", "Bob Away 1 of")
	pressInCard(ann, "Ann", "Continue on another device")
	ann.eval(`void (navigator.clipboard.writeText = async (text) => (window.link = text))`, nil)
	ann.find("class-status").button("Copy link").click()
	waitTrue(t, ann, "her own link", spreadTimeout, `window.link?.includes("&me=")`)
	wantReadable(t, ann, "class, device")
	ann.find("class-status").button("Sign out").click()
	ann.find("tabraft-header").button("Sign in").wantVisible()
	waitRows(t, teacher, "Ann Away", "Bob Away")
}

// Three students have used a computer with a release, and the teacher lacks the work of two of them.
func TestReleasedSharedComputer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	forEachRelease(t, released.SharedComputer, func(t *testing.T, r release) {
		s := startServer(t)
		desk, computer := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
		desk.restore(s, r, "origin-shared-teacher.json.gz")
		computer.restore(s, r, "origin-shared-left.json.gz")
		teacher, link := desk.openClass(s.url)
		for name, author := range map[string]string{"Ann Lee": "Ann", "Bob Ray": "Bob", "Cy Fox": "Cy"} {
			page := continueAs(computer.open(s.url+"lab/"), name)
			wantCodeOf(page, author)
			page.close()
		}
		continueAs(computer.open(link), "Cy Fox")
		waitBoard(t, teacher, "each student's own lessons", loadTimeout, func(rows []boardRow) bool {
			is := ""
			for _, row := range rows {
				is += fmt.Sprint(row.Name, row.Lessons, row.Here, ";")
			}
			return is == "Ann Lee[] false;Bob Ray[2] false;Cy Fox[3] true;"
		})
	})
}
