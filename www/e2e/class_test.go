package e2e

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// During a quiz, the projector shows the time left and the number of submissions. Starting a second quiz keeps the
// results of the first. In the second, the better of a student's two papers counts, and the teacher forgets to end it.
func TestClassRunsTwoQuizzes(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	b := startBrowser(t, browserOptions{})
	teacher, link := b.openClass(s.url)
	student, projector := b.openAs(link), b.open(s.url+"class/projector/")
	name := studentIdentity(t, student).Name
	student.find(".class-name").button("Keep").click()
	student.find("class-status").button(name).click()
	student.field("Student number").fill("0042" + kb.Escape)
	teacher.front()
	teacher.find(".activities .now").wantText("Lesson 1")
	teacher.find("main").button("Start a poll").click()
	student.find(".class-ask").wantText("I do not know")
	student.find(".class-ask button.quiet").click()
	teacher.find(".answers").wantText("I do not know")
	if shown := projector.find("main").wantText("1 of 1 answered"); contains(shown, "I do not know") {
		t.Errorf("the projector shows votes before the answer: %q", shown)
	}
	teacher.find("main").button("Show the answer").click()
	projector.find("main").wantText("I do not know")
	student.find(".class-ask").wantText("Close")
	teacher.startQuiz()
	projector.find("main").wantText("0 of 1 submitted")
	projector.find(".clock").wantText(":")
	student.find(".clock").wantText("left")
	student.answerDialogs(true)
	student.find(".choices button").nth(0).click()
	student.find(".steps li:last-child button").click()
	student.find(".actions").button("Hand in").click()
	projector.find("main").wantText("1 of 1 submitted")
	student.find(".class-ask").wantCount(0) // the poll must not cover the quiz
	projector.front()
	wantReadable(t, projector, "projector, test")
	projector.close()

	teacher.front()
	teacher.find("main").button("End the quiz").click()
	teacher.startQuiz()
	teacher.find(".results").wantText("0 of 1 submitted")
	waitRows(t, teacher, name+" Quiz")
	handInABetterPaper(t, teacher, student, name)
	teacher.find(".results").field("Quiz").choose("Quiz 1")
	teacher.find(".results").wantText("1 of 1 submitted")
	if table := teacher.find(".results table").wantText(name); contains(table, "another answer sheet") {
		t.Errorf("the first quiz has the results of the second: %s", table)
	}
	wantReadable(t, teacher, "class, results")
	var exported string
	teacher.eval(`void (window.exported = new Promise((done) => {
		URL.createObjectURL = (file) => (done(file.text()), "#");
	}))`, nil)
	teacher.chooseInHeader("Class", "Export progress as CSV")
	teacher.eval("exported", &exported)
	if !contains(exported, `"0042"`) {
		t.Errorf("the export has no student number: %s", exported)
	}
	teacher.view(1366, 768, "light")
	waitTrue(t, teacher, "the results to fit a laptop", spreadTimeout,
		`(({ scrollWidth, clientWidth }) => scrollWidth <= clientWidth)(document.querySelector(".results"))`)
	endForgottenQuiz(teacher)
}

