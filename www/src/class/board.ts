// Pure functions that derive the content of the teacher's board and the projector from the roster and the time.

import type { Result } from "../lab/exam/paper";
import { count } from "../ui/labels";
import { merge, getValue, type Facts } from "./facts";
import { inClassCluster } from "./member";
import { isRude, generatedName, normalizeName } from "./names";
import { rowOf, type StoredClass } from "./roster";
import { resultsOf, quizTime } from "./results";

/** A student's row on the board. */
export interface Student {
  id: string;
  name: string;
  /** The student number, or "". */
  number: string;
  here: boolean;
  /** When the student was last connected. */
  lastSeen: number;
  /** The current activity: "lesson 3", "gap 2" or "". */
  activity: string;
  /** When the student last finished something or changed activity. */
  lastProgress: number;
  lessons: number[];
  gaps: number[];
  /** The passed tests, by id. */
  tests: string[];
  /** The rules that the latest runs of the student's Raft violated. */
  broken: string[];
  /** The student's answer to each lesson's question, by lesson number. */
  guesses: Record<string, number>;
  laptop: boolean;
  /** Whether the browser has preloaded the lab. */
  lab: boolean;
  /** The student's results, by quiz. */
  results: Record<string, Result>;
}

/** A student who is disconnected for less than this many milliseconds is assumed to be loading a page. */
const reloadGrace = 20_000;
/** A student counts as stuck after this many milliseconds without progress. */
export const stuckAfter = 5 * 60_000;
/** The projector shows a mistake only if at least this many students have made it, so that nobody can be identified. */
const minAnonymousGroup = 2;

/**
 * Returns the board's rows, sorted by name. `present` holds the ids of the students who have a page open. `opened` is
 * when the teacher's page connected. Students get reloadGrace from then on to reconnect before they count as away.
 */
export function studentsOf(
  { people }: Pick<StoredClass, "people">,
  present: ReadonlySet<string>,
  now: number,
  opened = 0,
): Student[] {
  const rows = new Map<string, Facts>(),
    here = new Set<string>();
  for (const [id, facts] of Object.entries(people)) {
    const row = rowOf(people, id);
    rows.set(row, merge(rows.get(row) ?? {}, facts));
    if (present.has(id)) here.add(row);
  }
  const all = [...rows]
    .filter(([, facts]) => getValue(facts, ".out") !== "yes")
    .map(([id, facts]) => studentRow(id, facts, here.has(id), now, opened));
  return numberDuplicates(all.sort((a, b) => a.name.localeCompare(b.name) || (a.id < b.id ? -1 : 1)));
}

function studentRow(id: string, facts: Facts, present: boolean, now: number, opened: number): Student {
  const of = (kind: string) =>
    Object.keys(facts)
      .filter((key) => key.startsWith(`${kind} `) && getValue(facts, key) === "done")
      .map((key) => key.slice(kind.length + 1));
  const numbers = (kind: string) =>
    of(kind)
      .map(Number)
      .sort((a, b) => a - b);
  const moves = Object.entries(facts)
    .filter(([key]) => /^(?:place|\.came|(?:lesson|gap|test) .*)$/.test(key))
    .map(([, [at]]) => at);
  const seen = present ? now : (facts[".seen"]?.[0] ?? Math.max(...Object.values(facts).map(([at]) => at))),
    name = normalizeName(getValue(facts, "name"));
  return {
    id,
    name: name === "" || isRude(name) ? generatedName(id) : name,
    number: normalizeName(getValue(facts, "number")),
    here: present || now - Math.max(seen, opened) < reloadGrace,
    lastSeen: seen,
    activity: getValue(facts, "place"),
    lastProgress: Math.max(0, ...moves),
    lessons: numbers("lesson"),
    gaps: numbers("gap"),
    tests: of("test").sort(),
    broken: of("broken").sort(),
    guesses: Object.fromEntries(
      Object.keys(facts)
        .filter((key) => key.startsWith("guess "))
        .map((key) => [key.slice(6), Number(getValue(facts, key))]),
    ),
    laptop: getValue(facts, "laptop") === "yes",
    lab: getValue(facts, "lab") === "ready",
    results: resultsOf(facts),
  };
}

