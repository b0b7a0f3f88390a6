import assert from "node:assert/strict";
import { test } from "node:test";

import type { Lesson } from "../../simulator/stage";
import { Activities } from "../teacher/activities";
import { preloadText, studentsOf } from "./board";
import type { Classroom } from "../teacher/classroom";
import { courseOf, headingOf, pathOf } from "./course";
import { progressCsv } from "../teacher/export";
import { getValue } from "./facts";
import { headline, problemsOf, statusText } from "./help";
import { quizzesOf } from "./marks";
import { inClassCluster } from "./member";
import { Roster } from "./roster";
import { countsNote, courseInUse, scoresOf } from "./standing";
import type { Facts } from "../../membership/state";
import { newClass, readClass, writeClass } from "../teacher/storage";

const minute = 60_000;
const noon = 1.8e12;

const fileWithGaps = (...gaps: number[]) => [
  { name: "a.go", text: gaps.map((n) => `func f${n}() {\n// GAP ${n}: Rule ${n}. Then run Test.\n}\n`).join("") },
];
const testsOf = (...names: string[]) => names.map((id) => ({ id, name: id, part: id[0]!, title: "", servers: 3 }));
const course = courseOf(
  [1, 2, 105].map((number) => ({ number, title: `Topic ${number}` })),
  {
    starts: [{ title: "", files: fileWithGaps(1, 2) }],
    tests: testsOf("A1", "A2", "B1", "C1", "D1"),
    services: {
      kvraft: {
        title: "",
        program: "",
        files: fileWithGaps(3),
        tests: testsOf("E1", "E2"),
        gaps: [{ rule: "", kinds: [] }],
      },
    },
  },
);
const rules = { "double-vote": "A server votes once per term." };
const question = { text: "Who leads?", choices: ["S1", "S2"], right: 1, why: "It has the votes." };

const idOf = (name: string) => Buffer.from(name).toString("hex").padStart(16, "0");
const failure = (title: string, why: string, rule = "") => JSON.stringify({ title, why, rule });

/** A class whose students, given by name, have connected at noon with these facts. */
function classOf(students: Record<string, Record<string, string>>) {
  const roster = new Roster({ secret: "", said: {}, people: {} });
  const clock = { now: noon };
  const report = (name: string, values: Record<string, string>) => {
    const facts = Object.entries({ name, ...values }).map(([key, value]) => [key, [clock.now, value]]);
    roster.receive({ id: idOf(name), incarnation: "1" }, { told: Object.fromEntries(facts) as Facts }, clock.now);
  };
  for (const [name, values] of Object.entries(students)) report(name, values);
  const room = {
    get people() {
      return studentsOf(roster, roster.present, clock.now);
    },
    get said() {
      return roster.said;
    },
    code: "",
    quizzes: [],
    refresh: () => undefined,
    broadcastValue: (key: string) => getValue(roster.said, key),
    broadcast: (key: string, what: string) => roster.broadcast(key, what, clock.now),
  };
  const lesson = (number: number) => Promise.resolve({ number, text: ["", "S2 asks."], question } as unknown as Lesson);
  const activities = new Activities(room as unknown as Classroom, Promise.resolve({ lesson }));
  activities.course = course;
  return {
    roster,
    room,
    clock,
    activities,
    report,
    leave: (name: string) => roster.left({ id: idOf(name), incarnation: "1" }, clock.now),
    wait: (minutes: number) => (clock.now += minutes * minute),
    lines: () => [
      headline(room.people, course, clock.now),
      ...room.people.map((one) => statusText(one, course, clock.now)),
    ],
  };
}

