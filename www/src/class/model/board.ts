// Derives the students' rows from the roster, and from them the poll's votes and the common mistakes.

import { count, formatList } from "../../ui/labels";
import type { Failure } from "../../ui/progress";
import { isInLab } from "./course";
import { merge, getValue, timeOf } from "./facts";
import { labeler, nameOf } from "./labels";
import { destinationOf, pauseEnd } from "./member";
import { normalizeName } from "./names";
import type { Mismatch } from "./protocol";
import { unknownText } from "./question";
import { sessionGap } from "./roster";
import { bestResultsOf, type CountedResult, type Result } from "./marks";
import { rowOf } from "./stored-class";
import type { ClassState } from "./state";
import { quizAftermath, readQuiz } from "../../membership/quiz";
import type { Facts } from "../../membership/state";

/** A student's row on the board. */
export interface Student {
  id: string;
  name: string;
  /** The student number, or "". */
  number: string;
  here: boolean;
  /** When the student was last connected. */
  lastSeen: number;
  /** The current activity: an Activity's id, "lab", inClassCluster or "". */
  activity: string;
  /** True while the student has no other activity than the paper of a recent quiz. */
  isAtQuiz?: boolean;
  /** When the student last finished something or changed activity, or when the last pause ended if that is later. */
  lastProgress: number;
  lessons: number[];
  gaps: number[];
  /** The tests of the Raft that have passed at some time, by id. */
  tests: string[];
  /** The number of passed tests of each service, by the letter of its part. */
  serviceTests: Record<string, number>;
  /** What failed in the student's latest run in the lab. */
  failure: Failure | undefined;
  /** The rules that the latest runs of the student's Raft violated. */
  broken: string[];
  /** The student's answer to each lesson's question, by lesson number. */
  guesses: Record<string, number>;
  laptop: boolean;
  /** True while the class or the student is in the lab, and the student has no device on which to write code. */
  lacksLaptop: boolean;
  /** Whether the browser has preloaded the lab. */
  lab: boolean;
  /** The student's results, by quiz. */
  results: Record<string, CountedResult>;
  /** The rows that the teacher has merged into this one, with the names that both have when they are apart. */
  merged: { id: string; name: string; into: string }[];
}

/** A student who is disconnected for less than this many milliseconds is assumed to be loading a page. */
const reloadGrace = 20_000;
/** The projector shows a mistake only if at least this many students have made it, so that nobody can be identified. */
const minAnonymousGroup = 2;
/** The maximum number of kinds of questions on the projector. */
const maxProjectedKinds = 10;
/** The maximum length of a Failure's title. */
const maxTitleLength = 80;
/** The maximum number of names in a sentence. */
const maxListedNames = 8;

const collator = new Intl.Collator(undefined, { numeric: true });

/**
 * Returns the board's rows, sorted by name. `present` holds the ids of the students who have a page open. `opened` is
 * when the teacher's page connected. Students whom it had lost get reloadGrace from then on to reconnect.
 */
export function studentsOf(
  { people, said }: ClassState,
  present: ReadonlySet<string>,
  now: number,
  opened = 0,
): Student[] {
  const rows = new Map<string, string[]>();
  for (const id of Object.keys(people).sort()) {
    const row = rowOf(people, id);
    rows.set(row, [...(rows.get(row) ?? []), id]);
  }
  const label = labeler(people);
  const all = [...rows].flatMap(([row, ids]) => {
    const facts = ids.map((id) => people[id]!).reduce(merge);
    if (getValue(facts, ".out") === "yes") return [];
    const connected = ids.filter((id) => present.has(id));
    const canCode = (connected.length > 0 ? connected : ids).some((id) => canWriteCode(people[id]!));
    const name = label(nameOf(row, facts), ids);
    const ownName = (id: string) => label(nameOf(id, people[id]!), [id]);
    const merged = ids.filter((id) => id !== row).map((id) => ({ id, name: ownName(id), into: ownName(row) }));
    const results = bestResultsOf(ids.map((id) => people[id]!));
    const student = { ...studentRow(row, facts, connected.length > 0, now, opened), name, merged, results };
    return [{ student, canCode }];
  });
  const destination = destinationOf(said, now);
  const isClassInLab = destination ? isInLab(destination) : isMostlyInLab(all.map(({ student }) => student));
  // Nobody can make progress during a pause, and a phone may have waited for the latest command.
  const resumed = Math.min(now, pauseEnd(said, now));
  const sent = timeOf(said["go"], now);
  const quiz = readQuiz(getValue(said, "exam"));
  const recentQuiz = quiz && now < quiz.ends + quizAftermath ? String(quiz.at) : "";
  const students = all.map(({ student, canCode }) => ({
    ...student,
    isAtQuiz: student.activity === "" && Object.hasOwn(student.results, recentQuiz),
    laptop: student.laptop && canCode,
    lacksLaptop: !canCode && (isClassInLab || isInLab(student.activity)),
    lastProgress: Math.max(student.lastProgress, resumed, canCode ? 0 : sent),
  }));
  return students.sort((a, b) => collator.compare(a.name, b.name));
}