/** Appends numbers to duplicate names. */
function numberDuplicates(people: Student[]): Student[] {
  const seen = new Map<string, number>();
  return people.map((one) => {
    const number = (seen.get(one.name) ?? 0) + 1;
    seen.set(one.name, number);
    return number === 1 ? one : { ...one, name: `${one.name} ${number}` };
  });
}

/** Returns a student's name as the board shows it, or "". */
export function nameOnBoard(kept: Pick<StoredClass, "people">, id: string): string {
  const row = rowOf(kept.people, id);
  return studentsOf(kept, new Set(), 0).find((one) => one.id === row)?.name ?? "";
}

/** Formats a duration: "now", "3 min", "2 h". */
function formatDuration(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return minutes < 1
    ? "now"
    : minutes < 100
      ? `${minutes} min`
      : minutes < 48 * 60
        ? `${Math.round(minutes / 60)} h`
        : `${Math.round(minutes / 1440)} days`;
}

/** Reports whether a connected student has made no progress for stuckAfter. */
export function isStuck({ here, lastProgress: moved, activity: work }: Student, now: number): boolean {
  return here && work !== "" && work !== inClassCluster && now - moved >= stuckAfter;
}

/**
 * Returns the label of an activity. A lesson is labeled by its position in `lessons`, not by its permanent number:
 * lesson 105 may be the eleventh.
 */
function activityLabel(work: string, lessons: readonly number[]): string {
  if (work === inClassCluster) return "class cluster";
  const at = lessons.findIndex((number) => work === `lesson ${number}`);
  return at < 0 ? work : `lesson ${at + 1}`;
}

/** Returns a student's activity, and whether the student is stuck or away. */
export function statusText(person: Student, now: number, lessons: readonly number[]): string {
  const { here, lastSeen: seen, lastProgress: moved } = person,
    work = activityLabel(person.activity, lessons);
  if (!here) return `away${now - seen < 60_000 ? "" : ` for ${formatDuration(now - seen)}`}`;
  return isStuck(person, now) ? `${work}, stuck for ${formatDuration(now - moved)}` : work;
}