test("the course has the lessons, the gaps and the parts, each with its address", () => {
  assert.deepEqual(course.map((activity) => `${headingOf(activity)} ${pathOf(activity.id)}`).slice(2), [
    "Lesson 3: Topic 105 learn/#lesson=105",
    "Gap 1: Rule 1 lab/#gap=1",
    "Gap 2: Rule 2 lab/#gap=2",
    "Gap 3: Rule 3 lab/#gap=3",
    "Part A: Leader election lab/#part=A",
    "Part B: Log replication lab/#part=B",
    "Part C: Persistence lab/#part=C",
    "Part D: Snapshots lab/#part=D",
    "Part E: Database lab/#part=E",
  ]);
  // A command cannot carry a link's other fields, such as the one that replaces a student's files.
  for (const unknown of ["gap 1&work=x", "film 1", ""]) assert.equal(pathOf(unknown), "");
});

test("a student is stuck after five minutes on unfinished work, or fifteen in a whole part", () => {
  const { lines, wait, leave, report } = classOf({
    Ann: { place: "lesson 105" },
    Bob: { place: "lesson 2", "lesson 2": "done" },
    Cleo: { place: "lesson 1" },
    Dan: { place: inClassCluster },
    Eve: { place: "part B" },
  });
  leave("Cleo");
  assert.equal(lines()[0], "5 students here. Nobody needs help."); // Cleo may be reloading
  wait(7);
  assert.deepEqual(lines(), [
    "4 of 5 students here. 1 needs help.",
    "Lesson 3 · stuck for 7 min",
    "Lesson 2 · finished",
    "Away for 7 min",
    "Class cluster",
    "Part B",
  ]);
  report("Ann", { place: "gap 1" });
  assert.deepEqual(lines().slice(0, 2), ["4 of 5 students here. Nobody needs help.", "Gap 1"]);
  wait(8);
  assert.equal(lines().at(-1), "Part B · stuck for 15 min");
});

test("neither a pause nor the week between two classes counts as being stuck", (t) => {
  const { lines, wait, leave, roster, clock, activities } = classOf({ Ann: { place: "gap 1" } });
  t.mock.method(Date, "now", () => clock.now);
  activities.togglePause();
  wait(10);
  assert.equal(lines()[1], "Gap 1");
  activities.togglePause();
  wait(6);
  assert.equal(lines()[1], "Gap 1 · stuck for 6 min");
  const reconnectAfter = (minutes: number) => {
    leave("Ann");
    wait(minutes);
    roster.receive({ id: idOf("Ann"), incarnation: "1" }, { told: {} }, clock.now);
    return lines()[1];
  };
  assert.equal(reconnectAfter(1), "Gap 1 · stuck for 7 min");
  assert.equal(reconnectAfter(7 * 24 * 60), "Gap 1");
});

test("a student whose work a shared computer delivers is not here, and is not stuck on returning", () => {
  const { lines, wait, roster, clock } = classOf({});
  const page = { id: idOf("Ben"), incarnation: "1" };
  const told: Facts = { name: [1, "Ben"], place: [1, "gap 1"] }; // the page never had the teacher's clock
  roster.receive(page, { told, absent: true }, clock.now);
  assert.deepEqual(lines(), ["Nobody is here.", "Away"]);
  wait(10);
  roster.receive(page, { told }, clock.now);
  assert.equal(lines()[1], "Gap 1");
});

test("a student without a laptop needs no help while the class is in the lab, even if nobody sent it there", (t) => {
  const inLab = { laptop: "yes", place: "gap 1", "gap 1": "done" };
  const { activities, clock, lines, wait, report } = classOf({ Ann: inLab, Pia: { place: "lesson 2" } });
  t.mock.method(Date, "now", () => clock.now);
  const excused = ["2 students here. Nobody needs help.", "Gap 1 · finished", "No laptop"];
  wait(10);
  assert.deepEqual(lines(), excused);
  activities.sendTo("gap 1");
  wait(80);
  assert.deepEqual([...lines(), activities.current?.id], [...excused, "gap 1"]);
  activities.sendTo("lesson 2");
  assert.equal(lines()[2], "Lesson 2");
  wait(5.5);
  assert.equal(lines()[2], "Lesson 2 · stuck for 5 min");
  report("Pia", { place: "gap 1" }); // a tablet can open the lab anyway
  wait(5);
  assert.equal(lines()[2], "Gap 1 · stuck for 5 min");
});

