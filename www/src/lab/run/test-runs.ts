// The runs of one test, and the run that the page shows.

import { Emitter } from "../../ui/emitter";
import type { Test } from "../compile/compiler";
import type { Files } from "../editor/files";
import type { Outcome, Program } from "./program";

/** The results of a test that are stored: everything except large data. Older pages stored no
 * seeds of the runs that have passed. */
export interface Kept {
  shown: Outcome;
  runs: number;
  passed: number;
  failing: number[];
  earlier: boolean;
  ended?: Run[];
  trials?: string[];
}

/** A run that has ended. */
export interface Run {
  seed: number;
  passed: boolean;
  /** Set if the run passed the course's test, although the lab's checks found a problem. */
  course?: "passed";
}

export type TestState = "idle" | "waiting" | "running" | "passed" | "failed" | "skipped";

const words: Record<TestState, string> = {
  idle: "not run",
  waiting: "waiting",
  running: "running",
  passed: "passed",
  failed: "failed",
  skipped: "skipped",
};

const signs: Record<TestState, string> = {
  idle: "",
  waiting: "·",
  running: "…",
  passed: "✓",
  failed: "✗",
  skipped: "–",
};

export class TestRuns {
  /** The runs that have ended, in order. */
  ended: Run[] = [];
  /** The situations that the passed runs have put to the test. */
  trials: ReadonlySet<string> = new Set();
  /** The last run, or the failure that takes the least time. */
  shown: Outcome | undefined;
  /** The number of hints to its broken rule that the student has asked for. */
  hints = 0;
  /** True while the shown run is repeated to find the line that broke the rule, or to record what
   * happens. */
  searching = false;
  /** When the first of the running tests has begun, by performance.now(). */
  begun = 0;
  readonly changed = new Emitter();
  #waiting = 0;
  #running = 0;
  /** The text of the files of the latest run. */
  #text = "";

  /** folder is that of the service under test, or "" for a test of the Raft. */
  constructor(
    readonly test: Test,
    readonly files: Files,
    readonly folder = "",
  ) {}

  get service(): boolean {
    return this.folder !== "";
  }

