// A page's replica of a state machine: it loads the latest snapshot, and applies the entries after it.
//
// Pages also write the snapshots, since servers cannot run the reducer. Every other page compares a new snapshot with
// its own state at that entry, which detects a nondeterministic reducer.
//
// The first entry of a newer version retires the older one. Pages of the older version write a final snapshot at that
// point, and stop. A page of the newer version migrates this state and stores it as a snapshot, which all newer pages
// load. Later entries of the older version are skipped.

import type { Definition, Failure } from "../api";
import { failure, type Update } from "../store";
import { frozenCopy } from "./json";
import type { Log, Position, Snapshot } from "./log";
import type { Outbox } from "./outbox";
import { applyEntry, checkState, type Outcome } from "./rules";

/** The callbacks through which a replica writes to the cluster and reports to its page. */
export interface Owner<S> {
  write(update: Update): Promise<unknown>;
  /** Appends an entry without actions. */
  announce(): Promise<unknown>;
  publish(state: S): void;
  fail(why: Error): void;
}

/** How many recent states and how many older states a replica remembers, to compare them with snapshots. */
const recentStates = 32,
  strideStates = 16,
  stride = 64;

/**
 * A snapshot is due snapshotDelay milliseconds after an entry. A large state waits longer, so that on average at most
 * snapshotRate characters are written per millisecond.
 */
const snapshotDelay = 500,
  snapshotRate = 100;
/**
 * A snapshot is due immediately when the entries since the last one exceed both maxTail and the state's size. Each
 * entry counts entryOverhead in addition to its characters.
 */
const maxTail = 512 << 10,
  entryOverhead = 128;
/** How long a page waits for another page to write a snapshot, in milliseconds. */
const takeOverAfter = 3000;
const retryAfter = 1000;

export class Replica<S, A> {
  #now: Position<S> | undefined;
  #seed = crypto.getRandomValues(new Uint32Array(1))[0]!;
  #history = new Map<number, Position<S>>();
  /** The position and size of the last snapshot loaded or compared, and the size of the entries since. */
  #checked = -1;
  #stateSize = 0;
  #tailSize = 0;
  #appliedAt = 0;
  /**
   * The number of the latest entry that this page appended. Until a snapshot covers that entry, this page takes a
   * snapshot sooner than the other pages.
   */
  #lastOwnEntry = 0;
  /** True if the next entry after #now belongs to a newer version of the state machine. */
  #isRetired = false;
  #isClosed = false;

  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Identifies the write that the timer is for. The timer restarts if this changes. */
  #scheduled = "";
  #isWriting = false;
  #reported = "";