/** Summarizes in one line how many students are connected, and who is stuck. */
export function headline(people: readonly Student[], now: number): string {
  const here = people.filter((one) => one.here),
    stuck = here.filter((one) => isStuck(one, now)).sort((a, b) => a.lastProgress - b.lastProgress);
  if (people.length === 0) return "Nobody is here yet.";
  const names = stuck.slice(0, 3).map(({ name }) => name),
    more = stuck.length - names.length;
  const everyone = count(people.length, "student"),
    attendance = here.length === people.length ? everyone : `${here.length} of ${everyone}`;
  const trouble =
    stuck.length === 0 ? "Nobody is stuck" : `Stuck: ${names.join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
  return `${attendance} here. ${trouble}.`;
}

/** Says how many laptops have preloaded the lab, or "" if there are none. */
export function preloadText(people: readonly Student[]): string {
  const laptops = people.filter((one) => one.here && one.laptop),
    ready = laptops.filter((one) => one.lab).length;
  if (laptops.length === 0) return "";
  return ready === laptops.length
    ? "The class is ready for the lab."
    : `The lab is preloaded on ${ready} of ${count(laptops.length, "laptop")}.`;
}

/** A bar on the projector: a step of the course, and how many students have completed it. */
export interface StepTotal {
  text: string;
  done: number;
  of: number;
}

/**
 * A lesson's title and its permanent number. Links and stored progress use that number, while the pages show the
 * lesson's position in the course.
 */
export interface LessonTitle {
  number: number;
  title: string;
}

/** Returns the lesson that most students are in. */
export function commonLesson(people: readonly Student[]): number {
  const at = new Map<number, number>();
  for (const { activity: work, here } of people)
    if (here && work.startsWith("lesson ")) at.set(Number(work.slice(7)), (at.get(Number(work.slice(7))) ?? 0) + 1);
  return [...at].sort(([a, one], [b, other]) => other - one || b - a)[0]?.[0] ?? 0;
}

/** Returns the totals for the projector: the most common lesson, the one before it, and the progress in the lab. */
export function totals(people: readonly Student[], lessons: readonly LessonTitle[], tests: number): StepTotal[] {
  const of = people.length,
    common = commonLesson(people),
    index = lessons.findIndex(({ number }) => number === common);
  const all: StepTotal[] = lessons.slice(Math.max(0, index - 1), index + 1).map(({ number, title }, i) => ({
    text: `finished lesson ${Math.max(0, index - 1) + i + 1}: ${title}`,
    done: people.filter((one) => one.lessons.includes(number)).length,
    of,
  }));
  const gaps = Math.max(0, ...people.flatMap((one) => one.gaps));
  for (const gap of [gaps - 1, gaps])
    if (gap > 0)
      all.push({ text: `filled gap ${gap}`, done: people.filter((one) => one.gaps.includes(gap)).length, of });
  const passed = people.filter((one) => one.tests.length > 0);
  if (passed.length > 0)
    all.push({ text: `passed all ${tests} tests`, done: passed.filter((one) => one.tests.length >= tests).length, of });
  return all.slice(-4);
}

/** A rule, and how many students' Rafts violate it. */
export interface Mistake {
  rule: string;
  text: string;
  people: number;
}

/** Returns the currently violated rules, most frequent first. `sentences` maps each rule to its description. */
export function mistakes(people: readonly Student[], sentences: Readonly<Record<string, string>>): Mistake[] {
  const all = new Map<string, number>();
  for (const rule of people.flatMap((one) => one.broken))
    if (Object.hasOwn(sentences, rule)) all.set(rule, (all.get(rule) ?? 0) + 1);
  return [...all]
    .map(([rule, broke]) => ({ rule, text: sentences[rule]!.split(":")[0]!.replace(/\.$/, ""), people: broke }))
    .sort((a, b) => b.people - a.people || (a.rule < b.rule ? -1 : 1));
}

/** Returns the mistakes that are frequent enough to show on the projector. */
export function projectorMistakes(all: readonly Mistake[]): Mistake[] {
  return all.filter((one) => one.people >= minAnonymousGroup).slice(0, 3);
}

/** Formats a mistake with its number of students. */
export function mistakeText({ people, text }: Mistake): string {
  return `${count(people, "student")}: “${text}”`;
}

/** The state of the projector. It contains no names. */
export interface ProjectorState {
  code: string;
  /** The address to type, and the link in the QR code, which is "" if phones cannot reach it. */
  address: string;
  link: string;
  here: number;
  paused: boolean;
  totals: StepTotal[];
  mistakes: Mistake[];
  question?: Poll;
  /** Set during a quiz: its end time, the number of students who have submitted, and the number who take part. */
  test?: { ends: number; done: number; of: number };
}

/** A poll with its votes so far. `right`, the index of the correct choice, is set once the answer is revealed. */
export interface Poll {
  about: string;
  text: string;
  choices: { text: string; people: number }[];
  right?: number;
  why?: string;
}

/** Returns the number of votes for each choice of a lesson's question. */
export function countVotes(people: readonly Student[], lesson: number, choices: number): number[] {
  return Array.from({ length: choices }, (_, choice) => people.filter((one) => one.guesses[lesson] === choice).length);
}

/** Returns the number of correct answers. */
export function countCorrect({ right }: Result): number {
  return Object.values(right).filter((is) => is).length;
}

/** Returns the class's progress as CSV, with two columns per quiz. Texts are escaped so that a spreadsheet does not
 * evaluate them as formulas. */
export function progressCsv(people: readonly Student[], classTests: readonly string[] = []): string {
  const columns = classTests.length > 0 ? classTests : [""];
  const plain = (text: string) => (/^[=+\-@\t\r\n|%]/.test(text) ? `'${text}` : text),
    cell = (text: string | number) => `"${String(text).replaceAll('"', '""')}"`;
  const rows = people.map(({ name, number, lessons, gaps, tests, results }) => [
    plain(name),
    lessons.length,
    gaps.length,
    tests.length,
    lessons.join(" "),
    gaps.join(" "),
    tests.join(" "),
    ...columns
      .map((test) => results[test])
      .flatMap<string | number>((result) =>
        result ? [countCorrect(result), Object.keys(result.right).length] : ["", ""],
      ),
    plain(number),
  ]);
  const titles = [
    "Name",
    "Lessons",
    "Gaps",
    "Tests",
    "Lessons done",
    "Gaps filled",
    "Tests passed",
    ...columns.flatMap((test, i) => [
      columns.length > 1 ? `Questions right in quiz ${i + 1} (${quizTime(test)})` : "Questions right",
      "of",
    ]),
    "Student number",
  ];
  return [titles, ...rows].map((row) => `${row.map(cell).join(",")}\r\n`).join("");
}
