// Queues a page's dispatched actions until their outcomes are known. Only one log entry is in flight at a time, and the
// actions dispatched in the meantime form the next entry. This keeps a page's actions in order even if messages are
// lost, and batches them. Nothing is sent until the replica has loaded a current snapshot of the page's machine
// version.
//
// An action with a signal waits through an outage. It is sent again only if it can never be applied otherwise:
//
//   - after a failure that says so;
//   - after "uncertain", if it is not in the log before a *fence*. That is a later, empty entry of the same client
//     session, and the store refuses a command once a later one has said that it had failed: see Done in raft/node.

import type { Failure } from "../api";
import { failure } from "../store";
import { sleep } from "../../platform/sleep";
import { newToken, type Notes } from "./log";
import { ActionQueue, type Pending } from "./queue";
import type { Receipts } from "./receipts";
import type { Outcome } from "./rules";

interface InFlightEntry<S> {
  token: string;
  actions: Pending<S>[];
  /** The replica's position when the entry was sent. */
  sentAfter: number;
  /** The server's answer, unless that is known to be "uncertain". */
  answer?: Promise<unknown> | undefined;
  /** The entry's number, once it is committed. */
  at?: number;
  /** Set after "uncertain". `at` is the number of the fence, once that is committed. */
  fence?: { at?: number };
  /** True if the replica has loaded a snapshot that may include the entry. */
  mayBeSkipped?: boolean;
}

/** The operations of a machine that its outbox uses. */
export interface Sender {
  /** Adds an entry to the log, and resolves to its number. */
  append(token: string, actions: Pending<unknown>[], notes: Notes): Promise<number>;
  /** Adds an empty entry, and resolves to its number. */
  appendFence(): Promise<number>;
  /** Returns the notes that need to be sent, if any. They are sent even if no action is waiting. */
  notes(): Notes | undefined;
  /** Reports whether the replica follows the room's present machine, and not one that may have been deleted. */
  isCurrent(): boolean;
  /** Reports whether the server knows that it cannot commit. */
  isCutOff(): boolean;
  /** Reports whether this device commits alone. Only the server's answer then says that another one has an entry. */
  commitsAlone(): boolean;
  /** Returns the size of the replica's state as JSON, in bytes. */
  stateSize(): number;
  /** Rejects if the cluster cannot execute commands. */
  probe(): Promise<unknown>;
  /** Called when an action has left the result of `pending`. */
  removed(): void;
  /** Called when nothing is left to send. */
  idle(): void;
}

/** The delay between probes, and before notes are resent after a failure, in milliseconds. */
const retryAfter = 1000;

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

/** The codes of failures that take the server's 5 s, so that another attempt needs no pause. */
const timeouts = ["no-leader", "uncertain"];

const lacksSignal = ({ signal }: Pending<unknown>) => !signal;

