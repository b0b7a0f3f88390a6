// The actions that a page has dispatched and not sent yet. outbox.ts sends them.

import { failure } from "../store";
import { bytesOf, frozenCopy } from "./json";
import { maxActions } from "./log";

/** A dispatched action. */
export interface Pending<S> {
  /** A frozen copy, and its size in an entry. */
  action: unknown;
  bytes: number;
  signal: AbortSignal | undefined;
  /** The seed of the machine that the page showed at the dispatch, if it showed one. */
  seed: number | undefined;
  outcome: Promise<S>;
  resolve(state: S): void;
  reject(why: unknown): void;
  hasFailed: boolean;
}

/** The maximum size of the queued actions, in bytes. */
const maxWaiting = 16 << 20;

export class ActionQueue<S> {
  #actions: Pending<S>[] = [];
  #bytes = 0;
  /** How many unsettled actions have each signal. They share one listener, because Node warns of more than ten. */
  #signals = new Map<AbortSignal, number>();

  /** `aborted` is called when the signal of an unsettled action aborts, whether or not that is still queued. */
  constructor(private aborted: (signal: AbortSignal) => void) {}

  get first(): Pending<S> | undefined {
    return this.#actions[0];
  }

  [Symbol.iterator](): Iterator<Pending<S>> {
    return this.#actions.values();
  }

  /** Queues an action, or throws. */
  add(given: unknown, signal: AbortSignal | undefined, seed: number | undefined): Pending<S> {
    if (signal?.aborted) throw signal.reason;
    const action = frozenCopy("action", given),
      bytes = bytesOf(action) + 1;
    if (bytes > maxActions + 1) {
      throw failure("invalid", `the action has ${bytes - 1} bytes as JSON, at most ${maxActions}; nothing was changed`);
    }
    if (this.#bytes + bytes > maxWaiting) {
      throw failure("overloaded", "too many actions are waiting; try again when some have been answered");
    }
    const pending = { action, bytes, signal, seed, hasFailed: false } as Pending<S>;
    pending.outcome = new Promise((resolve, reject) => {
      pending.resolve = resolve;
      pending.reject = (why) => {
        pending.hasFailed = true;
        reject(why);
      };
    });
    if (signal) {
      this.#countSignal(signal, +1);
      pending.outcome = pending.outcome.finally(() => this.#countSignal(signal, -1));
    }
    this.#bytes += bytes;
    this.#actions.push(pending);
    return pending;
  }

  /** Removes and returns the first actions: at most `most`, and as many as fit into an entry. */
  take(most: number): Pending<S>[] {
    let count = 0,
      bytes = 0;
    for (const action of this.#actions) {
      if (count === most || bytes + action.bytes > maxActions + 1) break;
      bytes += action.bytes;
      count++;
    }
    this.#bytes -= bytes;
    return this.#actions.splice(0, count);
  }

  /** Undoes take(), for the actions that have not failed since. */
  putBack(taken: Pending<S>[]): void {
    const wanted = taken.filter(({ hasFailed }) => !hasFailed);
    for (const { bytes } of wanted) this.#bytes += bytes;
    this.#actions = [...wanted, ...this.#actions];
  }

  /** Removes and returns the actions that match. */
  remove(matches: (action: Pending<S>) => boolean): Pending<S>[] {
    const removed = this.#actions.filter(matches);
    for (const { bytes } of removed) this.#bytes -= bytes;
    this.#actions = this.#actions.filter((action) => !matches(action));
    return removed;
  }

  #countSignal(signal: AbortSignal, change: number): void {
    const count = (this.#signals.get(signal) ?? 0) + change;
    if (count > 0) {
      this.#signals.set(signal, count);
      signal.addEventListener("abort", this.#onAbort);
    } else {
      this.#signals.delete(signal);
      signal.removeEventListener("abort", this.#onAbort);
    }
  }

  #onAbort = (event: Event): void => this.aborted(event.target as AbortSignal);
}
