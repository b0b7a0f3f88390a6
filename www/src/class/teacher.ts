// /class/ is the teacher's page: the code to join, the board with a row for each person, and what the
// teacher asks of everybody. Classroom and Lead are its model.

import { button, h, say } from "../ui/dom";
import { PageHeader } from "../room/elements/page-header";
import { openStage } from "../learn/stage";
import { classPage } from "../room/left-room";
import { at, signalAddress, leaveFrames } from "../ui/site";
import { applyTheme } from "../ui/theme";
import { ClassBoard } from "./class-board";
import { classMenu } from "./class-menu";
import { Classroom } from "./classroom";
import { keptClass, newClass, writeClass } from "./files";
import { Invitation } from "./invitation";
import { Lead, type Lab } from "./lead";
import { LeadPanel } from "./lead-panel";
import { TestPanel } from "./test-panel";
import { openRoom } from "./phone-room";
import { projectorChannel, type ToProjector, type ToTeacher } from "./projector-channel";

/** Times in words change after this many milliseconds. */
const drawEvery = 5000;
/** Many changes are drawn together after this many milliseconds. */
const drawAfter = 250;

leaveFrames();
window.name = classPage;
applyTheme();
customElements.define("tabraft-header", PageHeader);
customElements.define("class-board", ClassBoard);

const meta = (name: string) =>
  new URL(document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)!.content, location.href).href;
const room = new Classroom(keptClass() ?? newClass()),
  channel = new BroadcastChannel(projectorChannel);
const stage = openStage({ worker: meta("stage-worker"), exec: meta("stage-exec"), program: meta("stage-program") });
const lead = new Lead(room, stage);
const board = document.createElement("class-board") as ClassBoard;
const notice = h("p", { class: "notice-line", role: "status", hidden: true });
const trouble = h("p", { class: "notice-line", role: "alert", hidden: true });
let drawing = 0,
  sent = "";
const invitation = new Invitation(room, drawSoon, inform);
const panel = new LeadPanel(lead, () => void openRoom(room, inform), showRun);
const results = new TestPanel(lead);
const { menu, pick } = classMenu(room, inform);

document.body.append(
  h(
    "tabraft-header" as "div",
    { here: "class", guide: "docs/teach/class/" },
    h(
      "div",
      { class: "actions" },
      menu,
      button("Open the projector", openProjector, { class: "primary", title: "A window without names, for the class" }),
    ),
  ),
  trouble,
  notice,
  h(
    "main",
    {},
    h("div", { class: "side" }, invitation.element, panel.element),
    h("div", { class: "people" }, panel.answers, results.element, board),
  ),
  pick,
);

window.classroom = {
  /** Returns what the QR code says. */
  link: () => invitation.link,
  people: () =>
    room.people.map(({ id, name, here, work, lessons, gaps, tests }) => ({
      id,
      name,
      here,
      lesson: Number(/^lesson (\d+)$/.exec(work)?.[1] ?? 0),
      lessons,
      gaps,
      tests,
    })),
  to: (number: number) => lead.to(Math.floor(Number(number)) || 1),
  save: () => writeClass(room.kept),
};

/** Says what came of the teacher's last act. */
function inform(words: string, line = notice): void {
  say(line, words);
  line.hidden = words === "";
}

/** Draws soon, and many changes together. */
function drawSoon(): void {
  drawing ||= window.setTimeout(() => {
    drawing = 0;
    draw();
  }, drawAfter);
}

function draw(): void {
  const { lessons, lab } = lead;
  const numbers = lessons.map(({ number }) => number),
    tests = lab.tests.map(({ id }) => id);
  board.draw(room.people, { lessons: numbers, gaps: lab.gaps.length, tests });
  panel.draw();
  results.draw();
  inform(
    signalAddress() === ""
      ? "This site has no classes, since nothing connects its pages. Start tabraft serve, and open its page /class/."
      : !room.connected
        ? "There is no connection to the server that connects the class. The students work on, and this page tries again."
        : !room.safe
          ? "This browser does not keep the class. Save it as a file before you leave."
          : "",
    trouble,
  );
  const picture = lead.picture(invitation.link, invitation.address),
    text = JSON.stringify(picture);
  if (text !== sent) post({ picture });
  sent = text;
}

function post(message: ToProjector): void {
  channel.postMessage(message);
}

function showRun(rule: string): void {
  lead.findRun(rule, (run) => post({ run }));
}

function openProjector(): void {
  const { availWidth, availHeight } = screen;
  window.open(at("class/projector/"), "tabraft-projector", `popup,width=${availWidth},height=${availHeight}`);
}

channel.onmessage = ({ data }: MessageEvent<ToTeacher>) => {
  if ("show" in data) showRun(data.show);
  else {
    sent = "";
    draw();
  }
};
board.begin(room);
room.changed.on(drawSoon);
lead.told.on(inform);
setInterval(draw, drawEvery);

async function begin(): Promise<void> {
  const isMade = document.querySelector("meta[name=lab-about]");
  if (isMade) lead.lab = (await (await fetch(meta("lab-about"))).json()) as Lab;
  const { lessons, numbers } = await stage;
  lead.lessons = lessons.map((title, i) => ({ number: numbers[i]!, title }));
  panel.listLessons();
  draw();
}
void begin().catch((error: unknown) => inform(`The lessons cannot be loaded: ${String(error)}. Reload the page.`));