/** A tablet is no laptop, but its owner can choose to open the lab. */
function canWriteCode(facts: Facts): boolean {
  if (getValue(facts, ".phone") === "yes") return false;
  return getValue(facts, "laptop") === "yes" || isInLab(getValue(facts, "place"));
}

/** Reports whether the lab has at least as many of the connected laptops as any other place. */
function isMostlyInLab(people: readonly Pick<Student, "here" | "laptop" | "activity">[]): boolean {
  const counts = new Map<string, number>();
  for (const { here, laptop, activity } of people) {
    const place = isInLab(activity) ? "lab" : activity;
    if (here && laptop) counts.set(place, (counts.get(place) ?? 0) + 1);
  }
  return counts.get("lab") === Math.max(...counts.values());
}

function studentRow(
  id: string,
  facts: Facts,
  present: boolean,
  now: number,
  opened: number,
): Omit<Student, "name" | "merged" | "results" | "lacksLaptop"> {
  const of = (kind: string) =>
    Object.keys(facts)
      .filter((key) => key.startsWith(`${kind} `) && getValue(facts, key) === "done")
      .map((key) => key.slice(kind.length + 1));
  const numbers = (kind: string) =>
    of(kind)
      .map(Number)
      .sort((a, b) => a - b);
  const moves = Object.entries(facts)
    .filter(([key]) => /^(?:place|\.came|(?:lesson|gap|test|part) .*)$/.test(key))
    .map(([, fact]) => timeOf(fact, now));
  const newest = Math.max(...Object.values(facts).map((fact) => timeOf(fact, now)));
  const seen = present ? now : timeOf(facts[".seen"], now) || newest;
  const graceBegan = getValue(facts, ".seen") === "gone" ? seen : Math.max(seen, opened);
  const hasConnected = ".came" in facts || ".seen" in facts; // otherwise a shared computer has delivered the row
  const mayReconnect = hasConnected && now - newest <= sessionGap && now - graceBegan < reloadGrace;
  const broken = of("broken").sort();
  return {
    id,
    number: normalizeName(getValue(facts, "number")),
    here: present || mayReconnect,
    lastSeen: seen,
    activity: getValue(facts, "place"),
    lastProgress: Math.max(0, ...moves),
    lessons: numbers("lesson"),
    gaps: numbers("gap"),
    tests: of("test").sort(),
    serviceTests: numbersOf(facts, "part "),
    failure: readFailure(facts, broken),
    broken,
    guesses: numbersOf(facts, "guess "),
    laptop: getValue(facts, "laptop") === "yes",
    lab: getValue(facts, "lab") === "ready",
  };
}

/** Returns the numeric values of the keys that have a prefix, by the rest of the key. */
function numbersOf(facts: Facts, prefix: string): Record<string, number> {
  const entries = Object.keys(facts)
    .filter((key) => key.startsWith(prefix))
    .map((key) => [key.slice(prefix.length), Number(getValue(facts, key))] as const);
  return Object.fromEntries(entries.filter(([, value]) => Number.isSafeInteger(value)));
}

/** Returns a student's latest Failure. The progress that earlier releases have stored has only `broken` rules. */
function readFailure(facts: Facts, broken: readonly string[]): Failure | undefined {
  if (!facts["failure"]) return broken[0] ? { title: "A test fails", why: "", rule: broken[0] } : undefined;
  if (getValue(facts, "failure") === "") return undefined;
  try {
    const { title, why, rule } = JSON.parse(getValue(facts, "failure")) as Record<string, unknown>;
    if (typeof title !== "string" || typeof why !== "string" || typeof rule !== "string") return undefined;
    return { title: title.slice(0, maxTitleLength), why, rule };
  } catch {
    return undefined;
  }
}

/** Returns a student's name as the board shows it, or "". */
export function nameOnBoard(kept: ClassState, id: string): string {
  const row = rowOf(kept.people, id);
  return studentsOf(kept, new Set(), 0).find((one) => one.id === row)?.name ?? "";
}

