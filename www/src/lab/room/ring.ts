// Draws the servers of a room, or of one group, on the ring that the lessons use. It shows only the messages that this
// tab's servers send and receive.

import type { Pick, RingServer, ClusterRing } from "../../pictures/ring";
import { newServer, type ServerNow } from "../../pictures/timeline";
import { Traffic } from "../../pictures/traffic";
import { describeCommands, type ShownCommand } from "../../pictures/ring-commands";
import type { RoomState } from "./state-json";
import { roleOf, status } from "./labels";
import { groupOf } from "./quorum";

export class RoomRing {
  #servers: RingServer[] = [];
  #hasDatabase = false;
  #traffic = new Traffic((at) => this.ring.draw(this.#servers, this.#traffic.moment, at));

  /** `picked` is called with the seat of a clicked server. `group` lists the seats to show, by default all. */
  constructor(
    readonly ring: ClusterRing,
    picked: (seat: number) => void,
    readonly group?: readonly number[],
  ) {
    ring.addEventListener("pick", (event) => {
      const what = (event as CustomEvent<Pick>).detail;
      if ("server" in what) picked(group?.[what.server] ?? what.server);
    });
  }

  /** `commands` has the commands beside each seat. The ring of one group is too small for them. */
  draw(state: RoomState, commands?: readonly (readonly ShownCommand[])[]): void {
    const all = state.seats ?? [],
      members = this.group ?? [...all.keys()],
      seats = members.map((n) => all[n]!);
    this.#hasDatabase = seats.some(({ digest }) => digest?.raft?.database);
    this.#servers = seats.map((seat, i) => {
      const n = members[i]!,
        does = status(seat);
      const name = `S${n}`;
      return {
        id: String(n),
        name,
        alarm: seat.up && Boolean(seat.digest?.trouble),
        vacant: !seat.up && !seat.digest,
        description: `${name}, ${does}${describeCommands(commands?.[n] ?? [])}`,
        standing: [does],
        ...(commands && { commands: commands[n] ?? [] }),
      };
    });
    const { moment } = this.#traffic,
      { isolated } = groupOf(state, members);
    moment.cuts = (state.cuts ?? [])
      .map(([a, b]): [number, number] => [members.indexOf(a), members.indexOf(b)])
      .filter((link) => !link.includes(-1));
    moment.servers = seats.map((seat, i) => {
      const raft = seat.up ? seat.digest?.raft : undefined;
      const leader = raft
        ? seats.findIndex((other) => other.up && other.digest?.raft?.leader && other.digest.raft.term === raft.term)
        : -1;
      return {
        ...newServer(),
        up: Boolean(raft),
        cut: isolated.includes(members[i]!),
        role: raft ? roleOf(raft) : "follower",
        term: raft?.term ?? 0,
        leader: leader < 0 ? null : leader,
      } satisfies ServerNow;
    });
    this.#traffic.show();
  }

  /** Animates a message between two servers of this ring. Its type is guessed from the method name, which the student
   * chose. A client's call has no term, so it takes the color of the server's term. */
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
      this.#hasDatabase && service !== "Raft"
        ? name
        : /vote/i.test(name)
          ? "RequestVote"
          : /snap/i.test(name)
            ? "InstallSnapshot"
            : "AppendEntries";
    const color = term || this.#traffic.moment.servers[reply ? from : to]?.term || 0;
    this.#traffic.send(
      { from, to, type, reply, term: color, entries: reply ? [] : new Array<number>(Math.min(entries, 4)).fill(term) },
      { lost },
    );
  }
}
