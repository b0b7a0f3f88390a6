// The banner of a lab room: what the cluster is doing now, and the one thing to try next. Every statement is computed
// from the reported state of the servers.

import { count, duration } from "../../ui/labels";
import type { RoomState } from "./api";
import { commandsOf } from "./commands";
import { crashedByUser } from "./labels";
import type { RoomModel, Status } from "./model";
import { type Group, raftOf } from "./quorum";
import { pendingText } from "./pending";
import type { Sharding } from "./sharding";

export interface Advice extends Status {
  /** The page's primary action. */
  action?: { label: string; run: () => void };
}

export function advise(model: RoomModel): Advice {
  const { state } = model;
  if (!state) return model.status;
  const details = (model.own?.raft?.complaints ?? []).join("\n");
  const starting = startupAdvice(model, state);
  if (starting) return { details, ...starting };
  const hanging = hangingAdvice(model, state);
  if (hanging) return { details, ...hanging };
  const fault = faultAdvice(model, state),
    pending = pendingText(model, state, Date.now()),
    disk = slowDiskText(model, state);
  // An experiment is suggested only while the student's program keeps up with the last one.
  const {
    text,
    lead = "",
    remarks = "",
    ...advice
  }: Situation = fault ?? (pending ? { text: "" } : withoutFault(model, state));
  const isAlarming = pending !== "" || disk !== "" || model.events.behind.length > 0;
  const ordered = model.events.latestFirst({
    restart: restartText(model),
    pending,
    disk,
    ...(fault ? { fault: text, election: lead } : { election: text }),
  });
  return { details, ...advice, text: sentences(...ordered, remarks), ...(isAlarming && { tone: "warning" }) };
}

/** Advice whose sentence about the leader is separate, because it may be newer than `text`. `remarks` come last. */
interface Situation extends Advice {
  lead?: string;
  remarks?: string;
}

/** Reports servers whose GetState does not return. Their last role and term are no longer true. */
function hangingAdvice(model: RoomModel, state: RoomState): Advice | undefined {
  const hanging = [...model.seats.keys()].filter((seat) => raftOf(state, seat)?.blocked);
  if (hanging.length === 0) return undefined;
  const text =
    `GetState does not return on ${servers(hanging)}, most likely because a goroutine keeps the lock while it waits, ` +
    "or locks it twice. Run the tests in the lab: their debugger shows who holds a lock.";
  return { text, tone: "failed" };
}

/** Says which servers have lost their state in a restart, or returns "". */
function restartText({ events: { behind, recovered } }: RoomModel): string {
  const restarted = "restarted without having persisted anything";
  const forgot = "forgot everything: term, vote and log";
  if (behind.length > 0) return `${servers(behind)} ${restarted}, and so ${forgot}. Part C of the lab fixes this.`;
  if (recovered.length === 0) return "";
  return `${servers(recovered)} ${restarted}, and then caught up. Part C of the lab adds persistence.`;
}

/** Says on which servers Save is slow, or returns "". */
function slowDiskText({ slowSavers }: RoomModel, state: RoomState): string {
  if (slowSavers.length === 0) return "";
  const slowest = Math.max(...slowSavers.map((seat) => raftOf(state, seat)!.slowSaveMs!));
  return (
    `The disk is slow: Save has taken up to ${duration(slowest)} on ${servers(slowSavers)}. ` +
    "Any Raft must wait for it, so elections and commands can be late."
  );
}

/** Joins names: "S0, S1 and S2". */
const list = (names: readonly (string | number)[]) => names.join(", ").replace(/, ([^,]*)$/, " and $1");
const servers = (seats: readonly number[]) => list(seats.map((seat) => `S${seat}`));
const are = ({ length }: readonly unknown[]) => (length === 1 ? "is" : "are");
const sentences = (...all: (string | false)[]) => all.filter((text) => text).join(" ");

/** Returns the banner's advice while the room is starting, or if the student's program has an error. */
function startupAdvice(model: RoomModel, state: RoomState): Advice | undefined {
  const { server, withoutProgram } = model.parts;
  if (state.ended) return { text: `This tab could not join the room: ${state.ended}.`, tone: "failed" };
  if (!server.canRun && !server.why.line && !model.own?.program.number) {
    if (state.arrived > 0) return { text: `Receiving the program: ${Math.round(100 * state.arrived)}%` };
    return { text: withoutProgram };
  }
  const seats = model.localSeats;
  for (const seat of seats) {
    const { runs, why, canRun } = model.local(seat)!;
    if (runs || !why.line || why.line === crashedByUser) continue;
    return {
      text: `S${seat} has stopped: ${why.line}.`,
      details: why.text,
      tone: "failed",
      ...(canRun && restart(model, [seat])),
    };
  }
  if (state.problem || model.lost) return { text: state.problem || model.lost, tone: "failed" };
  const starting = seats.filter(
    (seat) => !raftOf(state, seat) && (model.local(seat)!.runs || !model.local(seat)!.why.line),
  );
  if (starting.length === 0) return undefined;
  // A server that waits for a slow disk can miss so many keepalives that it seems to be gone.
  const disk = slowDiskText(model, state);
  if (disk) return { text: `${disk} ${servers(starting)} ${are(starting)} not responding.`, tone: "warning" };
  return { text: `Starting ${servers(starting)}…` };
}

