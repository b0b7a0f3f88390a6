// The runs of one test, and the run that the page shows.

import { Emitter } from "../../ui/emitter";
import type { Files } from "../editor/files";
import type { Program } from "./program";
import { hasProblem, isClean, type Outcome } from "../../coursework/outcome";
import type { Test } from "../../coursework/protocol";

/** A test's stored results, without timelines, reports and output. */
export interface StoredResult {
  shown: Outcome;
  runs: number;
  passed: number;
  failing: number[];
  earlier: boolean;
  ended: Run[];
  trials: string[];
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
  /** The situations that the passed runs have exercised. */
  trials: ReadonlySet<string> = new Set();
  /** The run on display: the most informative failure, or else the first run. */
  shown: Outcome | undefined;
  /** True while the displayed run is being repeated to record it or to assign blame. */
  searching = false;
  /** The performance.now() at which the test started running. */
  startedAt = 0;
  readonly changed = new Emitter();
  #waiting = 0;
  #running = 0;
  /** The text of the source files at the time of the latest run. */
  #text = "";
  /** The seeds that have failed with any version of the code. */
  #failedSeeds = new Set<number>();
  /** The run that a link has asked for. */
  #linked: Outcome | undefined;
  /** How often the student has asked for a hint, and about which kind of failure. */
  #hinted = { count: 0, about: "" };

