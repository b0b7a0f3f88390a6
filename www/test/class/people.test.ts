// The people of one browser. simulation/shared-computer.ts tries long histories of them.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { protocol } from "../../src/class/model/protocol";
import { codeOf, keysOf, readKey } from "../../src/class/net/crypto";
import { arrive, asGuest, knownTeacher, leaveClass, newcomer, nextQuestion } from "../../src/class/student/enrollment";
import type { Answers, Invitation } from "../../src/class/student/enrollment";
import { memberOf, membershipOf, nameOf } from "../../src/class/student/memberships";
import { savedFileOf } from "../../src/coursework/work-database";
import type { Stored } from "../../src/lab/workspace/stored-work";
import { WorkStore } from "../../src/lab/workspace/work-store";
import { answer, loadPaper, newPaper, storePaper } from "../../src/membership/paper";
import { classOf, guestId, isChosen, pagePerson, people, storageFull } from "../../src/membership/person";
import { deleteRemovedData, removePerson } from "../../src/membership/removal";
import { noteCode, noteLab, noteLesson, progress } from "../../src/ui/progress";
import { IDBFactory, IDBKeyRange } from "../vendor/fake-indexeddb.mjs";
import { Browser, newStorage, Page } from "./simulation/browsers";

const [monday, tuesday] = [1, 5].map((byte) => ({ teacher: keysOf(new Uint8Array(32).fill(byte)).publicKey })) as [
  Invitation,
  Invitation,
];
const code = codeOf(monday.teacher);

let browser: Browser;
beforeEach(() => {
  browser = new Browser();
  Object.assign(globalThis, { indexedDB: new IDBFactory(), IDBKeyRange });
  newTab();
});

/** Makes a page the one that runs. */
function enter(page: Page): Page {
  Object.assign(globalThis, { window: page, localStorage: page.localStorage, sessionStorage: page.sessionStorage });
  pagePerson();
  return page;
}
const newTab = () => enter(new Page(browser, newStorage()));
const reload = () => enter(new Page(browser, sessionStorage));
const idOf = (name: string) => people().find((person) => nameOf(person) === name)!.id;

/** Opens a new tab, and gives one answer to each question. Returns what was asked. */
function visit(invitation: Invitation | undefined, ...replies: Answers[]): string[] {
  newTab();
  const answers: Answers = {};
  const asked: string[] = [];
  for (let question; (question = nextQuestion(invitation, answers));) {
    asked.push(question.about);
    assert.ok(replies.length > 0, `the page asks about ${question.about}`);
    Object.assign(answers, replies.shift());
  }
  assert.ok(arrive(invitation, answers));
  reload();
  return asked;
}

function join(name: string, more: Answers = {}): void {
  visit(monday, { who: newcomer, ...more }, { claims: false });
  memberOf(code).rename(name);
}

function storeCode(text: string, more: Partial<Stored> = {}): Promise<void> {
  const work = { files: [{ name: "raft.go", text }], results: [], ...more } as unknown as Stored;
  noteCode();
  return new WorkStore(
    () => undefined,
    () => false,
  ).update(() => ({ work, versions: [] }));
}

/** Returns a paper of about 70,000 characters, as real ones are. */
function largePaper() {
  const story = { servers: [], events: [], end: 0 };
  const question = { kind: "a", story, text: "?".repeat(70_000), choices: ["yes", "no"], right: 0, why: "" };
  return newPaper([question, { ...question, kind: "b", text: "?" }], false);
}

test("a visitor who never joins is never asked, and gets no new key", () => {
  noteLesson(1, { done: true });
  newTab();
  assert.deepEqual([isChosen(), Object.keys(localStorage)], [true, ["tabraft.learn"]]);
});

test("a browser asks who is there although it knows only one person, in each new tab but not after a reload", () => {
  join("Ann");
  reload();
  assert.equal(isChosen(), true);
  newTab();
  assert.equal(isChosen(), false);
  for (const invitation of [undefined, monday]) assert.deepEqual(visit(invitation, { who: "" }), ["who"]);
});

test("the only user of a device is asked only whether to switch classes, and keeps her name and her work", () => {
  join("Uma");
  noteLesson(1, { done: true });
  visit(undefined, { who: "", isSole: true });
  newTab();
  assert.deepEqual(
    [isChosen(), visit(monday), visit(tuesday, { joins: false }), classOf()],
    [true, [], ["class"], code],
  );
  assert.deepEqual(visit(tuesday, { joins: true }), ["class"]);
  const { name, membership } = memberOf(codeOf(tuesday.teacher));
  assert.deepEqual([name, membership!.unnamed, progress().lessons], ["Uma", false, [1]]);
  leaveClass("");
  newTab();
  assert.deepEqual([isChosen(), classOf(), progress().lessons, visit(monday)], [true, "", [1], []]);
});

test("a student comes back to her row and her check marks, also after she has left the class", () => {
  join("Ann");
  const { secret } = memberOf(code).membership!;
  noteLesson(1, { done: true, guess: 2 });
  leaveClass(pagePerson());
  reload();
  assert.deepEqual([pagePerson(), progress().lessons], [guestId(), []]);
  join("Bob");
  assert.deepEqual([progress().lessons, progress().guesses], [[], {}]);
  visit(monday, { who: idOf("Ann") });
  assert.deepEqual([memberOf(code).membership!.secret, progress().lessons], [secret, [1]]);
});

