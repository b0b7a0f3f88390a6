// A computer that students of both classes use in turn, as do people who join no class. They answer its questions
// truthfully, or not at all. It keeps its own record of who has done what, against which it checks the boards.

import assert from "node:assert/strict";

import { noteLab, noteLesson, progress } from "../../../src/ui/progress";
import type { Student } from "../../../src/class/model/board";
import { arrivalIn, identify, joinClass, leaveClass, typeCode } from "../../../src/class/student/enrollment";
import { unownedWork } from "../../../src/class/student/ownership";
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

/** What a person does with the question who they are. Escape leaves it open, and the person turns to an older tab. */
type Reaction = "answers" | "declines" | "presses Escape";

/** A lesson or a gap. Each is done only once, so a row that has it shows whose work it is. */
interface Work {
  name: string;
  /** The class whose board must get it. It is unset while the work has no owner. */
  section: Section | undefined;
  /** How its author had come to the computer. */
  way: string;
}

const workIn = ({ lessons, gaps }: Pick<Student, "lessons" | "gaps">) => [
  ...lessons.map((lesson) => `lesson ${lesson}`),
  ...gaps.map((gap) => `gap ${gap}`),
];

export class SharedComputer {
  /** The present student uses the first tab. The other one is left over, and may belong to anybody. */
  readonly tabs: StudentTab[];
  /** This tab was opened before anybody joined, and never learns of a class. */
  readonly #olderTab: StudentTab;
  /** The student whom the browser knows to be there. */
  #visit: Visit | undefined;
  /** Who is really there, and how they have come. */
  #person = { name: "a stranger", way: "before any class" };
  /** What has really happened: whose each row, paper and piece of work is, and each version of a paper. */
  #rows = new Map<string, string>();
  #papers = new Map<number | undefined, string>();
  #work = new Map<string, Work>();
  #versions: (Visit & { result: Result })[] = [];
  /** The classes whose link this browser has opened, and the student who joined last. */
  #known = new Set<Section>();
  #lastUser = "";

  constructor(
    readonly lecture: Lecture,
    readonly pick: <T>(all: readonly T[]) => T,
  ) {
    const browser = new Browser();
    this.#olderTab = new StudentTab(lecture, browser);
    this.#olderTab.reload();
    this.tabs = [new StudentTab(lecture, browser), new StudentTab(lecture, browser)];
    for (const tab of this.tabs) {
      tab.tookPaper.on(() => this.checkBrowser());
      tab.reload();
    }
  }

