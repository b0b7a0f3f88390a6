// /class/ is the teacher's page: the join code, a board with a row per student, and activities for the whole class.
//
// A reading order for this folder:
//
//   facts.ts        the replicated data: a last-writer-wins map
//   member.ts       a student's state, and the messages; student.ts and class-status.ts connect it to a page
//   roster.ts       the teacher's state; storage.ts saves it, and results.ts keeps quiz results
//   classroom.ts    the teacher's connection; signaling.ts and broker.ts are transports, and crypto.ts encrypts
//   board.ts        derives what the teacher's page and the projector show
//   activities.ts   lessons, polls and quizzes for the whole class; cluster.ts forms a cluster of all phones
//   teacher.ts, projector.ts, join.ts   the pages

import { button, h, say, set } from "../ui/dom";
import { PageHeader } from "../room/elements/page-header";
import { openStage } from "../learn/stage";
import { classPage } from "../room/left-room";
import { at, signalAddress, leaveFrames } from "../ui/site";
import { applyTheme } from "../ui/theme";
import { ClassBoard } from "./class-board";
import { classMenu } from "./class-menu";
import { Classroom } from "./classroom";
import { storedClass, newClass, writeClass } from "./storage";
import { Invitation } from "./invitation";
import { Activities, type Lab } from "./activities";
import { ActivitiesPanel } from "./activities-panel";
import { QuizPanel } from "./quiz-panel";
import { formCluster } from "./cluster";
import { projectorChannel, type ToProjector, type ToTeacher } from "./projector-channel";

/** The redraw interval that keeps relative times ("3 min") current, in milliseconds. */
const redrawInterval = 5000;
/** How long changes are batched before a redraw, in milliseconds. */
const redrawDelay = 250;

leaveFrames();
window.name = classPage;
applyTheme();
customElements.define("tabraft-header", PageHeader);
customElements.define("class-board", ClassBoard);

const meta = (name: string) =>
  new URL(document.querySelector<HTMLMetaElement>(`meta[name="${name}"]`)!.content, location.href).href;
const room = new Classroom(storedClass() ?? newClass()),
  channel = new BroadcastChannel(projectorChannel);
const stage = openStage({ worker: meta("stage-worker"), exec: meta("stage-exec"), program: meta("stage-program") });
const activities = new Activities(room, stage);
const board = document.createElement("class-board") as ClassBoard;
const notice = h("p", { class: "notice-line", role: "status", hidden: true });
const warning = h("p", { class: "notice-line", role: "alert", hidden: true });
let drawTimer = 0,
  sent = "";
const invitation = new Invitation(room, drawSoon, showNotice);
const panel = new ActivitiesPanel(activities, () => void formCluster(room, showNotice), showRun);
const results = new QuizPanel(activities);
const { menu, pick } = classMenu(activities, showNotice);

document.body.append(
  h(
    "tabraft-header" as "div",
    { here: "class", guide: "docs/teach/class/" },
    h(
      "div",
      { class: "actions" },
      menu,
      button("Open the projector", openProjector, {
        class: "primary",
        title: "Opens a window for the big screen, without names",
      }),
    ),
  ),
  warning,
  notice,
  h(
    "main",
    { "data-empty": isEmpty() },
    h("div", { class: "side" }, invitation.element, panel.element),
    h("div", { class: "people" }, panel.answers, results.element, board),
  ),
  pick,
);

window.classroom = {
  /** Returns the link in the QR code. */
  link: () => invitation.link,
  people: () =>
    room.people.map(({ id, name, here, activity: work, lessons, gaps, tests }) => ({
      id,
      name,
      here,
      lesson: Number(/^lesson (\d+)$/.exec(work)?.[1] ?? 0),
      lessons,
      gaps,
      tests,
    })),
  to: (number: number) => activities.sendToLesson(Math.floor(Number(number)) || 1),
  save: () => writeClass(room.stored),
};

/** Shows the outcome of the teacher's last action, or hides the line if the text is empty. */
function showNotice(words: string, line = notice): void {
  say(line, words);
  line.hidden = words === "";
}

/** Schedules one redraw for a batch of changes. */
function drawSoon(): void {
  drawTimer ||= window.setTimeout(() => {
    drawTimer = 0;
    draw();
  }, redrawDelay);
}

function isEmpty(): boolean {
  return room.people.length + room.removed.length === 0;
}

function draw(): void {
  const { lessons, lab } = activities;
  const numbers = lessons.map(({ number }) => number),
    tests = lab.tests.map(({ id }) => id);
  board.draw(room.people, { lessons: numbers, gaps: lab.gaps.length, tests });
  set(document.querySelector("main")!, "data-empty", isEmpty());
  panel.draw();
  results.draw();
  showNotice(
    signalAddress() === ""
      ? "Classes need a signaling server, and this site has none. Run tabraft serve, and open /class/ there."
      : !room.connected
        ? "The signaling server is unreachable. Students can keep working while this page reconnects."
        : !room.isStored
          ? "This browser cannot store the class. Save it as a file before you leave."
          : "",
    warning,
  );
  const picture = activities.projectorState(invitation.scannable, invitation.address),
    text = JSON.stringify(picture);
  if (text !== sent) post({ picture });
  sent = text;
}

function post(message: ToProjector): void {
  channel.postMessage(message);
}

function showRun(rule: string): void {
  activities.findRun(rule, (run) => post({ run }));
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
activities.outcome.on(showNotice);
setInterval(draw, redrawInterval);

async function begin(): Promise<void> {
  const isLabBuilt = document.querySelector("meta[name=lab-about]");
  if (isLabBuilt) activities.lab = (await (await fetch(meta("lab-about"))).json()) as Lab;
  const { lessons, numbers } = await stage;
  activities.lessons = lessons.map((title, i) => ({ number: numbers[i]!, title }));
  panel.listLessons();
  draw();
}
void begin().catch((error: unknown) => showNotice(`The lessons cannot be loaded: ${String(error)}. Reload the page.`));
