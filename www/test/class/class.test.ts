import assert from "node:assert/strict";
import { test } from "node:test";

import { toLink } from "../../src/ui/bytes";
import {
  countVotes,
  projectorMistakes,
  mistakeText,
  mistakes,
  nameOnBoard,
  studentsOf,
} from "../../src/class/model/board";
import { progressCsv } from "../../src/class/teacher/export";
import { merge, put, readFacts } from "../../src/class/model/facts";
import { codeOfClass, newClass, readClass, writeClass } from "../../src/class/teacher/storage";
import { Member, newMembership, studentKeys, type MembershipStorage } from "../../src/class/model/member";
import { generatedName, normalizeName } from "../../src/class/model/names";
import { readQuestion } from "../../src/class/model/question";
import { Roster } from "../../src/class/model/roster";
import { rowOf } from "../../src/class/model/stored-class";
import { quizzesOf } from "../../src/class/model/marks";
import {
  codeOf,
  formatCode,
  idOf,
  keysOf,
  Cipher,
  readCode,
  readKey,
  splitSender,
  withSender,
} from "../../src/class/net/crypto";
import type { Facts } from "../../src/membership/state";

const minute = 60_000,
  noon = 1.8e12;
const ann = "00000000000000aa",
  bob = "00000000000000bb",
  cleo = "00000000000000cc";
const page = (id: string, incarnation = "1") => ({ id, incarnation });

/** Returns the storage of a browser that has just joined a class. */
function storageOf(id: string): MembershipStorage {
  let kept = newMembership("k", "s", id);
  return { read: () => kept, write: (next) => (kept = next), writeEntered: () => undefined };
}

/** Returns facts whose timestamps are given in minutes after noon. */
const factsAt = (values: Record<string, [minutes: number, word: string]>): Facts =>
  Object.fromEntries(Object.entries(values).map(([key, [minutes, value]]) => [key, [noon + minutes * minute, value]]));

function classOf(people: Record<string, Facts>): Roster {
  const roster = new Roster({ secret: "", said: {}, people: {} });
  for (const [id, facts] of Object.entries(people)) roster.receive(page(id), { told: facts }, noon);
  return roster;
}

test("merging facts is commutative and idempotent", () => {
  const one = factsAt({ name: [1, "Ann"], place: [5, "gap 1"], "lesson 1": [2, "done"] }),
    other = factsAt({ name: [3, "Bob"], place: [4, "gap 2"] }),
    same = factsAt({ name: [3, "Eve"] });
  const all = merge(merge(one, other), same);
  assert.deepEqual(all, factsAt({ name: [3, "Eve"], place: [5, "gap 1"], "lesson 1": [2, "done"] }));
  assert.deepEqual(merge(merge(same, one), other), all);
  assert.equal(merge(all, one), all);
  const again = put(all, "name", "Ann", noon); // noon is earlier than the stored timestamp
  assert.equal(merge(all, again)["name"]?.[1], "Ann");
});

test("untrusted facts are validated and limited", () => {
  const given = {
    name: [5, "Ann"],
    "lesson 1": [5, 7],
    "lesson 2": [9e15, "done"],
    "lesson 3": [1.5, "done"],
    "gap 1": "done",
    ".out": [1, ""],
    __proto__x: [1, ""],
    place: [1, "x".repeat(9999)],
  };
  assert.deepEqual(readFacts(given, studentKeys), { name: [5, "Ann"] });
  for (const invalid of [null, 7, "x", [[1, 2]]]) assert.deepEqual(readFacts(invalid, studentKeys), {});
  const roster = classOf({});
  assert.equal(roster.receive(page(ann), undefined, noon), undefined);
  for (let n = 0; n < 9; n++)
    roster.receive(
      page(ann),
      { told: Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`test T${n}x${i}`, [5, "done"]])) },
      noon,
    );
  assert.ok(Object.keys(roster.people[ann]!).filter((key) => studentKeys.test(key)).length <= 200);
});

test("only the teacher and the student can decrypt their messages", () => {
  const teacher = keysOf(),
    student = keysOf(),
    other = keysOf();
  const encrypted = withSender(
      student.publicKey,
      new Cipher(student.secretKey, teacher.publicKey).encrypt({ told: "é" }),
    ),
    { publicKey, ciphertext } = splitSender(encrypted);
  assert.equal(idOf(publicKey), idOf(student.publicKey));
  assert.deepEqual(new Cipher(teacher.secretKey, publicKey).decrypt(ciphertext), { told: "é" });
  assert.equal(new Cipher(other.secretKey, publicKey).decrypt(ciphertext), undefined);
  assert.equal(new Cipher(teacher.secretKey, other.publicKey).decrypt(ciphertext), undefined);
  ciphertext[30]! ^= 1;
  assert.equal(new Cipher(teacher.secretKey, publicKey).decrypt(ciphertext), undefined);
  assert.equal(new Cipher(teacher.secretKey, publicKey).decrypt(new Uint8Array(3)), undefined);
});