  constructor(
    private name: string,
    private rules: Required<Definition<S, A>>,
    private log: Log,
    private outbox: Outbox<S>,
    private owner: Owner<S>,
  ) {}

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  /** Catches up after the log has changed. */
  catchUp(): void {
    if (this.#isClosed) return;
    try {
      const snapshot = this.log.snapshot;
      if (!snapshot) this.#schedule("create", 0, () => this.#store({ at: 0, seq: 0, state: this.rules.initial }));
      else if (snapshot.version < this.rules.version) this.#upgrade(snapshot);
      else this.#advance(snapshot);
    } catch (error) {
      this.#abort(error);
    }
  }

  #abort(error: unknown): void {
    this.close();
    const isOurs = error instanceof Error && "code" in error;
    if (isOurs) this.owner.fail(error);
    else this.owner.fail(Object.assign(this.#failure("failed", `cannot go on: ${error}`), { cause: error }));
  }

  #advance(snapshot: Snapshot): void {
    if (snapshot.at > this.#checked || snapshot.version > this.rules.version) {
      this.#applyUpTo(snapshot.at);
      if (snapshot.version > this.rules.version) {
        if (this.#now && this.#now.at < snapshot.at) this.outbox.rejectUncertain();
        if (this.#now) this.owner.publish(this.#now.state);
        throw this.#outdated(snapshot.version);
      }
      this.#check(snapshot);
    }
    this.#applyUpTo(Infinity);
    const now = this.#now!;
    this.outbox.advanceTo(now.at);
    this.owner.publish(now.state);
    if (this.#isRetired) this.owner.fail(this.#outdated(this.log.entry(now.at + 1)!.version));
    if (now.at > snapshot.at) this.#scheduleSnapshot(snapshot);
    else this.#cancel();
  }

  #applyUpTo(last: number): void {
    while (this.#now && this.#now.at < last) {
      const entry = this.log.entry(this.#now.at + 1);
      if (!entry || (this.#isRetired = entry.version > this.rules.version)) return;
      if (entry.version < this.rules.version) entry.actions = [];
      const outcomes: Outcome<S>[] | undefined = this.outbox.owns(entry.token) ? [] : undefined;
      this.#moveTo(applyEntry(this.rules, this.#seed, this.#now, entry, outcomes));
      this.#tailSize += entry.size + entryOverhead;
      if (!outcomes) continue;
      this.#lastOwnEntry = this.#now.at;
      this.outbox.settle(outcomes);
    }
  }

  #moveTo(now: Position<S>): void {
    this.#now = now;
    this.#appliedAt = performance.now();
    this.#history.set(now.at, now);
    if (now.at % stride !== recentStates) this.#history.delete(now.at - recentStates);
    this.#history.delete(now.at - strideStates * stride);
  }

  /** Compares a snapshot with this page's state, or loads it if the page lacks entries before it. */
  #check(snapshot: Snapshot): void {
    const { at, seq, seed } = snapshot,
      text = this.log.text(snapshot),
      mine = this.#history.get(at);
    [this.#checked, this.#stateSize, this.#tailSize, this.#seed] = [at, text.length, 0, seed];
    if (!this.#now || this.#now.at < at) {
      this.#history.clear();
      this.#moveTo({ at, seq, state: frozenCopy("state", JSON.parse(text) as S) });
    } else if (mine && (mine.seq !== seq || JSON.stringify(mine.state) !== text)) {
      throw this.#failure(
        "diverged",
        `has another state in this page than in another one, after action ${seq}. ` +
          "Its reduce is not deterministic: it must not use Math.random(), Date.now() or variables that change. " +
          "If the pages have different rules, raise the version. Reload this page to go on with the room's state.",
      );
    }
  }

  #scheduleSnapshot({ at }: Snapshot): void {
    const isMine = this.#lastOwnEntry > at,
      limit = Math.max(maxTail, this.#stateSize) * (isMine ? 1 : 2);
    const delay = Math.max(snapshotDelay, this.#stateSize / snapshotRate) * (Math.random() / 2 + (isMine ? 1 : 3));
    const isUrgent = this.#isRetired || this.#tailSize > limit;
    this.#schedule(`snapshot ${at} ${isMine} ${isUrgent}`, isUrgent ? 0 : delay, () => {
      // In a busy room, pick a state that the other pages will still remember when the snapshot arrives.
      const now = this.#now!,
        remembered = this.#history.get(now.at - (now.at % stride));
      const isBusy = !this.#isRetired && performance.now() - this.#appliedAt < snapshotDelay / 5;
      return this.#store(isBusy && remembered && remembered.at > at ? remembered : now);
    });
  }

  /** Migrates the machine from an older version. */
  #upgrade(snapshot: Snapshot): void {
    let end = snapshot.at; // the last entry of the older version
    while ((this.log.entry(end + 1)?.version as number) <= snapshot.version) end++;
    if (!this.log.entry(end + 1)) {
      this.#schedule("announce", 0, () => this.owner.announce());
      return;
    }
    this.#schedule(`upgrade ${snapshot.at}`, end === snapshot.at ? 0 : takeOverAfter, () => {
      const { at, seq, seed, version } = snapshot,
        old = JSON.parse(this.log.text(snapshot)) as unknown;
      let now = { at, seq, state: this.#migrate(old, version) };
      if (end > at) {
        console.warn(
          `tabraft: no page with version ${version} of the machine "${this.name}" is open, so version ` +
            `${this.rules.version} applies its last actions`,
        );
      }
      while (now.at < end) {
        const entry = this.log.entry(now.at + 1)!;
        now = applyEntry(this.rules, seed, now, entry.version < version ? { ...entry, actions: [] } : entry);
      }
      this.#seed = seed;
      return this.#store(now);
    });
  }

  #migrate(old: unknown, from: number): S {
    try {
      return checkState("migrate", this.rules.migrate(old, from));
    } catch (cause) {
      const why = this.#failure("failed", `cannot migrate its state from version ${from}: ${cause}`);
      throw Object.assign(why, { cause });
    }
  }

  /**
   * Schedules a write, replacing any previously scheduled write. If another page is in the middle of writing a large
   * snapshot, that page gets time to finish.
   */
  #schedule(what: string, delay: number, write: () => Promise<unknown>): void {
    const { writer } = this.log,
      awaited = `${what} ${writer}`;
    if (this.#isWriting || this.#scheduled === awaited) return;
    this.#cancel();
    this.#scheduled = awaited;
    if (writer !== null) delay = Math.max(delay, takeOverAfter);
    if (delay === 0)
      void this.#run(write); // timers are throttled in hidden tabs
    else this.#timer = setTimeout(() => void this.#run(write), delay);
  }

  #cancel(): void {
    clearTimeout(this.#timer);
    this.#scheduled = "";
  }

  async #run(write: () => Promise<unknown>): Promise<void> {
    let written: Promise<unknown>;
    try {
      written = write();
    } catch (error) {
      // thrown by migrate
      this.#abort(error);
      return;
    }
    this.#isWriting = true;
    try {
      await written;
    } catch (error) {
      const { code, message } = error as Failure;
      if (["outdated", "refused"].includes(code) && message !== this.#reported) {
        console.error(this.#failure(code, `cannot store its state: ${(this.#reported = message)}`));
      }
      if (code !== "mismatch" && !this.#isClosed) {
        if (!this.#now && this.outbox.isStored) this.outbox.rejectUncertain();
        await new Promise((done) => {
          setTimeout(done, retryAfter);
        });
        this.#cancel();
      }
    }
    this.#isWriting = false;
    this.catchUp(); // this reschedules the same write only after a failure, since the log may not show a success yet
  }

  async #store(position: Position<S>): Promise<void> {
    for (const command of this.log.commands(position, this.rules.version, this.#seed)) await this.owner.write(command);
  }

  #outdated(version: number): Error {
    return this.#failure(
      "outdated",
      `has version ${version} in this room and version ${this.rules.version} in this ` + "page: reload the page",
    );
  }

  #failure(code: string, what: string): Error {
    return failure(code, `the machine "${this.name}" ${what}`);
  }
}
