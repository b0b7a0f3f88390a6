// Seeded histories of two classes in which every copy can be stale. For the first class, the teacher has two tabs on
// one laptop, and a second laptop. Two students each have two tabs on one device, and a second device. Further students
// of both classes share a computer, whose tabs learn late of each other's writes. Pages reload and go offline,
// old files are opened, and messages are late, lost or repeated.

import assert from "node:assert/strict";
import { test } from "node:test";

import { countCorrect, readResult, type Result } from "../../../src/membership/result";
import { noteLab, noteLesson, progress } from "../../../src/ui/progress";
import { studentsOf, type Student } from "../../../src/class/model/board";
import { progressCsv } from "../../../src/class/teacher/export";
import { quizzesOf } from "../../../src/class/model/marks";
import { Roster } from "../../../src/class/model/roster";
import { readClass, writeClass } from "../../../src/class/teacher/storage";
import { Browser } from "./browsers";
import { identities, Lecture, OwnTab, sections, TeacherTab, type Section } from "./lecture";
import { course } from "./pages";
import { random, shuffle } from "./random";
import { SharedComputer } from "./shared-computer";

const steps = 240;
const maxQuizzes = 4; // in each class
const day = 24 * 60 * 60_000;

interface Board {
  quizzes: string[];
  people: Student[];
}

const boardOf = (tab: TeacherTab): Board => tab.run(({ room }) => ({ quizzes: room.quizzes, people: room.people }));
const countsOf = (row: Student) => [row.lessons.length, row.tests.length, row.serviceTests["E"] ?? 0];

/** Nobody changes an answer in these histories, so no mark may fall. */
function assertNothingIsLost(before: Board, after: Board): void {
  for (const quiz of before.quizzes) assert.ok(after.quizzes.includes(quiz), "a quiz has vanished");
  for (const old of before.people) {
    const row = after.people.find(({ id }) => id === old.id);
    assert.ok(row, "a student has vanished");
    assert.ok(
      countsOf(row).every((count, i) => count >= countsOf(old)[i]!),
      "a count has gone down",
    );
    for (const [quiz, was] of Object.entries(old.results)) {
      const is: Result | undefined = row.results[quiz];
      assert.ok(is, "a paper has vanished");
      assert.ok(countCorrect(is) >= countCorrect(was), "a mark has gone down");
    }
  }
}

