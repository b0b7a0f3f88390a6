// A snapshot replaces entries, but a page that was cut off still has to learn what became of the entry that it sent
// last. So snapshots have receipts. An outbox has only one entry in flight, so one receipt per outbox is enough.

import type { Entry, Receipt, StoredReceipts } from "./log";
import type { Outcome } from "./rules";

/** Limits on the receipts, and on the rejected actions of one. Beyond them, outcomes become uncertain. */
const maxReceipts = 64,
  maxRejected = 32;

/** An entry's token consists of this many characters that identify its outbox, and a counter. */
const outboxIDLength = 16;

export class Receipts {
  #since: number;
  /** By outbox, in log order. */
  #all = new Map<string, Receipt>();

  /** Starts from a snapshot. Those of an upgrade or of an earlier release have no receipts. */
  constructor({ at, receipts = { since: at, all: [] } }: { at: number; receipts?: StoredReceipts }) {
    this.#since = receipts.since;
    for (const receipt of receipts.all) this.#all.set(receipt[0].slice(0, outboxIDLength), receipt);
  }

  /** Records an applied entry. A skipped one has no outcomes. */
  record(at: number, { token, actions }: Entry, outcomes: Outcome<unknown>[]): void {
    if (actions.length === 0 || outcomes.length === 0) return;
    const outbox = token.slice(0, outboxIDLength),
      rejected = outcomes.slice(-actions.length).flatMap((outcome, i) => ("error" in outcome ? [i] : []));
    this.#all.delete(outbox);
    if (rejected.length > maxRejected) this.#since = at;
    else this.#all.set(outbox, [token, at, ...rejected]);
    if (this.#all.size <= maxReceipts) return;
    const [oldest, receipt] = this.#all.entries().next().value!;
    this.#all.delete(oldest);
    this.#since = Math.max(this.#since, receipt[1]);
  }

  /** Returns the indexes of an entry's rejected actions, or undefined if it has no receipt. */
  rejectedIn(token: string): number[] | undefined {
    const [found, , ...rejected] = this.#all.get(token.slice(0, outboxIDLength)) ?? [];
    return found === token ? rejected : undefined;
  }

  /** Reports whether an entry that was sent after the entry `at` would have a receipt, if it had been applied. */
  areCompleteAfter(at: number): boolean {
    return this.#since <= at;
  }

  /** Returns the receipts for a snapshot at the given entry. */
  upTo(at: number): StoredReceipts {
    return { since: Math.min(this.#since, at), all: [...this.#all.values()].filter((receipt) => receipt[1] <= at) };
  }
}
