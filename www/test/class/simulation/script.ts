// Draws the script of a class from a seed. Any part of a script is a script, because an action does nothing where it
// makes no sense.

import { gapNumbers } from "./small-lab";
import { lessonNumbers } from "./pages";
import { random } from "./random";

export const second = 1000;
export const minute = 60 * second;
export const classDuration = 90 * minute;
const seats = 30;

/** What students do, with the weight of each. */
const weights = {
  "finishes the lesson": 6,
  "moves on": 2,
  "runs the tests": 3,
  "writes a wrong answer, and runs": 2,
  "solves the gaps so far, and runs": 3,
  "makes a typo": 2,
  "fixes the typo": 3,
  "types a line for 45 s": 2,
  reloads: 2,
  "closes the page": 1,
  "leaves the class": 1,
};
const arrivals = ["joins again", "is new"] as const;
export type Action =
  keyof typeof weights | (typeof arrivals)[number] | "joins on a phone" | "joins" | "reopens the page";

export interface TeacherEvent {
  at: number;
  /** "pause" also resumes. Any other text is where the class is sent. */
  command: "pause" | "reload" | (string & {});
}
export interface StudentEvent {
  at: number;
  seat: number;
  action: Action;
}
export type Script = readonly (TeacherEvent | StudentEvent)[];

export function drawScript(seed: number): Script {
  const chance = random(seed);
  const teacher = drawTeacher(chance);
  const students = Array.from({ length: seats }, (_, seat) => drawSeat(chance, seat, teacher));
  return [...teacher, ...students.flat()].filter(({ at }) => at < classDuration).sort((a, b) => a.at - b.at);
}

/** Some teachers send the class on every few minutes, and some leave it alone for over an hour. */
function drawTeacher(chance: () => number): TeacherEvent[] {
  const lessons = lessonNumbers.map((lesson) => `lesson ${lesson}`);
  const gaps = gapNumbers.map((gap) => `gap ${gap}`);
  const commands = [...lessons, ...gaps, ...gaps, "pause", "reload"];
  const longestWait = pick(chance, [12, 20, 30, 140]) * minute;
  const events: TeacherEvent[] = [];
  for (let at = between(chance, 3 * minute, 10 * minute); at < classDuration;) {
    const command = pick(chance, commands);
    events.push({ at, command });
    if (command === "pause") {
      at += between(chance, 2 * minute, 7 * minute);
      events.push({ at, command });
    }
    at += between(chance, 2 * minute, longestWait);
  }
  return events;
}

/** Each seat has its own pace, from busy to idle. At some seats, one student follows another. */
function drawSeat(chance: () => number, seat: number, teacher: readonly TeacherEvent[]): StudentEvent[] {
  const isShared = chance() < 0.3;
  const longestWait = pick(chance, [2, 4, 8, 30]) * minute;
  const actions = Object.entries(weights).flatMap(([action, weight]) => Array<Action>(weight).fill(action as Action));
  const events: StudentEvent[] = [];
  let at = between(chance, 0, chance() < 0.2 ? 80 * minute : 2 * minute);
  const add = (action: Action, longest: number) => {
    // If the teacher interrupted an action, the script could not know how far it had come.
    const duration = action === "types a line for 45 s" ? minute : 20 * second;
    for (const other of teacher)
      if (other.at > at - 20 * second && other.at < at + duration) at = other.at + 20 * second;
    events.push({ at, seat, action });
    at += duration + between(chance, 0, chance() < 0.3 ? 30 * second : longest);
  };
  add(chance() < 0.15 ? "joins on a phone" : "joins", longestWait);
  while (at < classDuration) {
    const action = pick(chance, actions);
    if (action === "leaves the class" && !isShared) continue;
    const returns: readonly Action[] = ["reopens the page", ...(isShared ? arrivals : (["joins again"] as const))];
    const next = { "closes the page": pick(chance, returns), "leaves the class": pick(chance, arrivals) }[
      action as string
    ];
    add(action, next ? 5 * minute : longestWait);
    if (next) add(next as Action, longestWait);
  }
  return events;
}

function pick<T>(chance: () => number, all: readonly T[]): T {
  return all[Math.floor(chance() * all.length)]!;
}

/** Returns a time in whole seconds. */
function between(chance: () => number, low: number, high: number): number {
  return Math.round((low + chance() * (high - low)) / second) * second;
}

export function formatTime(at: number): string {
  return new Date(at).toISOString().slice(11, 19);
}

export function formatScript(script: Script): string {
  const describe = (event: Script[number]) =>
    "command" in event ? `the teacher: ${event.command}` : `seat ${event.seat} ${event.action}`;
  return script.map((event) => `${formatTime(event.at)} ${describe(event)}`).join("\n");
}
