// Remembers the order in which things happened in a room, so that the banner can report the latest event first, and
// can drop an event that is over.

import type { Raft, RoomState } from "./state-json";
import { isBehind } from "./applied";
import { type Group, raftOf } from "./quorum";

/** The subjects of the banner's sentences. */
export type Subject = "restart" | "pending" | "disk" | "fault" | "election";

export class RoomEvents {
  /** The servers that have restarted without any saved state, and lack commands ever since. */
  behind: number[] = [];
  /** Those that have caught up. They are not listed again when the report of a later command is a moment late. */
  #caughtUp: number[] = [];
  #running: number[] = [];
  #updates = 0;
  /** For each subject, a text that changes with each of its events, and the number of the update that changed it. */
  #latest = new Map<Subject, { state: string; update: number }>();

  /** Notes a new state of the room. `known` has the last report of each server, and `waits` is set while a write is
   * pending. */
  update(state: RoomState, groups: readonly Group[], known: readonly (Raft | undefined)[], waits: boolean): void {
    const running = groups.flatMap((group) => group.running),
      cuts = JSON.stringify(state.cuts ?? []),
      stopped = this.#running.filter((seat) => !running.includes(seat)),
      forgot = running.filter((seat) => raftOf(state, seat)!.forgot);
    const lacksCommands = (seat: number) => {
      const { seats } = groups.find(({ seats }) => seats.includes(seat))!;
      return seats.some((other) => isBehind(raftOf(state, seat)!, known[other]));
    };
    this.#running = running;
    this.behind = forgot.filter((seat) => !this.#caughtUp.includes(seat) && lacksCommands(seat));
    this.#caughtUp = forgot.filter((seat) => !this.behind.includes(seat));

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
