// Says what a write that stays pending is waiting for. Each sentence states only what the servers have reported.

import { formatList } from "../../ui/labels";
import type { Operation, RoomState, Seat } from "./state-json";
import { formatOperation } from "./labels";
import { type Group, raftOf } from "./quorum";
import type { Sharding } from "./sharding";

/** An operation, with the seat of the client that issued it. */
export interface ClientOperation extends Operation {
  client: number;
}

/** A command from this tab that a bare Raft's Start has accepted. `at` is the time, as from Date.now(). */
export interface StartedCommand {
  text: string;
  index: number;
  term: number;
  seat: number;
  at: number;
}

/** The parts of the room's model that a pending write depends on. */
interface Room {
  readonly seats: readonly Seat[];
  readonly groups: readonly Group[];
  readonly sharding: Sharding | undefined;
  readonly started: StartedCommand | undefined;
  readonly slowSavers: readonly number[];
}

/** A write counts as pending after this many milliseconds, which is longer than an election takes. */
export const pendingAfter = 2000;

const servers = (seats: readonly number[]) => formatList(seats.map((seat) => `S${seat}`));

/** Returns a sentence about the write that has waited longest, or "" if none is pending. */
export function pendingText(model: Room, state: RoomState, now: number): string {
  const { started, groups, sharding } = model;
  if (started && now - started.at >= pendingAfter) return aboutCommand(started, model, state);
  const waiting = model.seats.flatMap(({ up, ageMs, digest }, client) =>
    (up ? (digest?.raft?.database?.operations ?? []) : [])
      .filter(({ done, waitedMs }) => !done && waitedMs + ageMs >= pendingAfter)
      .map((operation) => ({ ...operation, client })),
  );
  const [oldest] = waiting.sort((a, b) => b.waitedMs - a.waitedMs);
  if (!oldest) return "";
  const reason = sharding ? reasonWithShards(oldest) : reasonOf(oldest, groups[0]!);
  return `“${formatOperation(oldest)}” ${reason}.`;
}

function aboutCommand({ text, index, term, seat }: StartedCommand, model: Room, state: RoomState): string {
  const group = model.groups[0]!,
    command = `“${text}”, at index ${index},`,
    behind = group.running.filter((other) => raftOf(state, other)!.index < index);
  if (group.isolated.includes(seat)) return `${command} waits until S${seat} reaches a majority.`;
  if (behind.length < group.running.length) {
    const late = behind.filter((other) => !group.isolated.includes(other));
    if (late.every((other) => raftOf(state, other)!.forgot)) return `${command} has not reached ${servers(late)}.`;
    return `${command} is committed, and waits for ${servers(late)} to apply it.`;
  }
  // The server's last report may be older than the command, and then says nothing about the command's term.
  const { term: reported } = raftOf(state, seat)!;
  if (reported > term || (reported === term && group.leader >= 0 && group.leader !== seat))
    return (
      `${command} was accepted by S${seat} in term ${term}, which has ended, so it may be lost. ` +
      "Send another command: a leader commits an older entry only together with one of its own term."
    );
  const waits = `${command} waits for the leader, S${seat}, to replicate it, commit it and send it on applyCh.`;
  if (model.slowSavers.length > 0) return waits;
  return `${waits} A majority is connected, so the tests of part B can show which step is missing.`;
}

function reasonOf({ asked, unanswered = -1 }: ClientOperation, { available, leader }: Group): string {
  if (!available) return "waits for a majority of the servers";
  if (leader < 0) return "waits for a leader to be elected";
  if (!asked) return "waits for your Clerk, which has called no server for it";
  if (!asked.includes(leader))
    return `waits for your Clerk to call the leader, S${leader}. It has called only ${servers(asked)}`;
  if (unanswered === leader) return `waits for the reply of the leader, S${leader}, whose handler has not returned`;
  return `waits for your Clerk, which has called the leader, S${leader}, but has not accepted any reply`;
}

/** With shards, the banner goes on to say which group is unavailable. */
function reasonWithShards({ shard, asked }: ClientOperation): string {
  const subject = shard < 0 ? "the controller" : `the group that serves shard ${shard}`;
  return `waits for ${subject}${asked ? `, and has been sent to ${servers(asked)}` : ""}`;
}