const traces: Record<string, () => void> = {
  "a lesson": () => noteLesson(1, { done: true }),
  "a guess": () => noteLesson(1, { guess: 0 }),
  "code that was never checked": noteCode,
  "a gap": () => noteLab({ gaps: [1] }),
};
for (const [what, work] of Object.entries(traces)) {
  test(`${what} of a guest goes only to a newcomer who claims it`, () => {
    work();
    assert.deepEqual(visit(monday, asGuest()), ["work"]);
    assert.deepEqual(people(), []);
    visit(monday, { claims: false });
    assert.notEqual(pagePerson(), "");
    assert.deepEqual(visit(monday, { who: newcomer }, { claims: true }), ["who", "work"]);
    assert.deepEqual([pagePerson(), guestId()], ["", "guest1"]);
  });
}

test("a link from another device selects the person with that key, and replaces nobody's row", () => {
  join("Ann");
  const own = { ...monday, secret: readKey(memberOf(code).membership!.secret) };
  join("Bob", { isSole: true });
  const zed = { ...monday, secret: keysOf().secretKey };
  assert.deepEqual([visit(zed), people().length], [[], 3]);
  assert.deepEqual(readKey(memberOf(code).membership!.secret), zed.secret);
  assert.deepEqual([visit(own), memberOf(code).name], [[], "Ann"]);
  newTab();
  assert.equal(isChosen(), false);
});

test("a code that anybody has used in this browser needs no teacher", () => {
  noteCode();
  visit(monday, { claims: false });
  assert.deepEqual([knownTeacher(code), knownTeacher("BBBBBBBB")], [monday.teacher, undefined]);
});

test("joining by the link again follows the teacher's command again, and a bookmark does not", () => {
  join("Ann");
  const go = { protocol, said: { go: [Date.now(), "gap 1"] }, at: Date.now(), got: "" };
  const destinations = [undefined, undefined, monday].map((invitation) => {
    visit(invitation, { who: "" });
    const member = memberOf(code);
    member.receive(go);
    return member.takeCommand();
  });
  assert.deepEqual(destinations, ["gap 1", undefined, "gap 1"]);
});

test("a student's tab that learns late of her name and number does not undo them", () => {
  visit(monday);
  const late = reload();
  browser.makeLate(late);
  reload();
  memberOf(code).rename("Ann");
  memberOf(code).setFact("number", "42");
  enter(late);
  assert.ok(memberOf(code).recordProgress({ "lesson 2": "done" }));
  reload();
  const { name, number, membership } = memberOf(code);
  assert.deepEqual([name, number, membership!.unnamed], ["Ann", "42", false]);
});

test("each class keeps its own paper", async () => {
  join("Uma");
  answer(await storePaper(largePaper()), 0, 1);
  visit(tuesday, { who: "" }, { joins: true });
  assert.equal(await loadPaper(), undefined);
  await storePaper(largePaper());
  visit(monday, { who: "" }, { joins: true });
  assert.deepEqual((await loadPaper())!.given, [1, null]);
});

test("fifty people with large work lose nothing, and a storage that is full all the same is reported", async () => {
  const names = Array.from({ length: 50 }, (_, n) => `Student ${n}`);
  for (const name of names) {
    join(name);
    await storeCode(`// ${name}\n`.padEnd(150_000, "\n"));
    answer(await storePaper(largePaper()), 0, 1);
    noteLesson(1, { done: true });
  }
  for (const name of names) {
    visit(undefined, { who: idOf(name) });
    assert.ok((await savedFileOf(pagePerson())).includes(`// ${name}\n`));
    assert.deepEqual([(await loadPaper())!.given, progress().lessons], [[1, null], [1]]);
  }
  let reports = 0;
  window.addEventListener(storageFull, () => reports++);
  noteLesson(2, { story: "x".repeat(5 << 20) });
  assert.equal(reports, 1);
  noteLesson(2, { story: undefined });
});

for (const name of ["Ann", "Bob"]) {
  test(`nothing of ${name} is left after the removal, also of what an open tab stores again`, async () => {
    const everything = async () => [Object.keys(localStorage), (await indexedDB.databases()).map((one) => one.name)];
    for (const one of ["Ann", "Bob"]) {
      join(one);
      await storeCode(`// by ${one}\n`);
      await storePaper(largePaper());
      noteLesson(1, { done: true });
    }
    const [id, other] = [idOf(name), idOf(name === "Ann" ? "Bob" : "Ann")];
    visit(undefined, { who: id });
    const open = reload();
    newTab();
    assert.ok(removePerson(id));
    enter(open);
    await storeCode(`// by ${name}\n`);
    noteLesson(2, { done: true });
    newTab();
    deleteRemovedData();
    assert.deepEqual([await savedFileOf(id), progress(id).lessons, membershipOf(code, id)], ["", [], undefined]);
    assert.ok(!JSON.stringify([localStorage, await everything()]).includes(name));
    assert.deepEqual([people().map((one) => one.id), progress(other).lessons], [[other], [1]]);
    assert.match(await savedFileOf(other), /by/);
    join("Cy");
    assert.notEqual(pagePerson(), id);
  });
}

test("a classmate's code is never saved as a student's work in place of her own", async () => {
  join("Ann");
  await storeCode("// by Bob\n", { outside: { at: 1, own: { "": 5 } } });
  await assert.rejects(savedFileOf(pagePerson()), /Back to my code/);
});

test("a person can be removed from a storage that is full to the last character", () => {
  join("Ann");
  for (let length = 1 << 22; length >= 1;) {
    try {
      localStorage.setItem("filler", (localStorage.getItem("filler") ?? "") + "x".repeat(length));
    } catch {
      length >>= 1;
    }
  }
  assert.ok(removePerson(""));
  assert.deepEqual([reload().localStorage.getItem("tabraft.person"), people()], [guestId(), []]);
});
