// Queues a page's dispatched actions until their outcomes are known. Only one log entry is in flight at a time, and the
// actions dispatched in the meantime form the next entry. This keeps a page's actions in order even if messages are
// lost, and batches them.

import type { Failure } from "../api";
import { failure } from "../store";
import { frozenCopy } from "./json";
import { byteLength, maxActions, newToken } from "./log";
import type { Outcome } from "./rules";

interface Pending<S> {
  text: string;
  bytes: number;
  resolve(state: S): void;
  reject(why: Error): void;
}

/** An entry in flight. `at` is its number, once it is committed. */
interface InFlightEntry<S> {
  token: string;
  actions: Pending<S>[];
  at?: number;
}

/** The maximum size of the queued actions, in bytes. */
const maxWaiting = 16 << 20;

export class Outbox<S> {
  #waiting: Pending<S>[] = [];
  #bytes = 0;
  #sent: InFlightEntry<S> | undefined;
  #isFlushing = false;
  #token = newToken();
  #count = 0;
  /** The number of the last entry that the replica has applied or skipped. */
  #position = 0;

  /** append adds an entry to the log, and resolves to its number. idle is called when no action is left. */
  constructor(
    private append: (token: string, actions: string[]) => Promise<number>,
    private idle: () => void,
  ) {}

  get isIdle(): boolean {
    return !this.#sent && this.#waiting.length === 0;
  }

  add(action: unknown): Promise<S> {
    return new Promise((resolve, reject) => {
      const text = JSON.stringify(frozenCopy("action", action)),
        bytes = byteLength(text) + 1;
      if (bytes > maxActions + 1) {
        throw failure(
          "invalid",
          `the action has ${bytes - 1} bytes as JSON, at most ${maxActions}; nothing was changed`,
        );
      }
      if (this.#bytes + bytes > maxWaiting) {
        throw failure("overloaded", "too many actions are waiting; try again when some have been answered");
      }
      this.#bytes += bytes;
      this.#waiting.push({ text, bytes, resolve, reject });
      void this.#flush();
    });
  }

  /** Reports whether an entry is the one in flight. */
  owns(token: string): boolean {
    return this.#sent?.token === token;
  }

  /** Settles the actions of the entry in flight. */
  settle(outcomes: Outcome<S>[]): void {
    this.#take().forEach(({ resolve, reject }, i) => {
      const outcome = outcomes[i]!;
      if ("error" in outcome) reject(outcome.error);
      else resolve(outcome.state);
    });
  }

  /** Records the replica's position. If it has skipped the entry in flight via a snapshot, the outcomes are unknown. */
  advanceTo(at: number): void {
    this.#position = at;
    if ((this.#sent?.at ?? Infinity) <= at) this.rejectUncertain();
  }

  /** Rejects the actions in flight as uncertain. */
  rejectUncertain(): void {
    const why = failure("uncertain", "this page could not follow the log; the action may have been applied or not");
    for (const { reject } of this.#take()) reject(why);
  }

  /** Reports whether the entry in flight is committed. */
  get isStored(): boolean {
    return this.#sent?.at !== undefined;
  }

  /** Rejects all actions. */
  rejectAll(why: Error): void {
    this.#bytes = 0;
    for (const { reject } of [...this.#take(), ...this.#waiting.splice(0)]) reject(why);
  }

  #take(): Pending<S>[] {
    const actions = this.#sent?.actions ?? [];
    this.#sent = undefined;
    void this.#flush();
    return actions;
  }

  async #flush(): Promise<void> {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    // Yield a few times, because callers that were just answered often dispatch again and should share this entry.
    for (let turn = 0; turn < 8; turn++) await undefined;
    this.#isFlushing = false;
    if (this.isIdle) this.idle();
    else if (!this.#sent) await this.#send();
  }

  async #send(): Promise<void> {
    let count = 0,
      bytes = 0;
    while (count < this.#waiting.length && bytes + this.#waiting[count]!.bytes <= maxActions + 1) {
      bytes += this.#waiting[count++]!.bytes;
    }
    this.#bytes -= bytes;
    const token = this.#token + (++this.#count).toString(36);
    const sent: InFlightEntry<S> = { token, actions: this.#waiting.splice(0, count) };
    this.#sent = sent;
    try {
      sent.at = await this.append(
        sent.token,
        sent.actions.map(({ text }) => text),
      );
      this.advanceTo(this.#position);
    } catch (error) {
      if (this.#sent !== sent) return;
      // Otherwise each further entry would wait for its own timeout.
      if (["no-leader", "outdated"].includes((error as Failure).code)) this.rejectAll(error as Error);
      else for (const { reject } of this.#take()) reject(error as Error);
    }
  }
}
