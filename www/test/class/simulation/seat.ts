// A seat in a simulated class. It acts on a device, and keeps its own record of what its students have done. From that
// record alone it says what the board may show about them.

import { noteLesson } from "../../../src/ui/progress";
import { isInLab } from "../../../src/class/model/course";
import { Browser, later, now } from "./browsers";
import { Device, latency, lessonNumbers, numberOf, type TeacherPage } from "./pages";
import { minute, second, type Action } from "./script";
import { fileName, gapNumbers, partOfGap, sourceOf, typo, type Answer } from "./small-lab";

/** What the teacher has told the class. */
export interface Orders {
  place: string;
  sentAt: number;
  isPaused: boolean;
  resumedAt: number;
}

/** What the board says about a student. */
export interface Row {
  here: boolean;
  /** The numbers of the finished lessons and gaps, and of the passed tests: "1,3". */
  lessons: string;
  gaps: string;
  tests: string;
  place: string;
  failure: "none" | "compile error" | "wrong case" | "failed test";
  stuck: boolean;
  "no laptop": boolean;
}
/** The values that are right for each field of a row. Anything is right for a missing field. */
export type Expected = { [Field in keyof Row]?: Row[Field][] };

export class Person {
  readonly done = new Set<string>();
  /** When the person last finished something new, or went elsewhere. */
  movedAt = now;
  /** The move before that. The board still counts from it while the tests run, or a page loads. */
  movedBefore = now;
  /** What was done after the first test of the latest run. The tests of gaps that were never opened run after it. */
  midway = { done: new Set<string>(), until: 0 };

  constructor(readonly name: string) {}

  move(): void {
    if (this.movedAt !== now) [this.movedBefore, this.movedAt] = [this.movedAt, now];
  }
}

/** The work of the seat's latest student. */
class Work {
  /** What this browser counts as done at present. */
  done = new Set<string>();
  answers: Answer[] = gapNumbers.map(() => "open");
  lines: string[] = [];
  /** The board may show the typo from the first of these times, and must from the second. */
  typo: { may: number; must: number } | undefined;
  /** The failures that the board may show while the code compiles. */
  failures: Row["failure"][] = ["none"];
  /** The answers with which a test has last failed. */
  failedWith = "";
}

export class Seat {
  readonly people: Person[] = [];
  readonly device: Device;
  #work = new Work();
  #state: "absent" | "here" | "closed" | "left" = "absent";
  #place = "";
  #followedAt = -1;

  constructor(
    readonly number: number,
    isLaptop: boolean,
    teacher: TeacherPage,
    readonly orders: Orders,
  ) {
    this.device = new Device(teacher, new Browser(((number % 5) - 2) * 7 * minute), isLaptop);
  }

