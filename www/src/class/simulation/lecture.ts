// A class whose network is in the hands of a test. The teacher's tabs run Classroom, with its storage and encryption.
// The students' tabs connect the models as student.ts and exam.ts do.

import { answer, collectPaper, handIn, newPaper, storedPaper, storePaper, type Paper } from "../paper";
import { liveQuiz } from "../quiz";
import { countCorrect } from "../result";
import { fromBase64, toBase64, toLink } from "../../ui/bytes";
import { noted, progress } from "../../ui/progress";
import { Activities } from "../activities";
import { Classroom } from "../classroom";
import { Cipher, codeOf, idOf, keysOf, withSender } from "../crypto";
import { joinClass, memberOf } from "../enrollment";
import { progressValues, type Member } from "../member";
import { addClass, readClass, storedClass, writeClass } from "../storage";
import { Browser, inPage, now, Page, runUntil, startBrowsers } from "./browsers";

const teacherKeys = keysOf(new Uint8Array(32).fill(1));
const code = codeOf(teacherKeys.publicKey);
export const emptyClass = { secret: toLink(teacherKeys.secretKey), said: {}, people: {} };

/** The identities of three students. Deriving keys is slow, so all lectures share them. */
export const identities = [2, 3, 4].map((byte) => {
  const keys = keysOf(new Uint8Array(32).fill(byte));
  return { ...keys, id: idOf(keys.publicKey), cipher: new Cipher(keys.secretKey, teacherKeys.publicKey) };
});
type Identity = (typeof identities)[number];

/** The first choice of each question is correct. */
const questions = [..."abcdefgh"].map((kind) => {
  return { kind, story: { servers: [], events: [], end: 0 }, text: "", choices: ["yes", "no"], right: 0, why: "" };
});

export class Lecture {
  readonly teachers: TeacherTab[] = [];
  readonly students: StudentTab[] = [];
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

  constructor(
    readonly lecture: Lecture,
    readonly browser: Browser,
  ) {
    this.page = new Page(browser);
  }

  /** Runs a function in this tab. */
  run<T>(action: (tab: this) => T): T {
    return inPage(this.page, () => action(this));
  }

  reload(): void {
    this.run(() => this.page.close());
    this.page = new Page(this.browser);
    this.run(() => this.load());
  }

  protected abstract load(): void;
}

export class TeacherTab extends Tab {
  room!: Classroom;
  activities!: Activities;
  #socket = { send: (text: string) => this.#relay(text), close() {}, onmessage(_: { data: string }) {} };

  constructor(lecture: Lecture, browser = new Browser()) {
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
    this.room = new Classroom(storedClass(code) ?? emptyClass);
    this.activities = new Activities(this.room, new Promise(() => {}));
    this.receive({ type: "welcome" });
  }

  receive(message: object): void {
    this.run(() => this.#socket.onmessage({ data: JSON.stringify(message) }));
  }

  #relay(text: string): void {
    const { to, payload } = JSON.parse(text) as { to: string; payload: string };
    for (const student of this.lecture.students) {
      if (student.identity.id === to && student.isOnline && this.isOnline)
        this.lecture.inFlight.push(() => student.receive(fromBase64(payload)));
    }
  }

  /** Tells this tab that another one has stored the class. A test that omits this has a frozen tab. */
  notifyStored(): void {
    this.run(() => this.page.dispatchEvent(Object.assign(new Event("storage"), { key: `tabraft.teacher.${code}` })));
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
  /** The paper on the screen. It does not follow the other tabs, as if their storage events were late. */
  paper: Paper | undefined;

  constructor(
    lecture: Lecture,
    readonly identity: Identity,
    browser = new Browser(),
  ) {
    super(lecture, browser);
    lecture.students.push(this);
    this.openOwnLink();
  }

  /** Opens the link of "Continue on another device". */
  openOwnLink(): void {
    this.run(() => joinClass(teacherKeys.publicKey, this.identity.secretKey));
    this.reload();
  }

  protected load(): void {
    this.member = memberOf(code);
    this.paper = storedPaper();
    const record = () => this.member.recordProgress(progressValues(progress()));
    this.page.addEventListener(noted, () => record() && this.send());
    record();
    this.send();
  }

  send(message: object = this.run(() => this.member.message())): void {
    const { id, publicKey, cipher } = this.identity;
    const peer = { id, incarnation: String(this.lecture.students.indexOf(this)) };
    const payload = toBase64(withSender(publicKey, cipher.encrypt(message)));
    for (const teacher of this.lecture.teachers) {
      if (teacher.isOnline && this.isOnline)
        this.lecture.inFlight.push(() => teacher.receive({ type: "signal", peer, payload }));
    }
  }

  receive(payload: Uint8Array): void {
    this.run(() => {
      this.member.receive(this.identity.cipher.decrypt(payload));
      collectPaper();
      const quiz = liveQuiz();
      if (quiz && this.paper?.test !== String(quiz.at)) this.takeNewPaper();
    });
  }

  rename(name: string): void {
    this.run(() => this.member.rename(name));
    this.send();
  }

  /** Asks for a new paper, as the lab does whenever it is sent to a quiz. */
  takeNewPaper(): void {
    this.paper = this.run(() => storePaper(newPaper(questions, false)));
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
