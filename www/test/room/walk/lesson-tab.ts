// The tab in which a learner takes a lesson, without its elements.

import { setImmediate as nextTurn } from "node:timers/promises";
import type { Result, State } from "../../../src/client/api";
import { LessonProgress, type Controls, type Step } from "../../../src/room/lesson/progress";
import { request } from "./browser";

export class LessonTab {
  readonly progress: LessonProgress;
  /** The names of the lesson's reads and writes that have no answer yet. */
  readonly #calls = new Map<string, { resolve: (result: Result) => void; reject: (error: Error) => void }>();
  #callCount = 0;
  #consoleWrites: string[] = [];
  #now = 0;
  #sleepers: { until: number; resolve: () => void }[] = [];
  readonly #controls: Controls;

  constructor(
    readonly tab: number,
    steps: readonly Step[],
    openTab: () => void,
  ) {
    this.progress = new LessonProgress(steps);
    this.#controls = {
      state: () => this.state,
      put: (key, value) => this.#call("put", key, value),
      get: (key) => this.#call("get", key, "read"),
      teach: async (change) => void request("teach", { tab, change }),
      transfer: async (id) => void request("transfer", { tab, id }),
      campaign: async (...ids) => void request("campaign", { tab, ids }),
      openTab,
      sleep: (ms) => new Promise((resolve) => this.#sleepers.push({ until: this.#now + ms, resolve })),
    };
  }

  get state(): State {
    return request("state", { tab: this.tab });
  }

  /** True while a read or a write of this tab has no answer. */
  get isWaiting(): boolean {
    return this.#calls.size > 0 || this.#consoleWrites.length > 0;
  }

  /** True if a read of the lesson has failed, so that the learner has missed its answer. */
  get hasLostRead(): boolean {
    return request("failed", {}).some((name) => name.startsWith("read "));
  }

  /** Presses the lesson's button. The page would show a failure, and so the learner presses again. */
  press(): void {
    this.progress.press(this.#controls).catch(() => {});
  }

  typeWrite(value: string): void {
    this.#consoleWrites.push(value);
    request("put", { tab: this.tab, key: "typed", value });
  }

  /** Lets time pass, and gives the lesson the new state. */
  async wait(ms: number): Promise<void> {
    const unanswered = request("wait", { ms });
    this.#now += ms;
    this.#consoleWrites = this.#consoleWrites.filter((value) => unanswered.includes(value));
    for (const [name, { resolve, reject }] of this.#calls) {
      if (unanswered.includes(name)) continue;
      this.#calls.delete(name);
      if (request("failed", {}).includes(name)) reject(new Error("it has failed"));
      else resolve({} as Result); // no lesson reads a result
    }
    for (const { until, resolve } of this.#sleepers) if (until <= this.#now) resolve();
    this.#sleepers = this.#sleepers.filter(({ until }) => until > this.#now);
    await nextTurn(); // the button's action continues
    const log = async (from = 1, to = from) => request("log", { tab: this.tab, from, to });
    await this.progress.follow(this.state, { log }, this.#consoleWrites.length > 0);
  }

  #call(kind: "put" | "get", key: string, value: string): Promise<Result> {
    const name = `${value} ${++this.#callCount}`;
    request(kind, { tab: this.tab, key, value: name });
    return new Promise((resolve, reject) => this.#calls.set(name, { resolve, reject }));
  }
}