  get #person(): Person {
    return this.people.at(-1)!;
  }

  /** Called in the device's page. */
  act(action: Action): void {
    const state = this.#state;
    const isFree = state === "left" || state === "closed";
    if (state === "absent" && (action === "joins" || action === "joins on a phone")) this.#join("new");
    else if (isFree && action === "joins again") this.#join("same");
    else if (isFree && action === "is new") this.#join("new");
    else if (state === "closed" && action === "reopens the page") this.#reload();
    else if (state !== "here") return;
    else if (action === "reloads") this.#reload();
    else if (action === "closes the page") {
      this.#state = "closed";
      this.#closePage();
      this.device.close();
    } else if (this.orders.isPaused) return;
    else if (action === "leaves the class") {
      this.#state = "left";
      this.#closePage();
      this.device.leave();
    } else if (action === "moves on") this.#moveOn();
    else if (isInLab(this.#place)) this.#actInLab(action);
    else if (action === "finishes the lesson") {
      noteLesson(numberOf(this.#place), { done: true });
      this.#finish(this.#place, true);
    }
  }

  /** Notes where the teacher's latest command takes the student. The page must go there by itself. */
  followOrders(): void {
    if (this.#state === "here") this.#enter(this.#takeOrder() ?? this.#place);
  }

  #takeOrder(): string | undefined {
    const { place, sentAt } = this.orders;
    const isNew = place !== "" && sentAt !== this.#followedAt;
    const isOver = !isInLab(place) && now - sentAt > 60 * minute; // no lesson takes an hour
    this.#followedAt = sentAt;
    return isNew && !isOver && this.#canDo(place) ? place : undefined;
  }

  /** Notes that the class has come back from the lab. */
  endLab(): void {
    if (!this.device.isLaptop && this.#person) this.#person.move();
  }

  #canDo(place: string): boolean {
    return this.device.isLaptop || !isInLab(place);
  }

  #join(who: "same" | "new"): void {
    if (who === "new") {
      this.#work = new Work();
      this.people.push(new Person(`Student ${this.number}${"abcdefghijklmnopqrstuvwxyz"[this.people.length]}`));
    }
    this.device.user = this.#person.name;
    this.device.join();
    [this.#state, this.#followedAt] = ["here", -1];
    this.#enter(this.#takeOrder() ?? "lesson 1");
    this.#loadPage();
  }

  #reload(): void {
    this.device.open(this.#place);
    this.#closePage();
    this.#state = "here";
    this.followOrders();
    this.#loadPage();
  }

  #moveOn(): void {
    const [kind, all] = isInLab(this.#place) ? ["gap", gapNumbers] : ["lesson", lessonNumbers];
    const next = numberOf(this.#place) + 1;
    if (!all.includes(next)) return;
    this.#enter(`${kind} ${next}`);
    this.device.go(this.#place);
  }

  #enter(place: string): void {
    if (place === this.#place) return;
    const isOtherPage = isInLab(place) !== isInLab(this.#place);
    if (isOtherPage) this.#closePage();
    this.#place = place;
    if (isOtherPage) this.#loadPage();
    this.#person.move();
    // A failed test may or may not concern the new place.
    const { failures, failedWith, answers } = this.#work;
    if (failures.includes("failed test")) failures.push("none");
    else if (failures.includes("none") && failedWith === answers.join()) failures.push("failed test");
  }

  /** A typo that has not reached the board yet gets its half minute again in the next page. */
  #closePage(): void {
    const { typo } = this.#work;
    if (typo && now < typo.must + 5 * second) typo.must = Infinity;
  }

  #loadPage(): void {
    const { typo, failures } = this.#work;
    if (!typo || !isInLab(this.#place)) return;
    typo.must = Math.min(typo.must, now + 40 * second);
    if (failures.includes("wrong case")) failures.push("failed test", "none"); // the cases cannot run
  }

  #actInLab(action: Action): void {
    const work = this.#work;
    const gap = numberOf(this.#place);
    if (action === "makes a typo" && !work.typo) work.typo = { may: now + 30 * second, must: now + 30 * second };
    if (action === "fixes the typo" || action.endsWith("and runs")) work.typo = undefined;
    if (action === "writes a wrong answer, and runs") work.answers[gap - 1] = "wrong";
    if (action === "solves the gaps so far, and runs") work.answers.fill("right", 0, gap);
    if (action === "types a line for 45 s" && !work.typo) this.#typeLine();
    this.#write();
    if (action.includes("runs")) this.#run(gap);
  }

  #typeLine(): void {
    const { lines } = this.#work;
    const index = lines.push("log(") - 1;
    for (let key = 1; key <= 9; key++) {
      later(this.device.page, key * 5 * second, () => {
        lines[index] += key < 9 ? "x" : ")";
        this.#write();
      });
    }
  }

  #write(): void {
    const work = this.#work;
    this.device.lab?.model.files.write(fileName, sourceOf(work.answers, [work.typo ? typo : "", ...work.lines]));
  }

  #run(current: number): void {
    void this.device.lab?.model.runs.runPart();
    const work = this.#work;
    const { answers } = work;
    if (work.typo) {
      work.typo = { may: Math.min(work.typo.may, now), must: Math.min(work.typo.must, now) };
      return;
    }
    const passes = (gap: number) => answers.slice(0, gap).every((answer) => answer === "right");
    const isBegun = (gap: number) => gap === current || answers[gap - 1] !== "open";
    const tested = gapNumbers.filter((gap) => partOfGap(gap) === partOfGap(current) && isBegun(gap));
    for (const gap of gapNumbers) this.#finish(`gap ${gap}`, answers[gap - 1] === "right");
    this.#finish(`test ${current}`, passes(current));
    this.#person.midway = { done: new Set(this.#person.done), until: now + 5 * second };
    for (const gap of tested) this.#finish(`test ${gap}`, passes(gap));
    if (!tested.every(passes)) work.failedWith = answers.join();
    work.failures = [answers.includes("wrong") ? "wrong case" : tested.every(passes) ? "none" : "failed test"];
  }

  #finish(what: string, isDone: boolean): void {
    if (!isDone) return void this.#work.done.delete(what);
    if (!this.#person.done.has(what)) this.#person.move();
    this.#work.done.add(what);
    this.#person.done.add(what);
  }

  expected(person: Person): Expected {
    const states = now < person.midway.until ? [person.done, person.midway.done] : [person.done];
    const finished = (kind: string, all: number[]) =>
      states.map((done) => all.filter((one) => done.has(`${kind} ${one}`)).join());
    const done = {
      lessons: finished("lesson", lessonNumbers),
      gaps: finished("gap", gapNumbers),
      tests: finished("test", gapNumbers),
    };
    if (person !== this.#person || this.#state !== "here") return { here: [false], ...done };
    const canTakePart = this.#canDo(this.orders.place);
    const failure = this.#failures();
    const stuck = canTakePart ? failure.flatMap((one) => this.#stuck(person, one !== "none")) : [false];
    return { here: [true], ...done, place: [this.#place], failure, stuck, "no laptop": [!canTakePart] };
  }

  #failures(): Row["failure"][] {
    const { typo, failures } = this.#work;
    if (!isInLab(this.#place)) return ["none"];
    if (!typo || now < typo.may) return failures;
    return now < typo.must ? ["compile error", ...failures] : ["compile error"];
  }

  #stuck({ done, movedAt, movedBefore }: Person, isFailing: boolean): boolean[] {
    const { isPaused, resumedAt, sentAt } = this.orders;
    const isMoveOnItsWay = now - movedAt < 5 * second;
    const mayHaveBeenStuck = overdueAnswers(movedBefore).includes(true);
    if (isMoveOnItsWay && mayHaveBeenStuck) return [false, true];
    if (isPaused || (done.has(this.#place) && !isFailing)) return [false];
    // The board may count a phone's time from any command, because it does not know what the previous one was.
    const starts = this.device.isLaptop ? [movedAt] : [movedAt, Math.max(movedAt, sentAt)];
    return starts.flatMap((start) => overdueAnswers(Math.max(start, resumedAt)));
  }
}

/**
 * Returns the right answers to whether five minutes have passed since a time. A student's page takes the teacher's
 * clock from a message, so its timestamps may be early by that message's delay.
 */
function overdueAnswers(since: number): boolean[] {
  return [since, since - latency].map((start) => now - start >= 5 * minute);
}