class History {
  readonly lecture = new Lecture();
  readonly shared = new SharedComputer(this.lecture, (all) => this.#pick(all));
  readonly files = new Map(sections.map((section) => [section, [writeClass(section.empty)]]));
  /** What has really happened: the quizzes, each version of each paper, and each student's most tests of part E. */
  readonly quizzes = new Map(sections.map((section) => [section, new Set<string>()]));
  readonly versions: (Result & { id: string })[] = [];
  readonly serviceTests = new Map<string, number>();
  #ownTabs: OwnTab[] = [];
  #boards = new Map<TeacherTab, Board>();
  /** The choice that a student makes on a device, by question. 0 is correct. */
  #choices = new Map<Browser, number[]>();

  constructor(readonly chance: () => number) {
    const laptop = new Browser();
    for (const browser of [laptop, laptop, new Browser()]) new TeacherTab(this.lecture, browser);
    new TeacherTab(this.lecture, laptop, sections[1]);
    for (const identity of identities.slice(0, 2)) {
      const phone = new Browser(this.#below(4 * day) - 2 * day);
      for (const browser of [phone, phone, new Browser()])
        this.#ownTabs.push(new OwnTab(this.lecture, identity, browser));
    }
    for (const { browser } of this.#ownTabs) {
      const skill = this.chance();
      const choices = Array.from({ length: 8 }, () => (this.chance() < skill ? 0 : 1));
      this.#choices.set(browser, choices);
    }
  }

  #below(limit: number): number {
    return Math.floor(this.chance() * limit);
  }

  #pick<T>(all: readonly T[]): T {
    return all[this.#below(all.length)]!;
  }

  async step(): Promise<void> {
    const { teachers, inFlight } = this.lecture;
    await this.lecture.wait(1 + this.#below(this.chance() < 0.02 ? 600_000 : 3000));
    if (this.chance() < 0.25) this.#teach(this.#pick(teachers));
    else if (this.chance() < 0.4) this.shared.step();
    else this.#study(this.#pick(this.#ownTabs));
    this.check();
    for (const deliver of shuffle(inFlight.splice(0), this.chance)) {
      // Whether a message arrives now, and whether it stays in the network, are independent.
      if (this.chance() < 0.4) deliver();
      if (this.chance() < 0.3) inFlight.push(deliver);
    }
    this.check();
  }

  #teach(tab: TeacherTab): void {
    const files = this.files.get(tab.section)!;
    const quizzes = this.quizzes.get(tab.section)!;
    const start = () => quizzes.size < maxQuizzes && tab.activities.startQuiz();
    const action = this.#pick<() => unknown>([
      start,
      start,
      start,
      () => tab.activities.endQuiz(),
      () => tab.activities.extendQuiz(),
      () => (tab.isOnline = !tab.isOnline),
      () => tab.reload(),
      () => tab.notifyStored(),
      () => files.push(tab.saveFile()),
      () => tab.openFile(this.#pick(files)),
      () => tab.openFileFromAnotherClass(this.#pick(files)),
    ]);
    tab.run(action);
    if (tab.activities.quiz) quizzes.add(String(tab.activities.quiz.at));
  }

  #study(tab: OwnTab): void {
    const { id } = tab.identity;
    const question = this.#below(8);
    const answer = () => tab.answerOne(question, this.#choices.get(tab.browser)![question]);
    const action = this.#pick<() => unknown>([
      ...Array<() => void>(8).fill(answer),
      () => tab.handIn(),
      () => tab.handIn(),
      () => tab.takeNewPaper(),
      () => (tab.isOnline = !tab.isOnline),
      () => tab.reload(),
      () => tab.openOwnLink(),
      () => tab.rename(this.#pick(["Ann", "Bob"])),
      () => noteLesson(1 + this.#below(5), { done: true }),
      () => noteLab({ passed: [`Test${this.#below(5)}`], service: this.#below(24) }),
    ]);
    tab.run(action);
    const { quizResult, service } = tab.run(() => progress());
    const result = readResult(quizResult);
    if (result) this.versions.push({ ...result, id });
    this.serviceTests.set(id, Math.max(service, this.serviceTests.get(id) ?? 0));
  }

  check(): void {
    this.shared.checkBrowser();
    for (const tab of this.lecture.teachers) {
      const board = boardOf(tab);
      assertNothingIsLost(this.#boards.get(tab) ?? board, board);
      this.shared.checkBoard(board.people);
      this.#boards.set(tab, board);
    }
  }

  tabsOf(section: Section): TeacherTab[] {
    return this.lecture.teachers.filter((tab) => tab.section === section);
  }

  /** The teacher carries the files between the laptops, and all pages reconnect. */
  async settle(): Promise<void> {
    const { teachers, students } = this.lecture;
    const exchangeFiles = () => {
      for (const section of sections) {
        const tabs = this.tabsOf(section);
        const files = tabs.map((tab) => tab.saveFile());
        for (const tab of tabs) for (const file of files) tab.openFile(file);
        this.files.get(section)!.push(...files);
      }
    };
    for (const tab of [...teachers, ...students]) tab.isOnline = true;
    exchangeFiles();
    for (const tab of students) tab.send();
    await this.shared.settle();
    this.lecture.deliverAll();
    exchangeFiles();
    this.check();
  }
}

/** Returns all that a board says about achievements. */
function textOf({ people, quizzes }: Board): string {
  const details = people.map((row) => [countsOf(row), quizzes.map((quiz) => row.results[quiz])]);
  return progressCsv(people, course, quizzes) + JSON.stringify(details);
}

/** Checks that each board of a class has all that has happened, as do its files in any order. */
function assertSettled(history: History, section: Section): void {
  const [board, ...others] = history.tabsOf(section).map(boardOf) as [Board, ...Board[]];
  assert.deepEqual(board.quizzes, [...history.quizzes.get(section)!].sort());
  history.shared.checkNothingIsMissing(section, board.people, board.quizzes);
  for (const { id, results, serviceTests } of board.people.filter(({ id }) => history.serviceTests.has(id))) {
    assert.equal(serviceTests["E"] ?? 0, history.serviceTests.get(id));
    for (const quiz of board.quizzes) {
      const versions = history.versions.filter((version) => version.id === id && version.test === quiz);
      assert.equal(results[quiz] ? countCorrect(results[quiz]) : 0, Math.max(0, ...versions.map(countCorrect)));
    }
  }
  for (let n = 0; n < 3; n++) {
    const roster = new Roster(section.empty);
    for (const file of shuffle(history.files.get(section)!, history.chance)) roster.add(readClass(file));
    others.push({ quizzes: quizzesOf(roster), people: studentsOf(roster, roster.present, 0) });
  }
  for (const other of others) assert.equal(textOf(other), textOf(board));
}

// To repeat history 13: make test-pages RUN=simulation/marks SEED=13 ROUNDS=1
const firstSeed = Number(process.env["SEED"] ?? 1);
const histories = Number(process.env["ROUNDS"] ?? 5);
for (let seed = firstSeed; seed < firstSeed + histories; seed++) {
  test(`history ${seed} loses and misplaces no achievement, and all orders give the same board`, async () => {
    const history = new History(random(seed));
    for (let n = 0; n < steps; n++) await history.step();
    await history.settle();
    for (const section of sections) assertSettled(history, section);
  });
}