test("class codes ignore case and punctuation, and malformed codes and keys are rejected", () => {
  const { publicKey } = keysOf(),
    code = codeOf(publicKey);
  assert.equal(readCode(` ${formatCode(code).toLowerCase()}. `), code);
  assert.equal(readCode(`${code.slice(0, 3)}-${code.slice(3)}`), code);
  for (const wrong of ["", code.slice(1), `${code}B`, "ABCDEFGH"]) assert.equal(readCode(wrong), undefined);
  assert.deepEqual(readKey(toLink(publicKey)), publicKey);
  for (const damaged of [
    undefined,
    "",
    toLink(publicKey).slice(1),
    `${toLink(publicKey)}A`,
    toLink(publicKey).replace(/.$/, "B"),
  ])
    assert.equal(readKey(damaged), undefined);
});

test("names are normalized, and no real one is refused or replaced", () => {
  assert.equal(normalizeName("  Ann\u202e\n  Lee "), "Ann Lee");
  assert.equal(normalizeName("😀".repeat(999)), "😀".repeat(100));
  const storage = storageOf(ann),
    member = new Member(storage, () => noon);
  assert.equal(member.name, generatedName(ann));
  assert.notEqual(member.rename(" \u200c "), "");
  assert.equal(member.membership?.unnamed, true);
  assert.equal(member.rename(" Zoë "), "");
  assert.deepEqual([member.name, member.membership?.unnamed], ["Zoë", false]);
  for (const name of ["Ana Salopek", "Dick Hancock", "Harshita", "Pornthip", "李小龙", "علی\u200cرضا", "ශ්\u200dරියානි"]) {
    assert.deepEqual([member.rename(name), member.name], ["", name]);
    assert.equal(studentsOf(classOf({ [ann]: factsAt({ name: [0, name] }) }), new Set(), noon)[0]!.name, name);
  }
});

test("only one tab follows each navigation command of the teacher", () => {
  const roster = classOf({}),
    storage = storageOf(ann);
  const tab = new Member(storage, () => noon),
    other = new Member(storage, () => noon);
  const sync = (at = noon) => {
    for (const one of [tab, other]) one.receive(roster.receive(page(ann), one.message(), at));
  };
  sync();
  assert.equal(tab.takeCommand(), undefined);
  roster.broadcast("go", "lesson 3", noon);
  sync();
  assert.deepEqual([tab.takeCommand(), other.takeCommand(), tab.takeCommand()], ["lesson 3", undefined, undefined]);
  roster.broadcast("go", "lesson 3", noon);
  sync();
  assert.equal(other.takeCommand(), "lesson 3");
  const late = new Member(storageOf(bob), () => noon + 61 * minute);
  late.receive(roster.messageFor(bob, noon + 61 * minute));
  assert.equal(late.takeCommand(), undefined); // the command has expired
});

test("the disclosure plan still applies while the teacher is offline", () => {
  const roster = classOf({}),
    storage = storageOf(ann),
    plan = `[{"step":"result"}]`;
  roster.broadcast("tells", plan, noon);
  const member = new Member(storage, () => noon);
  member.receive(roster.receive(page(ann), member.message(), noon));
  assert.equal(new Member(storage, () => noon).membership?.tells, plan);
  roster.broadcast("tells", "", noon + minute);
  member.receive(roster.receive(page(ann), member.message(), noon + minute));
  assert.equal(member.membership?.tells, "");
});

test("students see the answer that the teacher shows", () => {
  const roster = classOf({}),
    member = new Member(storageOf(ann), () => noon);
  const question = { lesson: 3, about: "", text: "Who?", choices: ["a", "b"], right: 1, why: "Since." };
  roster.broadcast("answer", JSON.stringify(question), noon);
  member.receive(roster.receive(page(ann), member.message(), noon));
  assert.deepEqual(readQuestion(member.said["answer"]![1]), question);
  assert.equal(readQuestion('{"lesson":3}'), undefined);
});

test("servers in the class's cluster get the students' names from the board", () => {
  const named = (name: string) => factsAt({ name: [1, name] });
  const roster = classOf({ [ann]: named("Ann"), [bob]: named("Ann"), [cleo]: named(" ") });
  assert.deepEqual(
    [ann, bob, cleo].map((id) => nameOnBoard(roster, id)),
    ["Ann", "Ann 2", generatedName(cleo)],
  );
  const member = new Member(storageOf(bob), () => noon);
  roster.broadcast("go", "room room=amber-otter-42&key=k", noon);
  member.receive({ ...roster.receive(page(bob), member.message(), noon), called: "Ann 2" });
  assert.ok(member.takeCommand());
  assert.deepEqual([member.membership?.room, member.boardName], ["amber-otter-42", "Ann 2"]);
  roster.broadcast("go", "lesson 3", noon);
  member.receive(roster.messageFor(bob, noon)); // this message has no name
  assert.ok(member.takeCommand());
  assert.deepEqual([member.membership?.room, member.boardName], ["", "Ann 2"]);
});

