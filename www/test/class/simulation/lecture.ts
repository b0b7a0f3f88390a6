// A class whose network is in the hands of a test. The teacher's tabs run Classroom, with its storage and encryption.
// The students' tabs connect the models as student.ts and exam.ts do.

import {
  answer,
  beginPaper,
  collectPaper,
  handIn,
  hasBegunQuiz,
  newPaper,
  storedPaper,
  type Paper,
} from "../../../src/membership/paper";
import { classOf, isChosen } from "../../../src/membership/person";
import { liveQuiz } from "../../../src/membership/quiz";
import { countCorrect } from "../../../src/membership/result";
import { fromBase64, toBase64, toLink } from "../../../src/ui/bytes";
import { Emitter } from "../../../src/ui/emitter";
import { noted, progress } from "../../../src/ui/progress";
import { Activities } from "../../../src/class/teacher/activities";
import { Classroom } from "../../../src/class/teacher/classroom";
import { Cipher, codeOf, idOf, keysOf, readKey, roomOf, withSender } from "../../../src/class/net/crypto";
import { arrive } from "../../../src/class/student/enrollment";
import { memberOf } from "../../../src/class/student/memberships";
import { progressValues, type Member } from "../../../src/class/model/member";
import { addClass, readClass, storedClass, writeClass } from "../../../src/class/teacher/storage";
import { deliverForOthers } from "../../../src/class/student/unsent";
import { Browser, inPage, newStorage, now, Page, runUntil, startBrowsers } from "./browsers";

/** The teacher's two classes. */
export const sections = [1, 5].map((byte) => {
  const { publicKey, secretKey } = keysOf(new Uint8Array(32).fill(byte));
  return { publicKey, code: codeOf(publicKey), empty: { secret: toLink(secretKey), said: {}, people: {} } };
});
export type Section = (typeof sections)[number];
export const emptyClass = sections[0]!.empty;

/** A student of a class. */
interface Identity {
  section: Section;
  id: string;
  publicKey: Uint8Array;
  secretKey: Uint8Array;
  cipher: Cipher;
}

/** Deriving keys is slow, so all lectures share them. */
const derived = new Map<string, Identity>();

function identityOf(secret: string, section: Section): Identity {
  if (!derived.has(secret)) {
    const keys = keysOf(readKey(secret));
    const cipher = new Cipher(keys.secretKey, section.publicKey);
    derived.set(secret, { ...keys, section, id: idOf(keys.publicKey), cipher });
  }
  return derived.get(secret)!;
}

/** Three students of the first class. */
export const identities = [2, 3, 4].map((byte) => identityOf(toLink(new Uint8Array(32).fill(byte)), sections[0]!));

/** A connection of a student's page to the signaling server. */
interface Connection {
  tab: StudentTab;
  id: string;
  receive(payload: string): void;
}

/** The first choice of each question is correct. */
const questions = [..."abcdefgh"].map((kind) => {
  return { kind, story: { servers: [], events: [], end: 0 }, text: "", choices: ["yes", "no"], right: 0, why: "" };
});

/** All papers have the same questions, so these pages need no database for them. */
export function paperInStorage(): Paper | undefined {
  const stored = storedPaper();
  return stored && { ...stored, questions };
}

export class Lecture {
  readonly teachers: TeacherTab[] = [];
  readonly students: StudentTab[] = [];
  connections: Connection[] = [];
  /** The messages that are on their way. Calling one delivers it. */
  readonly inFlight: (() => void)[] = [];

  constructor() {
    startBrowsers();
  }

  deliverAll(): void {
    while (this.inFlight.length > 0) this.inFlight.shift()!();
  }

  wait(milliseconds: number): Promise<void> {
    return runUntil(now + milliseconds);
  }
}

abstract class Tab {
  page: Page;
  isOnline = true;
  #sessionStorage = newStorage();

