// What has really happened in a room, as wasm/tab/visitor_truth_test.go has recorded it. This file uses no page model.

import type { Teaching } from "../../../src/client/api";

export interface Recorded {
  now: number;
  servers: Record<string, RecordedServer>;
  /** Where each server runs, or has crashed. A closed server has no place. */
  places: Record<string, { tab: number; isExtra: boolean; runs: boolean } & Configuration>;
  teaching: Teaching;
}

interface Configuration {
  voters: string[];
  /** The former voters, during a joint configuration. */
  outgoing: string[];
}

interface RecordedServer {
  name: string;
  roles: Standing[];
  /** Its vote in each term, and the write at each index of its log. */
  votes: Record<number, string>;
  writes: Record<number, { text: string; term: number }>;
  snapshotIndex: number;
  commitIndex: number;
  lastIndex: number;
  /** How many of its saves have replaced entries. */
  discarded: number;
  taughtAt: number[];
  /** When it last heard from the leader of each term. */
  heardAt: Record<number, number>;
}

interface Standing {
  atMs: number;
  role: string;
  term: number;
}

/** A report of another server may be this many milliseconds old, and a pre-candidate's role keeps changing. */
const reportDelay = 500;

export class Truth {
  readonly ids: string[];

  /** `self` is the server in whose tab the visitor looks. */
  constructor(
    readonly recorded: Recorded,
    readonly self: string,
  ) {
    this.ids = Object.keys(recorded.servers);
  }

  name(id: string): string {
    return this.recorded.servers[id]?.name ?? id;
  }

  /** Returns the roles that a server had between two times. Before its first tab it is "stopped". */
  rolesDuring(id: string, from: number, to: number): Standing[] {
    const all = [{ atMs: -Infinity, role: "stopped", term: 0 }, ...(this.recorded.servers[id]?.roles ?? [])];
    return all.filter(({ atMs }, i) => atMs <= to && (all[i + 1]?.atMs ?? Infinity) >= from);
  }

  ranDuring(id: string, from: number, to: number): boolean {
    return this.rolesDuring(id, from, to).some(({ role }) => role !== "stopped");
  }

  stoppedDuring(id: string, from: number, to: number): boolean {
    return this.rolesDuring(id, from, to).some(({ role }) => role === "stopped");
  }

  /** Reports whether a change of the partition was spreading, so that two servers may have disagreed on it. */
  wasPartitionChanging(atMs: number): boolean {
    const times = Object.values(this.recorded.servers).flatMap(({ taughtAt }) => taughtAt);
    return times.some((time) => Math.abs(time - atMs) <= reportDelay);
  }

  /** Reports whether a server is closed, and last ran too briefly to report anything to the other tabs. */
  wasBackUnseen(id: string): boolean {
    const stops = this.rolesDuring(id, 0, Infinity).flatMap((standing, i, all) =>
      standing.role === "stopped" ? [{ from: standing.atMs, to: all[i + 1]?.atMs }] : [],
    );
    const [earlier, last] = stops.slice(-2);
    return last !== undefined && last.to === undefined && last.from - earlier!.to! < reportDelay;
  }

  hasLed(id: string): boolean {
    return this.rolesDuring(id, 0, Infinity).some(({ role }) => role === "leader");
  }

  recentRoles(id: string): Standing[] {
    return this.rolesDuring(id, this.recorded.now - reportDelay, this.recorded.now);
  }

  standing(id: string): Standing {
    return this.recentRoles(id).at(-1)!;
  }

  runs(id: string): boolean {
    return this.recorded.places[id]?.runs ?? false;
  }

  leads(id: string): boolean {
    return this.standing(id).role === "leader";
  }

  leaderOf(term: number): string | undefined {
    return this.ids.find((id) => this.recorded.servers[id]!.roles.some((s) => s.role === "leader" && s.term === term));
  }

  /** Returns the leader of the last term before the given one that had a leader. */
  leaderBefore(term: number): string | undefined {
    return term > 1 ? (this.leaderOf(term - 1) ?? this.leaderBefore(term - 1)) : undefined;
  }

  /** Returns when the leader before the given term last reached a majority of the present voters, or 0. */
  lastLedBefore(term: number): number {
    const leader = this.leaderOf(term - 1);
    if (!leader) return term > 1 ? this.lastLedBefore(term - 1) : 0;
    const heardAt = (id: string) => (id === leader ? Infinity : (this.recorded.servers[id]!.heardAt[term - 1] ?? 0)),
      latestFirst = this.voters.map(heardAt).sort((a, b) => b - a);
    return latestFirst[Math.floor(latestFirst.length / 2)] ?? 0;
  }

  votedFor(id: string, term: number): string | undefined {
    return this.recorded.servers[id]?.votes[term];
  }

  /** Returns the running servers that the partition lets a server reach, including itself. */
  sideOf(id: string): string[] {
    const { groups } = this.recorded.teaching,
      [largest] = [...groups].sort((a, b) => b.length - a.length);
    const groupOf = (server: string) => groups.find((group) => group.includes(server)) ?? largest;
    return this.ids.filter((other) => this.runs(other) && groupOf(other) === groupOf(id));
  }

  /** The leader that can commit, if there is one. */
  get leader(): string | undefined {
    const leaders = this.ids.filter((id) => this.leads(id)),
      newestFirst = leaders.sort((a, b) => this.standing(b).term - this.standing(a).term);
    return newestFirst.find((id) => isMajority(this.sideOf(id), this.recorded.places[id]!));
  }

  /** The configuration of the leader, or else of the server that knows of the most commits. */
  get #configuration(): Configuration {
    const { places, servers } = this.recorded,
      [newest] = Object.keys(places).sort((a, b) => (servers[b]?.commitIndex ?? 0) - (servers[a]?.commitIndex ?? 0));
    return places[this.leader ?? newest!] ?? { voters: [], outgoing: [] };
  }

  get voters(): string[] {
    return this.#configuration.voters;
  }

  isMajority(ids: readonly string[]): boolean {
    return isMajority(ids, this.#configuration);
  }

  /** Returns the servers that keep running if the tab of the given server is closed. */
  survivorsOf(id: string): string[] {
    const { places } = this.recorded;
    return this.sideOf(id).filter((other) => places[other]!.tab !== places[id]?.tab);
  }

  /** Returns the first committed entry of a write, if it has one. */
  committed(text: string): { index: number; term: number } | undefined {
    const entries = Object.values(this.recorded.servers).flatMap(({ writes, commitIndex }) =>
      Object.entries(writes)
        .map(([index, write]) => ({ ...write, index: Number(index) }))
        .filter((write) => write.text === text && write.index <= commitIndex),
    );
    return entries.sort((a, b) => a.index - b.index)[0];
  }

  has(id: string, text: string): boolean {
    const { writes, snapshotIndex } = this.recorded.servers[id]!,
      isInSnapshot = (this.committed(text)?.index ?? Infinity) <= snapshotIndex;
    return isInSnapshot || Object.values(writes).some((write) => write.text === text);
  }

  /** Returns a text that stays the same while nothing happens that tabs would have to learn of. */
  get fingerprint(): string {
    const { servers, places } = this.recorded;
    return JSON.stringify([places, this.leader, this.ids.map((id) => [this.runs(id), servers[id]!.commitIndex])]);
  }
}

function isMajority(ids: readonly string[], { voters, outgoing }: Configuration): boolean {
  const isMajorityOf = (all: string[]) => 2 * all.filter((voter) => ids.includes(voter)).length > all.length;
  return isMajorityOf(voters) && (outgoing.length === 0 || isMajorityOf(outgoing));
}
