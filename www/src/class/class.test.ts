import assert from "node:assert/strict";
import { test } from "node:test";

import { toLink } from "../ui/bytes";
import type { Lesson } from "../learn/stage";
import {
  countVotes,
  projectorMistakes,
  commonLesson,
  headline,
  preloadText,
  progressCsv,
  mistakeText,
  mistakes,
  nameOnBoard,
  studentsOf,
  statusText,
  totals,
} from "./board";
import type { Classroom } from "./classroom";
import { merge, put, readFacts, getValue, type Facts } from "./facts";
import { codeOfClass, newClass, readClass, writeClass } from "./storage";
import { Activities } from "./activities";
import { inClassCluster, Member, newMembership, studentKeys, type MembershipStorage } from "./member";
import { isRude, generatedName, normalizeName } from "./names";
import { readQuestion } from "./question";
import { maxStudents, Roster, rowOf } from "./roster";
import { quizzesOf } from "./results";
import { codeOf, formatCode, idOf, keysOf, Cipher, readCode, readKey, splitSender, withSender } from "./crypto";

const minute = 60_000,
  noon = 1.8e12;
const ann = "00000000000000aa",
  bob = "00000000000000bb",
  cleo = "00000000000000cc";
const page = (id: string, incarnation = "1") => ({ id, incarnation });

/** The storage of a browser that has just joined. */
function shelfOf(id: string): MembershipStorage {
  let text = JSON.stringify(newMembership("k", "s", id));
  return {
    read: () => text,
    write: (next) => {
      text = next;
    },
  };
}

/** Facts that were told some minutes after noon. */
const told = (words: Record<string, [minutes: number, word: string]>): Facts =>
  Object.fromEntries(
    Object.entries(words).map(([subject, [minutes, word]]) => [subject, [noon + minutes * minute, word]]),
  );

function classOf(people: Record<string, Facts>): Roster {
  const register = new Roster({ secret: "", said: {}, people: {} });
  for (const [id, facts] of Object.entries(people)) register.receive(page(id), { told: facts }, noon);
  return register;
}

test("facts merge in any order, and again", () => {
  const one = told({ name: [1, "Ann"], place: [5, "gap 1"], "lesson 1": [2, "done"] }),
    other = told({ name: [3, "Bob"], place: [4, "gap 2"] }),
    same = told({ name: [3, "Eve"] });
  const all = merge(merge(one, other), same);
  assert.deepEqual(all, told({ name: [3, "Eve"], place: [5, "gap 1"], "lesson 1": [2, "done"] }));
  assert.deepEqual(merge(merge(same, one), other), all);
  assert.equal(merge(all, one), all);
  const again = put(all, "name", "Ann", noon); // this clock is behind
  assert.equal(merge(all, again)["name"]?.[1], "Ann");
});

test("facts of strangers are checked", () => {
  const given = {
    name: [5, "Ann"],
    "lesson 1": [5, 7],
    "lesson 2": [99, "done"],
    "lesson 3": [1.5, "done"],
    "gap 1": "done",
    ".out": [1, ""],
    __proto__x: [1, ""],
    place: [1, "x".repeat(9999)],
  };
  assert.deepEqual(readFacts(given, studentKeys, 50), { name: [5, "Ann"] });
  for (const nonsense of [null, 7, "x", [[1, 2]]]) assert.deepEqual(readFacts(nonsense, studentKeys, 50), {});
  const register = classOf({});
  assert.equal(register.receive(page(ann), undefined, noon), undefined);
  for (let n = 0; n < 9; n++)
    register.receive(
      page(ann),
      { told: Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`test T${n}x${i}`, [5, "done"]])) },
      noon,
    );
  assert.ok(Object.keys(register.people[ann]!).length <= 200);
});

