package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// class_page.go: the pages of a teacher and of the students in a class.

// openClass opens the teacher's page, and returns the link for the students.
func (b *browser) openClass(site string) (teacher *tab, link string) {
	b.t.Helper()
	teacher = b.open(site + "class/")
	waitFor(b.t, "the class", loadTimeout, func() error { return teacher.tryEval("classroom.link()", &link) })
	return teacher, link
}

// enterName answers the dialog that welcomes a student to the class.
func enterName(student *tab, name string) *tab {
	student.t.Helper()
	student.find(".class-name").field("Your name").fill(name + kb.Enter)
	return student
}

// studentIdentity returns the id and the name of a student.
func studentIdentity(t *testing.T, student *tab) (p boardRow) {
	t.Helper()
	waitFor(t, "a student to be in the class", loadTimeout, func() error { return student.tryEval("classroom.me()", &p) })
	return p
}

// firstLesson is JavaScript that restarts the first lesson and solves it, with the same steps as
// TestLessonsCanBeSolved. The restart makes the steps begin at a fixed time. Otherwise the final 100 ms may be too
// short to reach the last goal.
const firstLesson = "stage.lesson(1), stage.run(`play 300ms\ncrash leader\nplay 500ms\ncrash leader\nplay 500ms\n" +
	"restart\nplay 100ms`).then(() => true)"

// A boardRow is a row of the teacher's board, as classroom.people() gives it.
type boardRow struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Here    bool   `json:"here"`
	Lesson  int    `json:"lesson"`
	Lessons []int  `json:"lessons"`
}

// waitBoard waits until the teacher's board satisfies a condition.
func waitBoard(t *testing.T, teacher *tab, what string, limit time.Duration,
	wanted func([]boardRow) bool) (people []boardRow) {
	t.Helper()
	waitFor(t, what, limit, func() error {
		people = nil
		if err := teacher.tryEval("classroom.people()", &people); err != nil || !wanted(people) {
			return fmt.Errorf("the board has %+v (%v)", people, err)
		}
		return nil
	})
	return people
}

// waitRows waits until the board's rows begin with these texts, in which a space separates the cells.
func waitRows(t *testing.T, teacher *tab, rows ...string) {
	t.Helper()
	waitTrue(t, teacher, fmt.Sprintf("the rows %q", rows), loadTimeout, fmt.Sprintf(`((rows, want) =>
		rows.length === want.length && rows.every((row, i) => row.startsWith(want[i])) || rows.join("\n")
	)([...document.querySelectorAll("class-board tbody tr")].map((row) =>
		[...row.children].map((cell) => cell.textContent).join(" ")), %q.split("\n"))`, strings.Join(rows, "\n")))
}

// chooseActivity selects an activity on the teacher's page by typing. name is the beginning of its name.
func (tb *tab) chooseActivity(name string) {
	tb.t.Helper()
	tb.find(".send").wantText("Send everyone")
	tb.field("Next activity").choose(name)
}

// startQuiz starts a quiz on the teacher's page.
func (tb *tab) startQuiz() {
	tb.t.Helper()
	tb.find(".activities").button("More").click()
	tb.find(".activities").button("Start a 10-minute quiz").click()
}

// answerDialogs makes the page's confirm() return an answer, and record its question in window.asked.
func (tb *tab) answerDialogs(answer bool) {
	tb.t.Helper()
	tb.eval(fmt.Sprintf(`void (window.confirm = (text) => (window.asked = text, %t))`, answer), nil)
}

// openClassFile opens a saved class on the teacher's page.
func (tb *tab) openClassFile(content []byte) {
	tb.t.Helper()
	tb.chooseFile(tempFile(tb.t, "class.json", content), func() {
		tb.button("Class").click()
		tb.button("Open a file").click()
	})
}
