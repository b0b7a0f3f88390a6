// The extra runs that the debugger makes for one test: the replay that records the student's variables, the run that
// keeps more output, the search for a shorter failure, and the "what if" run in which one message is late or lost. They
// never count as results of the test.

import { Emitter } from "../../ui/emitter";
import type { Builds } from "../compile/builds";
import { notRecorded, type Program, type Variant } from "./program";
import { hasProblem, isClean, type Outcome } from "../../coursework/outcome";
import type { TestRuns } from "./test-runs";
import type { Change } from "../../coursework/protocol";

/** The delays that a "what if" run offers, in nanoseconds. The first exceeds a typical election timeout. */
export const delays = [400e6, 2e9, 8e9] as const;
/** No shorter run is sought if the test fails within this many milliseconds of virtual time. */
const shortEnough = 1500;
/** A run counts as shorter if it takes less than this fraction of the original run's time. */
const shorterFraction = 0.8;
/** The number of other seeds that the search tries if no short scenario reproduces the failure. */
const extraSeeds = 12;

/** The outcome of a run, and the Variant that reproduces it. */
export interface Replay {
  variant: Variant;
  outcome: Outcome;
}

/** Decodes a message's number into the number of its RPC, and whether the message is the reply or the request. */
function rpcOf(message: number): { call: number; reply: boolean } {
  return { call: Math.floor(message / 2), reply: message % 2 === 1 };
}

export class Investigation {
  /** A shorter run that fails in the same way as the test's original run. */
  shorter: Replay | undefined;
  /** True if the student has switched to the shorter run. */
  showsShorter = false;
  /** True once the search for a shorter run has finished. */
  searched = false;
  /** True if the original run passes when its decisive message is late or lost; undefined until that was tried. */
  timingMatters: boolean | undefined;
  /** The "what if" run. It has no outcome while it is running. */
  whatIf: { variant: Variant; outcome?: Outcome } | undefined;
  /** True while the run is being repeated for its output. */
  loadsOutput = false;
  readonly changed = new Emitter();
  /** Emitted when one of the extra runs begins. */
  readonly started = new Emitter();
  #outputRun: AbortController | undefined;
  #originalRun: Outcome | undefined;
  #search: AbortController | undefined;
  #replay = new AbortController();
  #recording: AbortController | undefined;

  constructor(
    readonly test: TestRuns,
    readonly builds: Pick<Builds, "program" | "record">,
  ) {
    test.changed.on(() => {
      if (test.shown === this.#originalRun) return;
      this.#originalRun = test.shown;
      this.stopSearch();
      this.stopRecording();
      this.#outputRun?.abort();
      [this.shorter, this.showsShorter, this.searched] = [undefined, false, false];
      this.timingMatters = undefined;
      this.closeWhatIf();
    });
  }

  /** The run that the debugger shows. */
  get current(): Replay | undefined {
    const { shown } = this.test;
    if (this.showsShorter) return this.shorter;
    return shown && { variant: { test: shown.test, seed: shown.seed, changes: [] }, outcome: shown };
  }

  showShorter(show: boolean): void {
    this.showsShorter = show;
    this.closeWhatIf();
  }

  get recording(): boolean {
    return this.#recording !== undefined;
  }

  /** True while the student waits for an extra run, or while a search runs. */
  get busy(): boolean {
    const asksWhatIf = this.whatIf !== undefined && !this.whatIf.outcome;
    return this.recording || this.loadsOutput || this.#search !== undefined || asksWhatIf || this.test.searching;
  }

  #start(): AbortController {
    this.started.emit();
    return new AbortController();
  }