/** Says which of the connected students can open the lab at once, and which cannot run it. */
export function preloadText(people: readonly Student[]): string {
  const here = people.filter((one) => one.here);
  const laptops = here.filter((one) => one.laptop);
  const ready = laptops.filter((one) => one.lab).length;
  const hasOpenedAnyway = (one: Student) => isInLab(one.activity) && !one.lacksLaptop;
  const phones = here.filter((one) => !one.laptop && !hasOpenedAnyway(one)).map(({ name }) => name);
  const sentences = [
    laptops.length > 0 && `The lab is preloaded on ${ready} of ${count(laptops.length, "laptop")}.`,
    phones.length > 0 && `${listNames(phones)} ${phones.length === 1 ? "has" : "have"} no laptop, which the lab needs.`,
  ];
  return sentences.filter(Boolean).join("\n");
}

/** A student's page whose protocol the teacher's page refuses. */
export interface RefusedPage {
  name: string;
  mismatch: Mismatch;
}

/** Says which page to reload, or returns "" if none is refused. The teacher's own page comes first. */
export function refusalText(pages: readonly RefusedPage[]): string {
  const namesOf = (mismatch: Mismatch) => {
    const names = pages.filter((page) => page.mismatch === mismatch).map(({ name }) => name);
    return listNames([...new Set(names)]);
  };
  if (namesOf("newer")) return `This page is too old for the page of ${namesOf("newer")}. Reload this page.`;
  if (namesOf("older")) return `The page of ${namesOf("older")} is too old for this class. Ask them to reload it.`;
  return "";
}

/** Returns "Ann, Bob, and Cleo". A long list ends with the number of the remaining students. */
function listNames(all: readonly string[]): string {
  const names = all.slice(0, maxListedNames);
  if (all.length > names.length) names.push(`${all.length - names.length} more`);
  return formatList(names);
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

/** A bar on the projector: what students have completed, and how many of them. */
export interface StepTotal {
  text: string;
  done: number;
  of: number;
}

/** The state of the projector. It contains no names. */
export interface ProjectorState {
  code: string;
  /** The address to type, and the link in the QR code, which is "" if phones cannot reach it. */
  address: string;
  link: string;
  here: number;
  paused: boolean;
  /** What the class is doing, or "". */
  title: string;
  totals: StepTotal[];
  mistakes: Mistake[];
  question?: Poll;
  /** Set during a quiz: its end time, the number of students who have submitted, and the number who take part. */
  quiz?: { ends: number; done: number; of: number };
  /** Set after a quiz: how many students have answered each kind of question correctly. */
  review?: StepTotal[];
}

/** A poll with its votes so far. `right`, the index of the correct choice, is set once the answer is revealed. */
export interface Poll {
  about: string;
  text: string;
  choices: { text: string; people: number }[];
  /** How many students have answered, and how many have answered or are connected. */
  answered: number;
  of: number;
  right?: number;
  why?: string;
}

/** Returns the number of votes for each choice of a lesson's question. */
export function countVotes(people: readonly Student[], lesson: number, choices: number): number[] {
  return Array.from({ length: choices }, (_, choice) => people.filter((one) => one.guesses[lesson] === choice).length);
}

/**
 * Returns how many students have submitted a quiz, out of those who take part: they have a paper, or are here while the
 * quiz is live. An absent student's row does not count, because it may be one that its student has abandoned.
 */
export function submissions(people: readonly Student[], quiz: string, isLive: boolean): { done: number; of: number } {
  return {
    done: people.filter(({ results }) => results[quiz]?.done).length,
    of: people.filter(({ here, results }) => results[quiz] || (isLive && here)).length,
  };
}

/** Returns the totals of a quiz for each kind of question, out of the papers that have this kind. */
export function quizTotals(results: readonly Result[]): StepTotal[] {
  const kinds = new Set(results.flatMap(({ right }) => Object.keys(right)));
  return [...kinds].map((kind) => {
    const asked = results.filter(({ right }) => Object.hasOwn(right, kind));
    return { text: kind, done: asked.filter(({ right }) => right[kind]).length, of: asked.length };
  });
}

/** Returns the totals of a quiz that the projector may show. The total of a single paper would be somebody's mark. */
export function projectorTotals(results: readonly Result[]): StepTotal[] {
  return quizTotals(results)
    .filter(({ of }) => of >= minAnonymousGroup)
    .slice(0, maxProjectedKinds);
}

/** Returns a poll for the projector. It has no votes before the answer, because students would follow the majority. */
export function projectorPoll(poll: Poll): Poll {
  if (poll.right !== undefined) return poll;
  const choices = poll.choices.filter(({ text }) => text !== unknownText).map(({ text }) => ({ text, people: 0 }));
  return { ...poll, choices };
}