test("a student's second device receives the name and the progress", () => {
  const roster = classOf({ [ann]: factsAt({ name: [1, "Ann"], "lesson 1": [1, "done"] }) });
  const storage = storageOf(ann),
    phone = new Member(storage, () => noon);
  phone.receive(roster.receive(page(ann, "2"), phone.message(), noon));
  assert.deepEqual([phone.name, phone.membership!.facts["lesson 1"]?.[1]], ["Ann", "done"]);
  assert.equal(phone.recordProgress({ place: "lesson 2" }), true);
  assert.equal(phone.recordProgress({ place: "lesson 2" }), false);
});

test("the teacher can merge, rename and remove students", () => {
  const roster = classOf({
    [ann]: factsAt({ name: [1, "Ann"], "lesson 1": [1, "done"] }),
    [bob]: factsAt({ name: [2, "Bob"], "lesson 2": [1, "done"] }),
    [cleo]: factsAt({ name: [1, "Bob"] }),
  });
  const rows = () => studentsOf(roster, roster.present, noon).map(({ name, lessons }) => `${name} ${lessons.join()}`);
  assert.deepEqual(rows(), ["Ann 1", "Bob 2", "Bob 2 "]);
  roster.mergeRows(ann, bob, noon);
  roster.mergeRows(bob, ann, noon);
  assert.deepEqual(rows(), ["Bob 1,2", "Bob 2 "]);
  assert.deepEqual(Object.keys(roster.messageFor(ann, noon, {}).you!).sort(), ["lesson 1", "name"]);
  roster.rename(cleo, "Cleo", noon);
  roster.remove(bob, true, noon);
  assert.deepEqual(rows(), ["Cleo "]);
  assert.deepEqual([roster.messageFor(ann, noon).out, roster.messageFor(cleo, noon).out], [true, undefined]);
  roster.remove(bob, false, noon);
  assert.deepEqual(rows(), ["Bob 1,2", "Cleo "]);
  assert.equal(rowOf({ a: factsAt({ ".same": [1, "b"] }), b: factsAt({ ".same": [1, "a"] }) }, "b"), "a");
});

test("at most two laptops preload the lab at a time", () => {
  const laptop = factsAt({ laptop: [1, "yes"] }),
    roster = classOf({ [ann]: laptop, [bob]: laptop, [cleo]: laptop, dd: {} });
  assert.deepEqual(roster.nextToLoad(noon), []); // the laptops are still loading the lessons
  assert.deepEqual(roster.nextToLoad(noon + minute), [ann, bob]);
  assert.deepEqual(roster.nextToLoad(noon + minute), []);
  assert.deepEqual([roster.messageFor(ann, noon).load, roster.messageFor(cleo, noon).load], [true, undefined]);
  roster.receive(page(ann), { told: factsAt({ lab: [2, "ready"] }) }, noon);
  assert.deepEqual(roster.nextToLoad(noon + minute), [cleo]);
});

test("students count as here while they reconnect to the teacher's page, but not a week later", () => {
  const roster = classOf({ [ann]: factsAt({ name: [0, "Ann"] }) });
  roster.lost(noon);
  const isHere = (opened: number) => studentsOf(roster, roster.present, noon + 20 * minute, opened)[0]!.here;
  assert.deepEqual([isHere(noon), isHere(noon + 20 * minute)], [false, true]);
  const nextWeek = noon + 7 * 24 * 60 * minute;
  assert.equal(studentsOf(roster, roster.present, nextWeek, nextWeek)[0]!.here, false);
});

test("the projector shows votes and common mistakes, but no names", () => {
  const at = (place: string, more: Record<string, [number, string]> = {}) =>
      factsAt({ name: [0, "Secret"], place: [1, place], ...more }),
    done: [number, string] = [1, "done"];
  const roster = classOf({
    [ann]: at("lesson 2", {
      "lesson 1": done,
      "broken double-vote": done,
      "broken alone": done,
      "guess 2": [1, "0"],
      "gap 1": done,
    }),
    [bob]: at("lesson 2", {
      "lesson 1": done,
      "lesson 2": done,
      "broken double-vote": done,
      "broken insult": done,
      "guess 2": [1, "2"],
    }),
    [cleo]: at("lesson 1", { "guess 2": [1, "2"] }),
  });
  const people = studentsOf(roster, roster.present, noon);
  const all = mistakes(people, {
    "double-vote": "A server votes for at most one candidate in a term: only a new term clears votedFor.",
    alone: "Only one.",
  });
  assert.deepEqual(all.map(mistakeText), [
    "2 students: “A server votes for at most one candidate in a term”",
    "1 student: “Only one”",
  ]);
  assert.equal(projectorMistakes(all).length, 1); // showing a mistake that only one student made could identify them
  assert.deepEqual(countVotes(people, 2, 3), [1, 0, 2]);
});