  /**
   * Replays the current run once, to record the student's variables. If the replay is stopped, the next call restarts
   * it.
   */
  async record(): Promise<void> {
    const { outcome, variant } = this.current ?? {};
    if (!outcome || outcome.located || outcome.loops || this.#recording || this.test.filesChanged) return;
    const { signal } = (this.#recording = this.#start());
    this.changed.emit();
    const changes = this.showsShorter ? variant!.changes : undefined;
    const recorded = await this.builds
      .record(outcome, changes, signal)
      .catch((error: unknown) => notRecorded(error instanceof Error ? error.message : String(error)));
    if (signal.aborted) return;
    Object.assign(outcome, recorded, { located: true });
    this.#recording = undefined;
    this.test.changed.emit();
  }

  /** Repeats the test's displayed run if some of its output was dropped, and a recording will not bring it. */
  async loadOutput(): Promise<void> {
    const { shown, filesChanged } = this.test;
    const isComplete = !shown || shown.hasLongOutput || shown.output.dropped === 0;
    if (isComplete || shown.seed === 0 || filesChanged || this.recording || this.loadsOutput) return;
    this.loadsOutput = true;
    this.changed.emit();
    const { signal } = (this.#outputRun = this.#start());
    const more = await (await this.builds.program())?.output(shown, signal).catch(() => undefined);
    // A recording that has finished meanwhile has the output that belongs to its explanation.
    if (!signal.aborted && !shown.hasLongOutput) Object.assign(shown, more, { hasLongOutput: true });
    this.loadsOutput = false;
    this.changed.emit();
  }

  stopRecording(): void {
    this.#recording?.abort();
    this.#recording = undefined;
  }

  /** Reports whether a "what if" run is worth offering for the current run. */
  get offersWhatIf(): boolean {
    const { outcome, variant } = this.current ?? {};
    // A shorter run with delayed or lost messages is already known to depend on timing.
    if (this.showsShorter && variant!.changes.length > 0) return true;
    return isClean(outcome) || this.timingMatters === true;
  }

  /**
   * Sets timingMatters by repeating the original run with its decisive message delayed, and then lost. stopSearch
   * cancels these runs.
   */
  async tryTiming(message: number | undefined): Promise<void> {
    const { shown, filesChanged } = this.test;
    if (this.timingMatters !== undefined || this.#search || filesChanged || !shown?.story) return;
    const { signal } = (this.#search = this.#start());
    const program = await this.builds.program();
    const passes = async (change: Change) =>
      isClean(await program?.run(shown.test, shown.seed, signal, [change]).catch(() => undefined));
    const target = hasProblem(shown) && shown.seed > 0 && message !== undefined && rpcOf(message);
    const matters =
      target && ((await passes({ ...target, late: delays[0] })) || (await passes({ ...target, lost: true })));
    if (signal.aborted) return;
    [this.timingMatters, this.#search] = [matters, undefined];
    this.changed.emit();
  }

  /** Searches once for a shorter failure. If the search is stopped, the next call restarts it. */
  async findShorter(): Promise<void> {
    const { shown, filesChanged } = this.test;
    if (this.searched || this.#search || filesChanged || !shown || !hasProblem(shown)) return;
    if (!shown.story || shown.story.end < shortEnough) return;
    const { signal } = (this.#search = this.#start());
    const program = await this.builds.program();
    const found = program && (await this.#shortest(program, shown, signal).catch(() => undefined));
    if (signal.aborted) return;
    [this.shorter, this.searched, this.#search] = [found, true, undefined];
    this.changed.emit();
  }

  /** Cancels tryTiming and findShorter, to free the CPU for a compilation or for other tests. */
  stopSearch(): void {
    if (!this.#search) return;
    this.#search.abort();
    this.#search = undefined;
  }

  async #shortest(program: Program, failure: Outcome, signal: AbortSignal): Promise<Replay | undefined> {
    const cause = ({ finding, kind }: Outcome) => `${finding?.rule} ${kind}`;
    let best: Replay | undefined;
    const attempt = async (variant: Variant) => {
      const outcome = await program.run(variant.test, variant.seed, signal, variant.changes);
      const limit = best?.outcome.story?.end ?? failure.story!.end * shorterFraction;
      const isSame = hasProblem(outcome) && cause(outcome) === cause(failure);
      if (isSame && outcome.story && outcome.story.end < limit) best = { variant, outcome };
    };
    if (failure.finding && !this.test.service)
      for (const variant of await program.shorten(failure.finding.rule, signal)) await attempt(variant);
    if (best) return best;
    for (let i = 1; i <= extraSeeds; i++) await attempt({ test: failure.test, seed: failure.seed + i, changes: [] });
    return best;
  }

  /** Repeats the current run with one message delayed or lost. */
  async ask(message: number, lost: boolean, delay: number = delays[0]): Promise<void> {
    const { variant } = this.current!;
    const { call, reply } = rpcOf(message);
    const same = variant.changes.find((change) => change.call === call && Boolean(change.reply) === reply);
    const change = { call, reply, ...(lost ? { lost } : { late: delay + (same?.late ?? 0) }) };
    await this.#runWhatIf({ ...variant, changes: [...variant.changes.filter((other) => other !== same), change] });
  }

  /**
   * Shows a Variant that came from a link: as a "what if" run if it modifies the test's original run, and otherwise as
   * the shorter run.
   */
  async open(variant: Variant): Promise<void> {
    const { shown } = this.test;
    if (variant.test === shown?.test && variant.seed === shown.seed) return this.#runWhatIf(variant);
    this.stopSearch();
    this.searched = true;
    const outcome = await this.#run(variant);
    if (!outcome?.story) return;
    this.shorter = { variant, outcome };
    this.showShorter(true);
  }

  closeWhatIf(): void {
    this.#replay.abort();
    this.whatIf = undefined;
    this.changed.emit();
  }

  async #runWhatIf(variant: Variant): Promise<void> {
    const pending = (this.whatIf = { variant });
    this.changed.emit();
    const outcome = await this.#run(variant);
    if (this.whatIf !== pending) return;
    this.whatIf = outcome && { variant, outcome };
    this.changed.emit();
  }

  /** Resolves to undefined if the run is stopped or the files do not compile. */
  async #run({ test, seed, changes }: Variant): Promise<Outcome | undefined> {
    this.#replay.abort();
    const { signal } = (this.#replay = this.#start());
    return (await this.builds.program())?.run(test, seed, signal, changes).catch(() => undefined);
  }
}