test("a student with a laptop and a phone has a laptop only while it is connected", () => {
  for (const phoneId of [idOf("Ann"), idOf("Ann2")]) {
    const working = { laptop: "yes", place: "gap 1", failure: failure("A1 fails", "") };
    const { roster, clock, lines, leave, report } = classOf({ Ann: working });
    roster.receive({ id: phoneId, incarnation: "2" }, { told: {}, phone: true }, clock.now);
    roster.mergeRows(phoneId, idOf("Ann"), clock.now);
    assert.deepEqual(lines(), ["1 student here. 1 needs help.", "Gap 1 · A1 fails"]);
    leave("Ann");
    assert.deepEqual(lines(), ["1 student here. Nobody needs help.", "No laptop"]);
    report("Ann", {});
    assert.equal(lines()[1], "Gap 1 · A1 fails");
  }
});

test("students with the same failure share a problem, and the oldest problem comes first", () => {
  const { room, clock, wait, report, lines } = classOf({ Zoe: { place: "lesson 2" } });
  const problems = () =>
    problemsOf(room.people, course, rules, clock.now).map(({ title, why, rule, students }) => [
      title,
      why,
      rule,
      students.map(({ name, waited }) => `${name} ${waited}`.trim()).join(),
    ]);
  wait(6);
  report("Bob", { place: "part A", failure: failure("A1 fails", "S0 voted twice.", "double-vote") });
  wait(1);
  report("Ann", { place: "gap 1", failure: failure("A1 fails", "S2 voted twice.", "double-vote") });
  report("Cleo", { place: "gap 1", failure: failure("A1 fails", "No leader.", "constructor") });
  report("Dan", { place: "lesson 1", failure: failure("A2 fails", "He has left the lab.") });
  report("Eve", { place: "lab", failure: '{"title":7}' });
  assert.deepEqual(problems(), [
    ["Lesson 2: Topic 2", "No progress for a while.", "", "Zoe 7 min"],
    ["A1 fails", "A server votes once per term.", "double-vote", "Bob,Ann"],
    ["A1 fails", "No leader.", "", "Cleo"],
  ]);
  wait(0.1);
  report("Bob", { failure: "" });
  assert.deepEqual(problems()[1], ["A1 fails", "S2 voted twice.", "double-vote", "Ann"]);
  assert.deepEqual(lines().slice(0, 3), ["6 students here. 3 need help.", "Gap 1 · A1 fails", "Part A"]);
});

test("a student whose stored progress has only broken rules still gets help", () => {
  const { room } = classOf({ Ann: { place: "lab", "broken double-vote": "done" } });
  const [problem] = problemsOf(room.people, course, rules, noon);
  assert.deepEqual([problem?.title, problem?.why], ["A test fails", "A server votes once per term."]);
});

test("a row's counts include a service only once a student has begun it", () => {
  const { room, report } = classOf({ Ann: { "lesson 105": "done", "gap 2": "done", "test A1": "done" } });
  const counts = () =>
    Object.values(scoresOf(room.people[0]!, courseInUse(course, room.people))).map(({ done, of }) => `${done}/${of}`);
  assert.deepEqual(counts(), ["1/3", "1/2", "1/5"]);
  const note = () => countsNote(course, courseInUse(course, room.people));
  assert.match(note(), /^The board counts 2 of the 3 gaps/);
  report("Ann", { "part E": "99", "gap 3": "done" });
  assert.deepEqual(counts(), ["1/3", "2/3", "3/7"]);
  assert.equal(note(), "");
});

