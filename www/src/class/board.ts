// All that the teacher's screens say of a class, as a function of what is known and of the time.

import type { Result } from "../lab/exam/paper";
import { merge, word, type Facts } from "./facts";
import { inOneRaft } from "./member";
import { isRude, madeUpName, tidyName } from "./names";
import { rowOf, type KeptClass } from "./register";
import { resultsOf, testTime } from "./results";

/** A person as the board shows it. */
export interface Person {
  id: string;
  name: string;
  here: boolean;
  /** When the person was here last. */
  seen: number;
  /** Where the person works: "lesson 3", "gap 2" or "". */
  work: string;
  /** When the person last finished something, or began something else. */
  moved: number;
  lessons: number[];
  gaps: number[];
  /** The passed tests, by id. */
  tests: string[];
  /** The rules that the last runs of the person's Raft broke. */
  broken: string[];
  /** The guess in each lesson, by its number. */
  guesses: Record<string, number>;
  laptop: boolean;
  /** The browser has all that the lab needs. */
  lab: boolean;
  /** The results of the tests that the person has taken, by test. */
  results: Record<string, Result>;
}

/** Who is gone for less than this many milliseconds is reloading a page, or changing it. */
const reloadLasts = 20_000;
/** Who has finished nothing for this many milliseconds is stuck. */
export const stuckAfter = 5 * 60_000;
/** What fewer people have done is not shown to the class, since it would point at them. */
const crowd = 2;

/** Returns the people of a class by name. present has those with an open page. opened is when the
 * teacher's page came back: nobody is away before there was time to answer it. */
export function peopleOf(
  { people }: Pick<KeptClass, "people">,
  present: ReadonlySet<string>,
  now: number,
  opened = 0,
): Person[] {
  const rows = new Map<string, Facts>(),
    here = new Set<string>();
  for (const [id, facts] of Object.entries(people)) {
    const row = rowOf(people, id);
    rows.set(row, merge(rows.get(row) ?? {}, facts));
    if (present.has(id)) here.add(row);
  }
  const all = [...rows]
    .filter(([, facts]) => word(facts, ".out") !== "yes")
    .map(([id, facts]) => person(id, facts, here.has(id), now, opened));
  return numbered(all.sort((a, b) => a.name.localeCompare(b.name) || (a.id < b.id ? -1 : 1)));
}

function person(id: string, facts: Facts, present: boolean, now: number, opened: number): Person {
  const of = (kind: string) =>
    Object.keys(facts)
      .filter((subject) => subject.startsWith(`${kind} `) && word(facts, subject) === "done")
      .map((subject) => subject.slice(kind.length + 1));
  const numbers = (kind: string) =>
    of(kind)
      .map(Number)
      .sort((a, b) => a - b);
  const moves = Object.entries(facts)
    .filter(([subject]) => /^(?:place|\.came|(?:lesson|gap|test) .*)$/.test(subject))
    .map(([, [at]]) => at);
  const seen = present ? now : (facts[".seen"]?.[0] ?? Math.max(...Object.values(facts).map(([at]) => at))),
    name = tidyName(word(facts, "name"));
  return {
    id,
    name: name === "" || isRude(name) ? madeUpName(id) : name,
    here: present || now - Math.max(seen, opened) < reloadLasts,
    seen,
    work: word(facts, "place"),
    moved: Math.max(0, ...moves),
    lessons: numbers("lesson"),
    gaps: numbers("gap"),
    tests: of("test").sort(),
    broken: of("broken").sort(),
    guesses: Object.fromEntries(
      Object.keys(facts)
        .filter((subject) => subject.startsWith("guess "))
        .map((subject) => [subject.slice(6), Number(word(facts, subject))]),
    ),
    laptop: word(facts, "laptop") === "yes",
    lab: word(facts, "lab") === "ready",
    results: resultsOf(facts),
  };
}

