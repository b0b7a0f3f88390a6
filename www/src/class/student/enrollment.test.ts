import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { remember, remembered } from "../../platform/web-storage";
import { freshStart, noteCodeChecksum, noteQuizResult, noteLab, noteLesson, progress } from "../../ui/progress";
import type { Member } from "../model/member";
import { protocol } from "../model/protocol";
import { codeOf, keysOf, readKey } from "../net/crypto";
import { arrivalIn, identify, joinClass, leaveClass, memberOf } from "./enrollment";
import { unownedWork } from "./ownership";
import { classKey } from "../../membership/entry";

const teacher = keysOf().publicKey;
const otherTeacher = keysOf().publicKey;
const code = codeOf(teacher);
const otherCode = codeOf(otherTeacher);
const secretIn = (code: string) => memberOf(code).membership?.secret;
const previousStudent = (code: string) => arrivalIn(code)?.student ?? "";
const same = { isStudent: true };
const takesOver = { isStudent: false };
const afresh = { isStudent: false, startsAfresh: true };

/** Each test begins in a browser in which Ana has joined the class, and has done some work. */
let ana = "";
let items = new Map<string, string>();
/** What a tab reads in place of the items, if the browser has not yet told it of another tab's writes. */
let staleItems: Map<string, string> | undefined;
/** The items before each write. Another tab may see any of these. */
let pastItems: Map<string, string>[] = [];
beforeEach(() => {
  items = new Map();
  const localStorage = {
    getItem: (key: string) => (staleItems ?? items).get(key) ?? null,
    setItem: (key: string, value: string) => {
      pastItems.push(new Map(items));
      items.set(key, value);
    },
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
  const go = { protocol, said: { go: [Date.now(), "gap 1"] }, at: Date.now(), got: "" };
  const destination = () => {
    const member = memberOf(code);
    member.receive(go);
    return member.takeCommand();
  };
  assert.deepEqual([destination(), destination()], ["gap 1", undefined]);
  for (const who of [same, takesOver]) {
    joinClass(teacher);
    assert.equal(previousStudent(code), "Ana");
    identify(code, who);
    assert.deepEqual([secretIn(code) === ana, destination()], [who === same, "gap 1"]);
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
  identify(code, same);
  identify(code, afresh); // in another tab, too late
  assert.deepEqual([secretIn(code), tab.name, progress().quizResult], [ana, "Ana", "her result"]);
});

test("a new student may take over the progress, but never the name, the number or the answers", () => {
  const tab = memberOf(code);
  leaveClass(code);
  joinClass(teacher);
  identify(code, takesOver);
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
    identify(code, afresh);
    memberOf(code).rename(name);
    assert.deepEqual([progress().lessons, progress().gaps, freshStart().codeOf], [[], [], "Ana"]);
  }
});

test("the next person is asked in any class, and the class that was left still asks later", () => {
  leaveClass(code);
  joinClass(otherTeacher);
  assert.equal(previousStudent(otherCode), "Ana");
  identify(otherCode, afresh);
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
  identify(code, afresh);
  assert.deepEqual([readKey(secretIn(code)), progress().lessons], [zed, []]);
});

test("earlier students' work is kept through any change of student, until the teacher has it", () => {
  const unsent = () => memberOf(code).membership!.unsent!.map(({ secret }) => secret);
  memberOf(code).recordProgress({ "lesson 1": "done" });
  joinClass(teacher);
  identify(code, afresh);
  const second = secretIn(code)!;
  joinClass(teacher, keysOf().secretKey); // a link from a third student's other device
  identify(code, afresh);
  assert.deepEqual(unsent(), [ana, second]);
  assert.equal(memberOf(code).membership!.unsent![0]!.facts["lesson 1"]?.[1], "done");
  memberOf(code).forgetUnsent(ana);
  assert.deepEqual(unsent(), [second]);
});

/** A new student joins the other class, and does lesson 2. */
function workInOtherClass(name: string): void {
  joinClass(otherTeacher);
  identify(otherCode, afresh);
  memberOf(otherCode).rename(name);
  noteLesson(2, { done: true });
}

for (const name of ["Bob", "Ana"]) {
  test(`a student who returns after ${name} of another class keeps her row, but does not get that work`, () => {
    const oldTab = memberOf(code);
    workInOtherClass(name);
    assert.equal(oldTab.membership, undefined);
    for (const link of [undefined, readKey(ana)]) {
      joinClass(teacher, link);
      assert.deepEqual(arrivalIn(code), { student: "Ana", lastUser: name, isLastUser: false });
    }
    identify(code, { isStudent: true, startsAfresh: true });
    assert.deepEqual([secretIn(code), progress().lessons], [ana, []]);
    joinClass(otherTeacher);
    assert.deepEqual(arrivalIn(otherCode), { student: name, lastUser: "Ana", isLastUser: false });
  });
}

test("in the memberships of an earlier version, the names say whose work the browser has", () => {
  workInOtherClass("Bob");
  for (const key of [code, otherCode].map((one) => `${classKey}.${one}`))
    remember(key, JSON.stringify({ ...(JSON.parse(remembered(key)!) as object), user: undefined }));
  joinClass(teacher);
  assert.equal(arrivalIn(code)?.isLastUser, false);
  joinClass(otherTeacher);
  assert.equal(arrivalIn(otherCode)?.isLastUser, true);
});

test("a student of two classes keeps her name and her progress, while her paper stays with its class", () => {
  noteQuizResult(JSON.stringify({ test: "5", done: true, right: {} }));
  joinClass(otherTeacher);
  identify(otherCode, same);
  const { name, membership } = memberOf(otherCode);
  assert.deepEqual([name, membership!.unnamed, progress().lessons, progress().quizResult], ["Ana", false, [1], ""]);
  joinClass(teacher);
  assert.equal(arrivalIn(code)?.isLastUser, true);
});

test("a link that somebody opens without joining replaces nobody, and passes to nobody", () => {
  const zed = keysOf().secretKey;
  joinClass(teacher, zed);
  leaveClass(code);
  joinClass(teacher);
  identify(code, same);
  assert.equal(secretIn(code), ana);
});

test("code that was edited after a student left stays only if she claims it, although no gap was checked", () => {
  for (const [checksum, claims] of [true, false].entries()) {
    leaveClass(code);
    noteCodeChecksum(checksum + 1);
    joinClass(teacher, readKey(ana));
    assert.deepEqual([previousStudent(code), unownedWork(true).code, unownedWork(false).code], ["Ana", true, false]);
    identify(code, { isStudent: true, claims });
    const { lessons, gaps } = progress();
    assert.deepEqual([lessons, gaps, freshStart().codeOf], claims ? [[1], [1], ""] : [[1], [], "an unknown user"]);
  }
});

test("a guess without an owner counts for nobody", () => {
  leaveClass(code);
  for (const lesson of [1, 2]) noteLesson(lesson, { guess: 0 });
  joinClass(teacher);
  identify(code, same);
  assert.deepEqual(progress().guesses, { 1: 2 });
});

/** Makes a change, and then lets another tab write after it has seen only a part of that. The result must stay. */
function wantNoEffect(change: () => void, writeLate: () => void, observe: () => unknown): void {
  pastItems = [];
  change();
  const expected = observe();
  for (const seen of [...pastItems]) {
    staleItems = seen;
    writeLate();
    staleItems = undefined;
    assert.deepEqual(observe(), expected);
  }
}

const changesOfUser: Record<string, (() => void)[]> = {
  "a link is opened": [() => joinClass(teacher)],
  "another student's own link is opened": [() => joinClass(teacher, keysOf().secretKey)],
  "she leaves and somebody arrives": [() => leaveClass(code), () => joinClass(teacher)],
  "a new student starts afresh": [() => joinClass(teacher), () => identify(code, afresh)],
  "a new student takes over and types a name": [
    () => joinClass(teacher),
    () => identify(code, takesOver),
    () => memberOf(code).rename("Zed"),
  ],
};

for (const [change, steps] of Object.entries(changesOfUser)) {
  test(`a tab of Ana that learns late that ${change} does not undo that`, () => {
    const tab = memberOf(code);
    wantNoEffect(
      () => steps.forEach((step) => step()),
      () => {
        tab.receive({ protocol, said: {}, at: Date.now(), got: "" });
        tab.recordProgress({ "lesson 2": "done" });
      },
      () => [arrivalIn(code), memberOf(code).membership],
    );
    assert.equal(tab.membership, undefined);
  });
}

const entries: Record<string, (tab: Member) => unknown> = {
  "a name": (tab) => tab.rename("Zed"),
  "the generated name": (tab) => tab.rename(tab.name),
  "a student number": (tab) => tab.setFact("number", "42"),
};

for (const [what, enter] of Object.entries(entries)) {
  test(`a student's tab that learns late of ${what} does not undo it`, () => {
    joinClass(teacher);
    identify(code, afresh);
    const [tab, other] = [memberOf(code), memberOf(code)];
    wantNoEffect(
      () => enter(tab),
      () => other.recordProgress({ "lesson 2": "done" }),
      () => [tab.name, tab.number, tab.membership!.unnamed],
    );
  });
}

const lateWrites: Record<string, () => void> = {
  "a lesson": () => noteLesson(1, {}),
  "the lab's progress": () => noteLab({}),
  "a quiz's result": () => noteQuizResult(progress().quizResult),
};

for (const [what, writeLate] of Object.entries(lateWrites)) {
  test(`a tab of Ana that records ${what} after a fresh start gives the next student nothing`, () => {
    joinClass(teacher);
    wantNoEffect(() => identify(code, afresh), writeLate, progress);
  });
}

test("a membership stays stored if the storage has no space for a second copy", () => {
  localStorage.setItem = (key, value) => {
    if (!items.has(key)) throw new Error("QuotaExceededError");
    items.set(key, value);
  };
  joinClass(teacher);
  const stored = JSON.parse(remembered(`${classKey}.${code}`)!) as { secret: string; previous: string };
  assert.deepEqual([stored.secret, stored.previous], [ana, "Ana"]);
  assert.ok([...items.values()].includes(JSON.stringify(stored)));
});
