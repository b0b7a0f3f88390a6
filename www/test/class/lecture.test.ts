// Scripts of what goes wrong in a lecture. simulation/marks.test.ts tries other orders.

import assert from "node:assert/strict";
import { test } from "node:test";

import { countedInstead, hasOtherPaper, hasUnsentAnswers, isOpen, isOver, resultOf } from "../../src/membership/paper";
import { noteLesson, noteWork } from "../../src/ui/progress";
import type { Activities } from "../../src/class/teacher/activities";
import { arrive, newcomer } from "../../src/class/student/enrollment";
import { hasUnsentWork } from "../../src/class/student/unsent";
import { maxQuizzes } from "../../src/class/model/facts";
import { isStuck, statusText } from "../../src/class/model/help";
import { destinationOf, isPaused } from "../../src/class/model/member";
import { protocol } from "../../src/class/model/protocol";
import { emptyClass, identities, Lecture, OwnTab, type StudentTab, TeacherTab } from "./simulation/lecture";
import { course } from "./simulation/pages";
import { addClass, deleteClass, readClass, storedClass, writeClass } from "../../src/class/teacher/storage";

const minute = 60_000;
const week = 7 * 24 * 60 * minute;

/** Returns a class that students with these names have joined, in this order. */
function classOf(...names: string[]) {
  const lecture = new Lecture();
  const teacher = new TeacherTab(lecture);
  const students = names.map((name, i) => {
    const student = new OwnTab(lecture, identities[i]!);
    lecture.deliverAll();
    student.rename(name);
    lecture.deliverAll();
    return student;
  });
  /** Lets a second pass before an action of the teacher's, and delivers all messages before and after it. */
  const teach = async (action: (activities: Activities) => unknown, tab = teacher) => {
    lecture.deliverAll();
    await lecture.wait(1000);
    tab.run(() => action(tab.activities));
    lecture.deliverAll();
  };
  const reconnect = (student: StudentTab) => {
    student.isOnline = true;
    student.send();
    lecture.deliverAll();
  };
  return { lecture, teacher, teach, reconnect, students, ann: students[0]!, bob: students[1]! };
}

const start = (activities: Activities) => activities.startQuiz();
const extend = (activities: Activities) => activities.extendQuiz();
const end = (activities: Activities) => activities.endQuiz();
const stateOf = (tab: StudentTab) =>
  tab.run(({ paper }) => (isOver(paper!) ? "solutions" : isOpen(paper!) ? "open" : "closed"));
const otherMarks = ({ room }: TeacherTab) => room.people[0]!.results[room.quizzes[0]!]!.otherMarks;
const projected = (tab: TeacherTab) => tab.run(({ activities }) => activities.projectorState("", ""));

test("a phone's clock only closes its paper, which an extension reopens", async () => {
  const { lecture, teacher, teach, reconnect, ann } = classOf("Ann");
  await teach(start);
  ann.answer(3);
  ann.isOnline = false;
  await teach(extend);
  await lecture.wait(11 * minute);
  ann.answer(8);
  assert.equal(stateOf(ann), "closed");
  reconnect(ann);
  assert.deepEqual([stateOf(ann), teacher.marks], ["open", ["Ann: 3?"]]);

  await lecture.wait(20 * minute);
  assert.equal(stateOf(ann), "closed");
  await teach(extend);
  assert.equal(
    teacher.run(({ activities }) => activities.timeLeft),
    5 * minute,
  );
  ann.answer(8);
  await teach(end);
  await teach(extend);
  assert.deepEqual([stateOf(ann), teacher.marks], ["solutions", ["Ann: 8"]]);
});

test("answers are unsent, and their paper is not submitted, until the teacher has them", async () => {
  const { lecture, teacher, teach, reconnect, ann } = classOf("Ann");
  await teach(start);
  ann.answer(2);
  lecture.deliverAll();
  assert.equal(ann.run(hasUnsentAnswers), false);
  ann.answer(8);
  ann.handIn();
  lecture.inFlight.length = 0;
  await teach(end); // this message arrives, but confirms nothing
  assert.deepEqual([ann.run(hasUnsentAnswers), teacher.marks], [true, ["Ann: 2?"]]);
  await teach(start);
  reconnect(ann);
  assert.deepEqual([ann.run(hasUnsentAnswers), teacher.marks], [false, ["Ann: 8 0?"]]);
});