export class Outbox<S> {
  #queue = new ActionQueue<S>((signal) => this.#abort(signal));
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
    return !this.#inFlight && !this.#queue.first && (this.#isBackingOff || !this.sender.notes());
  }

  get #isLoading(): boolean {
    return this.#position < 0 || !this.sender.isCurrent();
  }

  /** An action that can wait is not sent into a known outage, so that an abort can still withdraw it. */
  get #mustProbe(): boolean {
    return this.#isLoading || (this.#queue.first?.signal !== undefined && this.sender.isCutOff());
  }

  /** The actions that the replica's state does not have yet, in order. */
  get pending(): unknown[] {
    const sent = this.#inFlight?.mayBeSkipped ? [] : (this.#inFlight?.actions ?? []);
    return [...sent, ...this.#queue].filter(({ hasFailed }) => !hasFailed).map(({ action }) => action);
  }

  /** Queues an action, or throws. */
  add(...args: Parameters<ActionQueue<S>["add"]>): Pending<S> {
    const pending = this.#queue.add(...args);
    void this.#flush();
    return pending;
  }

  /** Reports whether this outbox has sent a given entry, even if it has stopped waiting for the result. */
  hasSent(token: string): boolean {
    return token.startsWith(this.#token);
  }

  isInFlight(token: string): boolean {
    return this.#inFlight?.token === token;
  }

  /** Settles the actions of the entry in flight. `outcomes` may begin with those of departures and an arrival. */
  settle(outcomes: Outcome<S>[]): void {
    const { answer } = this.#inFlight!,
      actions = this.#take();
    if (outcomes.length < actions.length) {
      return this.#reject(actions, failure("stopped", "the machine was deleted; nothing was changed"));
    }
    const finish = () =>
      outcomes.forEach((outcome, i) => {
        const action = actions[i - outcomes.length + actions.length];
        if ("error" in outcome) (action?.reject ?? console.error)(outcome.error);
        else action?.resolve(outcome.state as S);
      });
    if (answer && this.sender.commitsAlone()) answer.then(finish, (why: unknown) => this.#reject(actions, why));
    else finish();
  }

  /** Looks for the entry in flight among those that the replica has skipped by loading a snapshot of this state. */
  skipTo(state: S, receipts: Receipts): void {
    const sent = this.#inFlight;
    if (!sent) return;
    const rejected = receipts.rejectedIn(sent.token);
    if (rejected) {
      const error = failure("rejected", "This was rejected while the page had no connection.");
      this.settle(sent.actions.map((_, i) => (rejected.includes(i) ? { error } : { state })));
    } else if (!receipts.areCompleteAfter(sent.sentAfter)) sent.mayBeSkipped = true;
  }

  /** Records the replica's position, which may have passed the entry in flight or its fence. */
  advanceTo(at: number): void {
    this.#position = at;
    const sent = this.#inFlight,
      hasPassed = (entry?: { at?: number }) => entry?.at !== undefined && entry.at <= at;
    if (hasPassed(sent?.fence) && !sent?.mayBeSkipped) this.#queue.putBack(this.#take());
    else if (hasPassed(sent) || hasPassed(sent?.fence)) this.rejectUncertain();
    else if (!sent && !this.isIdle) void this.#flush();
  }

  /** Starts over with a new replica, which may load a snapshot of another log. */
  restart(): void {
    this.advanceTo(-1);
    if (this.#inFlight?.at !== undefined) this.rejectUncertain();
    this.endSession();
  }

  /** Records that the page's server has stopped. A fence of the next session would not hold. */
  endSession(): void {
    if (this.#inFlight?.fence) this.rejectUncertain();
  }

  /** Rejects the actions in flight as uncertain. */
  rejectUncertain(): void {
    const why = failure("uncertain", "this page could not follow the log; the action may have been applied or not");
    this.#reject(this.#take(), why);
  }

  /** Rejects all actions. */
  rejectAll(why: Error): void {
    this.#reject([...this.#take(), ...this.#queue.remove(() => true)], why);
  }

  /** Rejects some of the actions that have not been sent. */
  rejectWaiting(matches: (action: Pending<S>) => boolean, why: unknown): void {
    this.#reject(this.#queue.remove(matches), why);
    void this.#flush();
  }

  #reject(actions: Pending<S>[], why: unknown): void {
    for (const { reject } of actions) reject(why);
    if (actions.length > 0) this.sender.removed();
  }

  #abort(signal: AbortSignal): void {
    const hasSignal = (action: Pending<S>) => action.signal === signal,
      sent = this.#inFlight,
      why = failure("uncertain", "the signal has aborted after the action was sent; it may be applied or not");
    this.#reject(sent?.actions.filter(hasSignal) ?? [], Object.assign(why, { cause: signal.reason }));
    this.rejectWaiting(hasSignal, signal.reason);
    if (sent?.fence && sent.actions.every(({ hasFailed }) => hasFailed)) this.#take();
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
    else if (!this.#inFlight) await (this.#mustProbe ? this.#probe() : this.#send());
  }

  /** Checks that the cluster is available. If it is not, the queued actions that cannot wait are rejected. */
  async #probe(): Promise<void> {
    if (this.#isProbing) return;
    this.#isProbing = true;
    try {
      await this.sender.probe();
      if (this.#isLoading) await sleep(retryAfter);
      else if (!this.#inFlight && !this.isIdle) void this.#send(); // the server's state can still show the outage
    } catch (error) {
      if (this.#mustProbe) this.rejectWaiting(lacksSignal, error);
      if (this.#queue.first) await this.#pauseAfter(error);
    }
    this.#isProbing = false;
    void this.#flush();
  }

  /** Removes the actions for the next entry from the queue. */
  #nextBatch(): Pending<S>[] {
    const bySize = Math.max(minBatch, Math.floor(maxKeptStates / this.sender.stateSize())),
      byGrowth = Math.max(firstBatch, 2 * this.#lastBatch),
      batch = this.#queue.take(Math.min(bySize, byGrowth));
    this.#lastBatch = batch.length;
    return batch;
  }

  async #send(): Promise<void> {
    const token = this.#token + (++this.#count).toString(36);
    const sent: InFlightEntry<S> = { token, actions: this.#nextBatch(), sentAfter: this.#position };
    this.#inFlight = sent;
    try {
      const answer = this.sender.append(token, sent.actions, this.sender.notes() ?? {});
      sent.answer = answer;
      sent.at = await answer;
      this.advanceTo(this.#position);
    } catch (error) {
      if (this.#inFlight !== sent) return;
      void this.#backOff();
      await this.#handleFailure(sent, error as Error & Failure);
    }
  }

  async #handleFailure(sent: InFlightEntry<S>, error: Error & Failure): Promise<void> {
    const { code } = error;
    if (code === "outdated") return this.rejectAll(error);
    const mayPass = timeouts.includes(code) || code === "overloaded";
    this.#reject(mayPass ? sent.actions.filter(lacksSignal) : sent.actions, error);
    // Reject the queued actions too, because otherwise each further entry would wait for its own timeout.
    if (code === "no-leader") this.rejectWaiting(lacksSignal, error);
    if (sent.actions.every(({ hasFailed }) => hasFailed)) this.#take();
    else if (code === "uncertain") await this.#fence(sent);
    else {
      this.#queue.putBack(sent.actions);
      sent.actions = [];
      await this.#pauseAfter(error);
      if (this.#inFlight === sent) this.#take();
    }
  }

  /** Appends a fence after an entry whose outcome is uncertain, as soon as the room can commit. */
  async #fence(sent: InFlightEntry<S>): Promise<void> {
    sent.answer = undefined;
    sent.fence = {};
    while (this.#inFlight === sent && sent.fence.at === undefined) {
      try {
        sent.fence.at = await this.sender.appendFence();
        this.advanceTo(this.#position);
      } catch (error) {
        if (this.#inFlight !== sent) return;
        if ((error as Failure).code === "stopped") return this.endSession();
        this.rejectWaiting(lacksSignal, failure("no-leader", "the room does not answer; nothing was changed"));
        await this.#pauseAfter(error);
      }
    }
  }

  async #pauseAfter(error: unknown): Promise<void> {
    if (!timeouts.includes((error as Failure).code)) await sleep(retryAfter);
  }

  async #backOff(): Promise<void> {
    this.#isBackingOff = true;
    await sleep(retryAfter);
    this.#isBackingOff = false;
    void this.#flush();
  }
}
