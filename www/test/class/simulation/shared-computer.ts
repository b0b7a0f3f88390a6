// A computer that students of both classes use in turn. They answer its questions truthfully, and start afresh whenever
// that is offered. It keeps its own record of who has done what, against which it checks the boards.

import assert from "node:assert/strict";

import { noteLesson, progress } from "../../../src/ui/progress";
import type { Student } from "../../../src/class/model/board";
import { arrivalIn, identify, joinClass, leaveClass } from "../../../src/class/student/enrollment";
import { storedPaper } from "../../../src/membership/paper";
import { countCorrect, readResult, type Result } from "../../../src/membership/result";
import { Browser } from "./browsers";
import { sections, StudentTab, type Lecture, type Section } from "./lecture";

const [monday, tuesday] = sections as [Section, Section];
const visits = [
  { name: "Cleo", section: monday },
  { name: "Dan", section: monday },
  { name: "Eve", section: tuesday },
  { name: "Fay", section: monday },
  { name: "Fay", section: tuesday },
];
type Visit = (typeof visits)[number];

export class SharedComputer {
  /** The present student uses the first tab. The other one is left over, and may belong to anybody. */
  readonly tabs: StudentTab[];
  #visit: Visit | undefined;
  /** What has really happened: whose each row and paper is, and each lesson and version of a paper. */
  #rows = new Map<string, string>();
  #papers = new Map<number | undefined, string>();
  #lessons: (Visit & { lesson: number })[] = [];
  #versions: (Visit & { result: Result })[] = [];

  constructor(
    readonly lecture: Lecture,
    readonly pick: <T>(all: readonly T[]) => T,
  ) {
    const browser = new Browser();
    this.tabs = [new StudentTab(lecture, browser), new StudentTab(lecture, browser)];
    for (const tab of this.tabs) {
      tab.tookPaper.on(() => this.checkBrowser());
      tab.reload();
    }
  }

  step(): void {
    const [tab, other] = this.tabs as [StudentTab, StudentTab];
    if (!this.#visit) return this.#arrive(this.pick(visits));
    const answer = () => tab.answerOne(this.pick([0, 1, 2, 3, 4, 5, 6, 7]));
    this.pick<() => unknown>([
      () => this.#arrive(this.pick(visits)),
      () => this.#arrive(this.pick(visits)),
      () => this.#leave(),
      () => this.#doLesson(),
      () => this.#doLesson(),
      () => (tab.takeNewPaper(), answer()),
      () => (tab.takeNewPaper(), answer()),
      () => tab.handIn(),
      () => (tab.isOnline = other.isOnline = !tab.isOnline),
      () => this.pick(this.tabs).reload(),
    ])();
    other.notifyStored();
  }

  #arrive(visit: Visit): void {
    const { name, section } = visit;
    const tab = this.tabs.reverse()[0]!;
    tab.run(() => {
      joinClass(section.publicKey);
      identify(section.code, { isStudent: arrivalIn(section.code)?.student === name, startsAfresh: true });
    });
    tab.reload();
    if (tab.run(({ member }) => member.membership!.unnamed)) tab.rename(name);
    const { id } = tab.student!;
    assert.equal(this.#rows.get(id) ?? name, name, "a student has taken over another's row");
    this.#rows.set(id, name);
    this.#visit = visit;
  }

  #leave(): void {
    const tab = this.tabs[0]!;
    tab.run(() => leaveClass(this.#visit!.section.code));
    tab.reload();
    this.#visit = undefined;
  }

  /** Each lesson is done only once, so a row that has it shows whose work it is. */
  #doLesson(): void {
    const lesson = this.#lessons.length + 1;
    this.#lessons.push({ ...this.#visit!, lesson });
    this.tabs[0]!.run(() => noteLesson(lesson, { done: true }));
  }

  /** Notes the paper in the browser, which must be new or the present student's. */
  checkBrowser(): void {
    if (!this.#visit) return;
    const { name } = this.#visit;
    const { paper, lessons, quizResult } = this.tabs[0]!.run(() => ({ ...progress(), paper: storedPaper() }));
    if (paper && !this.#papers.has(paper.id)) this.#papers.set(paper.id, name);
    if (paper) assert.equal(this.#papers.get(paper.id), name, "a student sees another's paper");
    for (const lesson of lessons)
      assert.equal(this.#lessons[lesson - 1]!.name, name, "a student has inherited another's progress");
    const result = readResult(quizResult);
    if (result) this.#versions.push({ ...this.#visit, result });
  }

  /** Checks that no row has another student's work. */
  checkBoard(people: readonly Student[]): void {
    for (const { id, lessons, results } of people) {
      const name = this.#rows.get(id);
      if (!name) continue;
      for (const lesson of lessons)
        assert.equal(this.#lessons[lesson - 1]!.name, name, "a row has another student's lesson");
      for (const { paper } of Object.values(results))
        assert.equal(this.#papers.get(paper), name, "a row has another student's paper");
    }
  }

  /** A student of each class comes to the computer while the teacher's pages are open. */
  settle(): void {
    for (const tab of this.tabs) tab.isOnline = true;
    for (const section of sections) {
      this.#arrive(visits.find((visit) => visit.section === section)!);
      this.checkBrowser();
      this.lecture.deliverAll();
      this.checkBrowser();
    }
  }

  /** Checks that all work that was done in a class is on one of its student's rows. */
  checkNothingIsMissing(section: Section, people: readonly Student[], quizzes: readonly string[]): void {
    const rowsOf = (name: string) => people.filter(({ id }) => this.#rows.get(id) === name);
    for (const { name, lesson } of this.#lessons.filter((one) => one.section === section)) {
      const hasArrived = rowsOf(name).some(({ lessons }) => lessons.includes(lesson));
      assert.ok(hasArrived, "a lesson has not reached the teacher");
    }
    for (const { name, result } of this.#versions.filter((one) => one.section === section)) {
      assert.ok(quizzes.includes(result.test), "a student has the paper of another class");
      const marks = rowsOf(name).flatMap(({ results }) => results[result.test] ?? []);
      assert.ok(Math.max(0, ...marks.map(countCorrect)) >= countCorrect(result), "a paper has not reached the teacher");
    }
  }
}
