// Decides which of a student's papers counts in a quiz. There are several if the student has used several devices, and
// their versions arrive in any order.
//
// The first paper that was handed in counts. If there is none, the best one counts, as it stands after its latest
// answer. There is one exception: if another paper already had more answers when the first was handed in, the best
// one still counts.
//
// These rules are no ranking of single papers, so the winner alone would depend on the order of the merges. A record
// therefore keeps what a later merge can need. It is the JSON of the Result that counts, which earlier versions can
// read, with the fields of History added. A plain Result is a record, too.

import { countAnswers, countCorrect, isHandedIn, readResult, type Result } from "./result";
import type { Fact } from "./state";

type Version = Result & { at: number };

interface History {
  /** reached[n] is the earliest time at which a paper had more than n answers. */
  reached: number[];
  /** The first papers that were handed in, and the best ones, except for the paper that counts. */
  others: Version[];
}

const maxHandedIn = 3;
const maxBest = 3;
const maxAnswers = 20;
/** The maximum lengths of the JSON of a paper, and of a record. */
const maxPaperLength = 1100;
export const maxRecordLength = (maxHandedIn + maxBest + 1) * maxPaperLength;

/** A page that has not heard the teacher's clock yet counts its timestamps from 1, so they are below this. */
const minDate = 1e6;
const unknownTime = Number.MAX_SAFE_INTEGER;

/** A paper without a date is not taken for the first. */
const dateOf = ({ at }: Version): number => (at < minDate ? unknownTime : at);
const byText = (a: Version, b: Version): number => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1);
const earliestFirst = (a: Version, b: Version): number => dateOf(a) - dateOf(b) || a.at - b.at || byText(a, b);
const fullestFirst = (a: Version, b: Version): number =>
  countAnswers(b) - countAnswers(a) || b.at - a.at || Number(b.done) - Number(a.done) || byText(a, b);

/** Merges records of one student and one quiz. The result is "" if all of them are malformed. */
export function mergeRecords(...facts: Fact[]): string {
  const records = facts.map(readRecord);
  const byJson = new Map(records.flatMap(({ papers }) => papers).map((paper) => [JSON.stringify(paper), paper]));
  const papers = [...byJson.values()].sort(fullestFirst);
  const ranking = latestVersions(papers).sort((a, b) => countCorrect(b) - countCorrect(a));
  const [best] = ranking;
  if (!best) return "";
  const mostAnswers = Math.max(...papers.map(countAnswers), ...records.map((record) => record.reached.length));
  const reached = Array.from({ length: Math.min(mostAnswers, maxAnswers) }, (_, n) =>
    Math.min(
      ...records.map((record) => record.reached[n] ?? unknownTime),
      ...papers.filter((paper) => countAnswers(paper) > n).map(dateOf),
    ),
  );
  const lowersMark = (paper: Version) =>
    (reached[countAnswers(paper)] ?? Infinity) <= dateOf(paper) && countCorrect(paper) < countCorrect(best);
  const handedIn = papers.filter(isHandedIn).sort(earliestFirst).slice(0, maxHandedIn);
  const [first] = handedIn;
  const counted = first && !lowersMark(first) ? first : best;
  const others = [...new Set([...handedIn, ...ranking.slice(0, maxBest)])].filter((paper) => paper !== counted);
  return JSON.stringify({ ...counted, reached, others } satisfies Version & History);
}

/** Returns one version of each paper, given all versions with the fullest first. A paper never loses an answer. */
function latestVersions(versions: readonly Version[]): Version[] {
  return versions.filter((version) => version === versions.find(({ paper }) => paper === version.paper));
}

/** Parses an untrusted record. The paper that counts comes first. */
export function readRecord([at, text]: Fact): { papers: Version[]; reached: number[] } {
  const counted = readResult(text);
  if (!counted) return { papers: [], reached: [] };
  const { others, reached } = JSON.parse(text) as Partial<History>;
  const rest = Array.isArray(others) ? others.flatMap((other) => readResult(JSON.stringify(other)) ?? []) : [];
  return {
    papers: [counted, ...rest]
      .map((result) => ({ ...result, at: result.at ?? at }))
      .filter((paper) => JSON.stringify(paper).length <= maxPaperLength),
    reached: Array.isArray(reached) && reached.every(Number.isSafeInteger) ? reached : [],
  };
}

/**
 * Reports whether a paper from a page of an earlier version would lower the mark without adding an answer. At the
 * deadline, each tab of such a version hands in its own copy, which lacks the corrections made in another tab.
 */
export function isOutdatedCopy(told: Fact, record: Fact): boolean {
  const [copy] = readRecord(told).papers;
  const [counted] = readRecord(record).papers;
  if (!copy?.done || !counted || dateOf(copy) < counted.at) return false;
  return countAnswers(copy) <= countAnswers(counted) && countCorrect(copy) < countCorrect(counted);
}