/** Gives numbers to people of the same name. */
function numbered(people: Person[]): Person[] {
  const seen = new Map<string, number>();
  return people.map((one) => {
    const count = (seen.get(one.name) ?? 0) + 1;
    seen.set(one.name, count);
    return count === 1 ? one : { ...one, name: `${one.name} ${count}` };
  });
}

/** Returns what the board calls a person, or "". */
export function nameOnBoard(kept: Pick<KeptClass, "people">, id: string): string {
  const row = rowOf(kept.people, id);
  return peopleOf(kept, new Set(), 0).find((one) => one.id === row)?.name ?? "";
}

/** Returns a time in words: "now", "3 min", "2 h". */
export function since(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  return minutes < 1
    ? "now"
    : minutes < 100
      ? `${minutes} min`
      : minutes < 48 * 60
        ? `${Math.round(minutes / 60)} h`
        : `${Math.round(minutes / 1440)} days`;
}

/** Reports whether somebody who is here has finished nothing for long. */
export function isStuck({ here, moved, work }: Person, now: number): boolean {
  return here && work !== "" && work !== inOneRaft && now - moved >= stuckAfter;
}

/** Returns what a person works on, as people see it. lessons has the numbers of the lessons in their order:
 * lesson 105 may be the eleventh. */
function workWords(work: string, lessons: readonly number[]): string {
  const at = lessons.findIndex((number) => work === `lesson ${number}`);
  return at < 0 ? work : `lesson ${at + 1}`;
}

/** Says where a person is, and whether the person is stuck or away. */
export function situation(person: Person, now: number, lessons: readonly number[]): string {
  const { here, seen, moved } = person,
    work = workWords(person.work, lessons);
  if (!here) return `away${now - seen < 60_000 ? "" : ` for ${since(now - seen)}`}`;
  return isStuck(person, now) ? `${work}, stuck for ${since(now - moved)}` : work;
}

const count = (people: number): string => (people === 1 ? "1 person" : `${people} people`);

/** Says in one line what the teacher should know first. */
export function headline(people: readonly Person[], now: number): string {
  const here = people.filter((one) => one.here),
    stuck = here.filter((one) => isStuck(one, now)).sort((a, b) => a.moved - b.moved);
  if (people.length === 0) return "Nobody is here yet.";
  const names = stuck.slice(0, 3).map(({ name }) => name),
    more = stuck.length - names.length;
  return `${here.length === people.length ? `${count(people.length)} here` : `${here.length} of ${count(people.length)} here`}. ${stuck.length === 0 ? "Nobody is stuck." : `Stuck: ${names.join(", ")}${more > 0 ? ` and ${more} more` : ""}.`}`;
}

/** Says whether the class can go to the lab without a wait, or "" if nobody has a laptop. */
export function labWords(people: readonly Person[]): string {
  const laptops = people.filter((one) => one.here && one.laptop),
    ready = laptops.filter((one) => one.lab).length;
  if (laptops.length === 0) return "";
  return ready === laptops.length
    ? "The class is ready for the lab."
    : `${ready} of ${laptops.length} laptops have loaded the lab.`;
}

/** A part of the class that has done something. */
export interface Sum {
  text: string;
  done: number;
  of: number;
}

/** A lesson. Links, facts and guesses name it by its number. People see which one it is in the order. */
export interface LessonTitle {
  number: number;
  title: string;
}

/** Returns the lesson where most people are. */
export function commonLesson(people: readonly Person[]): number {
  const at = new Map<number, number>();
  for (const { work, here } of people)
    if (here && work.startsWith("lesson ")) at.set(Number(work.slice(7)), (at.get(Number(work.slice(7))) ?? 0) + 1);
  return [...at].sort(([a, one], [b, other]) => other - one || b - a)[0]?.[0] ?? 0;
}

/** Returns the sums for the projector: the common lesson and the one before it, and what the class has
 * reached in the lab. */
