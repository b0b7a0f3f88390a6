// Looks for data races after a part or a failure, by running a few tests again in a program with the lab's detector
// (raft/lab/harness/race). These runs are extra ones: no verdict depends on them, and they yield to the student's runs
// and to the debugger's.

import { isOpen } from "../../membership/disclosure";
import { Emitter } from "../../ui/emitter";
import type { Builds } from "../compile/builds";
import type { Files } from "../editor/files";
import type { SourceFile } from "../../coursework/source";
import type { Gaps } from "../gaps/gaps";
import type { Race } from "../../coursework/protocol";
import type { RaceRun } from "../run/program";
import type { Runs } from "../run/runs";
import type { TestRuns } from "../run/test-runs";
import type { Rewritten } from "../editor/language-json";

/** A run with the detector. */
interface Check {
  test: TestRuns;
  seed: number;
  /** The text of the files to check. */
  text: string;
}

/** What the page says. Races come from all parts, and the other fields describe the chosen part if it has passed. */
export interface RaceSummary {
  /** At most one race per variable. */
  races: Race[];
  /** True if the files have changed since the races were found. */
  outdated: boolean;
  /** The part in which the first race was found. */
  part: string;
  /** True if a test fails too. A race need not be the cause. */
  besideFailure: boolean;
  /** True while a part that has passed is being checked. After a failure, only a race is worth mentioning. */
  looking: boolean;
  /** The names of the tests that have run to their end. */
  checked: string[];
  /** The names of the other tests, by the reason. */
  unchecked: Map<string, string[]>;
}

/** A part's sample always has this seed, so that a race does not come and go by chance. It models a busy computer. */
const sampleSeed = 3_000_001;
/** The number of failed runs that are checked at a time, each with its own seed. */
const maxFailures = 2;
/** The number of races that are shown at a time. */
const maxShown = 3;
/** After a failure, the check waits this many milliseconds for the debugger to begin, and again while that is busy. */
export const debuggersTurn = 500;

const hasFailed = ({ failed, onlyFindings }: TestRuns) => failed && !onlyFindings;
const isCurrent = ({ test, text }: Check) => text === test.files.buildOf(test.folder).text;
const isSame = (a: Check, b: Check) => a.test === b.test && a.seed === b.seed && a.text === b.text;

export class RaceCheck {
  /** Inserts the detector's calls into the Raft and the service in a folder. It needs the language service. */
  rewrite: ((folder: string) => Promise<Rewritten>) | undefined;
  readonly changed = new Emitter();
  /** The tests that have run since the page was last idle. */
  #ran = new Set<TestRuns>();
  /** The checks to make. One that is interrupted stays here. */
  #due: Check[] = [];
  #checked: (Check & RaceRun)[] = [];
  #running: { stop: AbortController; text: string } | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** The text of the files when the student last checked a gap. */
  #gapText: string | undefined;

