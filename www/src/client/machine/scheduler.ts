// Schedules a replica's writes other than actions: snapshots, and the steps of an upgrade. A replica decides on the
// next write after each change of the log, and at most one is scheduled or running.

import type { Failure } from "../api";
import { sleep } from "../../platform/sleep";
import type { Log } from "./log";

/** How long a page waits for another page to write a snapshot, in milliseconds. */
export const takeOverAfter = 3000;
const retryAfter = 1000;

export class Scheduler {
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Identifies the write that the timer is for. The timer restarts if this changes. */
  #scheduled = "";
  #isWriting = false;

  /** `failed` gets the error of a write, and returns whether to retry. `done` is called after each write. */
  constructor(
    private log: Log,
    private failed: (error: Error & Failure) => boolean,
    private done: () => void,
  ) {}

  /**
   * Schedules a write, replacing any previously scheduled write. If another page is in the middle of writing a large
   * snapshot, that page gets time to finish.
   */
  set(what: string, delay: number, write: () => Promise<unknown>): void {
    const { writer } = this.log,
      awaited = `${what} ${writer}`;
    if (this.#isWriting || this.#scheduled === awaited) return;
    this.cancel();
    this.#scheduled = awaited;
    if (writer !== null) delay = Math.max(delay, takeOverAfter);
    if (delay === 0)
      void this.#run(write); // timers are throttled in hidden tabs
    else this.#timer = setTimeout(() => void this.#run(write), delay);
  }

  cancel(): void {
    clearTimeout(this.#timer);
    this.#scheduled = "";
  }

  async #run(write: () => Promise<unknown>): Promise<void> {
    this.#isWriting = true;
    try {
      await write();
    } catch (error) {
      if ((error as Failure).code !== "mismatch" && this.failed(error as Error & Failure)) {
        await sleep(retryAfter);
        this.cancel();
      }
    }
    this.#isWriting = false;
    // #scheduled stays set after a successful write, so that the write is not repeated while the page's copy of the log
    // does not show it yet.
    this.done();
  }
}
