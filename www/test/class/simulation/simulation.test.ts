// Simulated classes. A script (script.ts) drives the models of 30 students and their teacher (pages.ts) through 90
// minutes of virtual time (browsers.ts). After each event and at each redraw, the board must agree (checker.ts) with
// what the students have done (seat.ts).

import assert from "node:assert/strict";
import { test } from "node:test";

import { isInLab } from "../../../src/class/model/course";
import { problemsOf, statusText } from "../../../src/class/model/help";
import { later, now, runUntil, startBrowsers } from "./browsers";
import { Checker, maxLag, type Fault } from "./checker";
import { course, TeacherPage } from "./pages";
import { classDuration, drawScript, formatScript, formatTime, minute, second, type Script } from "./script";
import { Seat, type Orders, type Row } from "./seat";

/** As in teacher.ts. */
const redrawInterval = 5 * second;
const redrawDelay = 250;

const failures: [RegExp, Row["failure"]][] = [
  [/does not compile/, "compile error"],
  [/case wrong/, "wrong case"],
  [/fails/, "failed test"],
];

/** Returns what the board shows, by name. Called in the teacher's page. */
function readBoard({ people }: TeacherPage): Map<string, Row> {
  const cards = problemsOf(people, course, {}, Date.now());
  return new Map(
    people.map((student) => {
      const { name, here, lessons, gaps, tests, activity } = student;
      const card = cards.find(({ students }) => students.some((one) => one.name === name));
      const row: Row = {
        here,
        lessons: lessons.join(),
        gaps: gaps.join(),
        tests: tests.map((test) => test.replace("Test", "")).join(),
        place: activity,
        failure: failures.find(([title]) => title.test(card?.title ?? ""))?.[1] ?? "none",
        stuck: card?.students.some((one) => one.name === name && one.waited !== "") ?? false,
        "no laptop": /no laptop/i.test(statusText(student, course, Date.now())),
      };
      return [name, row];
    }),
  );
}

/** Plays a script until a time, and returns the first fault of each kind. */
async function play(script: Script, end: number): Promise<Fault[]> {
  startBrowsers();
  const teacher = new TeacherPage();
  const orders: Orders = { place: "", sentAt: 0, isPaused: false, resumedAt: 0 };
  const seats = new Map<number, Seat>();
  const checker = new Checker();
  const check = () => {
    const board = readBoard(teacher);
    for (const seat of seats.values()) checker.check(board, seat);
  };
  let checkAt = 0;
  const checkSoon = () => {
    if (checkAt <= now) checkAt = later(teacher.page, redrawDelay, check).at;
  };
  teacher.received.on(checkSoon);
  const command = (command: string) => {
    if (command === "reload") return teacher.reload();
    if (orders.isPaused) orders.resumedAt = now;
    orders.isPaused = command === "pause" && !orders.isPaused;
    if (command === "pause") return teacher.activities.togglePause();
    teacher.activities.sendTo(command);
    if (isInLab(orders.place)) for (const seat of seats.values()) seat.endLab();
    Object.assign(orders, { place: command, sentAt: now });
    for (const seat of seats.values()) seat.followOrders();
  };
  const redraw = () => {
    check();
    later(teacher.page, redrawInterval, redraw);
  };
  later(teacher.page, 0, redraw);
  for (const event of script) {
    await runUntil(event.at);
    for (const seat of seats.values()) if ("command" in event || event.seat === seat.number) checker.record(seat);
    if ("command" in event) later(teacher.page, 0, () => command(event.command));
    else {
      const { seat: number, action } = event;
      const seat = seats.get(number) ?? new Seat(number, action !== "joins on a phone", teacher, orders);
      seats.set(number, seat);
      later(seat.device.page, 0, () => seat.act(action));
    }
    checkSoon();
  }
  await runUntil(end);
  return [...checker.faults.values()];
}

/** Removes the events that a fault does not need, in two passes, and describes the rest. */
async function explain(script: Script, fault: Fault): Promise<string> {
  let short = script.filter((event) => event.at <= fault.at && ("command" in event || event.seat === fault.seat));
  for (const event of [...short, ...short].reverse()) {
    if (!short.includes(event)) continue;
    const without = short.filter((other) => other !== event);
    const found = (await play(without, fault.at + maxLag)).find(({ kind }) => kind === fault.kind);
    if (found) [short, fault] = [without, found];
    short = short.filter(({ at }) => at <= fault.at);
  }
  return `${formatScript(short)}\n${formatTime(fault.at)} ON THE BOARD, ${fault.kind} (${fault.details})\n`;
}

test("the board may count five minutes early by the delay of a message", async () => {
  const script: Script = [
    { at: 48 * second, seat: 1, action: "joins" },
    { at: 7 * minute + 4 * second, command: "gap 2" },
    { at: 13 * minute + 37 * second, seat: 1, action: "moves on" },
    { at: 18 * minute + 36 * second, command: "lesson 1" },
  ];
  assert.deepEqual(await play(script, 20 * minute), []);
});

test("the test of a gap that was solved without being opened may reach the board a moment later", async () => {
  const script: Script = [
    { at: minute, seat: 1, action: "joins" },
    { at: 2 * minute, command: "gap 1" },
    { at: 3 * minute, seat: 1, action: "moves on" },
    { at: 4 * minute, seat: 1, action: "solves the gaps so far, and runs" },
  ];
  assert.deepEqual(await play(script, 6 * minute), []);
});

test("students who have done nothing for an hour stay here, and stuck, when the teacher reloads", async () => {
  const script: Script = [
    { at: minute, seat: 1, action: "joins" },
    { at: minute, seat: 2, action: "joins on a phone" },
    { at: 70 * minute, command: "reload" },
  ];
  assert.deepEqual(await play(script, 72 * minute), []);
});

// To repeat class 13: make test-pages RUN=simulation SEED=13
const firstSeed = Number(process.env["FIRST"] ?? process.env["SEED"] ?? 1);
const classes = Number(process.env["ROUNDS"] ?? 1);
for (let seed = firstSeed; seed < firstSeed + classes; seed++) {
  test(`the board agrees with what the students of class ${seed} do`, async () => {
    const script = drawScript(seed);
    const faults = await play(script, classDuration);
    const reports: string[] = [];
    for (const fault of faults) reports.push(await explain(script, fault));
    assert.ok(faults.length === 0, reports.join("\n"));
  });
}
