// The projector window: the join code, and the progress of the class. It receives only totals from the teacher's page,
// never names.

import { button, h, say, set } from "../../ui/dom";
import { analyze } from "../../coursework/evidence";
import { Trace } from "../../pictures/trace";
import type { Timeline } from "../../pictures/timeline";
import { qrCode } from "../../ui/qr";
import { onShortcut } from "../../ui/shortcuts";
import { applyTheme } from "../../ui/theme";
import { showAddress } from "../teacher/address";
import { mistakeText, type Poll, type ProjectorState, type StepTotal } from "../model/board";
import { capitalize } from "../model/course";
import { projectorChannel, type ToProjector, type ToTeacher } from "./projector-channel";
import { chosenCode } from "../teacher/storage";

applyTheme();

// The address names the class. Without that, the projector stays with the class that was used last when it opened.
if (location.hash === "") history.replaceState(null, "", `#${chosenCode()}`);
addEventListener("hashchange", () => location.reload());
const channel = projectorChannel(location.hash.slice(1));
const ask = (message: ToTeacher) => channel.postMessage(message);
const code = h("div", { class: "code" }),
  address = h("strong", { class: "address", translate: "no" }),
  letters = h("strong", { class: "letters", translate: "no" });
const here = h("p", { class: "here", role: "status" }),
  content = h("section", { class: "content", "aria-live": "polite" }),
  run = h("section", { class: "run", hidden: true });
const waiting = h("p", { class: "waiting" }, "Open the class on this computer, and press “Open the projector” there.");
const clock = h("p", { class: "clock", role: "timer", "aria-live": "off", "aria-label": "Time left" });
let shownLink: string | undefined,
  drawn = "",
  quizEnds = 0;

document.body.append(
  h(
    "main",
    { hidden: true },
    h("section", { class: "join", "aria-label": "How to join" }, code, h("p", {}, address, letters), here),
    content,
    run,
  ),
  waiting,
);
onShortcut(({ key }) => {
  if (key === "f" || key === "F")
    void (document.fullscreenElement ? document.exitFullscreen() : document.documentElement.requestFullscreen());
  if (key === "Escape") closeRun();
});

channel.onmessage = ({ data }: MessageEvent<ToProjector | ToTeacher>) => {
  if ("picture" in data) draw(data.picture);
  else if ("closeRun" in data) closeRun();
  else if ("run" in data) {
    ask({ received: true });
    openRun(data.run.title, data.run.story);
  }
};
ask({ opened: true });
setInterval(drawClock, 250);

function drawClock(): void {
  const seconds = Math.max(0, Math.ceil((quizEnds - Date.now()) / 1000));
  say(clock, `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`);
}

function draw(picture: ProjectorState): void {
  waiting.hidden = true;
  document.querySelector("main")!.hidden = false;
  if (picture.link !== shownLink) {
    shownLink = picture.link;
    code.replaceChildren(
      shownLink ? qrCode(shownLink, "QR code to join the class") : "Phones cannot reach this address.",
    );
  }
  showAddress(address, picture.address);
  say(letters, picture.code);
  const prompt = picture.link && "Scan the code to join";
  say(here, picture.here === 0 ? prompt : picture.here === 1 ? "1 student" : `${picture.here} students`);
  set(document.body, "data-paused", picture.paused);
  const { title, totals: sums, mistakes, question, paused, quiz, review } = picture;
  const now = JSON.stringify([title, sums, mistakes, question, paused, quiz, review]);
  if (now === drawn) return;
  drawn = now;
  quizEnds = quiz?.ends ?? 0;
  drawClock();
  if (quiz) content.replaceChildren(h("h1", {}, "Quiz: time left"), clock, sum({ ...quiz, text: "submitted" }));
  else if (paused) content.replaceChildren(h("h1", {}, "Eyes up front, please"));
  else if (question) content.replaceChildren(...(question.right === undefined ? openPoll(question) : bars(question)));
  else if (review) content.replaceChildren(h("h1", {}, "Quiz: correct answers"), ...review.map(kindTotal));
  else {
    // Space is limited, so each listed mistake takes the place of a total.
    content.replaceChildren(
      h("h1", {}, title || "Join the class"),
      ...sums.slice(0, Math.max(0, 3 - mistakes.length)).map(sum),
      ...mistakes.map((one) =>
        button(mistakeText(one), () => ask({ show: one.rule }), {
          class: "mistake",
          title: "Shows a run with this mistake",
        }),
      ),
    );
  }
}

function sum({ text, done, of }: StepTotal): HTMLElement {
  return h(
    "p",
    { class: "sum" },
    h("strong", {}, `${done} of ${of}`),
    ` ${text}`,
    h("progress", { max: Math.max(1, of), value: done, "aria-label": text }),
  );
}

function kindTotal({ text, done, of }: StepTotal): HTMLElement {
  return h(
    "p",
    { class: "choice kind" },
    h("span", {}, capitalize(text)),
    h("progress", { max: of, value: done, "aria-label": text }),
    h("strong", {}, `${done} of ${of}`),
  );
}

function openPoll({ about, text, choices, answered, of }: Poll): HTMLElement[] {
  return [
    h("p", { class: "about" }, about),
    h("h1", {}, text),
    ...choices.map((choice) => h("p", { class: "option" }, choice.text)),
    sum({ done: answered, of, text: "answered" }),
  ];
}

function bars({ text, choices, right, why = "" }: Poll): HTMLElement[] {
  const most = Math.max(1, ...choices.map(({ people }) => people));
  return [
    h("h1", {}, text),
    ...choices.map((choice, i) =>
      h(
        "p",
        { class: "choice", "data-right": right === i },
        h("span", {}, choice.text),
        h("progress", { max: most, value: choice.people, "aria-label": choice.text }),
        h("strong", {}, String(choice.people)),
      ),
    ),
    h("p", { class: "why" }, why),
  ];
}

/** Shows the diagram of a run, centered on the violation. */
function openRun(title: string, timeline: Timeline): void {
  const trace = new Trace();
  run.replaceChildren(h("h1", {}, title), trace.element, button("Close", closeRun));
  run.hidden = false;
  content.hidden = true;
  try {
    const track = analyze({ story: timeline, verdict: "failed" });
    trace.show([track], track.fault);
  } catch {
    closeRun(); // the timeline comes from a student's browser, and may be malformed
  }
}

function closeRun(): void {
  run.hidden = true;
  content.hidden = false;
}
