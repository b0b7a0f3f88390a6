// The class script of a student's page, which entry.ts loads. It finds out who is at the computer, reports
// their progress to the teacher, and follows the teacher's commands.

import { toLink } from "../../ui/bytes";
import { awaitsPerson, headerShown, personChosen, reloadForPerson } from "../../membership/entry";
import { classOf, currentPerson, isChosen, pagePerson, people } from "../../membership/person";
import type { Client } from "../../client/client";
import type { EditorElement } from "../../coursework/editor-element";
import { collectPaper, hasBegunQuiz, hasUnsentAnswers } from "../../membership/paper";
import { classQuiz, classTime, timeLeft } from "../../membership/quiz";
import { pack } from "../../simulator/link";
import { h } from "../../ui/dom";
import { linkFields } from "../../ui/link";
import { noted, noteLesson, noteWork, progress } from "../../ui/progress";
import { at, signalAddress } from "../../ui/site";
import { ClassStatus, type Connection } from "./class-status";
import { isInLab, pathOf } from "../model/course";
import { leaveClass, type Invitation } from "./enrollment";
import { memberOf } from "./memberships";
import { migrate } from "./migrate";
import { personActions, personItem } from "./person-actions";
import { getValue } from "../model/facts";
import { welcome } from "./arrival-dialog";
import { loadLab } from "./load-lab";
import { inClassCluster, isPaused, progressValues } from "../model/member";
import { unknownGuess } from "../model/question";
import { NameDialog } from "./name-dialog";
import { normalizeName } from "../model/names";
import { newIncarnation, type Peer } from "../net/peer";
import { formatCode, idOf, keysOf, Cipher, roomOf, readKey, withSender } from "../net/crypto";
import { Signaling } from "../net/signaling";
import { deliverForOthers } from "./unsent";

/** The maximum length of a compressed run that fits into one message. */
const maxRunLength = 32_000;
/**
 * In the lab, a navigation command waits until no key has been pressed for this many milliseconds. It moves the cursor,
 * so the rest of a word would land in other code.
 */
const typingPause = 2000;
/** The interval at which unconfirmed answers are sent again, and a full class is asked again, in milliseconds. */
const resendInterval = 5000;

/** The result of classroom.me(), for scripts. */
export interface Me {
  id: string;
  name: string;
  teacher: boolean;
}

declare global {
  interface Window {
    classroom?: object;
  }
}

/** Reports whether the device can run the lab's compiler, which phones cannot. */
const isLaptop = () => !matchMedia("(pointer: coarse)").matches;
/** Reports whether code cannot be written on this page. A tablet that has opened the lab anyway has an editor. */
const isPhone = () => !isLaptop() && document.querySelector<EditorElement>("code-editor")?.readOnly !== false;
/** The lab generates a paper about the student's own Raft, and then opens the quiz's page. */
const quizPath = () => (progress().tests > 0 && isLaptop() && !hasBegunQuiz() ? "lab/#exam" : "lab/exam/");

customElements.define("class-status", ClassStatus);
void enter();

async function enter(): Promise<void> {
  await migrate().catch(() => undefined); // the lab says why the storage fails
  const isInvited = linkFields(location.hash).has("class"),
    invitation = invitationInLink();
  if (invitation || (awaitsPerson() && !isChosen())) await welcome(invitation);
  if (isInvited) dropInvitation();
  if (currentPerson() !== pagePerson()) return reloadForPerson();
  dispatchEvent(new Event(personChosen));
  const code = classOf();
  for (const event of ["storage", "pageshow"])
    addEventListener(event, () => currentPerson() === pagePerson() && classOf() !== code && location.reload());
  if (!headerEnd()) await new Promise((resolve) => addEventListener(headerShown, resolve, { once: true }));
  const damaged = "The link to the class is damaged. Scan the code again.";
  if (isInvited && !invitation)
    headerEnd()!.before(h("class-status" as "div", {}, h("p", { class: "refused", role: "alert" }, damaged)));
  else if (code && isChosen()) start(code);
  else if (people().length > 0) headerEnd()!.before(personItem(isChosen()));
}

function headerEnd(): Element | null {
  return document.querySelector("tabraft-header > .theme");
}

function invitationInLink(): Invitation | undefined {
  const fields = linkFields(location.hash),
    teacher = readKey(fields.get("class"));
  return teacher && { teacher, secret: readKey(fields.get("me")) };
}