test("a class file round-trips, and other files are rejected", async () => {
  const roster = classOf({ [ann]: factsAt({ name: [0, "Ann"], "lesson 1": [1, "done"] }) }),
    kept = { ...newClass(), people: roster.people };
  roster.remove(ann, true, noon);
  assert.deepEqual(readClass(await new Blob([`\ufeff${writeClass(kept)}\r\n`]).text()), kept);
  assert.equal(codeOfClass(readClass(writeClass(kept))), codeOfClass(kept));
  const strange = readClass(
    writeClass({ ...kept, people: { nobody: {}, [bob]: { ...roster.people[ann], "x y": [1, "z"] } } }),
  );
  assert.deepEqual([Object.keys(strange.people), strange.people[bob]!["x y"]], [[bob], undefined]);
  for (const [text, why] of [
    ["", "damaged"],
    ["null", "not a class file"],
    ["{}", "not a class file"],
    [writeClass({ ...kept, secret: "x" }), "not a class file"],
    [writeClass(kept).replace('"version":1', '"version":2'), "newer version"],
  ] as const) {
    assert.throws(() => readClass(text), new RegExp(why), text);
  }
});

/** Returns a student's result for a quiz that started some minutes after noon. */
const quizResult = (minutes: number, right: boolean) =>
  factsAt({
    exam: [minutes + 1, JSON.stringify({ test: String(noon + minutes * minute), done: true, right: { votes: right } })],
  });
const startQuiz = (roster: Roster, minutes: number) => {
  const at = noon + minutes * minute;
  roster.broadcast("exam", JSON.stringify({ at, ends: at + minute }), at);
};
/** Returns the marks in each row of the CSV export. */
const quizCells = (roster: Roster) =>
  progressCsv(studentsOf(roster, roster.present, noon), [], quizzesOf(roster))
    .trim()
    .split("\r\n")
    .slice(1)
    .map((row) =>
      row
        .replaceAll('"', "")
        .split(",")
        .slice(7, 7 + 2 * quizzesOf(roster).length)
        .join(),
    );

test("each quiz keeps its own results, which survive saving to a file", () => {
  const roster = classOf({ [ann]: factsAt({ name: [0, "Ann"] }), [bob]: factsAt({ name: [0, "Bob"] }) });
  // Cleo's result is from another class.
  roster.receive(page(cleo), { told: { ...factsAt({ name: [0, "Cleo"] }), ...quizResult(5, true) } }, noon);
  startQuiz(roster, 10);
  for (const id of [ann, bob]) roster.receive(page(id), { told: quizResult(10, true) }, noon);
  startQuiz(roster, 20);
  roster.receive(page(ann), { told: quizResult(20, false) }, noon);
  const want = ["1,1,0,1", "1,1,,", ",,,"];
  assert.deepEqual(quizCells(roster), want);
  assert.deepEqual(quizCells(new Roster(readClass(writeClass({ ...roster.stored, secret: newClass().secret })))), want);
});

test("a saved result keeps its score if it has a kind of question that is no longer asked", () => {
  const right = { "two leaders": true, "line that sends": true, "heartbeat interval": false };
  const roster = classOf({ [ann]: factsAt({ name: [0, "Ann"] }) });
  startQuiz(roster, 0);
  const exam = JSON.stringify({ test: String(noon), done: true, right });
  roster.receive(page(ann), { told: factsAt({ exam: [1, exam] }) }, noon);
  const saved = writeClass({ ...roster.stored, secret: newClass().secret });
  assert.deepEqual(quizCells(new Roster(readClass(saved))), ["2,3"]);
});

test("a class stored by an earlier version keeps its quiz results", () => {
  const roster = new Roster({
    secret: "",
    said: factsAt({ exam: [20, JSON.stringify({ at: noon + 20 * minute, ends: noon + 21 * minute })] }),
    people: {
      [ann]: { ...factsAt({ name: [0, "Ann"] }), ...quizResult(20, false) },
      [bob]: { ...factsAt({ name: [0, "Bob"] }), ...quizResult(10, true) },
    },
  });
  startQuiz(roster, 30);
  for (const id of [ann, bob]) roster.receive(page(id), { told: quizResult(30, true) }, noon);
  assert.deepEqual(quizCells(roster), [",,0,1,1,1", "1,1,,,1,1"]);
});