export function sums(people: readonly Person[], lessons: readonly LessonTitle[], tests: number): Sum[] {
  const of = people.length,
    common = commonLesson(people),
    index = lessons.findIndex(({ number }) => number === common);
  const all: Sum[] = lessons
    .slice(Math.max(0, index - 1), index + 1)
    .map(({ number, title }, i) => ({
      text: `have done lesson ${Math.max(0, index - 1) + i + 1}: ${title}`,
      done: people.filter((one) => one.lessons.includes(number)).length,
      of,
    }));
  const gaps = Math.max(0, ...people.flatMap((one) => one.gaps));
  for (const gap of [gaps - 1, gaps])
    if (gap > 0)
      all.push({ text: `have filled gap ${gap}`, done: people.filter((one) => one.gaps.includes(gap)).length, of });
  const passed = people.filter((one) => one.tests.length > 0);
  if (passed.length > 0)
    all.push({ text: `pass all ${tests} tests`, done: passed.filter((one) => one.tests.length >= tests).length, of });
  return all.slice(-4);
}

/** A rule that several people broke. */
export interface Mistake {
  rule: string;
  text: string;
  people: number;
}

/** Returns the rules that the class breaks now, the most frequent first. sentences has those of the lab. */
export function mistakes(people: readonly Person[], sentences: Readonly<Record<string, string>>): Mistake[] {
  const all = new Map<string, number>();
  for (const rule of people.flatMap((one) => one.broken))
    if (Object.hasOwn(sentences, rule)) all.set(rule, (all.get(rule) ?? 0) + 1);
  return [...all]
    .map(([rule, broke]) => ({ rule, text: sentences[rule]!.split(":")[0]!.replace(/\.$/, ""), people: broke }))
    .sort((a, b) => b.people - a.people || (a.rule < b.rule ? -1 : 1));
}

/** Returns the mistakes that the whole class may see. */
export function common(all: readonly Mistake[]): Mistake[] {
  return all.filter((one) => one.people >= crowd).slice(0, 3);
}

/** Says a mistake as the projector does. */
export function mistakeWords({ people, text }: Mistake): string {
  return `${count(people)}: “${text}”`;
}

/** What the projector shows. Nobody is named. */
export interface Picture {
  code: string;
  /** What people type, and what the QR code says. */
  address: string;
  link: string;
  here: number;
  paused: boolean;
  sums: Sum[];
  mistakes: Mistake[];
  question?: Asked;
  /** While the class has a test: when it ends, and how many of how many people have handed in. */
  test?: { ends: number; done: number; of: number };
}

/** A question with the answers so far. right is set when the class may see it. */
export interface Asked {
  about: string;
  text: string;
  choices: { text: string; people: number }[];
  right?: number;
  why?: string;
}

/** Returns how many people gave each answer to a lesson's question. */
export function answers(people: readonly Person[], lesson: number, choices: number): number[] {
  return Array.from({ length: choices }, (_, choice) => people.filter((one) => one.guesses[lesson] === choice).length);
}

/** Returns how many questions were answered rightly. */
export function rightOf({ right }: Result): number {
  return Object.values(right).filter((is) => is).length;
}

/** Returns the table for the grades, as CSV, with two columns for each of the class's tests. A name is never a
 * formula. */
export function marksTable(people: readonly Person[], classTests: readonly string[] = []): string {
  const columns = classTests.length > 0 ? classTests : [""];
  const plain = (text: string) => (/^[=+\-@\t\r\n|%]/.test(text) ? `'${text}` : text),
    cell = (text: string | number) => `"${String(text).replaceAll('"', '""')}"`;
  const rows = people.map(({ name, lessons, gaps, tests, results }) => [
    plain(name),
    lessons.length,
    gaps.length,
    tests.length,
    lessons.join(" "),
    gaps.join(" "),
    tests.join(" "),
    ...columns
      .map((test) => results[test])
      .flatMap<string | number>((result) => (result ? [rightOf(result), Object.keys(result.right).length] : ["", ""])),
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
      columns.length > 1 ? `Questions right in test ${i + 1} (${testTime(test)})` : "Questions right",
      "of",
    ]),
  ];
  return [titles, ...rows].map((row) => `${row.map(cell).join(",")}\r\n`).join("");
}
