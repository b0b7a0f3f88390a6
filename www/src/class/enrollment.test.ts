import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { remember, remembered } from "../client/web-storage";
import { freshStart, noteQuizResult, noteLab, noteLesson, progress } from "../ui/progress";
import { codeOf, keysOf, readKey } from "./crypto";
import { identify, joinClass, leaveClass, memberOf, previousStudent } from "./enrollment";
import { classKey } from "./entry";

const teacher = keysOf().publicKey;
const otherTeacher = keysOf().publicKey;
const code = codeOf(teacher);
const otherCode = codeOf(otherTeacher);
const secretIn = (code: string) => memberOf(code).membership?.secret;

/** Each test begins in a browser in which Ana has joined the class, and has done some work. */
let ana = "";
beforeEach(() => {
  const items = new Map<string, string>();
  const localStorage = {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => items.set(key, value),
    removeItem: (key: string) => items.delete(key),
  };
  Object.assign(globalThis, { localStorage, window: new EventTarget() });
  joinClass(teacher);
  memberOf(code).rename("Ana");
  memberOf(code).setFact("number", "123");
  ana = secretIn(code)!;
  noteLesson(1, { done: true, guess: 2 });
  noteLab({ gaps: [1] });
  noteQuizResult("her result");
});

test("joining again without having left asks who it is, and either answer follows the class again", () => {
  const go = { said: { go: [Date.now(), "gap 1"] }, at: Date.now() };
  const destination = () => {
    const member = memberOf(code);
    member.receive(go);
    return member.takeCommand();
  };
  assert.deepEqual([destination(), destination()], ["gap 1", undefined]);
  for (const who of ["same", "new"] as const) {
    joinClass(teacher);
    assert.equal(previousStudent(code), "Ana");
    identify(code, who);
    assert.deepEqual([secretIn(code) === ana, destination()], [who === "same", "gap 1"]);
  }
});

test("another class asks too, although nobody has left", () => {
  joinClass(otherTeacher);
  assert.equal(previousStudent(otherCode), "Ana");
});

test("after leaving, no tab speaks for the student until they say that they are back", () => {
  const tab = memberOf(code);
  leaveClass(code);
  joinClass(teacher);
  assert.deepEqual([previousStudent(code), tab.message().told], ["Ana", {}]);
  leaveClass(code); // somebody does not want to join
  joinClass(teacher);
  identify(code, "same");
  identify(code, "afresh"); // in another tab, too late
  assert.deepEqual([secretIn(code), tab.name, progress().quizResult], [ana, "Ana", "her result"]);
});

test("a new student may take over the progress, but never the name, the number or the answers", () => {
  const tab = memberOf(code);
  leaveClass(code);
  joinClass(teacher);
  identify(code, "new");
  const { membership, name, number } = memberOf(code);
  assert.deepEqual([membership!.secret === ana, membership!.unnamed, name === "Ana", number], [false, true, false, ""]);
  const { lessons, gaps, guesses, quizResult } = progress();
  assert.deepEqual([lessons, gaps, guesses, quizResult, freshStart().codeOf], [[1], [1], {}, "", ""]);
  assert.equal(tab.membership, undefined);
});

test("a fresh start remembers whose code the lab has, even if the next student never opens it", () => {
  for (const name of ["Yves", "Zed"]) {
    leaveClass(code);
    joinClass(teacher);
    identify(code, "afresh");
    memberOf(code).rename(name);
    assert.deepEqual([progress().lessons, progress().gaps, freshStart().codeOf], [[], [], "Ana"]);
  }
});

test("the next person is asked in any class, and the class that was left still asks later", () => {
  leaveClass(code);
  joinClass(otherTeacher);
  assert.equal(previousStudent(otherCode), "Ana");
  identify(otherCode, "afresh");
  assert.deepEqual([memberOf(otherCode).membership?.unnamed, progress().lessons], [true, []]);
  joinClass(teacher);
  assert.equal(previousStudent(code), "Ana");
});

test("leaving on the page of an earlier version counts too", () => {
  remember(classKey, "");
  joinClass(teacher);
  assert.deepEqual([previousStudent(code), remembered(classKey)], ["Ana", code]);
});

test("a link from a student's other device says who they are", () => {
  leaveClass(code);
  joinClass(teacher, readKey(ana));
  assert.deepEqual([previousStudent(code), secretIn(code)], ["", ana]);
  memberOf(code).rename("Ana");
  leaveClass(code);
  const zed = keysOf().secretKey;
  joinClass(teacher, zed);
  identify(code, "afresh");
  assert.deepEqual([readKey(secretIn(code)), progress().lessons], [zed, []]);
});

test("a quiz result is kept through any change of student, until the teacher has it", () => {
  const unsent = () => memberOf(code).membership!.unsent!.map(({ secret }) => secret);
  memberOf(code).recordProgress({ exam: "her result" });
  for (const who of ["afresh", "new"] as const) {
    joinClass(teacher);
    identify(code, who);
    assert.deepEqual(unsent(), [ana]);
  }
  const third = secretIn(code)!;
  memberOf(code).recordProgress({ exam: "his result" });
  joinClass(teacher, keysOf().secretKey); // a link from a fourth student's other device
  identify(code, "afresh");
  assert.deepEqual(unsent(), [ana, third]);

  memberOf(code).forgetUnsent(ana);
  memberOf(code).recordProgress({ exam: "a delivered result" });
  memberOf(code).receive({ said: {}, at: Date.now() });
  joinClass(teacher);
  identify(code, "afresh");
  assert.deepEqual(unsent(), [third]);
});
