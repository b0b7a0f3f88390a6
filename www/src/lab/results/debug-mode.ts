// Decides when the debugger takes the place of the tests beside the editor.

import { Emitter } from "../../ui/emitter";
import type { Files } from "../editor/files";
import type { Gaps } from "../gaps/gaps";
import type { Runs } from "../run/runs";
import type { TestRuns } from "../run/test-runs";
import { isClean } from "../run/program";
import { Stepper } from "./stepper";

export class DebugMode {
  readonly stepper = new Stepper();
  readonly changed = new Emitter();
  #requested = false;
  /** True while a run is being reproduced for the debugger. */
  #reproducing = false;

  constructor(
    readonly runs: Runs,
    gaps: Gaps,
    files: Files,
  ) {
    runs.pinned = () => this.#requested; // a service's failure can lead into the Raft's code
    runs.started.on(() => {
      if (this.active) runs.select(runs.selected); // run the part that is being debugged, whichever file is open
      this.close();
    });
    runs.failed.on((test) => {
      // Do not open the debugger if the cases of an unfinished gap explain the failure better, or if the student has
      // edited the code since the run.
      const gap = gaps.blamed(test);
      // A correct service can fail on a Raft with unfilled gaps.
      if (test.service && gaps.stepsIn("").some(({ changed }) => !changed)) return;
      if (!test.filesChanged && !gaps.wrong && !(gap && gaps.isOpen(gap))) this.open();
    });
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

  /** Runs a test with a seed. The debugger is open meanwhile, and stays open if the test fails. */
  async reproduce(test: TestRuns, seed: number, ofLink = false): Promise<void> {
    this.runs.select(test);
    await this.#openDuring(() => (ofLink ? this.runs.reproduce(test, seed) : this.runs.run(test, seed)));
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