test("tabs share a paper, while a second device gets a blank one and learns which one counts", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  await teach(start);
  const tab = new OwnTab(lecture, ann.identity, ann.browser);
  ann.answer(6);
  tab.answerOne(6);
  ann.takeNewPaper();
  ann.handIn();
  const laptop = new OwnTab(lecture, ann.identity);
  await teach(extend);
  assert.deepEqual(laptop.paper!.given, Array(8).fill(null));
  assert.deepEqual(
    [ann, laptop].map((one) => one.run(() => countedInstead(one.paper!)?.open)),
    [undefined, ["h"]],
  );
  laptop.answer(8);
  laptop.handIn();
  await teach(end);
  assert.deepEqual([teacher.marks, otherMarks(teacher)], [["Ann: 8"], ["7 of 8"]]);
});

test("worse answers on a second device lower no mark, and the row has both", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  await teach(start);
  ann.answer(3);
  const laptop = new OwnTab(lecture, ann.identity);
  await teach(extend);
  const warned = () => [ann, laptop].map((one) => one.run(() => hasOtherPaper(one.paper!)));
  assert.deepEqual(warned(), [false, true]);
  laptop.answer(4, 1);
  await teach(end);
  assert.deepEqual(warned(), [true, true]);
  assert.deepEqual([teacher.marks, otherMarks(teacher)], [["Ann: 3"], ["0 of 8"]]);
});

for (const handingIn of [[], [0], [1], [0, 1], [1, 0]]) {
  test(`a merge of two rows lowers no mark, with the papers [${handingIn.join()}] handed in`, async () => {
    const { lecture, teacher, teach, students, ann, bob } = classOf("Ann", "Ann");
    await teach(start);
    ann.answer(3);
    bob.answer(8, 1);
    for (const index of handingIn) {
      await lecture.wait(1000);
      students[index]!.handIn();
    }
    await teach(end);
    await teach(({ room }) => room.mergeRows(bob.identity.id, ann.identity.id));
    assert.deepEqual([teacher.marks, otherMarks(teacher)], [["Ann: 3"], ["0 of 8"]]);
  });
}

test("ending a quiz starts none, and a second tab neither doubles nor reopens it", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  const frozen = new TeacherTab(lecture, teacher.browser);
  await teach(end);
  await teach(start);
  await teach(start, frozen);
  await lecture.wait(10 * minute);
  await teach(end);
  await teach(end);
  await teach(extend, frozen);
  assert.deepEqual([frozen.room.quizzes.length, frozen.activities.quiz?.ended, stateOf(ann)], [1, true, "solutions"]);
  await teach(start);
  frozen.notifyStored();
  assert.equal(frozen.room.quizzes.length, 2);
});

test("a class with the most quizzes refuses another, and forgets none", async () => {
  const { teacher, teach } = classOf();
  const outcomes: string[] = [];
  teacher.activities.outcome.on((text) => outcomes.push(text));
  for (let n = 0; n < maxQuizzes; n++) for (const action of [start, end]) await teach(action);
  const { quizzes } = teacher.room;
  await teach(start);
  teacher.reload();
  assert.deepEqual([quizzes.length, teacher.room.quizzes], [maxQuizzes, quizzes]);
  assert.match(outcomes.at(-1)!, /Start a new class/);
});

test("a quiz cannot be paused, and one that the teacher forgets to end does not hold up the next week", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  await teach(start);
  await teach((activities) => activities.togglePause());
  assert.equal(teacher.activities.paused, false);
  await lecture.wait(week);
  assert.deepEqual([teacher.run(({ activities }) => activities.isAtQuiz), stateOf(ann)], [false, "closed"]);
  await teach((activities) => activities.sendTo("gap 1"));
  assert.equal(stateOf(ann), "solutions");
});