function dropInvitation(): void {
  const fields = location.hash.slice(1).split("&");
  const rest = fields.filter((field) => !/^(?:class|me)=/i.test(field)).join("&");
  history.replaceState(null, "", `${location.pathname}${location.search}${rest && `#${rest}`}`);
}

/** Connects to the class of the page's person. */
function start(code: string): void {
  const member = memberOf(code);
  const key = readKey(member.membership?.key),
    secret = readKey(member.membership?.secret);
  if (!key || !secret) return headerEnd()!.before(personItem(true));
  const status = document.createElement("class-status") as ClassStatus;
  headerEnd()!.before(status);
  const { publicKey } = keysOf(secret),
    id = idOf(publicKey),
    { token, teacher } = roomOf(code),
    cipher = new Cipher(secret, key);
  /** The incarnations of the teacher's page from which an authentic message has arrived. */
  const teachers = new Set<string>();
  let connection: "open" | "offline" | "refused" = "offline",
    loading = false,
    hasMetTeacher = false,
    typingTimer = 0;

  const contact = (): Connection => {
    if (member.refusal) return member.refusal;
    if (connection !== "open") return connection;
    return teachers.size > 0 ? "here" : "away";
  };
  const send = (message: object, about = "") =>
    signaling.send(teacher, () => withSender(publicKey, cipher.encrypt(message)), about);
  const sendState = () => send(member.message(isPhone()));
  const draw = () => {
    status.draw(member, contact());
    nameDialog.draw(member.name, member.membership?.unnamed === true);
  };
  /** Returns why the name was refused, or "". */
  const rename = (name: string) => {
    const refused = member.rename(name);
    if (!refused) sendState();
    draw();
    applyCommands(); // one may have waited for the name
    return refused;
  };
  const nameDialog = new NameDialog(rename);
  const isTeacher = (peer: Peer) => peer.kind === "teacher" && peer.id === teacher;
  const reportProgress = () => {
    if (!member.membership) return;
    const told = {
      ...progressValues(progress()),
      ...(isLaptop() && { laptop: "yes" }),
      ...("lab" in window && { lab: "ready" }),
    };
    if (member.recordProgress(told)) sendState();
    draw();
  };
  /** Applies the teacher's commands, if this page is visible. */
  const applyCommands = () => {
    if (document.hidden) return;
    const mayCover = contact() === "here" && timeLeft(classQuiz(), classTime()) === 0;
    status.pause(mayCover && isPaused(member.said, classTime()));
    const asked = getValue(member.said, "ask") || getValue(member.said, "answer");
    status.showPoll(mayCover ? asked : "", (lesson, guess) => {
      // "I do not know" goes to the teacher but is not saved as progress, so the lesson still asks the question.
      if (guess !== unknownGuess) noteLesson(lesson, { guess });
      else if (member.setFact(`guess ${lesson}`, String(guess))) sendState();
    });
    const isTyping = nameDialog.isEdited || typingTimer !== 0;
    const where = member.refusal || isTyping ? undefined : member.takeCommand();
    if (where) follow(where);
  };
  const follow = (where: string) => {
    const path = pathOf(where);
    status.closeLabNote();
    if (where === "exam") location.assign(at(quizPath()));
    else if (where.startsWith("room ")) location.assign(at(`#${where.slice(5)}`));
    else if (isInLab(where) && !isLaptop() && !("lab" in window)) status.showLabNote(where, formatCode(code));
    else if (path) location.assign(at(path));
  };

  /**
   * In the class's cluster, names this page's Raft server after the student, so that everyone can see whose phone is
   * the leader.
   */
  const nameServer = () => {
    const server = window.tabraft as Client | undefined,
      state = server?.state();
    if (!state || state.room.name !== member.membership?.room) return;
    noteWork(inClassCluster);
    if (state.name !== member.boardName) server!.notify("name", { name: member.boardName });
  };

  const signaling = new Signaling(
    signalAddress(),
    token,
    { id, incarnation: newIncarnation(), kind: "student" },
    {
      welcome: (peers) => {
        connection = "open";
        if (peers.some(isTeacher)) sendState();
        draw();
      },
      // Jitter keeps the whole class from reporting at once when the teacher's page reconnects.
      joined: (peer) => {
        if (isTeacher(peer)) setTimeout(sendState, Math.random() * 1000);
      },
      left: (peer) => {
        teachers.delete(peer.incarnation);
        draw();
        applyCommands();
      },
      signal: (from, payload) => {
        const before = member.membership?.tells,
          message = member.receive(cipher.decrypt(payload));
        if (!message) return draw(); // it may have been refused
        if (member.membership?.tells !== before) window.dispatchEvent(new Event(noted)); // the lab redraws its results
        teachers.add(from.incarnation);
        if (!hasMetTeacher) deliverForOthers(code);
        hasMetTeacher = true;
        collectPaper();
        if (message.want) void showRun(message.want);
        if (message.load && !loading) {
          loading = true;
          void loadLab()
            .catch(() => false)
            .then((done) => {
              loading = false;
              if (done && member.recordProgress({ lab: "ready" })) sendState();
            });
        }
        draw();
        nameServer();
        applyCommands();
      },
      lost: (refusal) => {
        connection = refusal ? "refused" : "offline";
        teachers.clear();
        draw();
        applyCommands();
      },
    },
  );

  /** Sends the teacher a run that violated this rule, for the projector. */
  async function showRun(rule: string): Promise<void> {
    const run = window.lab?.failures().find((run) => run.finding?.rule === rule && run.story);
    const timeline = run && (await pack(JSON.stringify(run.story)));
    if (timeline && timeline.length <= maxRunLength) send({ run: { rule, story: timeline } }, "run");
  }

  status.begin({
    rename,
    setNumber: (number) => {
      if (member.setFact("number", normalizeName(number))) sendState();
    },
    id,
    code: formatCode(code),
    link: at(`learn/#class=${toLink(key)}&me=${toLink(secret)}`),
    leave: () => {
      leaveClass(pagePerson());
      reloadForPerson();
    },
    actions: personActions(),
  });
  for (const event of [noted, "storage", "pageshow"]) addEventListener(event, reportProgress);
  setInterval(() => {
    if (contact() === "full" || (contact() === "here" && hasUnsentAnswers())) sendState();
    if (!isPaused(member.said, classTime())) status.pause(false);
  }, resendInterval);
  document.addEventListener("visibilitychange", applyCommands);
  const noteTyping = () => {
    if (!("lab" in window)) return;
    clearTimeout(typingTimer);
    typingTimer = window.setTimeout(() => {
      typingTimer = 0;
      applyCommands();
    }, typingPause);
  };
  addEventListener("keydown", noteTyping, { capture: true });
  const serve = () => {
    nameServer();
    window.tabraft!.on("role", nameServer); // the page may replace its server
  };
  if (window.tabraft) serve();
  else addEventListener("tabraft", serve);
  reportProgress();
  window.classroom = {
    me: (): Me => ({ id, name: member.name, teacher: contact() === "here" }),
    rename: (name: string) => {
      const refused = rename(String(name));
      if (refused) throw new Error(refused);
    },
  };
}
