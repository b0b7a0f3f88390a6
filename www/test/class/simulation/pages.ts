// The pages of the teacher and of the students. They connect the product's models as teacher.ts, student.ts and lab.ts
// do, but draw nothing, and send their messages without encryption.

import { Navigation } from "../../../src/lab/gaps/navigation";
import { recordProgress } from "../../../src/lab/gaps/progress";
import type { Workspace } from "../../../src/lab/workspace/workspace";
import { Emitter } from "../../../src/ui/emitter";
import { noted, noteWork, progress } from "../../../src/ui/progress";
import { Activities } from "../../../src/class/teacher/activities";
import { studentsOf, type Student } from "../../../src/class/model/board";
import type { Classroom } from "../../../src/class/teacher/classroom";
import { courseOf, isInLab } from "../../../src/class/model/course";
import { idOf, keysOf, readKey } from "../../../src/class/net/crypto";
import { arrive, leaveClass, newcomer } from "../../../src/class/student/enrollment";
import { memberOf, nameOf } from "../../../src/class/student/memberships";
import { classOf, pagePerson, people } from "../../../src/membership/person";
import { getValue } from "../../../src/class/model/facts";
import { progressValues, type Member, type TeacherMessage } from "../../../src/class/model/member";
import { Roster } from "../../../src/class/model/roster";
import { newClass, readClass, writeClass } from "../../../src/class/teacher/storage";
import { Browser, later, Page } from "./browsers";
import { lab, newWorkspace } from "./small-lab";

export const lessonNumbers = [1, 2, 3];
export const course = courseOf(
  lessonNumbers.map((number) => ({ number, title: "A topic" })),
  lab,
);
/** The delay of a message, and the time in which a page loads, in milliseconds. */
export const latency = 100;
const loadTime = 1000;

export class TeacherPage {
  readonly page = new Page(new Browser());
  readonly activities = new Activities(this as unknown as Classroom, new Promise(() => {}));
  readonly received = new Emitter();
  readonly connections = new Set<Connection>();
  #roster = new Roster(newClass());
  #openedAt = 0;
  readonly publicKey = keysOf(readKey(this.#roster.secret)).publicKey;

  get said() {
    return this.#roster.said;
  }
  get people(): Student[] {
    return studentsOf(this.#roster, this.#roster.present, Date.now(), this.#openedAt);
  }

  /** This teacher has no other tab. */
  refresh(): void {}

  broadcastValue(key: string): string {
    return getValue(this.#roster.said, key);
  }

  broadcast(key: string, value: string): void {
    this.#roster.broadcast(key, value, Date.now());
    for (const connection of this.connections) connection.deliver(this.#roster.messageFor(connection.id, Date.now()));
  }

  reload(): void {
    this.#roster = new Roster(readClass(writeClass(this.#roster.storedAt(Date.now()))));
    this.#openedAt = Date.now();
    for (const connection of this.connections) later(connection.page, loadTime, connection.sendState);
  }

  /** Called in the student's page, as is disconnect. */
  send(from: Connection, message: object): void {
    later(this.page, latency, () => {
      from.deliver(this.#roster.receive(from, message, Date.now())!);
      this.received.emit();
    });
  }

  disconnect(connection: Connection): void {
    this.connections.delete(connection);
    later(this.page, latency, () => this.#roster.left(connection, Date.now()));
  }
}

interface Connection {
  id: string;
  incarnation: string;
  page: Page;
  sendState(): void;
  deliver(message: TeacherMessage): void;
}

/** A computer or a phone, with one tab. Its methods are called in its page, except for open. */
export class Device {
  page: Page;
  /** The lab, while the page shows it. */
  lab: Workspace | undefined;
  /** The lesson or the gap in the page's address. */
  place = "lesson 1";
  /** The name of the person at the computer, who answers the dialogs of its page. */
  user = "";
  /** The gap that the lab's address names, until the lab has gone there. */
  #link = "";
  #loads = 0;

  constructor(
    readonly teacher: TeacherPage,
    readonly browser: Browser,
    readonly isLaptop: boolean,
  ) {
    this.page = new Page(browser);
  }

  /** Opens the link to the class. */
  join(): void {
    const who = people().find((person) => nameOf(person) === this.user)?.id ?? newcomer;
    arrive({ teacher: this.teacher.publicKey }, { who });
    this.open("lesson 1");
  }

  leave(): void {
    leaveClass(pagePerson());
    this.open(this.place);
  }

  /** Closes the page. A blank one takes its place. */
  close(): void {
    this.page.close();
    this.page = new Page(this.browser);
    this.lab = undefined;
  }

  open(place: string, link = ""): void {
    this.close();
    [this.place, this.#link] = [place, link];
    later(this.page, loadTime / 2, () => this.#startClassScript());
    later(this.page, loadTime, () => (isInLab(place) ? this.#startLab() : noteWork(this.place)));
  }

  /** Follows a link, which loads no page if only its fragment differs. */
  go(place: string): void {
    if (isInLab(place) !== isInLab(this.place)) return this.open(place, place);
    this.place = this.#link = place;
    if (isInLab(place)) void (this.lab && new Navigation(this.lab).goTo(numberOf(place), undefined));
    else later(this.page, loadTime, () => noteWork(place));
  }

  async #startLab(): Promise<void> {
    this.lab = newWorkspace();
    const { model } = this.lab;
    if (await this.lab.open()) model.gaps.go(1);
    recordProgress(model);
    await new Navigation(this.lab).goTo(numberOf(this.#link), undefined);
    await model.warmUp();
  }

  #startClassScript(): void {
    const code = classOf();
    if (!code) return;
    const member = memberOf(code);
    if (member.membership?.unnamed) member.rename(this.user);
    this.#connect(member);
  }

  #connect(member: Member): void {
    const { page, teacher } = this;
    const connection: Connection = {
      id: idOf(readKey(member.membership!.secret)!), // deriving the public key would take most of the time
      incarnation: String(++this.#loads),
      page,
      sendState: () => teacher.send(connection, member.message(!this.isLaptop)),
      deliver: (message) =>
        later(page, latency, () => {
          member.receive(message);
          const place = member.takeCommand();
          if (place && (this.isLaptop || !isInLab(place))) this.go(place);
        }),
    };
    const record = () =>
      member.recordProgress({ ...progressValues(progress()), ...(this.isLaptop && { laptop: "yes" }) });
    page.addEventListener(noted, () => record() && connection.sendState());
    page.addEventListener("pagehide", () => teacher.disconnect(connection));
    teacher.connections.add(connection);
    record();
    connection.sendState();
  }
}

/** Returns the number of a lesson or a gap, or 0. */
export function numberOf(place: string): number {
  return Number(place.split(" ")[1] ?? 0);
}