test("a quiz can be ended until it is, and then takes nobody to its page", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  const canEnd = () => teacher.run(({ activities }) => activities.canEndQuiz);
  await teach(start);
  ann.answer(2);
  await lecture.wait(week);
  assert.equal(canEnd(), true);
  await teach(end);
  assert.deepEqual([canEnd(), stateOf(ann), teacher.marks], [false, "solutions", ["Ann: 2"]]);

  for (const action of [start, end]) await teach(action);
  const newcomer = new OwnTab(lecture, identities[1]!);
  lecture.deliverAll();
  for (const tab of [ann, newcomer])
    assert.equal(
      tab.run(({ member }) => member.takeCommand()),
      undefined,
    );
});

test("a row says that its student is at the quiz, until they go elsewhere", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  const status = () => teacher.run(({ room }) => statusText(room.people[0]!, [], Date.now()));
  await teach(start);
  assert.equal(status(), "Quiz");
  ann.run(() => noteWork("gap 1"));
  lecture.deliverAll();
  assert.equal(status(), "Gap 1");
});

test("a merge keeps the name of the row that the teacher has chosen, however old that name is", async () => {
  const { teacher, teach, reconnect, students, ann, bob } = classOf("Eve", "Bob");
  await teach(() => bob.rename("eve (phone)"));
  await teach(({ room }) => room.mergeRows(bob.identity.id, ann.identity.id));
  students.forEach(reconnect);
  assert.deepEqual(teacher.marks, ["Eve:"]);
  await teach(({ room }) => room.separate(bob.identity.id));
  assert.deepEqual(teacher.marks, ["Eve:", "eve (phone):"]);
});

test("the projector has a quiz's totals until the class moves on, but never those of one paper", async () => {
  const { teacher, teach, ann, bob } = classOf("Ann", "Bob");
  await teach(start);
  ann.answer(2);
  bob.answer(1);
  await teach(extend);
  assert.equal(projected(teacher).review, undefined);
  await teach(end);
  const totals = projected(teacher).review!.map(({ text, done, of }) => `${text} ${done}/${of}`);
  assert.deepEqual(totals.slice(0, 3), ["a 2/2", "b 1/2", "c 0/2"]);
  assert.doesNotMatch(JSON.stringify(projected(teacher)), /Ann|Bob/);
  await teach(({ room }) => room.remove(bob.identity.id, true));
  assert.equal(projected(teacher).review, undefined);
  await teach(({ room }) => room.remove(bob.identity.id, false));
  await teach((activities) => activities.sendTo("lesson 2"));
  assert.equal(projected(teacher).review, undefined);
});

test("students who leave an ended quiz on their own have moved on, too", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  for (const action of [start, end]) await teach(action);
  const isAtQuiz = () => teacher.run(({ activities }) => activities.isAtQuiz);
  assert.equal(isAtQuiz(), true);
  ann.run(() => noteWork("gap 1"));
  lecture.deliverAll();
  assert.equal(isAtQuiz(), false);
});

test("a merge of two rows changes no device, and can be undone", async () => {
  const { teacher, teach, reconnect, students, ann, bob } = classOf("Ann", "Bob");
  await teach(start);
  ann.answer(8);
  bob.answer(3);
  await teach(end);
  const devices = () => students.map((tab) => tab.run(({ member }) => member.message()));
  const before = devices();
  await teach(({ room }) => room.mergeRows(ann.identity.id, bob.identity.id));
  students.forEach(reconnect);
  assert.deepEqual([teacher.marks, devices()], [["Bob: 8"], before]);
  await teach(({ room }) => room.rename(bob.identity.id, "Rob"));
  const merged = teacher.saveFile();
  await teach(({ room }) => room.separate(room.people[0]!.merged[0]!.id));
  teacher.openFile(merged);
  assert.deepEqual(teacher.marks, ["Ann: 8", "Rob: 3"]);
});

test("a namesake's label passes to nobody else", async () => {
  const { teacher, teach, students, ann, bob } = classOf("Ann", "Wei", "Wei");
  const labels = () => students.map(({ identity }) => teacher.room.people.find(({ id }) => id === identity.id)?.name);
  ann.rename("Wei");
  await teach(() => teacher.reload());
  assert.deepEqual(labels(), ["Wei 3", "Wei", "Wei 2"]);
  await teach(({ room }) => room.remove(bob.identity.id, true));
  assert.deepEqual(labels(), ["Wei 3", undefined, "Wei 2"]);
  await teach(({ room }) => room.rename(students[2]!.identity.id, "Cleo"));
  assert.deepEqual(labels(), ["Wei 3", undefined, "Cleo"]);
});

