// Upgrades a machine that is stored in an older version:
//
//  1. The page tries migrate on the stored state. If that fails, it stops, and has written nothing.
//  2. It announces its version with an empty entry. Pages of the older version write a final snapshot there, and pause.
//  3. It migrates that snapshot and stores the result. Then the older pages stop, and their later entries are skipped.
//
// If step 3 fails, the page withdraws its announcement. If the page disappears first, an older page withdraws it. The
// older pages then continue. Step 3 and a withdrawal both replace the same snapshot conditionally, so only one of them
// succeeds. A page sends no action before step 3 is done, so a failed upgrade leaves no actions in the log.

import type { Failure } from "../api";
import type { Update } from "../store";
import type { Entry, Log, Position, Snapshot } from "./log";
import { applyEntry, machineFailure, migrateState, type Outcome, type Rules } from "./rules";
import { takeOverAfter, type Scheduler } from "./scheduler";

/** How long a page of the older version waits for step 3 before it withdraws the announcement, in milliseconds. */
export const withdrawAfter = 5000;

/** The ways in which a replica writes to the cluster, besides its outbox. */
export interface Writer {
  write(update: Update): Promise<unknown>;
  /** Appends an entry without actions. */
  announce(): Promise<unknown>;
}

/** Stores a snapshot. Fails with "mismatch" if the page's copy of the previous snapshot is out of date. */
export async function storeSnapshot(writer: Writer, ...[log, ...args]: [Log, ...Parameters<Log["commands"]>]) {
  for (const command of log.commands(...args)) await writer.write(command);
}

export class Upgrade<S, A> {
  #hasAnnounced = false;
  /**
   * Set if migrate failed on a snapshot that lacked the latest entries: the number of the last entry at that time.
   * migrate is tried once more, preferably on a snapshot that includes that entry.
   */
  #retryAt: number | undefined;

  constructor(
    private rules: Rules<S, A>,
    private log: Log,
    private scheduler: Scheduler,
    private writer: Writer,
  ) {}

  /** Schedules the next step of the upgrade. The step fails with the code "failed" if the upgrade is impossible. */
  advance(snapshot: Snapshot): void {
    const { at } = snapshot;
    let end = at; // the last entry of the older version
    while (this.log.versionOf(end + 1) <= snapshot.version) end++;
    if (end < this.log.length) {
      this.scheduler.set(`upgrade ${at}`, end === at ? 0 : takeOverAfter, () => this.#finish(snapshot, end));
    } else {
      const delay = at < (this.#retryAt ?? 0) ? takeOverAfter : 0;
      this.scheduler.set(`announce ${at} ${this.#retryAt}`, delay, () => this.#announce(snapshot, end));
    }
  }

  async #announce(snapshot: Snapshot, end: number): Promise<void> {
    try {
      this.#migrate(snapshot);
    } catch (error) {
      if (end === snapshot.at || this.#retryAt !== undefined) throw error;
      this.#retryAt = end;
      return;
    }
    this.#hasAnnounced = true;
    await this.writer.announce();
  }

  async #finish(snapshot: Snapshot, end: number): Promise<void> {
    const { rules, log } = this,
      { at, seed, version } = snapshot;
    const withdrawal = this.#hasAnnounced && end === at ? log.withdrawal() : undefined;
    try {
      let now = this.#migrate(snapshot);
      if (end > at) {
        console.warn(
          `tabraft: no page with version ${version} of the machine "${rules.name}" is open, so version ` +
            `${rules.version} applies its last actions`,
        );
      }
      while (now.at < end) {
        const entry = log.entry(now.at + 1)!,
          { after, outcomes } = applyEntry(rules, seed, now, entry, { oldest: version });
        this.#warnOfRejections(entry, outcomes);
        now = after;
      }
      await storeSnapshot(this.writer, log, now, rules.version, seed);
    } catch (error) {
      const { code, message } = error as Failure;
      if (code !== "failed" && code !== "refused") throw error;
      // If this write fails, the pages of the older version withdraw the announcement instead.
      if (withdrawal) await this.writer.write(withdrawal).catch(() => {});
      throw code === "failed" ? error : machineFailure(rules, "failed", `cannot store its migrated state: ${message}`);
    }
  }

  /** Names the actions that the new rules reject. Only the older version could tell if it acknowledged them. */
  #warnOfRejections({ actions, version }: Entry, outcomes: Outcome<S>[]): void {
    const ofActions = outcomes.slice(outcomes.length - actions.length); // departures and an arrival come first
    for (const [i, outcome] of ofActions.entries()) {
      if (!("error" in outcome)) continue;
      console.warn(
        `tabraft: version ${this.rules.version} of the machine "${this.rules.name}" rejects an action of version ` +
          `${version}. If that version allowed it, test the version in the third argument of reduce.`,
        actions[i],
        outcome.error,
      );
    }
  }

  #migrate(snapshot: Snapshot): Position<S> {
    const { at, seq, present, version } = snapshot;
    const state = migrateState(this.rules, this.log.text(snapshot), this.log.references(snapshot), version);
    return { at, seq, present, state };
  }
}
