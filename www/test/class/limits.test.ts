// The limits of a class, which must hold together.

import assert from "node:assert/strict";
import { test } from "node:test";

import { lessons } from "../../src/ui/progress";
import { studentsOf, submissions } from "../../src/class/model/board";
import { maxQuizzes } from "../../src/class/model/facts";
import { Member, newMembership } from "../../src/class/model/member";
import { Roster } from "../../src/class/model/roster";
import { Browser, inPage, Page, startBrowsers } from "./simulation/browsers";
import type { StoredClass } from "../../src/class/model/state";
import type { Facts } from "../../src/membership/state";
import {
  addClass,
  codeOfClass,
  maxFileSize,
  newClass,
  readClass,
  storedClass,
  writeClass,
} from "../../src/class/teacher/storage";
import { maxStudents } from "../../src/class/model/stored-class";

const noon = 1.8e12;
const idOf = (n: number) => `f${n.toString(16).padStart(15, "0")}`;
const page = (n: number) => ({ id: idOf(n), incarnation: "1" });
const lesson: Facts = { "lesson 1": [noon, "done"] };
const rowsOf = (roster: Roster) => studentsOf(roster, roster.present, noon + 60_000);

function classOf(students: number, factsOf: (n: number) => Facts): StoredClass {
  const people = Array.from({ length: students }, (_, n) => [idOf(n), factsOf(n)] as const);
  return { ...newClass(), people: Object.fromEntries(people) };
}

/** Returns a handed-in paper with the eight kinds of questions of the practice page. */
function paperOf(quiz: number): Facts {
  const kinds = [
    ...["term of a candidate", "answer to a candidate", "deciding vote", "two leaders", "answer to a leader"],
    ...["log after a message", "what can be committed", "which command wins"],
  ];
  const right = Object.fromEntries(kinds.map((kind, i) => [kind, i % 2 === 0]));
  return { exam: [quiz, JSON.stringify({ test: String(quiz), done: true, right, at: quiz, paper: 3e9 })] };
}

/** Returns a class whose students have finished the course, and have a paper in each quiz. */
function finishedClass(students: number, quizzes: number): StoredClass {
  const keys = [
    ...lessons.flatMap((id) => [`lesson ${id}`, `guess ${id}`]),
    ...Array.from({ length: 20 }, (_, n) => `gap ${n + 1}`),
    ...Array.from({ length: 28 }, (_, n) => `test UnreliableAgree${n}`),
  ];
  const told: Facts = Object.fromEntries(keys.map((key) => [key, [noon, "done"]]));
  const roster = new Roster(newClass());
  for (let quiz = noon; quiz < noon + quizzes; quiz++) {
    roster.broadcast("exam", JSON.stringify({ at: quiz, ends: quiz }), quiz);
    roster.receive(page(0), { told: { ...told, name: [noon, "Ann Lee"], ...paperOf(quiz) } }, quiz);
  }
  return { ...classOf(students, () => roster.people[idOf(0)]!), said: roster.said };
}

test("a full class tells the student and the teacher, until the teacher merges or removes a row", () => {
  const roster = new Roster(classOf(maxStudents, () => lesson));
  const join = (n: number) => {
    const stored = newMembership("k", "s", idOf(n));
    const member = new Member(
      { read: () => stored, write: () => undefined, writeEntered: () => undefined },
      () => noon,
    );
    member.receive(roster.receive(page(n), { told: lesson }, noon));
    return [member.refusal, roster.isRefusing];
  };
  assert.deepEqual(join(1), [undefined, false]);
  assert.deepEqual(join(1001), ["full", true]);
  roster.mergeRows(idOf(2), idOf(3), noon);
  assert.equal(roster.isRefusing, false);
  assert.deepEqual(join(1001), [undefined, false]);
  roster.remove(idOf(4), true, noon);
  assert.deepEqual(join(1002), [undefined, false]);
  assert.deepEqual(join(1003), ["full", true]);

  roster.remove(idOf(4), false, noon);
  assert.deepEqual(rowsOf(roster).find(({ id }) => id === idOf(4))?.lessons, [1]);
});

test("a full class evicts only an empty row, which its storage does not bring back", () => {
  const facts: Facts[] = [paperOf(noon), {}, { ...lesson, ".same": [noon, idOf(1)] }];
  const roster = new Roster(classOf(maxStudents + 1, (n) => facts[n] ?? {}));
  const { stored } = roster;
  assert.equal(roster.receive(page(1001), { told: {} }, noon)?.full, undefined);
  roster.add(stored);
  assert.deepEqual(
    [0, 1, 2, 3, 1001].map((n) => idOf(n) in roster.people),
    [true, true, true, false, true],
  );
});

test("a file opens whole, however many rows were merged or restored", () => {
  const rows = maxStudents + 10;
  const factsOf = (n: number): Facts => (n < rows ? {} : { ".same": [noon, idOf(n % rows)] });
  const roster = new Roster(readClass(writeClass(classOf(3 * rows, factsOf))));
  assert.deepEqual([Object.keys(roster.people).length, rowsOf(roster).length], [3 * rows, rows]);
});

test("only those who take part in a quiz count in its submissions", () => {
  const roster = new Roster(classOf(5, (n) => (n < 3 ? paperOf(noon) : lesson)));
  roster.broadcast("exam", JSON.stringify({ at: noon, ends: noon }), noon);
  roster.mergeRows(idOf(1), idOf(0), noon);
  roster.remove(idOf(2), true, noon);
  roster.receive(page(3), { told: {} }, noon);
  const count = (isLive: boolean) => submissions(rowsOf(roster), String(noon), isLive);
  assert.deepEqual(count(true), { done: 1, of: 2 });
  assert.deepEqual(count(false), { done: 1, of: 1 });
});

test("the file of the largest class is not too large to open", () => {
  assert.ok(writeClass(finishedClass(maxStudents, maxQuizzes)).length < maxFileSize);
});

test("a browser holds the 8,000 papers that the manual states, and a class that it refuses changes nothing", () => {
  startBrowsers();
  inPage(new Page(new Browser()), () => {
    const [first, second] = [finishedClass(maxStudents, 8000 / maxStudents), finishedClass(100, 30)];
    assert.deepEqual([addClass(first), addClass(second)], [true, false]);
    assert.equal(addClass({ ...finishedClass(maxStudents, 20), secret: first.secret }), false);
    assert.deepEqual(storedClass(codeOfClass(first))?.said, first.said);
    assert.equal(storedClass(codeOfClass(second)), undefined);
  });
});
