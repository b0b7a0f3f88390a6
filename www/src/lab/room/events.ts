// Remembers the order in which things happened in a room, so that the banner can begin with the latest event, and can
// drop an event that is over.

import type { Raft, RoomState } from "./api";
import { type Group, raftOf } from "./quorum";

/** The subjects of the banner's sentences. */
export type Subject = "restart" | "pending" | "disk" | "fault" | "election";

export class RoomEvents {
  /** The servers that have restarted without any saved state, and have not caught up since. */
  behind: number[] = [];
  /** Those that have caught up. They are listed only until the next command or fault. */
  recovered: number[] = [];
  /** The servers that were listed as recovered, until they restart again. */
  #dismissed: number[] = [];
  #before = { running: [] as number[], cuts: "", commands: 0 };
  #updates = 0;
  /** For each subject, a text that changes with each of its events, and the number of the update that changed it. */
  #latest = new Map<Subject, { state: string; update: number }>();

  /** Notes a new state of the room. `known` has the last report of each server, and `waits` is set while a write is
   * pending. */
  update(state: RoomState, groups: readonly Group[], known: readonly (Raft | undefined)[], waits: boolean): void {
    const running = groups.flatMap((group) => group.running),
      cuts = JSON.stringify(state.cuts ?? []),
      forgot = running.filter((seat) => raftOf(state, seat)!.forgot);
    const index = Math.max(0, ...known.map((raft) => raft?.index ?? 0));
    // A service reports no index, but its clients number their operations.
    const operations = known.flatMap((raft) => raft?.database?.operations ?? []),
      commands = Math.max(index, ...operations.map(({ number }) => number));
    const stopped = this.#before.running.filter((seat) => !running.includes(seat)),
      isOver = stopped.length > 0 || cuts !== this.#before.cuts || commands > this.#before.commands;
    this.#before = { running, cuts, commands };
    this.#dismissed = [...this.#dismissed, ...(isOver ? this.recovered : [])].filter((seat) => forgot.includes(seat));

    const listed = forgot.filter((seat) => !this.#dismissed.includes(seat));
    const hasCaughtUp = (seat: number) => {
      const leader = raftOf(state, groups.find(({ seats }) => seats.includes(seat))!.leader),
        own = raftOf(state, seat)!;
      const hasData = own.index >= index && (own.database?.keys ?? 0) >= (leader?.database?.keys ?? 0);
      return this.recovered.includes(seat) || (own.term === leader?.term && hasData);
    };
    [this.behind, this.recovered] = [listed.filter((seat) => !hasCaughtUp(seat)), listed.filter(hasCaughtUp)];

    this.#updates++;
    const terms = groups.map(({ leader }) => raftOf(state, leader)?.term);
    this.#note("fault", `${running.join()} ${cuts}`);
    if (!terms.includes(undefined)) this.#note("election", terms.join());
    // The others may replace a leader before this tab notices that it has stopped. The election still came second.
    if (!terms.includes(undefined) && stopped.some((seat) => known[seat]?.leader))
      this.#latest.get("election")!.update = ++this.#updates;
    this.#note("pending", String(waits));
    this.#note("disk", String(running.some((seat) => raftOf(state, seat)!.slowSaveMs)));
    // A server that stops is no news about restarts.
    const restarted = this.#latest.get("restart")?.state.split(",") ?? [];
    this.#note(
      "restart",
      forgot.join(),
      forgot.some((seat) => !restarted.includes(String(seat))),
    );
  }

  #note(subject: Subject, state: string, isNews = true): void {
    const latest = this.#latest.get(subject) ?? { state: "", update: 0 };
    this.#latest.set(subject, { state, update: isNews && state !== latest.state ? this.#updates : latest.update });
  }

  /** Returns sentences with the latest event first. Those about simultaneous events keep their order. */
  latestFirst(sentences: Partial<Record<Subject, string>>): string[] {
    const updateOf = (subject: string) => this.#latest.get(subject as Subject)?.update ?? 0;
    return Object.entries(sentences)
      .sort(([a], [b]) => updateOf(b) - updateOf(a))
      .map(([, text]) => text);
  }
}
