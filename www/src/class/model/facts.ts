// Facts are a map that is a CRDT. Merging is commutative, associative and idempotent, so a page simply sends its whole
// state after every reconnect, and copies may meet in any order.
//
// A later copy is not always a better one: it may come from a second device, a forgotten tab or an old file. So
// achievements only grow, and the last writer wins only for choices and present states, such as a name or a command.
// mergeFact has the rule for each key.

import { orderOf, readQuiz } from "../../membership/quiz";
import { maxRecordLength, mergeRecords } from "../../membership/record";
import type { Fact, Facts } from "../../membership/state";

/** The maximum number of keys in one map, and the maximum length of a value. */
export const maxFacts = 200;
const maxValueLength = 1000;
/** The maximum number of quizzes in a class. The list of their start times must fit into one fact's value. */
export const maxQuizzes = 60;
/** The largest timestamp, which is that of a Date. */
const maxTime = 8.64e15;
/** A time that is more than this many milliseconds in the future comes from a wrong clock. */
const maxClockSkew = 10 * 60_000;

/** The prefixes of the keys for a student's papers (marks.ts), and for the names that they have had (labels.ts). */
export const resultPrefix = ".exam ";
export const namedPrefix = ".named ";

/** Merges two maps. If `more` adds nothing, it returns `facts` itself. */
export function merge(facts: Facts, more: Facts): Facts {
  const news = Object.entries(more).flatMap(([key, fact]) => {
    const old = facts[key];
    if (isSame(fact, old)) return [];
    const merged = mergeFact(key, old ?? fact, fact);
    return isSame(merged, old) ? [] : [[key, merged] as const];
  });
  return news.length === 0 ? facts : { ...facts, ...Object.fromEntries(news) };
}

function isSame(fact: Fact, other: Fact | undefined): boolean {
  return fact[0] === other?.[0] && fact[1] === other[1] && fact[2] === other[2];
}

function mergeFact(key: string, a: Fact, b: Fact): Fact {
  const at = Math.max(a[0], b[0]);
  if (key.startsWith(resultPrefix)) return [at, mergeRecords(a, b)];
  if (key === "exams") return [at, readQuizzes(`${a[1]} ${b[1]}`).join(" ")];
  const [rankA, rankB] = [a, b].map((fact) => [...rankOf(key, fact), fact[0], timeOf(fact)]) as [number[], number[]];
  const difference = rankA.map((number, i) => number - rankB[i]!).find((number) => number !== 0);
  if (difference === undefined) return a[1] > b[1] ? a : b;
  return difference > 0 ? a : b;
}

/** Returns what matters more than a fact's timestamp. The higher rank wins, as decided by its first unequal number. */
function rankOf(key: string, [at, value]: Fact): number[] {
  if (/^(?:lesson|gap|test) /.test(key)) return [Number(value === "done")];
  if (key.startsWith("part ")) return [/^\d{1,9}$/.test(value) ? Number(value) : 0];
  if (key.startsWith(namedPrefix)) return [-at];
  if (key !== "exam") return [];
  // A tab of the teacher's that is behind must not bring back an earlier quiz, or reopen an ended one.
  const quiz = readQuiz(value);
  return [orderOf(quiz), quiz?.at ?? 0, Number(quiz?.ended === true)];
}

/** Parses a list of the start times of quizzes, and returns it oldest first. */
export function readQuizzes(list: string): string[] {
  const times = new Set(list.split(" ").filter((time) => /^[1-9]\d{0,15}$/.test(time)));
  return [...times].sort((a, b) => Number(a) - Number(b)).slice(-maxQuizzes);
}

/** Writes a value unless the key has it already. As in any merge, a lesser achievement changes nothing. */
export function put(facts: Facts, key: string, value: string, now: number): Facts {
  return facts[key]?.[1] === value ? facts : renew(facts, key, value, now);
}

/** Writes a value with a new timestamp, which exceeds the old one even if the clock is behind. */
export function renew(facts: Facts, key: string, value: string, now: number): Facts {
  const at = Math.max(now, (facts[key]?.[0] ?? 0) + 1);
  return merge(facts, { [key]: at > now + maxClockSkew ? [at, value, now] : [at, value] });
}

/** Returns the value of a key, or "". */
export function getValue(facts: Facts, key: string): string {
  return facts[key]?.[1] ?? "";
}

/** Returns when a fact was written. It returns 0 if there is no fact, or if its clock was ahead of `now`. */
export function timeOf(fact: Fact | undefined, now = Infinity): number {
  const time = fact?.[2] ?? fact?.[0] ?? 0;
  return time > now + maxClockSkew ? 0 : time;
}

/** Returns the facts whose keys satisfy a condition. */
export function select(facts: Facts, isWanted: (key: string) => boolean): Facts {
  return Object.fromEntries(Object.entries(facts).filter(([key]) => isWanted(key)));
}

/** Validates facts from an untrusted source. It drops a fact if it is malformed, or its key does not match `keys`. */
export function readFacts(given: unknown, keys: RegExp, most = maxFacts): Facts {
  if (typeof given !== "object" || given === null) return {};
  const facts: Record<string, Fact> = {};
  for (const [key, fact] of Object.entries(given).slice(0, most)) {
    if (!keys.test(key) || !Array.isArray(fact)) continue;
    const [at, value, time] = fact as unknown[];
    const maxLength = key.startsWith(resultPrefix) ? maxRecordLength : maxValueLength;
    if (!isTime(at) || typeof value !== "string" || value.length > maxLength) continue;
    facts[key] = isTime(time) ? [at, value, time] : [at, value];
  }
  return facts;
}

function isTime(given: unknown): given is number {
  return typeof given === "number" && Number.isInteger(given) && given > 0 && given <= maxTime;
}