  step(): void {
    const [tab, other] = this.tabs as [StudentTab, StudentTab];
    const reaction = this.pick<Reaction>(["answers", "answers", "answers", "declines", "presses Escape"]);
    const arrive = () => this.#arrive(this.pick(visits), reaction);
    const type = () => this.#typeCodeWithoutTeacher(this.pick(visits), reaction);
    if (!this.#visit) return this.pick([arrive, arrive, type, () => this.#doWork(tab), () => this.#doWork(tab)])();
    const answer = () => tab.answerOne(this.pick([0, 1, 2, 3, 4, 5, 6, 7]));
    this.pick<() => unknown>([
      arrive,
      type,
      () => this.#leave(),
      () => this.#doWork(tab),
      () => this.#doWork(this.#olderTab),
      () => (tab.takeNewPaper(), answer()),
      () => (tab.takeNewPaper(), answer()),
      () => tab.handIn(),
      () => (tab.isOnline = other.isOnline = !tab.isOnline),
      () => this.pick(this.tabs).reload(),
    ])();
    if (this.pick([true, false])) other.notifyStored(); // otherwise it is frozen
  }

  #typeCodeWithoutTeacher(visit: Visit, reaction: Reaction): void {
    const key = this.tabs[0]!.run(() => typeCode(visit.section.code));
    assert.equal(key !== undefined, this.#known.has(visit.section), "a known class's code needs the teacher");
    if (key) return this.#arrive(visit, reaction);
    this.#visit = undefined;
    this.#person = { name: visit.name, way: "after typing a code in vain" };
  }

  #arrive(visit: Visit, reaction: Reaction): void {
    const { name, section } = visit;
    const tab = this.tabs.reverse()[0]!;
    tab.run(() => joinClass(section.publicKey));
    this.#known.add(section);
    const isAsked = tab.run(() => arrivalIn(section.code)) !== undefined;
    if (isAsked && reaction !== "answers") {
      if (reaction === "declines") tab.run(() => leaveClass(section.code));
      tab.reload();
      this.#visit = undefined;
      this.#person = { name, way: `by somebody who ${reaction}` };
      return;
    }
    if (isAsked) tab.run(() => this.#answer(visit));
    tab.reload();
    if (tab.run(({ member }) => member.membership!.unnamed)) tab.rename(name);
    const { id } = tab.student!;
    assert.equal(this.#rows.get(id) ?? name, name, "a student has taken over another's row");
    this.#rows.set(id, name);
    this.#visit = visit;
    this.#person = { name, way: "in the class" };
    this.#lastUser = name;
  }

  /** Starts afresh after another student, and claims the work without an owner if all of it is the student's own. */
  #answer({ name, section }: Visit): void {
    const arrival = arrivalIn(section.code)!;
    const isStudent = arrival.student === name;
    const stays = isStudent && arrival.isLastUser;
    const before = workIn(progress());
    const unowned = before.filter((id) => !this.#work.get(id)!.section);
    const offer = unownedWork(stays);
    const offered = unowned.filter((id) => id.startsWith("lesson") || offer.code);
    assert.deepEqual(
      workIn({ lessons: offer.lessons, gaps: [] }),
      unowned.filter((id) => id.startsWith("lesson")),
      "the lessons without an owner are not the ones that are offered",
    );
    const claims = offered.every((id) => this.#work.get(id)!.name === name);
    identify(section.code, { isStudent, startsAfresh: true, claims });
    if (claims) for (const id of offered) this.#work.get(id)!.section = section;
    if (!stays || name !== this.#lastUser) return;
    for (const id of before.filter((one) => one.startsWith("lesson") && !unowned.includes(one)))
      assert.ok(workIn(progress()).includes(id), "a student who returns has lost a check mark");
  }

  #leave(): void {
    const tab = this.tabs[0]!;
    tab.run(() => leaveClass(this.#visit!.section.code));
    tab.reload();
    this.#visit = undefined;
    this.#person = { name: this.pick([this.#person.name, "a stranger"]), way: "after a student has left" };
  }

  #doWork(tab: StudentTab): void {
    const number = this.#work.size + 1;
    const kind = this.pick(["lesson", "lesson", "gap"]);
    const { name, way } = this.#person;
    const section = this.#visit?.section;
    this.#work.set(`${kind} ${number}`, { name, section, way: tab === this.#olderTab ? "in an older tab" : way });
    if (kind === "lesson") tab.run(() => noteLesson(number, { done: true }));
    else tab.run(() => noteLab({ gaps: [...progress().gaps, number] }));
  }

  #assertAuthor(name: string, ids: readonly string[], complaint: string): void {
    for (const work of ids.map((id) => this.#work.get(id)!))
      assert.equal(work.name, name, `${complaint}, done ${work.way}`);
  }

  /** Notes the paper in the browser, which must be new or the present student's. */
  checkBrowser(): void {
    if (!this.#visit) return;
    const { name } = this.#visit;
    const { paper, quizResult, ...done } = this.tabs[0]!.run(() => ({ ...progress(), paper: storedPaper() }));
    if (paper && !this.#papers.has(paper.id)) this.#papers.set(paper.id, name);
    if (paper) assert.equal(this.#papers.get(paper.id), name, "a student sees another's paper");
    this.#assertAuthor(name, workIn(done), "a student has inherited another's progress");
    const result = readResult(quizResult);
    if (result) this.#versions.push({ ...this.#visit, result });
  }

  /** Checks that no row has another student's work. */
  checkBoard(people: readonly Student[]): void {
    for (const row of people) {
      const name = this.#rows.get(row.id);
      if (!name) continue;
      this.#assertAuthor(name, workIn(row), "a row has another student's work");
      for (const { paper } of Object.values(row.results))
        assert.equal(this.#papers.get(paper), name, "a row has another student's paper");
    }
  }

  /** A student of each class comes to the computer while the teacher's pages are open. */
  settle(): void {
    for (const tab of this.tabs) tab.isOnline = true;
    for (const section of sections) {
      this.#arrive(
        visits.find((visit) => visit.section === section)!,
        "answers",
      );
      this.checkBrowser();
      this.lecture.deliverAll();
      this.checkBrowser();
    }
  }

  /** Checks that all work that was done in a class is on one of its student's rows. */
  checkNothingIsMissing(section: Section, people: readonly Student[], quizzes: readonly string[]): void {
    const rowsOf = (name: string) => people.filter(({ id }) => this.#rows.get(id) === name);
    for (const [id, { name, way }] of [...this.#work].filter(([, one]) => one.section === section))
      assert.ok(rowsOf(name).flatMap(workIn).includes(id), `work has not reached the teacher, done ${way}`);
    for (const { name, result } of this.#versions.filter((one) => one.section === section)) {
      assert.ok(quizzes.includes(result.test), "a student has the paper of another class");
      const marks = rowsOf(name).flatMap(({ results }) => results[result.test] ?? []);
      assert.ok(Math.max(0, ...marks.map(countCorrect)) >= countCorrect(result), "a paper has not reached the teacher");
    }
  }
}
