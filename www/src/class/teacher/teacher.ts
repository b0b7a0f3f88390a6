// /class/ is the teacher's page: the join code, a board with a row per student, and activities for the whole class.
//
// A reading order for the folder class:
//
//   model/
//     facts.ts        the replicated data: a map, and how each key merges
//     member.ts       a student's state, and the messages
//     protocol.ts     which releases work together
//     roster.ts       the teacher's state; stored-class.ts merges it, and marks.ts has the marks
//     migrate.ts      reads the classes that earlier releases have stored
//     course.ts       the lessons, gaps and parts to which a class can be sent
//     board.ts        derives the students' rows; standing.ts how far they have come, and help.ts who needs help
//   net/              signaling.ts and broker.ts are transports, and crypto.ts encrypts
//   student/
//     student.ts      connects a member to any page of the site, where class-status.ts shows it
//     enrollment.ts   joining and leaving, also on a shared computer; join.ts is the page /join/
//     ownership.ts    whose work a browser has
//   teacher/
//     classroom.ts    the teacher's connection; storage.ts saves the class
//     activities.ts   what the whole class does, including polls and quizzes; cluster.ts forms a cluster of all phones
//     export.ts       the board as CSV
//   projector/        the page /class/projector/
//
// Other pages need quizzes too, so those are in src/membership. There, quiz.ts has a quiz's times, paper.ts a student's
// answers, and result.ts what the teacher learns of them. record.ts picks the paper that counts.
//
// www/test/class/simulation tests the board with simulated classes.

import { button, h, say, set } from "../../ui/dom";
import { PageHeader } from "../../ui/page-header";
import type { Lab } from "../../coursework/protocol";
import { openStage } from "../../simulator/stage";
import { classPage } from "../../membership/teacher-room";
import { at, signalAddress, leaveFrames } from "../../ui/site";
import { applyTheme } from "../../ui/theme";
import { refusalText } from "../model/board";
import { ClassBoard } from "./class-board";
import { classMenu } from "./class-menu";
import { Classroom } from "./classroom";
import { chooseClass, chosenCode, newClass, storedClass, writeClass } from "./storage";
import { maxStudents } from "../model/stored-class";
import { Invitation } from "./invitation";
import { Activities } from "./activities";
import { ActivitiesPanel } from "./activities-panel";
import { QuizPanel } from "./quiz-panel";
import { formCluster } from "./cluster";
import { courseOf } from "../model/course";
import { projectorChannel, type ToProjector, type ToTeacher } from "../projector/projector-channel";
import { metaElements, metaUrl } from "../../platform/meta";

/** The redraw interval that keeps relative times ("3 min") current, in milliseconds. */
const redrawInterval = 5000;
/** How long changes are batched before a redraw, in milliseconds. */
const redrawDelay = 250;
/** How long the outcome of an action is shown, in milliseconds. */
const noticeDuration = 15_000;
/** How long the projector has to confirm a run, in milliseconds. */
const projectorTimeout = 2000;

leaveFrames();
window.name = classPage;
applyTheme();
customElements.define("tabraft-header", PageHeader);
customElements.define("class-board", ClassBoard);

const stored = storedClass(chosenCode());
const room = new Classroom(stored ?? newClass()),
  channel = projectorChannel(room.code);
chooseClass(room.code);
const stage = openStage({
  worker: metaUrl("stage-worker"),
  exec: metaUrl("stage-exec"),
  program: metaUrl("stage-program"),
});
const activities = new Activities(room, stage);
const board = document.createElement("class-board") as ClassBoard;
const notice = h("p", { class: "outcome", role: "status" });
const warning = h("p", { class: "notice-line", role: "alert", hidden: true });
const projectorButton = button("Open the projector", openProjector, {
  title: "Opens a window for the big screen, without names",
});
let drawTimer = 0,
  noticeTimer = 0,
  sent = "",
  loadError = "";
/** A run that no projector has received yet. */
let pendingRun: ToProjector | undefined;
const invitation = new Invitation(room, drawSoon, showNotice);
const panel = new ActivitiesPanel(activities, () => void formCluster(activities, showNotice));
const results = new QuizPanel(activities);
const { menu, pick } = classMenu(activities, showNotice, stored === undefined);