  constructor(
    readonly files: Files,
    readonly builds: Builds,
    readonly runs: Runs,
    gaps: Pick<Gaps, "inProgress">,
  ) {
    runs.started.on(() => (this.#gapText = gaps.inProgress && files.active.text));
    runs.ended.on((test) => this.#ran.add(test));
    runs.changed.on(() => (runs.idle && !runs.compiling ? this.#plan() : this.#cancel()));
    runs.investigates.on(() => {
      this.#cancel();
      this.#startLater();
    });
    files.changed.on(() => {
      if (this.#running && this.#running.text !== files.active.text) this.#cancel();
      this.#due = this.#due.filter(isCurrent);
    });
    // A race stays until the new code has been checked, because its silent removal would look like a fix.
    builds.built.on(() => this.#keep((check) => isCurrent(check) || Boolean(check.races?.length)));
    files.replaced.on(() => this.#keep(() => false));
  }

  get running(): boolean {
    return this.#running !== undefined;
  }

  get summary(): RaceSummary {
    const { all, chosen } = this.runs;
    const summary: RaceSummary = {
      races: [],
      outdated: false,
      part: "",
      besideFailure: all.some(hasFailed),
      looking: this.running && this.#due.some(({ test }) => !this.#partOf(test).some(hasFailed)),
      checked: [],
      unchecked: new Map(),
    };
    const checked = this.#checked.filter(({ test }) => all.includes(test)),
      current = checked.filter(isCurrent);
    // Races in the current code are not mixed with old ones, whose lines may have moved.
    for (const check of current.some(({ races }) => races.length > 0) ? current : checked) {
      const { test, seed, races, unchecked } = check;
      for (const race of races) {
        const isNew = summary.races.every(({ variable }) => variable !== race.variable);
        if (isNew && summary.races.length < maxShown) summary.races.push(race);
      }
      if (races.length > 0) summary.part ||= test.test.part;
      if (!isCurrent(check)) summary.outdated ||= races.length > 0;
      else if (seed !== sampleSeed || !chosen.includes(test) || this.#partOf(test).some(hasFailed)) continue;
      else if (!unchecked) summary.checked.push(test.test.name);
      else summary.unchecked.set(unchecked, [...(summary.unchecked.get(unchecked) ?? []), test.test.name]);
    }
    return summary;
  }

  #partOf(runs: TestRuns): TestRuns[] {
    return this.runs.all.filter(({ test }) => test.part === runs.test.part);
  }

  /** Adds the checks for the tests that have just run, and starts or resumes the work. */
  #plan(): void {
    const ran = this.runs.all.filter((test) => this.#ran.has(test) && !test.filesChanged);
    if (this.#ran.size > 0) {
      // A teacher who shows only whether a test passed shows no race either.
      if (this.#gapText !== this.files.active.text && isOpen("seed")) this.#add(this.#checksFor(ran));
      this.#ran.clear();
      this.#gapText = undefined;
    }
    if (ran.some(({ failed }) => failed)) this.#startLater();
    else if (this.#timer === undefined) this.#start();
  }

  /** Returns the first failed runs of some tests, and the sample of each of their parts that has run completely. */
  #checksFor(ran: readonly TestRuns[]): Check[] {
    // The detector would reach the same limit, and only later.
    const isCheckable = ({ shown, state, filesChanged }: TestRuns) =>
      (state === "passed" || state === "failed") && !filesChanged && !shown!.reachedLimit;
    const failures = ran.filter((test) => hasFailed(test) && isCheckable(test)).slice(0, maxFailures);
    const parts = new Set(ran.flatMap((test) => (this.#partOf(test).every(isCheckable) ? this.#partOf(test) : [])));
    const sample = [...parts].filter(({ test }) => test.races);
    return [
      ...failures.map((test) => ({ test, seed: test.shown!.seed, text: test.testedText })),
      ...sample.map((test) => ({ test, seed: sampleSeed, text: test.testedText })),
    ];
  }

  #add(checks: readonly Check[]): void {
    for (const check of checks)
      if (![...this.#checked, ...this.#due].some((other) => isSame(check, other))) this.#due.push(check);
  }

  #startLater(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#due.length === 0) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#start();
    }, debuggersTurn);
  }

  #start(): void {
    const { all, idle, compiling, investigating } = this.runs;
    this.#due = this.#due.filter(({ test }) => all.includes(test)); // the student may have gone to another service
    if (this.running || this.#due.length === 0 || !idle || compiling) return;
    if (investigating) this.#startLater();
    else void this.#checkAll();
  }

  async #checkAll(): Promise<void> {
    const running = { stop: new AbortController(), text: this.files.active.text },
      { signal } = running.stop;
    this.#running = running;
    this.changed.emit();
    while (this.#due[0] && !signal.aborted) await this.#checkFolder(this.#due[0].test.folder, signal);
    if (this.#running === running) this.#cancel();
  }

  async #checkFolder(folder: string, signal: AbortSignal): Promise<void> {
    const next = () => this.#due.find(({ test }) => test.folder === folder);
    try {
      const program = await this.#compile(folder, this.files.buildOf(folder).list, signal);
      for (let check = next(); check; check = next()) {
        const { test, seed } = check;
        const run = await this.builds.onProgram(program, (extra) => extra.findRaces(test.test.id, seed, signal));
        signal.throwIfAborted();
        this.#finish(check, run);
        this.#dropOldRaces(test);
        this.changed.emit();
      }
    } catch (error) {
      if (signal.aborted) return;
      const unchecked = error instanceof Error ? error.message : String(error);
      for (let check = next(); check; check = next()) this.#finish(check, { races: [], unchecked });
    }
  }

  #finish(check: Check, run: RaceRun): void {
    this.#due = this.#due.filter((other) => other !== check);
    this.#checked.push({ ...check, ...run });
  }

  /** Forgets what a test's part had in earlier code, once the part's last new check has run. */
  #dropOldRaces(checked: TestRuns): void {
    const part = this.#partOf(checked);
    if (this.#due.some(({ test }) => part.includes(test))) return;
    this.#checked = this.#checked.filter((check) => isCurrent(check) || !part.includes(check.test));
  }

  /** Returns the program with the detector. An error's message completes "not checked, because". */
  async #compile(folder: string, sources: readonly SourceFile[], signal: AbortSignal): Promise<ArrayBuffer> {
    const { files, unchecked } = (await this.rewrite?.(folder)) ?? {};
    signal.throwIfAborted();
    if (!files) throw new Error(unchecked ?? "the language service is not available");
    const rewritten = sources.map(({ name, text }) => ({ name, text: files[name] ?? text }));
    const { program, problems } = await this.builds.compileAside(rewritten, signal);
    if (!program) throw new Error(`the code does not compile with the detector's calls in it: ${problems[0]?.message}`);
    return program;
  }

  #cancel(): void {
    if (!this.#running) return;
    this.#running.stop.abort();
    this.#running = undefined;
    this.changed.emit();
  }

  #keep(matches: (check: Check & Partial<RaceRun>) => boolean): void {
    this.#checked = this.#checked.filter(matches);
    this.#due = this.#due.filter(matches);
    this.changed.emit();
  }
}