test("only teacher and student can open a letter", () => {
  const teacher = keysOf(),
    student = keysOf(),
    other = keysOf();
  const sealed = withSender(student.publicKey, new Cipher(student.secretKey, teacher.publicKey).encrypt({ told: "é" })),
    { publicKey, ciphertext: letter } = splitSender(sealed);
  assert.equal(idOf(publicKey), idOf(student.publicKey));
  assert.deepEqual(new Cipher(teacher.secretKey, publicKey).decrypt(letter), { told: "é" });
  assert.equal(new Cipher(other.secretKey, publicKey).decrypt(letter), undefined);
  assert.equal(new Cipher(teacher.secretKey, other.publicKey).decrypt(letter), undefined);
  letter[30]! ^= 1;
  assert.equal(new Cipher(teacher.secretKey, publicKey).decrypt(letter), undefined);
  assert.equal(new Cipher(teacher.secretKey, publicKey).decrypt(new Uint8Array(3)), undefined);
});

test("a code is read as people type it", () => {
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

test("names are tidy, and rude ones are refused", () => {
  assert.equal(normalizeName("  Ann\u202e\n  Lee "), "Ann Lee");
  assert.equal(normalizeName("😀".repeat(99)), "😀".repeat(30));
  for (const rude of ["fuck", "Mr. F.u-c k", "ﬀuuuck you", "sh1t", "Sh!t head", "Arschloch", "puta"])
    assert.ok(isRude(rude), rude);
  for (const fine of [
    "Harshita",
    "Dick Hancock",
    "Scunthorpe",
    "Pornthip",
    "Essex",
    "Cassandra",
    "李小龙",
    "Zoë",
    "Nigerian",
    "Bashir",
  ])
    assert.ok(!isRude(fine), fine);
  for (let n = 0; n < 960; n++) assert.ok(!isRude(generatedName(ann, n)));
  const shelf = shelfOf(ann),
    member = new Member(shelf, () => noon);
  assert.equal(member.name, generatedName(ann));
  assert.notEqual(member.rename("fuck"), "");
  assert.equal(member.rename(" Zoë "), "");
  assert.equal(member.name, "Zoë");
  assert.equal(
    studentsOf(classOf({ [ann]: told({ name: [0, "sh1t"] }) }), new Set(), noon)[0]!.name,
    generatedName(ann),
  );
});

test("an order of the teacher is followed once", () => {
  const register = classOf({}),
    shelf = shelfOf(ann);
  const tab = new Member(shelf, () => noon),
    other = new Member(shelf, () => noon);
  const hear = (at = noon) => {
    for (const one of [tab, other]) one.receive(register.receive(page(ann), one.message(), at));
  };
  hear();
  assert.equal(tab.takeCommand(), undefined);
  register.broadcast("go", "lesson 3", noon);
  hear();
  assert.deepEqual([tab.takeCommand(), other.takeCommand(), tab.takeCommand()], ["lesson 3", undefined, undefined]);
  register.broadcast("go", "lesson 3", noon);
  hear();
  assert.equal(other.takeCommand(), "lesson 3");
  const late = new Member(shelfOf(bob), () => noon + 61 * minute);
  late.receive(register.messageFor(bob, noon + 61 * minute));
  assert.equal(late.takeCommand(), undefined); // that was last week
});

test("what the lab tells also counts while the teacher is away", () => {
  const register = classOf({}),
    shelf = shelfOf(ann),
    plan = `[{"step":"result"}]`;
  register.broadcast("tells", plan, noon);
  const member = new Member(shelf, () => noon);
  member.receive(register.receive(page(ann), member.message(), noon));
  assert.equal(new Member(shelf, () => noon).membership?.tells, plan);
  register.broadcast("tells", "", noon + minute);
  member.receive(register.receive(page(ann), member.message(), noon + minute));
  assert.equal(member.membership?.tells, "");
});

test("students see the answer that the teacher shows", () => {
  const register = classOf({}),
    member = new Member(shelfOf(ann), () => noon);
  const question = { lesson: 3, about: "", text: "Who?", choices: ["a", "b"], right: 1, why: "Since." };
  register.broadcast("answer", JSON.stringify(question), noon);
  member.receive(register.receive(page(ann), member.message(), noon));
  assert.deepEqual(readQuestion(member.said["answer"]![1]), question);
  assert.equal(readQuestion('{"lesson":3}'), undefined);
});

test("in one Raft people have the names of the board", () => {
  const named = (name: string) => told({ name: [1, name] });
  const register = classOf({ [ann]: named("Ann"), [bob]: named("Ann"), [cleo]: named("sh1t") });
  assert.deepEqual(
    [ann, bob, cleo].map((id) => nameOnBoard(register, id)),
    ["Ann", "Ann 2", generatedName(cleo)],
  );
  const member = new Member(shelfOf(bob), () => noon);
  register.broadcast("go", "room room=amber-otter-42&key=k", noon);
  member.receive({ ...register.receive(page(bob), member.message(), noon), called: "Ann 2" });
  assert.ok(member.takeCommand());
  assert.deepEqual([member.membership?.room, member.boardName], ["amber-otter-42", "Ann 2"]);
  register.broadcast("go", "lesson 3", noon);
  member.receive(register.messageFor(bob, noon)); // an older teacher's page says no name
  assert.ok(member.takeCommand());
  assert.deepEqual([member.membership?.room, member.boardName], ["", "Ann 2"]);
});

test("nobody is stuck in one Raft", () => {
  const register = classOf({ [ann]: told({ name: [0, "Ann"], place: [1, inClassCluster] }) });
  const now = noon + 20 * minute,
    [person] = studentsOf(register, register.present, now);
  assert.equal(headline([person!], now), "1 student here. Nobody is stuck.");
  assert.equal(statusText(person!, now, [1]), "class cluster");
});

test("another device gets the name and the dots", () => {
  const register = classOf({ [ann]: told({ name: [1, "Ann"], "lesson 1": [1, "done"] }) });
  const shelf = shelfOf(ann),
    phone = new Member(shelf, () => noon);
  phone.receive(register.receive(page(ann, "2"), phone.message(), noon));
  assert.deepEqual([phone.name, phone.membership!.facts["lesson 1"]?.[1]], ["Ann", "done"]);
  assert.equal(phone.recordProgress({ place: "lesson 2" }), true);
  assert.equal(phone.recordProgress({ place: "lesson 2" }), false);
});

test("the teacher merges, renames and removes", () => {
  const register = classOf({
    [ann]: told({ name: [1, "Ann"], "lesson 1": [1, "done"] }),
    [bob]: told({ name: [2, "Bob"], "lesson 2": [1, "done"] }),
    [cleo]: told({ name: [1, "Bob"] }),
  });
  const rows = () =>
    studentsOf(register, register.present, noon).map(({ name, lessons }) => `${name} ${lessons.join()}`);
  assert.deepEqual(rows(), ["Ann 1", "Bob 2", "Bob 2 "]);
  register.mergeRows(ann, bob, noon);
  register.mergeRows(bob, ann, noon);
  assert.deepEqual(rows(), ["Bob 1,2", "Bob 2 "]);
  assert.deepEqual(Object.keys(register.messageFor(ann, noon, {}).you!).sort(), ["lesson 1", "lesson 2", "name"]);
  register.rename(cleo, "Cleo", noon);
  register.remove(bob, true, noon);
  assert.deepEqual(rows(), ["Cleo "]);
  assert.deepEqual([register.messageFor(ann, noon).out, register.messageFor(cleo, noon).out], [true, undefined]);
  register.remove(bob, false, noon);
  assert.deepEqual(rows(), ["Bob 1,2", "Cleo "]);
  assert.equal(rowOf({ a: told({ ".same": [1, "b"] }), b: told({ ".same": [1, "a"] }) }, "b"), "a");
});

test("a full class has a place for somebody who is really there", () => {
  const id = (n: number) => `f${n.toString(16).padStart(15, "0")}`,
    register = classOf({});
  for (let n = 1; n <= maxStudents; n++)
    register.receive(page(id(n)), { told: told({ "lesson 1": [1, "done"] }) }, noon);
  assert.equal(register.receive(page(ann), { told: {} }, noon), undefined);
  register.left(page(id(8)), noon);
  assert.equal(register.receive(page(ann), { told: {} }, noon), undefined); // the eighth has done something
  register.remove(id(8), true, noon);
  assert.ok(register.receive(page(ann), { told: {} }, noon));
  assert.deepEqual([Object.keys(register.people).length, register.people[id(8)]], [maxStudents, undefined]);
});

test("two laptops at a time load the lab", () => {
  const laptop = told({ laptop: [1, "yes"] }),
    register = classOf({ [ann]: laptop, [bob]: laptop, [cleo]: laptop, dd: {} });
  assert.deepEqual(register.nextToLoad(noon), []); // they still load the lessons
  assert.deepEqual(register.nextToLoad(noon + minute), [ann, bob]);
  assert.deepEqual(register.nextToLoad(noon + minute), []);
  assert.deepEqual([register.messageFor(ann, noon).load, register.messageFor(cleo, noon).load], [true, undefined]);
  assert.equal(preloadText(studentsOf(register, register.present, noon)), "The lab is preloaded on 0 of 3 laptops.");
  register.receive(page(ann), { told: told({ lab: [2, "ready"] }) }, noon);
  assert.deepEqual(register.nextToLoad(noon + minute), [cleo]);
  register.left(page(cleo), noon);
  register.receive(page(bob), { told: told({ lab: [2, "ready"] }) }, noon);
  assert.equal(preloadText(studentsOf(register, register.present, noon + minute)), "The class is ready for the lab.");
});

test("the board says who is stuck, and who is away", () => {
  const register = classOf({
    [ann]: told({ name: [0, "Ann"], place: [1, "lesson 4"], "lesson 3": [1, "done"] }),
    [bob]: told({ name: [0, "Bob"], place: [7, "lesson 105"] }),
    [cleo]: told({ name: [0, "Cleo"], place: [1, "lesson 1"] }),
  });
  register.left(page(cleo), noon + 2 * minute);
  const at = (minutes: number) => {
    const now = noon + minutes * minute,
      people = studentsOf(register, register.present, now);
    return [headline(people, now), ...people.map((one) => statusText(one, now, [1, 2, 105, 4]))];
  };
  assert.deepEqual(at(2.1), ["3 students here. Nobody is stuck.", "lesson 4", "lesson 3", "lesson 1"]);
  assert.deepEqual(at(8), [
    "2 of 3 students here. Stuck: Ann.",
    "lesson 4, stuck for 7 min",
    "lesson 3",
    "away for 6 min",
  ]);
  register.lost(noon + 9 * minute);
  assert.equal(
    studentsOf(register, register.present, noon + 20 * minute, noon + 20 * minute).filter(({ here }) => here).length,
    3,
  ); // the teacher's page has just come back
});

test("the projector says sums and common mistakes, without names", () => {
  const at = (place: string, more: Record<string, [number, string]> = {}) =>
      told({ name: [0, "Secret"], place: [1, place], ...more }),
    done: [number, string] = [1, "done"];
  const register = classOf({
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
  const people = studentsOf(register, register.present, noon),
    lessons = ["A leader appears", "A write"].map((title, i) => ({ number: i + 1, title }));
  assert.equal(commonLesson(people), 2);
  assert.deepEqual(totals(people, lessons, 28), [
    { text: "finished lesson 1: A leader appears", done: 2, of: 3 },
    { text: "finished lesson 2: A write", done: 1, of: 3 },
    { text: "filled gap 1", done: 1, of: 3 },
  ]);
  const all = mistakes(people, {
    "double-vote": "A server votes for at most one candidate in a term: only a new term clears votedFor.",
    alone: "Only one.",
  });
  assert.deepEqual(all.map(mistakeText), [
    "2 students: “A server votes for at most one candidate in a term”",
    "1 student: “Only one”",
  ]);
  assert.equal(projectorMistakes(all).length, 1); // one person would know who is meant
  assert.deepEqual(countVotes(people, 2, 3), [1, 0, 2]);
});

test("the teacher asks a question, then shows the answer, then ends it", async () => {
  const register = classOf({ [ann]: told({ name: [0, "Ann"], "guess 3": [1, "1"] }) });
  const room = {
    people: studentsOf(register, register.present, noon),
    broadcastValue: (subject: string) => getValue(register.said, subject),
    broadcast: (subject: string, what: string) => register.broadcast(subject, what, noon),
  };
  const question = { text: "Who leads?", choices: ["S1", "S2"], right: 1, why: "It has the votes." };
  const lesson = (number: number) => Promise.resolve({ number, text: ["", "S2 asks."], question } as unknown as Lesson);
  const lead = new Activities(room as unknown as Classroom, Promise.resolve({ lesson }));
  const asked = {
    about: "S2 asks.",
    text: "Who leads?",
    choices: [
      { text: "S1", people: 0 },
      { text: "S2", people: 1 },
    ],
  };
  await lead.advancePoll(3);
  assert.deepEqual(lead.question, asked);
  await lead.advancePoll(9); // the class has gone on, and the answer is still that of its question
  assert.deepEqual(lead.question, { ...asked, about: "", right: 1, why: "It has the votes." });
  await lead.advancePoll(3);
  assert.equal(lead.question, undefined);
});

test("a class opens from its file, and nothing else does", () => {
  const register = classOf({ [ann]: told({ name: [0, "Ann"], "lesson 1": [1, "done"] }) }),
    kept = { ...newClass(), people: register.people };
  register.remove(ann, true, noon);
  assert.deepEqual(readClass(`\ufeff${writeClass(kept)}\r\n`), kept);
  assert.equal(codeOfClass(readClass(writeClass(kept))), codeOfClass(kept));
  const strange = readClass(
    writeClass({ ...kept, people: { nobody: {}, [bob]: { ...register.people[ann], "x y": [1, "z"] } } }),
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

test("a name is no formula in the table of marks", () => {
  const register = classOf({
    [ann]: told({
      name: [0, '=HYPERLINK("x")'],
      number: [0, " 00123 "],
      "lesson 1": [1, "done"],
      "lesson 12": [1, "done"],
      "test Backup2B": [1, "done"],
    }),
  });
  assert.equal(
    progressCsv(studentsOf(register, register.present, noon)).split("\r\n")[1],
    `"'=HYPERLINK(""x"")","2","0","1","1 12","","Backup2B","","","00123"`,
  );
});

/** What a student's page tells of a test that began some minutes after noon. */
const examOf = (minutes: number, right: boolean) =>
  told({
    exam: [minutes + 1, JSON.stringify({ test: String(noon + minutes * minute), done: true, right: { votes: right } })],
  });
const beginTest = (register: Roster, minutes: number) => {
  const at = noon + minutes * minute;
  register.broadcast("exam", JSON.stringify({ at, ends: at + minute }), at);
};
/** Returns the cells of the tests in each row of the table. */
const testCells = (register: Roster) =>
  progressCsv(studentsOf(register, register.present, noon), quizzesOf(register))
    .trim()
    .split("\r\n")
    .slice(1)
    .map((row) => row.replaceAll('"', "").split(",").slice(7, -1).join());

test("each test of a class keeps its own results, also in a file", () => {
  const register = classOf({ [ann]: told({ name: [0, "Ann"] }), [bob]: told({ name: [0, "Bob"] }) });
  register.receive(page(cleo), { told: { ...told({ name: [0, "Cleo"] }), ...examOf(5, true) } }, noon); // of another class
  beginTest(register, 10);
  for (const id of [ann, bob]) register.receive(page(id), { told: examOf(10, true) }, noon);
  beginTest(register, 20);
  register.receive(page(ann), { told: examOf(20, false) }, noon);
  const want = ["1,1,0,1", "1,1,,", ",,,"];
  assert.deepEqual(testCells(register), want);
  assert.deepEqual(
    testCells(new Roster(readClass(writeClass({ ...register.stored, secret: newClass().secret })))),
    want,
  );
});

test("a class of an earlier version keeps the results that it has", () => {
  const register = new Roster({
    secret: "",
    said: told({ exam: [20, JSON.stringify({ at: noon + 20 * minute, ends: noon + 21 * minute })] }),
    people: {
      [ann]: { ...told({ name: [0, "Ann"] }), ...examOf(20, false) },
      [bob]: { ...told({ name: [0, "Bob"] }), ...examOf(10, true) },
    },
  });
  beginTest(register, 30);
  for (const id of [ann, bob]) register.receive(page(id), { told: examOf(30, true) }, noon);
  assert.deepEqual(testCells(register), [",,0,1,1,1", "1,1,,,1,1"]);
});