document.body.append(
  h(
    "tabraft-header" as "div",
    { here: "class", guide: "docs/teach/class/" },
    h("div", { class: "actions" }, menu, projectorButton),
  ),
  warning,
  h(
    "main",
    { "data-empty": isEmpty() },
    h("h1", { class: "offscreen" }, "Your class"),
    h("div", { class: "side" }, invitation.element, panel.element),
    h("div", { class: "people" }, panel.answers, results.element, board),
    notice,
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
  to: (number: number) => activities.sendTo(`lesson ${Math.floor(Number(number)) || 1}`),
  save: () => writeClass(room.stored),
};

/** Shows the outcome of the teacher's last action for a while, or hides it if the text is empty. */
function showNotice(words: string): void {
  say(notice, words);
  clearTimeout(noticeTimer);
  noticeTimer = window.setTimeout(() => say(notice, ""), noticeDuration);
}

/** Returns a line for each thing that keeps the class from working at present. */
function warningText(): string {
  const warnings = [
    signalAddress() === "" &&
      "Classes need a signaling server, and this site has none. Run tabraft serve, and open /class/ there.",
    !room.isStored &&
      "This browser cannot store the class: it is too large, or the disk is full. Save it as a file before you leave.",
    room.isRefusing &&
      `A student could not join, because the class is full with ${maxStudents}. Merge or remove some rows.`,
    refusalText(room.refused),
    room.connectionProblem,
    loadError,
  ];
  return warnings.filter(Boolean).join("\n");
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
  board.draw();
  set(document.querySelector("main")!, "data-empty", isEmpty());
  projectorButton.classList.toggle("primary", isEmpty()); // later, the next activity is the primary button
  panel.draw();
  results.draw();
  say(warning, warningText());
  warning.hidden = warningText() === "";
  const picture = activities.projectorState(invitation.scannable, invitation.address),
    text = JSON.stringify(picture);
  if (text !== sent) post({ picture });
  sent = text;
}

function post(message: ToProjector): void {
  channel.postMessage(message);
}

function showRun(rule: string): void {
  activities.findRun(rule, (run) => {
    pendingRun = { run };
    post(pendingRun);
    setTimeout(() => pendingRun && showNotice("Press “Open the projector” to see the run."), projectorTimeout);
  });
}

/** Takes the run off the projector, including one that is still on its way there. */
function withdrawRun(): void {
  room.cancelRunRequest();
  pendingRun = undefined;
  post({ closeRun: true });
  showNotice("");
}

function openProjector(): void {
  const { availWidth, availHeight } = screen;
  window.open(
    at(`class/projector/#${room.code}`),
    "tabraft-projector",
    `popup,width=${availWidth},height=${availHeight}`,
  );
}

channel.onmessage = ({ data }: MessageEvent<ToTeacher | ToProjector>) => {
  if ("show" in data) showRun(data.show);
  else if ("received" in data && pendingRun) {
    pendingRun = undefined;
    showNotice("The projector shows the run.");
  } else if ("opened" in data) {
    sent = "";
    draw();
    if (pendingRun) post(pendingRun);
  }
};
board.begin(activities, showRun);
room.changed.on(drawSoon);
room.deleted.on(() => location.reload());
activities.outcome.on(showNotice);
activities.movedOn.on(withdrawRun);
setInterval(draw, redrawInterval);

async function begin(): Promise<void> {
  const isLabBuilt = metaElements("lab-about").length > 0;
  const lab = isLabBuilt ? ((await (await fetch(metaUrl("lab-about"))).json()) as Lab) : undefined;
  const { lessons, numbers } = await stage;
  const titles = lessons.map((title, i) => ({ number: numbers[i]!, title }));
  activities.course = courseOf(titles, lab);
  activities.rules = lab?.rules ?? {};
}
void begin()
  .catch((error: unknown) => (loadError = `The activities cannot be loaded: ${String(error)}. Reload the page.`))
  .then(draw);