test("a clock that was a week ahead leaves commands, quizzes, the limit on help and the board working", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  const command = () => ann.run(({ member }) => member.takeCommand());
  teacher.browser.skew = week;
  await teach((activities) => activities.setPlan([{ step: "result" }]));
  await teach((activities) => activities.togglePause());
  await teach(start);
  assert.equal(command(), "exam");
  await teach(end);
  ann.run(() => noteWork("lesson 1"));

  teacher.browser.skew = 0;
  await teach(start);
  ann.answer(8);
  await teach(end);
  assert.deepEqual(teacher.marks, ["Ann: 8 0?"]);
  await teach((activities) => activities.sendTo("lesson 2"));
  ann.run(() => noteWork("lesson 2"));
  const late = new OwnTab(lecture, identities[1]!);
  lecture.deliverAll();
  assert.deepEqual(
    [command(), late.run(({ member }) => member.membership?.tells)],
    ["lesson 2", '[{"step":"result"}]'],
  );

  const view = () =>
    teacher.run(({ room }) => [destinationOf(room.said, Date.now()), isStuck(room.people[0]!, [], Date.now())]);
  assert.deepEqual(view(), ["lesson 2", false]);
  await lecture.wait(61 * minute);
  assert.deepEqual(view(), ["", true]);
});

test("a laptop with an older file takes back neither the limit on help nor the quiz", async () => {
  const { lecture, teacher, teach, ann } = classOf("Ann");
  for (const action of [start, end]) await teach(action);
  const file = teacher.saveFile();
  await teach((activities) => activities.setPlan([{ step: "result" }]));
  await teach(start);
  teacher.isOnline = false;
  new TeacherTab(lecture).openFile(file);
  ann.reload();
  lecture.deliverAll();
  assert.deepEqual([stateOf(ann), ann.run(({ member }) => member.membership?.tells)], ["open", '[{"step":"result"}]']);
});

// Such a result has neither a time nor the id of its paper. At the deadline each tab handed in its own copy.
for (const [what, stale] of Object.entries({
  "a blank paper": [null, null, null, null, null, null, null, null],
  "an emptier paper": [0, null, null, null, null, null, null, null],
  "a paper without the latest correction": [1, 0, 0, 0, 0, 0, 0, 0],
})) {
  test(`a result that an earlier release has stored lowers no mark with ${what}`, async () => {
    const { lecture, teacher, teach, ann } = classOf("Ann");
    await teach(start);
    const report = async (given: (number | null)[], done: boolean) => {
      await lecture.wait(1000);
      const result = { ...resultOf({ ...ann.paper!, given, done }), at: undefined, paper: undefined };
      ann.send({ protocol, told: { exam: [ann.run(Date.now), JSON.stringify(result)] }, papers: {} });
      lecture.deliverAll();
      return teacher.marks;
    };
    const correct = Array<number>(8).fill(0);
    assert.deepEqual(await report(correct, false), ["Ann: 8?"]);
    assert.deepEqual(await report(stale, true), ["Ann: 8?"]);
    assert.deepEqual(await report(correct, true), ["Ann: 8"]);
    assert.deepEqual(await report(stale, true), ["Ann: 8"]);
  });
}

test("a file of an earlier version keeps its labels, and gets back a lost quiz and a lowered mark", () => {
  const { teacher } = classOf();
  const name = [5, "Wei"] as const;
  const result = [15, JSON.stringify({ test: "10", done: true, right: { votes: true } })] as const;
  const said = { exam: [20, '{"at":20,"ends":30}'], exams: [20, ""] } as const;
  const people = {
    "000000000000000c": { name, ".exam 10": result },
    "000000000000000a": { name, ".out": [6, "yes"] },
    "000000000000000b": { name },
  } as const;
  const blank = [16, JSON.stringify({ test: "10", done: false, right: { votes: false }, open: ["votes"] })] as const;
  const lowered = { ...people, "000000000000000c": { name, ".exam 10": blank } };
  teacher.openFile(writeClass({ ...emptyClass, said, people: lowered }));
  assert.deepEqual(teacher.marks, ["Wei: - -", "Wei 2: 0? -"]);
  teacher.openFile(writeClass({ ...emptyClass, said, people }));
  assert.deepEqual(teacher.marks, ["Wei: - -", "Wei 2: 1 -"]);
});

