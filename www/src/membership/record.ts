// A record has one student's papers in one quiz. There are several if the student has used several devices, and their
// versions arrive in any order. The best paper counts, as it stands after its latest answer.
//
// A record is the JSON of the Result that counts, with the other papers added as `others`. A plain Result is a record,
// too.

import { countAnswers, readResult, shareCorrect, type Result } from "./result";
import type { Fact } from "./state";

/** A paper as it was at one time. */
type Version = Result & { at: number };

/** The maximum number of papers in a record. */
const maxPapers = 6;
/** The maximum lengths of the JSON of a paper, and of a record. */
const maxPaperLength = 1100;
export const maxRecordLength = (maxPapers + 1) * maxPaperLength;

/** Merges records of one student and one quiz. The result is "" if all of them are malformed. */
export function mergeRecords(...records: Fact[]): string {
  const [best, ...others] = papersOf(...records).slice(0, maxPapers);
  return best ? JSON.stringify({ ...best, ...(others.length > 0 && { others }) }) : "";
}

/** Returns the latest version of each paper in untrusted records. The paper that counts comes first. */
export function papersOf(...records: Fact[]): Version[] {
  const versions = records.flatMap(versionsIn).sort(latestFirst);
  const isLatest = (version: Version) => version === versions.find((other) => idOf(other) === idOf(version));
  return versions.filter(isLatest).sort(bestFirst);
}

/** Orders papers by their shares of correct answers. In a tie, a submitted paper comes first, and then a fuller one. */
export function bestFirst(a: Result, b: Result): number {
  return shareCorrect(b) - shareCorrect(a) || Number(b.done) - Number(a.done) || countAnswers(b) - countAnswers(a);
}

/** A paper never loses an answer, so a fuller version is a later one, whatever the clock has said. */
function latestFirst(a: Version, b: Version): number {
  const order = countAnswers(b) - countAnswers(a) || b.at - a.at || Number(b.done) - Number(a.done);
  return order || (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1);
}

/**
 * Identifies a version's paper. The papers that earlier releases have stored have no id, and each tab handed in its own
 * copy. Such a copy is taken for another paper, so that it lowers no mark.
 */
function idOf(version: Version): number | string {
  return version.paper ?? (version.done ? JSON.stringify(version) : "");
}

function versionsIn([at, text]: Fact): Version[] {
  const first = readResult(text);
  if (!first) return [];
  const { others } = JSON.parse(text) as { others?: unknown };
  const rest = Array.isArray(others) ? others.flatMap((other) => readResult(JSON.stringify(other)) ?? []) : [];
  return [first, ...rest]
    .map((result) => ({ ...result, at: result.at ?? at }))
    .filter((version) => JSON.stringify(version).length <= maxPaperLength);
}