// A teacher and two students each use their own browser. One student scans the class's QR code, and the other types its
// letter code. Reloads lose no student, and the projector shows no names.
func TestClass(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	b := startBrowser(t, browserOptions{})
	teacher, link := b.openClass(s.url)
	teacher.chooseInHeader("Class", "Limit help") // before anybody has joined
	teacher.field("Students see now").choose("The seed")
	wantReadable(t, teacher, "class, limits")
	teacher.find(".disclosure").button("✕").click()
	scans, types := b.openAs(link), b.openAs(s.url+"join/")
	letters := teacher.find(".letters").wantText(" ")
	types.find("main input").fill(strings.ToLower(letters) + kb.Enter)
	first, second := studentIdentity(t, scans), studentIdentity(t, types)
	wantReadable(t, types, "class, name")
	types.find(".class-name").button("Keep").click()
	waitBoard(t, teacher, "both students", spreadTimeout, func(p []boardRow) bool {
		return len(p) == 2 && p[0].Here &&
			p[1].Here && p[0].Lesson == 1
	})

	waitTrue(t, scans, "the limit on help", spreadTimeout, `/tells.*seed/.test(Object.values(localStorage))`)

	stageHas(t, scans, "a first leader", stageLeads)
	scans.eval(firstLesson, nil)
	scans.eval(`classroom.rename("Zoë <b>")`, nil)
	done := func(p []boardRow) bool {
		i := slices.IndexFunc(p, func(one boardRow) bool { return one.ID == first.ID })
		return len(p) == 2 && i >= 0 && p[i].Name == "Zoë <b>" && slices.Equal(p[i].Lessons, []int{1})
	}
	waitBoard(t, teacher, "the first lesson", spreadTimeout, done)

	types.reload()
	scans.reload()
	teacher.reload()
	if again := studentIdentity(t, types); again.ID != second.ID || again.Name != second.Name {
		t.Errorf("after a reload %+v is %+v", second, again)
	}
	waitBoard(t, teacher, "the class after reloads", loadTimeout, func(p []boardRow) bool {
		return done(p) &&
			p[0].Here && p[1].Here
	})
	teacher.eval("classroom.to(3)", nil)
	for _, student := range []*tab{scans, types} {
		student.find(".which").wantText("Lesson 3")
	}

	press := func(text string) { t.Helper(); teacher.find("main").button(text).click() }
	teacher.find(".activities .now").wantText("Lesson 3")
	press("Start a poll")
	types.find(".class-ask").wantText("I do not know")
	types.find(".class-ask").wantText(teacher.find(".answers strong").wantText("?"))
	wantReadable(t, types, "class, question")
	types.find(".class-ask button").nth(0).click()
	teacher.find(".answers").wantText("1 of 2 answered")
	teacher.view(1366, 650, "light") // a laptop, without the browser's own bars
	waitTrue(t, teacher, "the bars to be in sight", spreadTimeout,
		`document.querySelector(".answers").getBoundingClientRect().bottom + scrollY <= innerHeight`)
	press("Show the answer")
	types.find(".class-ask").wantText("(your answer)")
	wantReadable(t, types, "class, answer")
	teacher.find(".activities").wantText("Close the poll")
	wantReadable(t, teacher, "class, answers")
	press("Close the poll")
	press("Pause")
	scans.find(".class-pause").wantText("Eyes up")
	press("Resume")
	scans.find(".class-pause").wantCount(0)

	scans.eval(`classroom.rename("Alexandria Montgomery-Smythe")`, nil)
	scans.view(1366, 768, "light")
	var hidden int
	scans.eval(`(({ scrollWidth: all, clientWidth: seen }) => all - seen)(document.querySelector("tabraft-header"))`,
		&hidden)
	if hidden > 0 {
		t.Errorf("a long name hides %d pixels of the header", hidden)
	}
	scans.eval(`classroom.rename("Zoë <b>")`, nil)
	waitBoard(t, teacher, "the short name", spreadTimeout, done)

	projector := b.open(s.url + "class/projector/")
	screen := projector.find("main").wantText("0 of 2 finished lesson 3")
	if contains(screen, "Zoë") || contains(screen, second.Name) || !contains(screen, letters) {
		t.Errorf("the projector shows %q", screen)
	}
	for name, page := range map[string]*tab{"student": scans, "class": teacher, "projector": projector} {
		page.front()
		wantReadable(t, page, name)
	}
}

// The students' browsers preload the lab during the lessons. Then the teacher moves the class into one room, in which
// each page is a server.
func TestClassFormsOneCluster(t *testing.T) {
	tier.Nightly(t)
	s := startServer(t)
	b := startBrowser(t, browserOptions{})
	teacher, link := b.openClass(s.url)
	students := []*tab{b.openAs(link), b.openAs(link)}
	waitBoard(t, teacher, "both students", loadTimeout, func(p []boardRow) bool { return len(p) == 2 })
	teacher.chooseActivity("Gap 1:")
	teacher.find(".activities").wantText("The lab is preloaded on 2 of 2 laptops")
	teacher.find(".activities").button("More").click()
	teacher.button("Form a cluster").click()
	waitState(t, "the students' pages to be two of three servers", loadTimeout,
		func(s State) bool { return len(s.Members) == 3 }, students...)
	waitFor(t, "a student's page to lead, so that the class can close it", loadTimeout, func() error {
		for _, one := range students {
			if state, err := one.tryState(); err != nil || state.Leader == state.ID {
				return err
			}
		}
		return errors.New("the teacher's own tab leads")
	})
	// Servers have the students' names from the board, so the class can see whose phone is the leader.
	board := waitBoard(t, teacher, "the board to say where all are", spreadTimeout, func(p []boardRow) bool {
		return !slices.ContainsFunc(p, func(one boardRow) bool { return one.Lesson != 0 })
	})
	names := []string{board[0].Name, board[1].Name, "Teacher"}
	slices.Sort(names)
	for _, one := range students {
		waitTrue(t, one, "the names of the board", spreadTimeout, fmt.Sprintf(`(() => {
			const names = tabraft.state().members.map(({ name }) => name).sort().join();
			return names === %q || names;
		})()`, strings.Join(names, ",")))
	}
	teacher.find(".activities").wantText("2 of 2 joined as servers")
	teacher.eval("classroom.to(6)", nil)
	for _, one := range students {
		one.find(".which").wantText("Lesson 6")
	}
	// The address without a link does not reopen the room that the class has left.
	own := b.open(s.url)
	waitTrue(t, own, "the teacher's own room", loadTimeout, "!tabraft.state().room.guest")
}