for (const isFrozen of [false, true]) {
  test(`a deleted class returns from its file, but not from ${isFrozen ? "a frozen" : "an open"} tab`, () => {
    const { lecture, teacher } = classOf("Ann");
    const { code } = teacher.room;
    const file = teacher.saveFile();
    const other = new TeacherTab(lecture, teacher.browser);
    const isStored = () => teacher.browser.localStorage.getItem(`tabraft.teacher.${code}`) !== null;
    let deletions = 0;
    other.room.deleted.on(() => deletions++);
    teacher.run(({ room }) => {
      room.end();
      deleteClass(code);
    });
    if (!isFrozen) other.notifyStored();
    other.run(({ page }) => page.close());
    assert.deepEqual([isStored(), deletions], [false, 1]);

    teacher.run(() => addClass(readClass(file)));
    teacher.reload();
    assert.deepEqual(teacher.marks, ["Ann:"]);
  });
}

test("an open tab stores a class again that the browser has lost", () => {
  const { teacher } = classOf("Ann");
  const { code } = teacher.room;
  teacher.browser.localStorage.removeItem(`tabraft.teacher.${code}`);
  teacher.notifyStored();
  teacher.reload();
  assert.equal(Object.keys(teacher.run(() => storedClass(code))!.people).length, 1);
});

test("work that the next student's page delivers does not make its student present", async () => {
  const { lecture, teacher, ann } = classOf("Ann");
  ann.isOnline = false;
  ann.run(() => noteLesson(1, { done: true }));
  teacher.reload();
  await lecture.wait(week);
  const { publicKey, code } = ann.identity.section;
  ann.run(() => arrive({ teacher: publicKey }, { who: newcomer }));
  ann.isOnline = true;
  ann.reload();
  lecture.deliverAll();
  const row = teacher.run(({ room }) => room.people.find(({ name }) => name === "Ann")!);
  assert.deepEqual([row.lessons, row.here, ann.run(() => hasUnsentWork(code, ""))], [[1], false, false]);
});

test("a pause that is left on ends after an hour, and the next one begins anew", async () => {
  const { lecture, teacher, ann } = classOf("Ann");
  const states = () => {
    lecture.deliverAll();
    return [
      teacher.run(({ activities }) => activities.paused),
      ann.run(({ member }) => isPaused(member.said, Date.now())),
    ];
  };
  for (let round = 0; round < 2; round++) {
    teacher.run(({ activities }) => activities.togglePause());
    await lecture.wait(59 * minute);
    assert.deepEqual(states(), [true, true]);
    await lecture.wait(2 * minute);
    assert.deepEqual(states(), [false, false]);
  }
});

test("a name of 100 characters reaches the board and its file whole, and a longer one is refused", () => {
  const name = "𠮷".repeat(100);
  const { teacher, ann } = classOf(name, name);
  teacher.reload();
  assert.deepEqual(teacher.marks, [`${name}:`, `${name} 2:`]);
  const refusal = ann.run(({ member }) => member.rename(`${name}x`));
  assert.deepEqual([refusal, ann.run(({ member }) => member.name)], ["Shorten the name to 100 characters.", name]);
});

test("a row from a computer whose clock was ahead does not say for how long its student is away", async () => {
  const { teacher } = classOf();
  const tomorrow = teacher.run(() => Date.now()) + 24 * 60 * minute;
  const people = { "000000000000000a": { name: [tomorrow, "Wei"], ".seen": [tomorrow, "gone"] } } as const;
  teacher.openFile(writeClass({ ...emptyClass, people }));
  assert.equal(
    teacher.run(({ room }) => statusText(room.people[0]!, course, Date.now())),
    "Away",
  );
});