  /** `folder` is the folder of the service under test, or "" for a test of the Raft. */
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
    return this.passed < this.runs || hasProblem(this.shown) ? "failed" : isClean(this.shown) ? "passed" : "skipped";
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
    return this.runs > this.passed && this.shown?.verdict !== "skipped" && this.shown?.verdict !== "untested";
  }
  /** True if every run passed the course's test, but the lab's checks found a problem in some. */
  get onlyFindings(): boolean {
    return this.state === "failed" && this.ended.every(({ passed, course }) => passed || course === "passed");
  }
  /** True if the only run has passed with a seed that failed earlier. That is no proof of a fix. */
  get passedOnlyFailedSeed(): boolean {
    const seed = this.shown?.seed; // 0 if the teacher withholds it
    return this.runs === 1 && this.state === "passed" && seed !== 0 && this.#failedSeeds.has(seed!);
  }
  /** True if the displayed run is a link's, and has passed. A link does not say whether its run had failed. */
  get passedLinkedRun(): boolean {
    return isClean(this.shown) && this.shown === this.#linked;
  }
  /** The kind of the displayed failure, or the rule that it broke. */
  get broken(): string | undefined {
    return this.shown?.kind ?? this.shown?.finding?.rule;
  }
  /** The hints about the displayed failure. */
  get allHints(): readonly string[] {
    const { diagnosis, finding } = this.shown ?? {};
    return (diagnosis?.hints.length ? diagnosis : finding)?.hints ?? [];
  }
  /** The number of hints that the student has asked for. They stay revealed only for the same kind of failure. */
  get hints(): number {
    return this.#hinted.about === this.#hintSubject ? this.#hinted.count : 0;
  }
  get #hintSubject(): string {
    const { diagnosis, finding } = this.shown ?? {};
    return JSON.stringify([(diagnosis ?? finding)?.rule, this.allHints]);
  }
  /** The text of the files that the latest run has tested. */
  get testedText(): string {
    return this.#text;
  }
  /** True if the files have changed since the test ran. */
  get filesChanged(): boolean {
    return this.#text !== this.files.buildOf(this.folder).text;
  }
  /** True if the test has a verdict, and the files have changed since. */
  get outdated(): boolean {
    return this.filesChanged && (this.state === "passed" || this.state === "failed");
  }
  /** The state in words. */
  get stateText(): string {
    const state = this.onlyFindings ? "passed, with a finding" : words[this.state];
    return state + (this.outdated ? " before your last change" : "");
  }
  /** The state as one character. */
  get sign(): string {
    return this.onlyFindings ? "!" : signs[this.state];
  }

  /** The results, to be stored; undefined if there are none. */
  get stored(): StoredResult | undefined {
    if (!this.shown) return undefined;
    const { story: _, replay: _replay, stacks: _stacks, ...shown } = this.shown;
    return {
      shown: { ...shown, report: "", output: { text: "", dropped: 0 } },
      runs: this.runs,
      passed: this.passed,
      failing: this.failing,
      earlier: this.filesChanged,
      ended: this.ended,
      trials: [...this.trials],
    };
  }

  /** Restores stored results. */
  restore({ shown, failing, earlier, ended, trials }: StoredResult): void {
    this.trials = new Set(trials);
    this.#failedSeeds = new Set(failing);
    this.ended = ended;
    this.shown = shown;
    this.#text = earlier ? "" : this.files.buildOf(this.folder).text;
    this.changed.emit();
  }

  /** Deletes the results. */
  clear(): void {
    this.trials = new Set();
    Object.assign(this, { shown: undefined, ended: [] });
    this.changed.emit();
  }

  /** Displays a run. With undefined, the next run to finish is displayed. */
  open(outcome: Outcome | undefined): void {
    this.shown = outcome;
    this.changed.emit();
  }

  /** Records that a link has asked for a run. `outcome` is undefined if the run was canceled. */
  setLinked(outcome: Outcome | undefined): void {
    this.#linked = outcome;
    this.changed.emit();
  }

  enqueue(): void {
    // Only the first of possibly thousands of queued runs changes the state.
    if (this.#waiting++ === 0) this.changed.emit();
  }

  begin(): void {
    this.#waiting--;
    if (this.#running++ === 0) this.startedAt = performance.now();
    this.changed.emit();
  }

  /**
   * Records the end of a run. `outcome` is undefined if the run was canceled. If `count` is false, the run may be
   * displayed but is not counted.
   */
  end(outcome: Outcome | undefined, program: Program, count: boolean): void {
    this.#running--;
    this.#text = this.#textOf(program);
    if (outcome) {
      if (hasProblem(outcome)) this.#failedSeeds.add(outcome.seed);
      if (count) {
        const { seed, beyond } = outcome;
        this.ended.push({ seed, passed: !hasProblem(outcome), ...(beyond && { course: "passed" }) });
        this.trials = new Set([...this.trials, ...(outcome.trials ?? [])]);
      }
      if (!this.shown || isMoreInformative(outcome, this.shown)) this.shown = outcome;
    }
    this.changed.emit();
  }

  /** Records that the queued runs were canceled. */
  cancelQueued(): void {
    this.#waiting = 0;
    this.changed.emit();
  }

  /** Shows the next hint. */
  hint(): void {
    this.#hinted = { count: this.hints + 1, about: this.#hintSubject };
    this.changed.emit();
  }

  /** Calls `repeat`, which makes extra runs, and merges the fields that it returns into `outcome`. */
  async extend(outcome: Outcome, repeat: () => Promise<Partial<Outcome>>): Promise<void> {
    this.searching = true;
    this.changed.emit();
    Object.assign(outcome, await repeat().catch(() => ({}))); // a canceled run adds nothing
    this.searching = false;
    this.changed.emit();
  }

  /** Returns the source text that this test depends on. A test of the Raft does not depend on a service's files. */
  #textOf({ text, raft }: { text: string; raft: string }): string {
    return this.service ? text : raft;
  }
}

/**
 * Reports whether run a is more worth showing than run b. A failure of the course's test beats a finding of the lab's
 * checks, and otherwise the shorter failure wins, because it is easier to read.
 */
function isMoreInformative(a: Outcome, b: Outcome): boolean {
  const failsCourse = ({ verdict }: Outcome) => verdict === "failed";
  return failsCourse(a) === failsCourse(b) ? length(a) < length(b) : failsCourse(a);
}

/** Returns the virtual time at which a run failed, in milliseconds, or Infinity if the run did not fail. */
function length(outcome: Outcome): number {
  return hasProblem(outcome) ? (outcome.story?.end ?? Number.MAX_VALUE) : Infinity;
}