// A student's Raft grants its vote to every candidate. The teacher's page offers the run, and the projector shows it
// anonymously, under the violated rule.
func TestClassShowsMistake(t *testing.T) {
	tier.Nightly(t)
	s := startServer(t)
	b := startBrowser(t, browserOptions{})
	teacher, link := b.openClass(s.url)
	student := b.openAs(strings.Replace(link, "/learn/", "/lab/", 1))
	who := studentIdentity(t, student)
	waitFor(t, "the lab", loadTimeout, func() error { return student.tryEval("lab.files().length", nil) })
	var rule string
	if err := student.evalWithin(labBuildTimeout, `(async () => {
		for (const { name, text } of lab.files()) if (text.includes("grant := false")) lab.write(name, text.replace("grant := false", "grant := true"));
		for (let seed = 1; seed < 30; seed++) {
			for (const test of ["InitialElection2A", "ReElection2A", "ManyElections2A"]) {
				const { finding } = await lab.run(test, seed);
				if (finding?.certain) return finding.sentence;
			}
		}
		return "";
	})()`, &rule); err != nil || rule == "" {
		t.Fatalf("the Raft broke no rule (%v)", err)
	}
	rule, _, _ = strings.Cut(strings.TrimSuffix(rule, "."), ":")
	teacher.find(".problems").wantText("Show on the projector")
	projector := b.open(s.url + "class/projector/")
	projector.find(".here").wantText("1 student")
	teacher.find(".problems").button("Show on the projector").click()
	if shown := projector.find(".run").wantText(rule); contains(shown, who.Name) || !contains(shown, "S1") {
		t.Errorf("the projector shows %q", shown)
	}
	projector.front() // a hidden tab draws no frames
	projector.view(1920, 1080, "light")
	wantInside(t, projector, "a run", views[4])
}

// Thirty students in three browsers do the first lessons. Meanwhile ten of their pages reload, are suspended or
// navigate elsewhere, and the server and the teacher's page restart. In the end the board lists each student once, with
// all their progress.
func TestClassOfThirty(t *testing.T) {
	tier.Nightly(t)
	const browsers, each, disrupted = 3, 10, 10
	s := startServer(t)
	teacher, link := startBrowser(t, browserOptions{}).openClass(s.url)
	// Use a static page, because thirty animated lessons would overload one computer.
	link = strings.Replace(link, "/learn/", "/docs/teach/class/", 1)
	type student struct {
		*tab
		id   string
		want []int
	}
	var students []*student
	for range browsers {
		b := startBrowser(t, browserOptions{})
		for range each {
			students = append(students, &student{tab: b.openAs(link)})
		}
	}
	for _, one := range students {
		one.id = studentIdentity(t, one.tab).ID
	}
	all := func(p []boardRow) bool { return len(p) == browsers*each }
	waitBoard(t, teacher, "everybody", loadTimeout, all)

	// lesson marks a lesson as done, as the lessons page does. It tolerates a concurrent reload.
	lesson := func(one *student, number int) {
		t.Helper()
		waitTrue(t, one, fmt.Sprintf("%v to do lesson %d", one.tab, number), loadTimeout, fmt.Sprintf(`(() => {
			const kept = JSON.parse(localStorage.getItem("tabraft.learn") ?? "{}");
			if (!window.classroom) return false;
			localStorage.setItem("tabraft.learn", JSON.stringify({ ...kept, [%d]: { done: true } }));
			dispatchEvent(new Event("tabraft-noted"));
			return true;
		})()`, number))
		one.want = append(one.want, number)
	}
	for round := range 6 {
		for i, one := range students {
			if i < disrupted {
				switch rand.IntN(4) {
				case 0:
					one.leaveBy("setTimeout(() => location.reload())")
				case 1:
					suspensions[1].begin(one.tab)
					time.Sleep(200 * time.Millisecond)
					suspensions[1].wake(one.tab)
				case 2:
					one.leaveBy(`setTimeout(() => location.assign("../course/"))`)
				}
			}
			lesson(one, round+1)
		}
		switch round {
		case 1:
			s.kill()
			s.start()
		case 3:
			teacher.reload()
		}
	}
	people := waitBoard(t, teacher, "every lesson", loadTimeout, func(p []boardRow) bool {
		return all(p) && !slices.ContainsFunc(p, func(one boardRow) bool { return !one.Here || len(one.Lessons) < 6 })
	})
	for _, one := range students {
		i := slices.IndexFunc(people, func(p boardRow) bool { return p.ID == one.id })
		if i < 0 || slices.CompareFunc(people[i].Lessons, one.want, cmp.Compare[int]) != 0 {
			t.Errorf("%v did %v, and the board has %+v", one.tab, one.want, people)
		}
	}
}
