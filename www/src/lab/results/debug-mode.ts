// Decides when the debugger takes the place of the tests beside the editor.

import { Emitter } from "../../ui/emitter";
import type { Recording } from "../../pictures/recording-json";
import type { Files } from "../editor/files";
import type { Gaps, Step } from "../gaps/gaps";
import type { Runs } from "../run/runs";
import type { TestRuns } from "../run/test-runs";
import { isClean } from "../../coursework/outcome";
import { recordedStart, type Start, Stepper } from "./stepper";

export class DebugMode {
  readonly stepper = new Stepper((recording) => this.#startOf(recording));
  readonly changed = new Emitter();
  #requested = false;
  /** True while a run is being reproduced for the debugger. */
  #reproducing = false;
  /** A decision about a test's failure, which waits for the gaps' cases. */
  #undecided: { test: TestRuns; decide: () => void } | undefined;

  constructor(
    readonly runs: Runs,
    readonly gaps: Gaps,
    files: Files,
  ) {
    runs.pinned = () => this.#requested; // a service's failure can lead into the Raft's code
    runs.started.on(() => {
      if (this.active) runs.select(runs.selected); // run the part that is being debugged, whichever file is open
      this.close();
    });
    runs.failed.on((test) => this.#afterCases(test, () => this.#openUnlessExplained(test)));
    gaps.changed.on(() => this.#decide());
    runs.changed.on(() => {
      if (this.active) return;
      this.#requested = false;
      this.stepper.load();
    });
    files.changed.on(() => {
      if (runs.selected?.filesChanged) this.stepper.load(); // the recorded line numbers no longer hold
    });
  }

  get active(): boolean {
    return this.#reproducing || (this.#requested && this.runs.selected?.shown?.story !== undefined);
  }

  open(): void {
    this.#requested = true;
    this.#emit();
  }

  close(): void {
    this.#requested = this.#reproducing = false;
    this.#undecided = undefined;
    this.#emit();
  }

  /**
   * Opens the debugger on a test's displayed run. Passed runs and stored results have no timeline, so the test is run
   * again to get one.
   */
  async inspect(test: TestRuns): Promise<void> {
    const { shown } = test;
    this.runs.select(test);
    if (!shown || shown.story) this.open();
    else if (isClean(shown) && !test.filesChanged) await this.#openDuring(() => this.runs.findTimeline(test));
    else await this.#openDuring(() => this.runs.repeat(test, shown.seed));
  }

  /**
   * Runs a test with a seed. The debugger is open meanwhile, and stays open if the test fails, unless the student has
   * edited the code and a gap now fails its cases.
   */
  async reproduce(test: TestRuns, seed: number, ofLink = false): Promise<void> {
    const isEdited = !ofLink && test.filesChanged;
    this.runs.select(test);
    await this.#openDuring(() => (ofLink ? this.runs.reproduce(test, seed) : this.runs.run(test, seed)));
    if (isEdited) this.#afterCases(test, () => this.gaps.wrong && this.close());
  }

  /**
   * Opens the debugger on a failure, unless the cases of an unfinished gap explain it better, or the student has edited
   * the code since the run.
   */
  #openUnlessExplained(test: TestRuns): void {
    const { gaps } = this,
      gap = gaps.blamed(test);
    // A correct service can fail on a Raft with unfilled gaps.
    if (test.service && gaps.stepsIn("").some(({ answered }) => !answered)) return;
    if (test.failed && !test.filesChanged && !gaps.wrong && !(gap && gaps.isOpen(gap))) this.open();
  }

  /**
   * Chooses the line to look at first. A wrong gap can fail in a later one, which is still empty. The debugger then
   * starts at the first remark about a gap that the student has written and not solved, or nowhere.
   */
  #startOf(recording: Recording): Start {
    const { gaps } = this,
      start = recordedStart(recording);
    const isUnreached = (gap: Step | undefined) => gap && !gap.answered && gap.number > gaps.next()!.number;
    if (!start.code || !isUnreached(gaps.at(start.code))) return start;
    const isUnsolved = (gap: Step | undefined) => gap?.answered && !gap.done;
    return recording.chain?.find(({ code }) => code && isUnsolved(gaps.at(code))) ?? {};
  }

  /** Calls `decide` once the gaps' cases have run, if the student still looks at the test then. */
  #afterCases(test: TestRuns, decide: () => void): void {
    this.#undecided = { test, decide };
    this.#decide();
  }

  #decide(): void {
    if (!this.#undecided || this.gaps.isChecking) return;
    const { test, decide } = this.#undecided;
    this.#undecided = undefined;
    if (this.runs.selected === test) decide();
  }

  async #openDuring(run: () => Promise<unknown>): Promise<void> {
    this.#reproducing = true;
    this.open();
    await run();
    this.#reproducing = false;
    this.#emit();
  }

  #emit(): void {
    this.changed.emit();
    this.runs.changed.emit();
  }
}
