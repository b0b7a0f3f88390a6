// What the gaps' cases have shown: which gaps are solved, which ones fail, and which could not be checked.
//
// The cases decide, wherever the answer stands. But a change in a gap's code need not be an answer: it may be a print
// statement for an earlier gap. So a gap that passes is always ticked, while one that fails gives a verdict only if the
// student has begun it.

import type { Code } from "../../pictures/recording-json";
import type { Answers, Help, Row } from "../../coursework/protocol";
import type { Crash, GapAnswers } from "../run/program";
import type { Gap, GapList } from "../../coursework/gap-list";
import { Ticks } from "./ticks";

/**
 * A test case of a gap, with the result of the student's code. If the gap has been edited since the last run, there is
 * no current result, and `previous` holds the old result.
 */
export interface Case extends Row {
  you?: string;
  why?: string;
  right?: boolean;
  code?: Code;
  previous?: Case;
}

/** The answers to a gap's cases. `code` is the gap's function in that build, and `changed` is GapList.changed. */
interface Results {
  rows: Answers["rows"];
  code: string;
  changed: boolean;
}

export class Verdicts {
  ticks = new Ticks();
  /** The gaps that the student has checked, or has edited while they were current, and those that have passed. */
  readonly begun = new Set<number>();
  /**
   * Gaps whose cases cannot run, because the code lacks something that they need, or needs the student's own Raft, or
   * because of the given crash in other code.
   */
  readonly untestable = new Map<number, Crash | undefined>();
  /** The latest results of the gaps that are begun. */
  #results = new Map<number, Results>();

  constructor(readonly helpOf: (gap: number) => Help | undefined) {}

  /** Sets the gaps that are begun, and forgets the results of all others. */
  setBegun(numbers: readonly number[]): void {
    this.begun.clear();
    for (const number of numbers) this.begun.add(number);
    for (const number of this.#results.keys()) if (!this.begun.has(number)) this.#results.delete(number);
  }

  /** Forgets how some gaps' cases went. Their ticks stay. */
  forget(gaps: readonly Gap[]): void {
    for (const { number } of gaps) {
      this.#results.delete(number);
      this.untestable.delete(number);
    }
  }

  /** Records the answers of some gaps in a list. Of several answers for a gap, the first one counts. */
  record(gaps: readonly Gap[], answers: readonly GapAnswers[], list: GapList): void {
    for (const gap of gaps) {
      const { number } = gap,
        found = answers.find((one) => one.gap === number),
        rows = found && this.#rowsToShow(found, gap, list);
      if (!rows) this.untestable.set(number, found?.crash);
      else if (areRight(rows, this.helpOf(number)!)) this.ticks.add(gap, list.starterOf(gap));
      if (this.ticks.has(gap)) this.begun.add(number);
      if (rows && this.begun.has(number))
        this.#results.set(number, { rows, code: gap.within.code, changed: list.changed(gap) });
    }
    // A solved gap stays solved if its failing case may be caused by another gap.
    const wrong = list.gaps.filter((gap) => this.failingCase(gap) && list.changed(gap));
    for (const gap of gaps) {
      const row = this.failingCase(gap),
        needs = this.helpOf(gap.number)!.needs ?? [];
      const isElsewhere = row?.code && list.at(row.code) && !list.mayBeIn(gap, row.code);
      if (row && !isElsewhere && !wrong.some(({ number }) => needs.includes(number))) this.ticks.remove(gap);
    }
  }

  /** Returns the answers of a gap to show, or undefined if they do not allow a verdict. */
  #rowsToShow({ rows, crash }: GapAnswers, gap: Gap, list: GapList): Answers["rows"] | undefined {
    if (!crash) return rows;
    // Other code runs during a gap's cases too, such as the ticker. If that crashes, the gap stays unchecked. Without a
    // stack, as after log.Fatal, only a gap that has passed with the same code is known not to be the cause.
    const { calls, message } = crash,
      isElsewhere = calls.length > 0 ? !calls.some((call) => list.mayBeIn(gap, call)) : this.ticks.has(gap);
    return isElsewhere ? undefined : [...rows, { you: "crashes", why: `This case ends your program: ${message}.` }];
  }

  /** Returns the cases of a gap, with the answers of the student's code if it has run. */
  cases(gap: Gap): Case[] {
    const results = this.#results.get(gap.number);
    return (this.helpOf(gap.number)?.rows ?? []).map((row, i) => {
      const answer = results?.rows[i];
      if (!answer) return row;
      const tried = { ...row, ...answer, right: answer.you === row.paper };
      return results.code === gap.within.code ? tried : { ...row, previous: tried };
    });
  }

  failingCase(gap: Gap): Case | undefined {
    return this.cases(gap).find(({ right }) => right === false);
  }

  /** Returns the first case that the gap failed in the last run, if it had an answer then. It may be edited since. */
  lastFailedCase(gap: Gap): Case | undefined {
    if (!this.#results.get(gap.number)?.changed) return undefined;
    return this.cases(gap)
      .map((row) => row.previous ?? row)
      .find(({ right }) => right === false);
  }
}

export function areRight(rows: Answers["rows"], help: Help): boolean {
  return help.rows.every(({ paper }, i) => rows[i]?.you === paper);
}