  constructor(
    readonly lecture: Lecture,
    readonly browser: Browser,
  ) {
    this.page = new Page(browser, this.#sessionStorage);
  }

  /** Runs a function in this tab. */
  run<T>(action: (tab: this) => T): T {
    return inPage(this.page, () => action(this));
  }

  reload(): void {
    this.run(() => this.page.close());
    this.page = new Page(this.browser, this.#sessionStorage);
    this.run(() => this.load());
  }

  protected abstract load(): void;
}

export class TeacherTab extends Tab {
  room!: Classroom;
  activities!: Activities;
  #socket = { send: (text: string) => this.#relay(text), close() {}, onmessage(_: { data: string }) {} };

  constructor(
    lecture: Lecture,
    browser = new Browser(),
    readonly section = sections[0]!,
  ) {
    super(lecture, browser);
    lecture.teachers.push(this);
    this.reload();
  }

  protected load(): void {
    const socket = this.#socket;
    Object.assign(globalThis, {
      WebSocket: function () {
        return socket;
      },
    });
    this.room = new Classroom(storedClass(this.section.code) ?? this.section.empty);
    this.activities = new Activities(this.room, new Promise(() => {}));
    this.receive({ type: "welcome" });
  }

  receive(message: object): void {
    this.run(() => this.#socket.onmessage({ data: JSON.stringify(message) }));
  }

  #relay(text: string): void {
    const { to, payload } = JSON.parse(text) as { to: string; payload: string };
    for (const { tab, id, receive } of this.lecture.connections) {
      if (id === to && tab.isOnline && this.isOnline) this.lecture.inFlight.push(() => receive(payload));
    }
  }

  /** Tells this tab that another one has stored the class. A test that omits this has a frozen tab. */
  notifyStored(): void {
    const key = `tabraft.teacher.${this.section.code}`;
    this.run(() => this.page.dispatchEvent(Object.assign(new Event("storage"), { key })));
  }

  saveFile(): string {
    return this.run(() => writeClass(this.room.stored));
  }

  openFile(file: string): void {
    this.run(() => this.room.add(readClass(file)));
  }

  openFileFromAnotherClass(file: string): void {
    this.run(() => {
      this.room.end();
      addClass(readClass(file));
    });
    this.reload();
  }

  /** Each row's name and marks, such as "Ann: 8 3?". A question mark means that the paper is not submitted. */
  get marks(): string[] {
    return this.run(({ room }) =>
      room.people.map(({ name, results }) => {
        const papers = room.quizzes.map((quiz) => results[quiz]);
        return [`${name}:`, ...papers.map((one) => (one ? `${countCorrect(one)}${one.done ? "" : "?"}` : "-"))].join(
          " ",
        );
      }),
    );
  }
}

export class StudentTab extends Tab {
  member!: Member;
  /** The student for whom the page has connected, if any. */
  student: Identity | undefined;
  /** The paper on the screen. It does not follow the other tabs, as if their storage events were late. */
  paper: Paper | undefined;
  readonly tookPaper = new Emitter();

  constructor(lecture: Lecture, browser: Browser) {
    super(lecture, browser);
    lecture.students.push(this);
  }

  protected load(): void {
    const code = isChosen() ? classOf() : "";
    this.member = memberOf(code);
    this.paper = paperInStorage();
    this.lecture.connections = this.lecture.connections.filter(({ tab }) => tab !== this);
    const { membership } = this.member;
    const section = sections.find((one) => one.code === code)!;
    this.student = membership && identityOf(membership.secret, section);
    if (!this.student) return;
    const receive = (payload: string) => this.#receive(fromBase64(payload));
    this.lecture.connections.push({ tab: this, id: this.student.id, receive });
    this.#deliverUnsent(section);
    this.page.addEventListener(noted, () => this.notifyStored());
    this.#record();
    this.send();
  }

  #record(): boolean {
    return this.member.recordProgress(progressValues(progress()));
  }

  /** Tells this tab that progress was stored. Unlike a real page, it does not reload when its student has gone. */
  notifyStored(): void {
    if (this.run(() => this.#record())) this.send();
  }

  #deliverUnsent(section: Section): void {
    const { page } = this;
    const teacher = { id: roomOf(section.code).teacher, incarnation: "1", kind: "teacher" };
    const welcomes: (() => void)[] = [];
    const openSocket = (protocol: string) => {
      const id = protocol.split(".")[3]!;
      const send = (text: string) => this.#post(section, id, (JSON.parse(text) as { payload: string }).payload);
      const socket = { send, close() {}, onmessage(_: { data: string }) {} };
      const tell = (message: object) =>
        page.isOpen && inPage(page, () => socket.onmessage({ data: JSON.stringify(message) }));
      const receive = (payload: string) => tell({ type: "signal", peer: teacher, payload });
      this.lecture.connections.push({ tab: this, id, receive });
      welcomes.push(() => tell({ type: "welcome", peers: [teacher] }));
      return socket;
    };
    Object.assign(globalThis, {
      WebSocket: function (_: string, protocol: string) {
        return openSocket(protocol);
      },
    });
    deliverForOthers(section.code);
    for (const welcome of welcomes) welcome();
  }

  send(message: object = this.run(() => this.member.message())): void {
    if (!this.student) return;
    const { section, id, publicKey, cipher } = this.student;
    this.#post(section, id, toBase64(withSender(publicKey, cipher.encrypt(message))));
  }

  #post(section: Section, id: string, payload: string): void {
    const peer = { id, incarnation: String(this.lecture.students.indexOf(this)) };
    for (const teacher of this.lecture.teachers) {
      if (teacher.section === section && teacher.isOnline && this.isOnline)
        this.lecture.inFlight.push(() => teacher.receive({ type: "signal", peer, payload }));
    }
  }

  #receive(payload: Uint8Array): void {
    this.run(() => {
      if (!this.member.receive(this.student?.cipher.decrypt(payload))) return;
      collectPaper();
      const quiz = this.member.membership && liveQuiz();
      if (quiz && this.paper?.test !== String(quiz.at)) this.takeNewPaper();
    });
  }

  rename(name: string): void {
    this.run(() => this.member.rename(name));
    this.send();
  }

  /** Asks for a new paper, as the lab does whenever it is sent to a quiz. */
  takeNewPaper(): void {
    this.paper = this.run(() => (hasBegunQuiz() ? paperInStorage() : beginPaper(newPaper(questions, false))));
    this.tookPaper.emit();
  }

  /** Answers the first questions, by default correctly. */
  answer(count: number, choice = 0): void {
    for (let index = 0; index < count; index++) this.answerOne(index, choice);
  }

  answerOne(index: number, choice = 0): void {
    this.paper = this.run(({ paper }) => paper && answer(paper, index, choice));
  }

  handIn(): void {
    this.paper = this.run(({ paper }) => paper && handIn(paper));
  }
}

/** A tab on a device that only one student uses. */
export class OwnTab extends StudentTab {
  constructor(
    lecture: Lecture,
    readonly identity: Identity,
    browser = new Browser(),
  ) {
    super(lecture, browser);
    this.openOwnLink();
  }

  /** Opens the link of "Continue on another device". */
  openOwnLink(): void {
    this.run(() =>
      arrive({ teacher: this.identity.section.publicKey, secret: this.identity.secretKey }, { isSole: true }),
    );
    this.reload();
  }
}
