package e2e

import (
	"bytes"
	"fmt"
	"image"
	"image/draw"
	"image/png"
	"os"
	"path/filepath"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// TestScreenshot makes the README's animation, the manual's pictures, and the preview cards for links to the pages. It
// drives the pages through their script interfaces, so that it does not depend on their wording.
func TestScreenshot(t *testing.T) {
	tier.Manual(t, os.Getenv("TABRAFT_SHOT") != "", "make screenshot")
	t.Run("failover", recordFailover)
	open := func(t *testing.T, page, ready string) *tab {
		tb := startBrowser(t, browserOptions{realTimeouts: true}).open(startServer(t).url + page)
		tb.view(1200, 720, "light")
		waitTrue(t, tb, page, labBuildTimeout, ready)
		return tb
	}
	t.Run("cluster", func(t *testing.T) {
		r := startRoom(t, browserOptions{realTimeouts: true})
		tabs := r.openTabs(3)
		tb := except(tabs, r.waitCluster(3, tabs...))[0]
		tb.front()
		tb.view(1200, 720, "light")
		tb.press("/put color green\rput shape circle\r")
		waitTrue(t, tb, "the writes", spreadTimeout, `tabraft.get("shape").then(({ value }) => value === "circle")`)
		tb.savePictures("cluster", "tabs")
	})
	t.Run("lesson", func(t *testing.T) {
		tb := open(t, "learn/#3", "stage.goals().length > 0")
		tb.eval(`stage.pause(), stage.run("propose leader x=1\nplay 60ms\ncrash leader\nplay 400ms")`, nil)
		tb.savePictures("lesson", "learn")
	})
	t.Run("lab", func(t *testing.T) {
		tb := open(t, "lab/", "lab.files().length > 0")
		tb.view(1280, 720, "light")
		waitTrue(t, tb, "the simulation", loadTimeout, `!!document.querySelector(".expected iframe").contentWindow.stage`)
		must.Succeed(t, tb.evalWithin(labBuildTimeout, `lab.write("log.go",
			lab.files().find(({ name }) => name === "log.go").text + "\n"), lab.build()`, nil)) // loads the compiler
		tb.savePictures("lab", "")
		tb.writeRaft("election.go", "lastIndex >= rf.lastIndex()", "lastIndex > rf.lastIndex()")
		must.Succeed(t, tb.evalWithin(labBuildTimeout, `(async () => {
			await lab.build()
			for (let seed = 1; seed < 50 && (await lab.failures()).length === 0; seed++) await lab.run("ReElection2A", seed)
		})()`, nil))
		tb.find(".chain").within(labBuildTimeout).wantText("Start here")
		waitTrue(t, tb, "the import's notice to pass", loadTimeout, `!document.body.innerText.includes("This is myraft")`)
		tb.savePictures("failure", "lab")
	})
	t.Run("class", func(t *testing.T) {
		b := startBrowser(t, browserOptions{realTimeouts: true})
		teacher, link := b.openClass(startServerAt(t, "").url)
		var students []*tab
		for i, name := range []string{"Brave Otter", "Kind Seal", "Lucky Wren", "Swift Fox"} {
			student := b.openAs(link)
			studentIdentity(t, student)
			waitTrue(t, student, "the lesson", loadTimeout, "stage.goals().length > 0")
			if i > 0 {
				student.eval(firstLesson, nil)
			}
			student.eval(fmt.Sprintf("classroom.rename(%q), stage.pause()", name), nil)
			students = append(students, student)
		}
		teacher.front()
		teacher.chooseActivity("Gap 1:")
		teacher.find(".send").named("Send everyone to gap 1").click()
		for _, student := range students[:2] {
			student.find("lab-tests .run").named("Check gap 1").click()
		}
		teacher.find("class-board").within(labBuildTimeout).wantText("2 need help")
		teacher.view(1200, 640, "light")
		time.Sleep(5 * time.Second) // lets the board redraw
		teacher.savePictures("class", "")
	})
}

// savePictures saves the page as a picture of the manual and, unless card is empty, as a preview card.
func (tb *tab) savePictures(picture, card string) {
	save := func(file string) {
		time.Sleep(2 * time.Second) // lets transitions finish
		data, err := encodePNG(tb.capture())
		must.Succeed(tb.browser.t, err)
		saveImage(tb.browser.t, file, data, 150_000)
	}
	save("docs/pictures/" + picture + ".png")
	if card != "" {
		tb.view(1200, 630, "light")
		save("src/ui/cards/" + card + ".png")
	}
}

func (tb *tab) capture() *image.RGBA {
	data, err := tb.screenshot()
	must.Succeed(tb.browser.t, err)
	decoded, err := png.Decode(bytes.NewReader(data))
	must.Succeed(tb.browser.t, err)
	img := image.NewRGBA(decoded.Bounds())
	draw.Draw(img, img.Rect, decoded, image.Point{}, draw.Src)
	return img
}

// saveImage writes an image to a path relative to www. It fails the test if the image has more than limit bytes.
func saveImage(t testing.TB, file string, data []byte, limit int) {
	t.Logf("www/%s: %d bytes", file, len(data))
	if len(data) > limit {
		t.Fatalf("the limit is %d bytes", limit)
	}
	file = filepath.Join("..", file)
	must.Succeed(t, os.MkdirAll(filepath.Dir(file), 0o755))
	must.Succeed(t, os.WriteFile(file, data, 0o644))
}