/** Returns the action that brings back one of the stopped servers, if this tab can do that. */
function restart(model: RoomModel, stopped: readonly number[]): Pick<Advice, "action"> {
  const seat = stopped.find((seat) => model.canRestart(seat)) ?? stopped.find((seat) => !model.seats[seat]?.up);
  if (seat === undefined) return {};
  if (model.local(seat)) return { action: { label: `Restart S${seat}`, run: () => model.restart(seat) } };
  return openTab(model, model.lastKnown[seat] ? `Reopen S${seat}` : `Open a tab for S${seat}`, seat);
}

/**
 * Returns the banner's advice about crashes and partitions. A group without a majority is reported before a group that
 * has only lost a server.
 */
function faultAdvice(model: RoomModel, state: RoomState): Situation | undefined {
  const { groups, sharding } = model,
    stoppedIn = ({ seats, running }: Group) => seats.filter((seat) => !running.includes(seat));
  const group =
    groups.find(({ available }) => !available) ??
    groups.find(({ isolated }) => isolated.length > 0) ??
    groups.find((group) => stoppedIn(group).length > 0);
  const heal = { action: { label: "Heal the network", run: () => model.heal() } };
  if (!group)
    return model.isCut ? { text: "Links are cut, but every server still reaches a majority.", ...heal } : undefined;

  const { seats, running, isolated, majority, available, leader } = group,
    stopped = stoppedIn(group),
    missing = majority - running.length,
    number = groups.indexOf(group) + 1;
  const subject = sharding ? `Group ${number}` : "The cluster",
    size = `${subject} has ${running.length} of ${count(seats.length, "server")} running`;
  const stale = isolated.filter((seat) => raftOf(state, seat)!.leader),
    candidates = isolated.filter((seat) => raftOf(state, seat)!.candidate);
  const remarks = sentences(
    stale.length > 0 && `${servers(stale)} can still act as leader, but cannot commit.`,
    candidates.length > 0 && `The term rises because ${servers(candidates)} cannot win an election.`,
    sharding !== undefined &&
      (!raftOf(state, 0) || (groups[0]!.isolated.includes(0) && model.isCut)) &&
      "S0 also stores the configuration, so shards cannot be looked up or moved without it.",
  );
  if (missing > 0) {
    const text = `${size} and needs ${missing} more for a majority.`;
    const recovery = restart(model, stopped),
      where = recovery.action
        ? unreachableReason(model, state)
        : `Restart ${servers(stopped.slice(0, missing))} in its tab.`;
    return { text: sentences(text, outage(sharding, number), remarks, where), tone: "warning", ...recovery };
  }
  if (!available) {
    const text = `${subject} is partitioned, and no side has a majority.`;
    return { text: sentences(text, outage(sharding, number), remarks), tone: "warning", ...heal };
  }
  const lead =
    leader < 0
      ? "The majority has no leader yet."
      : `S${leader} leads the majority in term ${raftOf(state, leader)!.term}.`;
  if (isolated.length > 0)
    return { text: `${servers(isolated)} ${are(isolated)} cut off.`, lead, remarks, tone: "warning", ...heal };
  return {
    text: `${size}, which is enough.`,
    lead,
    remarks: sentences(!sharding && survivalText(model, state, stopped[0]!), remarks, unreachableReason(model, state)),
    ...restart(model, stopped),
  };
}

/** Names the newest command that a stopped server had applied, if the present leader has applied it too. */
function survivalText(model: RoomModel, state: RoomState, stopped: number): string | false {
  const { leader } = model.groups[0]!,
    commands = commandsOf(model, state);
  const isAtLeader = (i: number) => commands[leader]?.[i]?.mark === "committed";
  const survivor = commands[stopped]!.filter(({ mark }, i) => mark === "committed" && isAtLeader(i)).at(-1);
  return survivor !== undefined && `“${survivor.text}” has survived.`;
}