test("the next activity follows the current one, and passes over what most students have finished", (t) => {
  const { activities, report, clock, wait } = classOf({ Ann: { place: "lesson 1" }, Bob: { place: "lesson 1" } });
  t.mock.method(Date, "now", () => clock.now);
  const ids = () => [activities.current?.id, activities.next?.id];
  assert.deepEqual(ids(), ["lesson 1", "lesson 2"]);
  for (const name of ["Ann", "Bob"]) report(name, { "lesson 2": "done" });
  assert.deepEqual(ids(), ["lesson 1", "lesson 105"]);
  activities.sendTo("lesson 105");
  report("Ann", { "lesson 105": "done" });
  assert.deepEqual(ids(), ["lesson 105", "gap 1"]);
  assert.deepEqual(activities.now, {
    title: "Lesson 3: Topic 105",
    totals: [
      { done: 1, of: 2, text: "finished lesson 3" },
      { done: 2, of: 2, text: "finished lesson 2" },
    ],
  });
  activities.sendTo("room room=amber-otter-42&key=k");
  wait(1);
  report("Ann", { place: inClassCluster });
  assert.deepEqual(ids(), [undefined, "gap 1"]);
  assert.deepEqual(activities.now.totals, [{ done: 1, of: 2, text: "joined as servers" }]);
  activities.sendTo("gap 3");
  assert.deepEqual(ids(), ["gap 3", undefined]);
  wait(7 * 24 * 60);
  assert.equal(activities.current?.id, "lesson 1");
});

test("a poll advances from the question to the answer, and ends when the class moves on", async (t) => {
  const { activities, report, clock } = classOf({ Ann: { place: "lesson 2", "guess 2": "1" }, Bob: {} });
  t.mock.method(Date, "now", () => clock.now);
  const asked = {
    about: "S2 asks.",
    text: "Who leads?",
    choices: [
      { text: "S2", people: 1 }, // in the order of the lesson's page
      { text: "S1", people: 0 },
    ],
    answered: 1,
    of: 2,
  };
  await activities.advancePoll();
  assert.deepEqual(activities.question, asked);
  const projected = () => activities.projectorState("", "").question;
  assert.deepEqual(projected(), { ...asked, choices: asked.choices.map(({ text }) => ({ text, people: 0 })) });
  clock.now++;
  report("Ann", { place: "lesson 105" }); // the poll still belongs to lesson 2
  await activities.advancePoll();
  assert.deepEqual(activities.question, { ...asked, about: "", right: 0, why: "It has the votes." });
  assert.deepEqual(projected(), activities.question);
  await activities.advancePoll();
  assert.equal(activities.question, undefined);
  await activities.advancePoll();
  activities.sendTo("gap 1");
  assert.equal(activities.question, undefined);
});

test("the note about the lab counts the laptops that have it, and names the students without one", () => {
  const noteFor = (students: Record<string, Record<string, string>>) => preloadText(classOf(students).room.people);
  const laptops = { Ann: { laptop: "yes", lab: "ready" }, Bob: { laptop: "yes" } };
  assert.equal(noteFor(laptops), "The lab is preloaded on 1 of 2 laptops.");
  assert.equal(noteFor({ Cleo: {} }), "Cleo has no laptop, which the lab needs.");
  assert.equal(noteFor({ Cleo: { place: "gap 1" } }), "", "she has opened the lab anyway");
  const phones = Object.fromEntries([..."ABCDEFGHIJ"].map((name) => [name, {}]));
  assert.equal(noteFor(phones), "A, B, C, D, E, F, G, H, and 2 more have no laptop, which the lab needs.");
  assert.equal(noteFor({}), "");
});

/** The teacher's actions that put something new in front of the class. */
const newActivities: Record<string, (activities: Activities) => unknown> = {
  send: (activities) => activities.sendTo("gap 1"),
  poll: (activities) => activities.advancePoll(),
  quiz: (activities) => activities.startQuiz(),
};

test("a poll, a quiz or sending the class ends a pause", async (t) => {
  t.mock.method(Date, "now", () => noon);
  for (const [name, start] of Object.entries(newActivities)) {
    const { activities } = classOf({ Ann: { place: "lesson 2" } });
    activities.togglePause();
    assert.equal(activities.paused, true);
    await start(activities);
    assert.equal(activities.paused, false, name);
  }
});