  get state(): TestState {
    if (this.#running > 0) return "running";
    if (this.#waiting > 0) return "waiting";
    if (!this.shown) return "idle";
    return this.passed < this.runs ? "failed" : this.shown.verdict;
  }

  get runs(): number {
    return this.ended.length;
  }
  get passed(): number {
    return this.ended.filter(({ passed }) => passed).length;
  }
  /** The seeds of the failed runs. */
  get failing(): number[] {
    return this.ended.filter(({ passed }) => !passed).map(({ seed }) => seed);
  }
  get passedEveryTime(): boolean {
    return this.runs > 0 && this.passed === this.runs;
  }
  get failed(): boolean {
    return this.runs > this.passed && this.shown?.verdict !== "skipped";
  }
  /** True if every run passed the course's test, but the lab's checks found a problem in some. */
  get onlyFindings(): boolean {
    return this.state === "failed" && this.ended.every(({ passed, course }) => passed || course === "passed");
  }
  /** The rule that the shown run has broken, or the way in which it failed, or undefined. */
  get broken(): string | undefined {
    return this.shown?.kind ?? this.shown?.finding?.rule;
  }
  /** True if the results belong to other files than the present ones. */
  get earlier(): boolean {
    return this.#text !== this.files.buildOf(this.folder).text;
  }
  /** True for a verdict on earlier files. */
  get outdated(): boolean {
    return this.earlier && (this.state === "passed" || this.state === "failed");
  }
  /** The state in words. */
  get words(): string {
    const state = this.onlyFindings ? "passed, with a finding" : words[this.state];
    return state + (this.outdated ? " before your last change" : "");
  }
  /** The state as one character. */
  get sign(): string {
    return this.onlyFindings ? "!" : signs[this.state];
  }
  /** The time in the test at which the shown run failed, in milliseconds. */
  get length(): number {
    return this.shown ? length(this.shown) : Infinity;
  }

  /** The results, to be stored; undefined if there are none. */
  get kept(): Kept | undefined {
    if (!this.shown) return undefined;
    const { story: _, ...shown } = this.shown;
    return {
      shown: { ...shown, report: "", output: { text: "", dropped: 0 } },
      runs: this.runs,
      passed: this.passed,
      failing: this.failing,
      earlier: this.earlier,
      ended: this.ended,
      trials: [...this.trials],
    };
  }

  /** Restores results that were stored with the present files. */
  restore({ shown, passed, failing, earlier, ended, trials }: Kept): void {
    this.trials = new Set(trials);
    const passes = Array.from({ length: passed }, () => ({ seed: 0, passed: true })); // their seeds are not known
    this.ended = ended ?? [...failing.map((seed) => ({ seed, passed: false })), ...passes];
    this.#show(shown);
    this.#text = earlier ? "" : this.files.buildOf(this.folder).text;
    this.changed.emit();
  }

  /** Deletes the results. */
  clear(): void {
    this.trials = new Set();
    Object.assign(this, { shown: undefined, ended: [] });
    this.changed.emit();
  }

  /** Shows a run. undefined stands for the next one that ends, also if it is no shorter failure. */
  open(outcome: Outcome | undefined): void {
    this.shown = outcome;
    this.changed.emit();
  }

  wait(): void {
    // Only the first waiting run changes the picture. There can be thousands.
    if (this.#waiting++ === 0) this.changed.emit();
  }

  begin(): void {
    this.#waiting--;
    if (this.#running++ === 0) this.begun = performance.now();
    this.changed.emit();
  }

  /** A run of a program has ended. outcome is undefined if the run was stopped. If count is false, the
   * run only replaces a longer failure. */
  end(outcome: Outcome | undefined, program: Program, count: boolean): void {
    this.#running--;
    this.#text = this.#textOf(program);
    if (outcome) {
      if (count) {
        const { seed, verdict, course } = outcome;
        const finding = verdict === "failed" && course === "passed";
        this.ended.push({ seed, passed: verdict !== "failed", ...(finding && { course }) });
        this.trials = new Set([...this.trials, ...(outcome.trials ?? [])]);
      }
      if (!this.shown || isMoreTelling(outcome, this.shown)) this.#show(outcome);
    }
    this.changed.emit();
  }

  /** The waiting runs were removed. */
  forget(): void {
    this.#waiting = 0;
    this.changed.emit();
  }

  /** Shows the next hint. */
  hint(): void {
    this.hints++;
    this.changed.emit();
  }

  /** Repeats the shown run of the present files, once, and adds what comes out to it. */
  async search(outcome: Outcome, repeat: () => Promise<Partial<Outcome>>): Promise<void> {
    if (outcome.located || this.earlier) return;
    outcome.located = true;
    await this.ask(outcome, repeat);
  }

  /** Adds what comes out of more runs to the shown run. */
  async ask(outcome: Outcome, repeat: () => Promise<Partial<Outcome>>): Promise<void> {
    this.searching = true;
    this.changed.emit();
    Object.assign(outcome, await repeat().catch(() => ({}))); // it was stopped
    this.searching = false;
    this.changed.emit();
  }

  /** A change of the service does not concern the tests of the Raft. */
  #textOf({ text, raft }: { text: string; raft: string }): string {
    return this.service ? text : raft;
  }

  #show(outcome: Outcome): void {
    // Hints are about the rule, so a shorter run keeps them.
    if (outcome.finding?.rule !== this.#hinted) this.hints = 0;
    this.#hinted = outcome.finding?.rule;
    this.shown = outcome;
  }

  /** The rule of the hints. */
  #hinted: string | undefined;
}

/** Prefers a failure of the course's test to a mere finding, and then the shorter failure, which is easier to read. */
function isMoreTelling(a: Outcome, b: Outcome): boolean {
  const failsCourse = ({ verdict, course }: Outcome) => verdict === "failed" && course !== "passed";
  return failsCourse(a) === failsCourse(b) ? length(a) < length(b) : failsCourse(a);
}

/** Returns the time in the test at which a run failed, in milliseconds. */
function length(outcome: Outcome): number {
  return outcome.verdict === "failed" ? (outcome.story?.end ?? Number.MAX_VALUE) : Infinity;
}
