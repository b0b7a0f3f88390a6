// Finds out from the reports of a room's servers which commands they have applied.

import { maxCommands } from "../../pictures/ring-commands";
import type { Raft, RoomState } from "./state-json";
import { shortPairText } from "./labels";
import { type Group, raftOf } from "./quorum";

/** What a tab knows about the servers of its room. */
export interface Reports {
  readonly groups: readonly Group[];
  /** The last report of each server, also of one that has stopped since. */
  readonly lastKnown: readonly (Raft | undefined)[];
  readonly hasDatabase: boolean;
}

/** A command that some server has applied, and the test of whether a given server has. */
export interface Applied {
  text: string;
  isAt(server: Raft): boolean;
}

/** Returns the newest commands that the room has applied, oldest first. */
export function appliedCommands(model: Reports, state: RoomState): Applied[] {
  const known = model.lastKnown.filter((raft) => raft !== undefined);
  return model.hasDatabase ? latestKeys(raftOf(state, model.groups[0]!.leader) ?? known[0]) : latestCommands(known);
}

/** Reports whether a server has applied fewer commands than another, as far as their reports show. */
export function isBehind(server: Raft, other: Raft | undefined): boolean {
  return server.index < (other?.index ?? 0) || (server.database?.keys ?? 0) < (other?.database?.keys ?? 0);
}

/** Returns the newest commands that any server of a bare Raft has applied, oldest first. */
function latestCommands(servers: readonly Raft[]): Applied[] {
  const [furthest] = [...servers].sort((a, b) => b.index - a.index);
  return (furthest?.recent ?? []).slice(-maxCommands).map(({ index, text }) => ({
    text,
    isAt: ({ recent, index: last }) =>
      last >= index && (recent?.find((own) => own.index === index)?.text ?? text) === text,
  }));
}

/** Returns the keys that a server of a database has changed last, oldest first. */
function latestKeys(server: Raft | undefined): Applied[] {
  return (server?.database?.latest ?? [])
    .slice(0, maxCommands)
    .reverse()
    .map((pair) => ({
      text: shortPairText(pair),
      isAt: ({ database }) =>
        (database?.latest ?? []).some(({ key, value }) => key === pair.key && value === pair.value),
    }));
}
