package e2e

import (
	"net/http"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

func TestClickAimsAgainIfThePageChanges(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(startServer(t).url + "docs/")
	for name, change := range map[string]string{
		"another button takes its place": `document.body.prepend(newButton("other"))`,
		"it is redrawn elsewhere":        `document.body.replaceChildren(newButton("other"), newButton("wanted"))`,
		"another button covers it for a moment": `{
			const cover = newButton("other");
			cover.style.cssText = "position: fixed; inset: 0; width: 100%; height: 100%";
			document.body.append(cover);
			setTimeout(function uncover() { clickGuard.hasMissed ? cover.remove() : setTimeout(uncover) });
		}`,
	} {
		tb.eval(`{
			window.clicked = "";
			window.newButton = (id) => Object.assign(document.createElement("button"),
				{ id, textContent: id, style: "display: block; width: 9rem", onclick: () => (clicked += id) });
			document.body.replaceChildren(newButton("wanted"));
		}`, nil)
		aims := 0
		tb.button("wanted").clickWith(func(at point) {
			if aims++; aims == 1 {
				tb.eval(change, nil)
			}
			tb.clickAt(at)
		})
		var clicked string
		tb.eval("clicked", &clicked)
		if clicked != "wanted" || aims != 2 {
			t.Errorf("if %s, %d aims have clicked %q", name, aims, clicked)
		}
	}
}

// Each case begins with an obstacle to the click, which the page then removes.
func TestClickWaitsForOneUsableElement(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	address := startServer(t).url + "healthz"
	for _, tb := range []anyTab{startBrowser(t, browserOptions{}).open(address), startFirefox(t).open(address)} {
		tb.find("body").wantText("ok")
		for problem, obstacle := range map[string]string{
			"no such element":  `button.hidden = true`,
			"disabled":         `button.disabled = true`,
			"2 elements match": `document.body.append(button.cloneNode(true))`,
			"covered by":       `document.body.appendChild(document.createElement("div")).style = "position: fixed; inset: 0"`,
		} {
			tb.eval(`(() => {
				window.reset = () => {
					window.button = Object.assign(document.createElement("button"), { textContent: "Hand in" });
					button.onclick = () => (button.textContent = "Done");
					document.body.replaceChildren(button);
				};
				reset();
				`+obstacle+`})()`, nil)
			if _, err := tb.button("Hand").look("click"); err == nil || !contains(err.Error(), problem) {
				t.Errorf("%v: got %v, want %q", tb, err, problem)
			}
			tb.eval("setTimeout(reset, 200)", nil)
			tb.button("Hand").click()
			tb.find("button").wantText("Done")
		}
		tb.eval(`document.body.innerHTML = '<label>Name <input value="old"></label>'`, nil)
		tb.field("Name").fill("Zoë")
		waitTrue(t, tb, "the typed text", spreadTimeout, `document.querySelector("input").value === "Zoë"`)
	}
}

func TestLocatorUsesShadowRootsAndDropDownLists(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(startServer(t).url + "healthz")
	tb.find("body").wantText("ok")
	tb.eval(`{
		document.body.innerHTML = '<dialog><p></p><select aria-label="Quiz"><option>Quiz 1<option>Quiz 2</select>';
		const root = document.querySelector("p").attachShadow({ mode: "open" });
		root.innerHTML = "<button>Keep it</button><button>Revert it</button>";
		root.addEventListener("click", ({ target }) => target.remove());
		document.querySelector("dialog").showModal();
	}`, nil)
	buttons := tb.find("p").find("button")
	buttons.having("vert").click()
	buttons.wantText("Keep it")
	tb.field("Quiz").choose("Quiz 2")
	tb.field("Quiz").wantFocus()
}

// Each script returns a promise that never settles, so its answer is always lost.
func TestLeaveByNeedsNoAnswer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(startServer(t).url + "docs/")
	waitPage := func(condition string) {
		t.Helper()
		waitTrue(t, tb, condition, loadTimeout, `document.readyState === "complete" && `+condition)
	}
	waitPage(`location.pathname === "/docs/"`)
	tb.leaveBy(`new Promise(() => location.assign("/healthz"))`)
	waitPage(`location.pathname === "/healthz"`)
	tb.leaveBy(`new Promise(() => history.back())`)
	waitPage(`location.pathname === "/docs/"`)
	tb.leaveBy(`window.isOld = true, new Promise(() => location.reload())`)
	waitPage(`!window.isOld`)
}

func TestOpenAsWaitsForASlowPage(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	slow := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		time.Sleep(2 * time.Second)
		w.Write([]byte("<p>slow"))
	})
	var protocol string
	startBrowser(t, browserOptions{}).openAs(below(t, "/slow", slow)).eval("location.protocol", &protocol)
	if protocol != "http:" {
		t.Errorf("a script ran in a page of %s", protocol)
	}
}