test("a poll, a quiz or sending the class announces that the class has moved on, but a pause does not", async (t) => {
  for (const [name, start] of Object.entries(newActivities)) {
    const { activities } = classOf({ Ann: { place: "lesson 2" } });
    const listener = t.mock.fn();
    activities.movedOn.on(listener);
    activities.togglePause();
    await start(activities);
    assert.equal(listener.mock.callCount(), 1, name);
  }
});

/** Returns the rows of the export, each by the titles of its columns. */
function exportOf({ room, roster }: ReturnType<typeof classOf>): Record<string, string>[] {
  const lines = progressCsv(room.people, course, quizzesOf(roster)).trim().split("\r\n");
  const [titles, ...rows] = lines.map((line) => line.slice(1, -1).split('","'));
  return rows.map((row) => Object.fromEntries(row.map((cell, i) => [titles![i]!, cell])));
}

test("the export says what the board says about a student who has done everything", () => {
  const steps = course.filter(({ kind }) => kind !== "part").map(({ id }) => id);
  const tests = ["A1", "A2", "B1", "C1", "D1", "OfAnotherYear"].map((id) => `test ${id}`);
  const everything = Object.fromEntries([...steps, ...tests].map((key) => [key, "done"]));
  const lecture = classOf({ Ann: { ...everything, "part E": "2", number: " 007 " }, Bob: {}, Cleo: {} });
  lecture.roster.broadcast("exam", JSON.stringify({ at: noon, ends: noon }), noon);
  const paper = (done: boolean) => JSON.stringify({ test: String(noon), done, right: { votes: true, logs: false } });
  lecture.report("Ann", { exam: paper(true) });
  lecture.report("Bob", { exam: paper(false) });

  const [ann, bob, cleo] = exportOf(lecture);
  const { lessons, gaps, tests: passed } = scoresOf(lecture.room.people[0]!, course);
  assert.deepEqual([lessons.done, gaps.done, passed.done], [lessons.of, gaps.of, passed.of]);
  assert.deepEqual(Object.entries(ann!), [
    ["Name", "Ann"],
    ["Lessons", String(lessons.done)],
    ["Gaps", String(gaps.done)],
    ["Tests", String(passed.done)],
    ["Lessons done", "1 2 3"], // the third lesson's id is 105
    ["Gaps filled", "1 2 3"],
    ["Tests passed", "A1 A2 B1 C1 D1"],
    ["Questions right", "1"],
    ["of", "2"],
    ["Student number", "007"],
    ["Tests passed in part E", "2"],
    ["Quiz submitted", "yes"],
  ]);
  assert.deepEqual([bob!["Questions right"], bob!["Quiz submitted"], cleo!["Quiz submitted"]], ["1", "no", ""]);
});

test("the export escapes a name or a number that looks like a formula", () => {
  const [row] = exportOf(classOf({ Ann: { name: '=HYPERLINK("x")', number: "+1" } }));
  assert.deepEqual([row!["Name"], row!["Student number"]], [`'=HYPERLINK(""x"")`, "'+1"]);
});

for (const [what, interrupt] of Object.entries({
  quiz: (activities: Activities) => activities.startQuiz(),
  cluster: (activities: Activities) => activities.sendTo("room room=amber-otter-42"),
})) {
  test(`a page that reloads during a ${what} suggests what follows the class's last activity`, (t) => {
    const { room, roster, clock, activities, report } = classOf({ Ann: { place: "gap 1" } });
    t.mock.method(Date, "now", () => clock.now);
    interrupt(activities);
    clock.now++;
    report("Ann", { place: "" });
    roster.said = readClass(writeClass({ ...newClass(), said: roster.said })).said;
    const reloaded = new Activities(room as unknown as Classroom, new Promise(() => {}));
    reloaded.course = course;
    assert.equal(reloaded.next?.id, "gap 2");
  });
}
