package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

// inSight defines two functions. seen reports whether a box of an element is in the window and not covered, and shown
// returns the first visible element that matches.
const inSight = `
	const seen = (element, { left, right, top, bottom } = element.getBoundingClientRect()) =>
		[top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint((left + right) / 2, y)));
	const shown = (selector) => [...document.querySelectorAll(selector)].find((e) => e.checkVisibility());`

// stepIsInSight is true if the primary button and the picture are in sight, or if the lesson has ended.
const stepIsInSight = `(() => {` + inSight + `
	const button = shown(".tasks .step"), picture = shown("stage-scene > :first-child");
	if (!button) return true;
	if (!seen(button)) return "the button is not in sight";
	return seen(picture) || "the picture is not in sight";
})()`

// questionCoversNoServer is true if every server can be seen, and if scrolling shows them together with the question.
const questionCoversNoServer = `(() => {` + inSight + `
	const picture = shown("stage-scene > :first-child"), question = shown(".tasks fieldset");
	const overlap = () => picture.getBoundingClientRect().bottom - question.getBoundingClientRect().top;
	scrollTo(0, 0);
	if (overlap() > 0) return "the question covers " + overlap() + " px";
	scrollBy(0, question.getBoundingClientRect().bottom - innerHeight);
	return overlap() <= 0 && seen(picture) && [...question.querySelectorAll("button")].every((choice) => seen(choice))
		|| "the picture and the question are not in sight together";
})()`

// answerIsInSight is true if the right choice, the verdict, the two first lines of the explanation, the picture and the
// next link are in sight once the page has stopped scrolling.
const answerIsInSight = `new Promise((resolve) => setTimeout(resolve, 400)).then(() => {` + inSight + `
	const why = shown(".why"), { left, right, top } = why.getBoundingClientRect();
	const bottom = top + 2 * Number.parseFloat(getComputedStyle(why).lineHeight);
	if (!/^(Correct|Not quite)\./.test(why.textContent)) return why.textContent;
	if (!seen(shown(".choices [data-right]"))) return "the right choice is not in sight";
	if (!seen(why, { left, right, top, bottom })) return "the explanation is not in sight";
	if (!seen(shown("stage-scene > :first-child"))) return "the picture is not in sight";
	return seen(shown(".end .next")) || "the next lesson is not in sight";
})`

// On a phone, the picture and the primary button are in sight together at each step. After the last goal, the learner
// sees whether the guess was right.
func TestLessonsFitPhones(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	url, b := startServer(t).url, startBrowser(t, browserOptions{})
	for _, size := range [][2]int64{{360, 560}, {360, 640}, {390, 664}, {390, 720}, {844, 390}} {
		tb := b.openOnTouchScreen(url + "learn/")
		tb.view(size[0], size[1], "light")
		for nth := 1; nth <= 15; nth++ {
			what := fmt.Sprintf("lesson %d at %d×%d", nth, size[0], size[1])
			tb.find(".which").wantText(fmt.Sprintf("Lesson %d of 15", nth))
			tb.eval(`stage.speed = 2`, nil)
			if size[0] < size[1] { // in landscape they are side by side
				waitTrue(t, tb, "the question of "+what, spreadTimeout, questionCoversNoServer)
			}
			look(t, tb, fmt.Sprintf("%d-%02d-question", size[1], nth))
			tb.find(".choices button").nth(0).click()
			playLesson(t, tb, what, stepIsInSight)
			waitTrue(t, tb, "the answer of "+what, spreadTimeout, answerIsInSight)
			if nth == 2 && size[0] == 360 { // a caption that appears late makes the picture higher
				tb.eval(`document.querySelector(".stage").appendChild(document.createElement("hr"))
					.style.height = "20px"`, nil)
				waitTrue(t, tb, "the answer below a higher picture", spreadTimeout, answerIsInSight)
				tb.eval(`document.querySelector(".stage > hr").remove()`, nil)
			}
			look(t, tb, fmt.Sprintf("%d-%02d", size[1], nth))
			if nth < 15 {
				tb.find(".end .next").click()
			}
		}
		tb.eval(`localStorage.clear()`, nil)
		tb.close()
	}
}
