// Queues a page's dispatched actions until their outcomes are known. Only one log entry is in flight at a time, and the
// actions dispatched in the meantime form the next entry. This keeps a page's actions in order even if messages are
// lost, and batches them. Nothing is sent until the replica has loaded a current snapshot of the page's machine
// version.

import type { Failure } from "../api";
import { failure } from "../store";
import { sleep } from "../../platform/sleep";
import { bytesOf, frozenCopy } from "./json";
import { maxActions, newToken, type Notes } from "./log";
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

/** The operations of a machine that its outbox uses. */
export interface Sender {
  /** Adds an entry to the log, and resolves to its number. */
  append(token: string, actions: string[], notes: Notes): Promise<number>;
  /** Returns the notes that need to be sent, if any. They are sent even if no action is waiting. */
  notes(): Notes | undefined;
  /** Reports whether the replica follows the room's present machine, and not one that may have been deleted. */
  isCurrent(): boolean;
  /** Returns the size of the replica's state as JSON, in bytes. */
  stateSize(): number;
  /** Rejects if the cluster cannot execute commands. */
  probe(): Promise<unknown>;
  /** Called when nothing is left to send. */
  idle(): void;
}

/** The delay between probes, and before notes are resent after a failure, in milliseconds. */
const retryAfter = 1000;

/** The maximum size of the queued actions, in bytes. */
const maxWaiting = 16 << 20;

// A page keeps the state after each action of its own entry until it has applied them all, so their number is limited.

/** The maximum total size of those states as JSON, in bytes, judged by the state before the entry. */
const maxKeptStates = 8 << 20;
/** This many actions are allowed with any state. A replica remembers as many states anyway. */
const minBatch = 32;
/**
 * An entry has at most this many actions, or twice as many as the previous one. So a state that grows with each action
 * is measured again before it has grown much.
 */
const firstBatch = 128;

export class Outbox<S> {
  #waiting: Pending<S>[] = [];
  #bytes = 0;
  #inFlight: InFlightEntry<S> | undefined;
  #isFlushing = false;
  #token = newToken();
  #count = 0;
  /** The number of actions in the previous entry. */
  #lastBatch = 0;
  /** The number of the last entry that the replica has applied or skipped, or -1 before it has loaded a snapshot. */
  #position = -1;
  #isProbing = false;
  /** True for a while after a failure. During that time, notes are sent only together with actions. */
  #isBackingOff = false;

  constructor(private sender: Sender) {}

  get isIdle(): boolean {
    return !this.#inFlight && this.#waiting.length === 0 && (this.#isBackingOff || !this.sender.notes());
  }

  get #isLoading(): boolean {
    return this.#position < 0 || !this.sender.isCurrent();
  }

  add(action: unknown): Promise<S> {
    return new Promise((resolve, reject) => {
      const copy = frozenCopy("action", action),
        bytes = bytesOf(copy) + 1;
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
      this.#waiting.push({ text: JSON.stringify(copy), bytes, resolve, reject });
      void this.#flush();
    });
  }

  /** Reports whether this outbox has sent a given entry, even if it has stopped waiting for the result. */
  hasSent(token: string): boolean {
    return token.startsWith(this.#token);
  }

  isInFlight(token: string): boolean {
    return this.#inFlight?.token === token;
  }

  /** Settles the actions of the entry in flight. `outcomes` may begin with extra outcomes for departures and an
   * arrival. */
  settle(outcomes: Outcome<S>[]): void {
    const actions = this.#take();
    outcomes.forEach((outcome, i) => {
      const action = actions[i - outcomes.length + actions.length];
      if ("error" in outcome) (action?.reject ?? console.error)(outcome.error);
      else action?.resolve(outcome.state as S);
    });
  }

  /**
   * Records the replica's position. If a snapshot took the replica past the entry in flight, that entry's actions are
   * rejected as uncertain.
   */
  advanceTo(at: number): void {
    this.#position = at;
    if ((this.#inFlight?.at ?? Infinity) <= at) this.rejectUncertain();
    else if (!this.#inFlight && !this.isIdle) void this.#flush();
  }

  /** Rejects the actions in flight as uncertain. */
  rejectUncertain(): void {
    const why = failure("uncertain", "this page could not follow the log; the action may have been applied or not");
    for (const { reject } of this.#take()) reject(why);
  }

  /** Reports whether the entry in flight is committed. */
  get isStored(): boolean {
    return this.#inFlight?.at !== undefined;
  }

  /** Rejects all actions. */
  rejectAll(why: Error): void {
    this.#bytes = 0;
    for (const { reject } of [...this.#take(), ...this.#waiting.splice(0)]) reject(why);
  }

  #take(): Pending<S>[] {
    const actions = this.#inFlight?.actions ?? [];
    this.#inFlight = undefined;
    void this.#flush();
    return actions;
  }

  async #flush(): Promise<void> {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    // Yield a few times, because callers whose dispatch just settled often dispatch again, and those actions should go
    // into the same entry.
    for (let turn = 0; turn < 8; turn++) await undefined;
    this.#isFlushing = false;
    if (this.isIdle) this.sender.idle();
    else if (!this.#inFlight) await (this.#isLoading ? this.#probe() : this.#send());
  }

  /**
   * Checks that the cluster is available while the machine is loading. If it is not, the queued actions are rejected.
   */
  async #probe(): Promise<void> {
    if (this.#isProbing) return;
    this.#isProbing = true;
    try {
      await this.sender.probe();
      if (this.#isLoading) await sleep(retryAfter);
    } catch (error) {
      if (this.#isLoading && (error as Failure).code !== "uncertain") this.rejectAll(error as Error);
    }
    this.#isProbing = false;
    void this.#flush();
  }

  /** Removes the actions for the next entry from the queue. */
  #nextBatch(): Pending<S>[] {
    const bySize = Math.max(minBatch, Math.floor(maxKeptStates / this.sender.stateSize())),
      byGrowth = Math.max(firstBatch, 2 * this.#lastBatch),
      most = Math.min(this.#waiting.length, bySize, byGrowth);
    let count = 0,
      bytes = 0;
    while (count < most && bytes + this.#waiting[count]!.bytes <= maxActions + 1) {
      bytes += this.#waiting[count++]!.bytes;
    }
    this.#bytes -= bytes;
    this.#lastBatch = count;
    return this.#waiting.splice(0, count);
  }

  async #send(): Promise<void> {
    const token = this.#token + (++this.#count).toString(36);
    const sent: InFlightEntry<S> = { token, actions: this.#nextBatch() };
    this.#inFlight = sent;
    try {
      const texts = sent.actions.map(({ text }) => text);
      sent.at = await this.sender.append(token, texts, this.sender.notes() ?? {});
      this.advanceTo(this.#position);
    } catch (error) {
      if (this.#inFlight !== sent) return;
      void this.#backOff();
      // Reject the queued actions too, because otherwise each further entry would wait for its own timeout.
      if (["no-leader", "outdated"].includes((error as Failure).code)) this.rejectAll(error as Error);
      else for (const { reject } of this.#take()) reject(error as Error);
    }
  }

  async #backOff(): Promise<void> {
    this.#isBackingOff = true;
    await sleep(retryAfter);
    this.#isBackingOff = false;
    void this.#flush();
  }
}
