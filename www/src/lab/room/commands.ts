// The commands that the ring draws beside each server of a lab room. The room cannot read a student's log, so a command
// counts as committed at a server once that server has applied it.

import { maxCommands, type Mark, type ShownCommand } from "../../pictures/ring-commands";
import type { Raft, RoomState } from "./state-json";
import { type Applied, appliedCommands } from "./applied";
import { formatOperation } from "./labels";
import type { RoomModel } from "./model";
import { raftOf } from "./quorum";

/** An operation is drawn as waiting once it has taken this many milliseconds. */
const waitingAfter = 300;

/** Returns the commands beside each seat. */
export function commandsOf(model: RoomModel, state: RoomState): ShownCommand[][] {
  const { isolated } = model.groups[0]!,
    known = model.lastKnown.filter((raft) => raft !== undefined),
    applied = appliedCommands(model, state);
  return model.seats.map((_, seat) => {
    const raft = model.lastKnown[seat],
      // The report of a connected server is always a moment late, so only others are said to lack a command.
      cannotCatchUp = !raftOf(state, seat) || isolated.includes(seat) || model.events.behind.includes(seat);
    const markOf = (command: Applied): Mark | undefined => {
      if (raft && command.isAt(raft)) return "committed";
      return raft && cannotCatchUp ? "missing" : undefined;
    };
    const shown = applied.map((command) => ({ text: command.text, mark: markOf(command) }));
    return [...shown, ...pendingAt(model, seat, known)].slice(-maxCommands);
  });
}

/** Returns the writes that have entered at a seat, and that no server has applied yet. */
function pendingAt({ started, operations }: RoomModel, seat: number, servers: readonly Raft[]): ShownCommand[] {
  if (started?.seat === seat && servers.every(({ index }) => index < started.index))
    return [{ text: started.text, mark: "stored" }];
  return operations
    .filter(({ client, done, kind, waitedMs }) => client === seat && !done && kind !== "get" && waitedMs > waitingAfter)
    .slice(-1)
    .map((operation) => ({ text: formatOperation(operation), mark: "waiting" }));
}
