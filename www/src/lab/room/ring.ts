// Shows servers of a lab room on the same ring as the lessons: all, or one group of a service with shards. The messages
// are only those that this tab sends and receives.

import type { Pick, RingServer, StoryRing } from "../../pictures/ring";
import type { ServerNow } from "../../pictures/story";
import { Traffic } from "../../pictures/traffic";
import type { RoomState } from "./api";
import { isCut, newest, standing } from "./labels";

export class RoomRing {
  #servers: RingServer[] = [];
  #database = false;
  #traffic = new Traffic((at) => this.ring.draw(this.#servers, this.#traffic.moment, at));

  /** picked is called with the seat of a server on which somebody clicks. group has the seats that are
   * shown, by default all. */
  constructor(
    readonly ring: StoryRing,
    picked: (seat: number) => void,
    readonly group?: readonly number[],
  ) {
    ring.addEventListener("pick", (event) => {
      const what = (event as CustomEvent<Pick>).detail;
      if ("server" in what) picked(group?.[what.server] ?? what.server);
    });
  }

  draw(state: RoomState): void {
    const all = state.seats ?? [],
      members = this.group ?? [...all.keys()],
      seats = members.map((n) => all[n]!);
    this.#database = seats.some(({ digest }) => digest?.raft?.database);
    this.#servers = seats.map((seat, i) => {
      const n = members[i]!,
        does = standing(seat);
      const name = n === state.me ? `S${n},\u00a0this\u00a0tab` : `S${n}`; // the name stays whole
      return {
        id: String(n),
        name,
        alarm: seat.up && Boolean(seat.digest?.trouble),
        ...(!seat.up && { vacant: true, description: `S${n} has no tab: open one` }),
        // With entries, the ring has room for the note. A group's ring is small, and its shards stand beside it.
        ...(this.group
          ? { standing: [], ...(seat.up && { description: `${name}, ${does}` }) }
          : { standing: [does], note: seat.digest?.raft ? newest(seat.digest.raft) : "", entries: [] }),
      };
    });
    const { moment } = this.#traffic;
    moment.cuts = (state.cuts ?? [])
      .map(([a, b]): [number, number] => [members.indexOf(a), members.indexOf(b)])
      .filter((link) => !link.includes(-1));
    moment.servers = seats.map((seat, i) => {
      const raft = seat.up ? seat.digest?.raft : undefined;
      const leader = raft
        ? seats.findIndex((other) => other.up && other.digest?.raft?.leader && other.digest.raft.term === raft.term)
        : -1;
      const reached = seats.filter((other, j) => other.up && !isCut(state, members[i]!, members[j]!));
      return {
        up: Boolean(raft),
        cut: 2 * reached.length <= seats.length,
        role: raft?.leader ? "leader" : "follower",
        term: raft?.term ?? 0,
        votedFor: null,
        leader: leader < 0 ? null : leader,
        votes: [],
        commitIndex: 0,
        lastApplied: 0,
        firstIndex: 1,
        timer: null,
        variables: {},
        log: [],
      } satisfies ServerNow;
    });
    this.#traffic.show();
  }

  /** Shows a message that travels between two servers of this ring. Students choose the names of their methods, so the
   * kind of message is a guess. Calls of a database's clients have the colour of the term in which they arrive. */
  send(
    sender: number,
    receiver: number,
    method: string,
    reply: boolean,
    term: number,
    entries: number,
    lost: boolean,
  ): void {
    const from = this.group?.indexOf(sender) ?? sender,
      to = this.group?.indexOf(receiver) ?? receiver;
    if (from < 0 || to < 0) return;
    const [service, name = ""] = method.split(".");
    const type =
      this.#database && service !== "Raft"
        ? name
        : /vote/i.test(name)
          ? "RequestVote"
          : /snap/i.test(name)
            ? "InstallSnapshot"
            : "AppendEntries";
    const colour = term || this.#traffic.moment.servers[reply ? from : to]?.term || 0;
    this.#traffic.send(
      { from, to, type, reply, term: colour, entries: reply ? [] : new Array<number>(Math.min(entries, 4)).fill(term) },
      { lost },
    );
  }
}