/** Names the shards that are unavailable because of a group. */
function outage(sharding: Sharding | undefined, group: number): string | false {
  const numbers = (sharding?.shards ?? []).filter(({ blockedBy }) => blockedBy === group).map(({ number }) => number);
  const consecutive = numbers.length > 2 && numbers.at(-1)! - numbers[0]! === numbers.length - 1;
  const names = consecutive ? `${numbers[0]} to ${numbers.at(-1)}` : list(numbers);
  return numbers.length > 0 && `${numbers.length === 1 ? "Shard" : "Shards"} ${names} ${are(numbers)} unavailable.`;
}

/**
 * Explains why tabs of other browsers cannot fill a vacant seat. Returns false if they can, or if this tab can run the
 * missing servers itself.
 */
function unreachableReason({ parts, seats }: RoomModel, { beyond, signaling }: RoomState): string | false {
  if (parts.startExtra || seats.every(({ up }) => up)) return false;
  if (!parts.signaling) return "This site has no signaling server, so only tabs of this browser can join.";
  if (!parts.webRTC) return "This browser has no WebRTC, so only its own tabs can join.";
  if (beyond) return "A tab of another browser cannot join without WebRTC.";
  return !signaling && "The signaling server is not responding.";
}

function withoutFault(model: RoomModel, state: RoomState): Advice {
  const step = nextStep(model, state);
  if (!model.unstable || model.slowSavers.length > 0) return step;
  const text =
    "Terms keep rising because heartbeats arrive after the election timeout. " +
    "Either this computer is overloaded, or the Raft sends too few heartbeats.";
  return { ...step, text: `${step.text} ${text}`, tone: "warning" };
}

/** Leads through the story of the first page: write, give each server a tab, and close the leader's. */
function nextStep(model: RoomModel, state: RoomState): Advice {
  const { sharding, groups } = model;
  if (sharding) return nextWithShards(model, sharding);
  if (groups[0]!.leader < 0) return { text: "All servers are running. There is no leader yet." };
  const { leader } = groups[0]!,
    raft = raftOf(state, leader)!,
    text = `S${leader} is the leader of term ${raft.term}.`;
  const isEmpty = raft.database ? raft.database.keys === 0 : raft.index === 0,
    extra = model.seats.findIndex(({ digest }) => digest?.extra);
  // Before part C, a server that moves forgets its log, and its leader may never resend it. So the tabs come first.
  const isMoveFirst = extra >= 0 && raft.state === 0;
  if (isEmpty && !isMoveFirst) {
    const action = enter(
      model,
      ...((raft.database ? ["Write a key", "put x 1"] : ["Send a command", "hello"]) as [string, string]),
    );
    return { text: `${text} Give it something to replicate.`, ...action };
  }
  if (model.seats.length < 3) return { text };
  if (extra >= 0)
    return {
      text: `${text} Give each server a tab of its own, so that you can close one.`,
      ...openTab(model, `Open a tab for S${extra}`, extra),
    };
  if (model.hasReopened)
    return { text: `${text} All servers are back. Try faults of your own, or go on in the lab's tab.` };
  const where = leader === state.me ? "Close this tab, and look at another one" : "Close its tab, which has a ★";
  return { text: `${text} What happens without it? ${where}.` };
}

function nextWithShards(model: RoomModel, { groups, shards }: Sharding): Advice {
  if (shards.length === 0) return { text: "Reading the configuration…" };
  const moving = shards.filter(({ to }) => to).length,
    spare = groups.find(({ joined }) => !joined);
  if (moving > 0)
    return { text: `The controller is moving ${count(moving, "shard")}: freeze, install, publish, delete.` };
  if (spare) {
    const text = `The keys are split into ${shards.length} shards, and each group runs its own Raft.`;
    return {
      text: `${text} Group ${spare.number} has no shards yet.`,
      ...enter(model, `Add group ${spare.number}`, `join ${spare.number}`),
    };
  }
  if (!model.writing)
    return {
      text: "Each group serves its own shards. Start a client that keeps writing to all of them.",
      ...toggleWriting(model, "Start writing"),
    };
  const { number, seats, majority } = groups.at(-1)!,
    victims = seats.filter((seat) => seat > 0 && model.local(seat)).slice(majority - seats.length - 1);
  const text = `Every shard is taking writes. What happens if group ${number} loses its majority?`;
  if (seats.length - victims.length >= majority)
    return { text: `${text} Close ${count(seats.length - majority + 1, "tab")} of that group.` };
  return {
    text,
    action: { label: `Crash ${servers(victims)}`, run: () => victims.forEach((seat) => model.local(seat)?.crash()) },
  };
}

const enter = (model: RoomModel, label: string, line: string) => ({
  action: { label, run: () => model.entered.emit(line) },
});
const openTab = (model: RoomModel, label: string, seat: number) => ({
  action: { label, run: () => model.openTab(seat) },
});
const toggleWriting = (model: RoomModel, label: string) => ({
  action: { label, run: () => void model.toggleWriting() },
});
