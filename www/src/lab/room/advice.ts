// The banner of a lab room: the one thing to try next, and what the cluster is doing now. Every statement is computed
// from the reported state of the servers.

import { count, duration } from "../../ui/labels";
import type { RoomState } from "./state-json";
import { appliedCommands } from "./applied";
import { commandsOf } from "./commands";
import { crashedByUser } from "./labels";
import type { RoomModel, Status } from "./model";
import { type Group, raftOf } from "./quorum";
import { pendingText } from "./pending";
import type { Sharding } from "./sharding";
import { closedLeader, lagging, stages } from "./tour";

export interface Advice extends Status {
  /** What to do next, in one sentence. It comes before `text`. */
  step?: string;
  /** The page's primary action. */
  action?: Action;
}

interface Action {
  label: string;
  run: () => void;
}

/** The gaps up to this one let a Raft elect a leader, commit, and bring a server up to date. */
const lastGapOfTour = 5;

export function advise(model: RoomModel): Advice {
  const { state } = model;
  if (!state) return model.status;
  const details = (model.own?.raft?.complaints ?? []).join("\n");
  const starting = startupAdvice(model, state);
  if (starting) return { details, ...starting };
  const hanging = hangingAdvice(model, state);
  if (hanging) return { details, ...hanging };
  const pending = pendingText(model, state, Date.now()),
    fault = faultAdvice(model, state, pending !== ""),
    restarts = restartText(model),
    disk = slowDiskText(model, state);
  // An experiment is suggested only while the student's program keeps up with the last one.
  const {
    text,
    lead = "",
    remarks = "",
    ...advice
  }: Situation = fault ?? (pending ? { text: "" } : withoutFault(model, state));
  const isAlarming = pending !== "" || disk !== "" || restarts !== "";
  const ordered = model.events.latestFirst({
    restart: restarts,
    pending,
    disk,
    ...(fault ? { fault: text, election: lead } : { election: text }),
  });
  const all = sentences(...ordered, remarks, gapText(model));
  return { details, ...advice, text: all, ...(isAlarming && { tone: "warning" }) };
}

/** Names a gap that can stall the room, or returns "". */
function gapText({ unsolvedGap = Infinity, tour }: RoomModel): string {
  if (unsolvedGap > lastGapOfTour || tour.stage === stages.caughtUp) return "";
  return `Gap ${unsolvedGap} is unsolved, so your Raft can get stuck here: this room needs gaps 1 to ${lastGapOfTour}.`;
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

/** Says which servers have lost commands in a restart, or returns "". The tour's own restart is not an incident. */
function restartText({ events: { behind }, tour }: RoomModel): string {
  if (behind.length === 0 || tour.stage === stages.missed) return "";
  return (
    `${servers(behind)} restarted without having persisted anything, and so forgot everything: term, vote and log. ` +
    "Part C of the lab fixes this."
  );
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
  const disk = slowDiskText(model, state),
    hasRun = starting.some((seat) => model.seats[seat]!.digest?.raft);
  if (disk && hasRun) return { text: `${disk} ${servers(starting)} ${are(starting)} not responding.`, tone: "warning" };
  return { text: `Starting ${servers(starting)}…` };
}

/** Returns the action that brings back one of the stopped servers, if this tab can do that. */
function restart(model: RoomModel, stopped: readonly number[]): Pick<Advice, "action"> {
  const seat = stopped.find((seat) => model.canRestart(seat)) ?? stopped.find((seat) => !model.seats[seat]?.up);
  if (seat === undefined) return {};
  if (model.local(seat)) return { action: { label: `Restart S${seat}`, run: () => model.restart(seat) } };
  return { action: openTab(model, model.lastKnown[seat] ? `Reopen S${seat}` : `Open a tab for S${seat}`, seat) };
}

/**
 * Returns the banner's advice about crashes and partitions. A group without a majority is reported before a group that
 * has only lost a server.
 */
function faultAdvice(model: RoomModel, state: RoomState, isPending: boolean): Situation | undefined {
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
  if (sharding) {
    const reason = unreachableReason(model, state);
    return { text: `${size}.`, lead, remarks: sentences(remarks, reason), ...bringBack(model, stopped) };
  }
  return { lead, ...withoutServers(model, state, stopped, isPending) };
}

/** Continues the tour while a minority is stopped. The others commit a command before the old leader returns. */
function withoutServers(model: RoomModel, state: RoomState, stopped: number[], isPending: boolean): Situation {
  const { seats, running, leader } = model.groups[0]!,
    { stage, committed } = model.tour,
    closed = closedLeader(model),
    lacking = `${servers(stopped)} ${stopped.length === 1 ? "lacks" : "lack"}`;
  const text = committed
    ? `The ${running.length} running servers were enough to commit “${committed}”, which ${lacking}.`
    : `Only ${running.length} of ${seats.length} servers are running.`;
  const survival = !committed && survivalText(model, state, closed ?? stopped[0]!);
  if (stage !== stages.begun || closed === undefined)
    return { text, remarks: sentences(survival, unreachableReason(model, state)), ...bringBack(model, stopped) };
  if (leader < 0)
    return { step: "Wait for an election.", text, remarks: "If nobody wins, the tests of part A can show why." };
  if (isPending) return { text };
  const action = nextCommand(model, state),
    step = `${action.label}, to see whether the others can commit it without S${closed}.`;
  return { step, action, text, remarks: sentences(survival) };
}

/** Returns the step that brings back one of the stopped servers. */
function bringBack(model: RoomModel, stopped: readonly number[]): Pick<Advice, "step" | "action"> {
  const { action } = restart(model, stopped),
    crashed = stopped.find((seat) => model.seats[seat]!.digest?.trouble);
  if (action) return { step: `${action.label}${model.tour.committed && ", so that it can catch up"}.`, action };
  return { step: crashed === undefined ? `Wait for ${servers(stopped)} to start.` : `Restart S${crashed} in its tab.` };
}

/** Returns the action that writes. Its command differs from the last one, so that the picture tells them apart. */
function nextCommand(model: RoomModel, state: RoomState): Action {
  const recent = appliedCommands(model, state).map(({ text }) => text);
  if (model.hasDatabase) {
    if (recent.length === 0) return enter(model, "Write a key", "put x 1");
    return enter(model, "Write another key", recent.includes("y = 2") ? "put y 3" : "put y 2");
  }
  if (recent.length === 0) return enter(model, "Send a command", "hello");
  return enter(model, "Send another command", recent.at(-1) === "world" ? "again" : "world");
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

function withoutFault(model: RoomModel, state: RoomState): Situation {
  const next: Situation = model.sharding ? nextWithShards(model, model.sharding) : nextStep(model, state);
  if (!model.unstable || model.slowSavers.length > 0 || gapText(model)) return next;
  const remarks =
    "Terms keep rising because heartbeats arrive after the election timeout. " +
    "Either this computer is overloaded, or the Raft sends too few heartbeats.";
  return { ...next, remarks, tone: "warning" };
}

/** Returns the tour's step while all servers run: write, give each server a tab, close the leader's, or catch up. */
function nextStep(model: RoomModel, state: RoomState): Advice {
  const { leader } = model.groups[0]!,
    raft = raftOf(state, leader),
    text = raft ? `S${leader} is the leader of term ${raft.term}.` : "All servers are running. There is no leader yet.",
    newest = appliedCommands(model, state).at(-1);
  if (model.tour.stage === stages.caughtUp) {
    const result = "Your code has replaced a leader, committed without it, and brought it up to date.";
    return { step: "Go on in the lab's tab, or try faults of your own.", text: `${result} ${text}` };
  }
  if (!raft) return { text };
  if (model.tour.stage === stages.missed)
    return {
      step: `Wait until “${newest!.text}” reaches ${servers(lagging(model, state))}.`,
      text: `${text} If it never sends that command, the tests of part B can show why.`,
    };
  const extra = model.seats.findIndex(({ digest }) => digest?.extra);
  // Before part C, a server that moves forgets its log, and its leader may never resend it. So the tabs come first.
  const isMoveFirst = extra >= 0 && raft.state === 0;
  if (!newest && !isMoveFirst) {
    const action = nextCommand(model, state);
    return { step: `${action.label}, so that your Raft has something to replicate.`, text, action };
  }
  if (model.seats.length < 3) return { text };
  if (extra >= 0) {
    const action = openTab(model, `Open a tab for S${extra}`, extra);
    return { step: "Give each server a tab of its own, so that you can close one.", text, action };
  }
  const step = leader === state.me ? "Close this tab, and look at another one." : "Close the tab that has a ★.";
  return { step, text: `${text} What happens without it?` };
}

function nextWithShards(model: RoomModel, { groups, shards }: Sharding): Advice {
  if (shards.length === 0) return { text: "Reading the configuration…" };
  const moving = shards.filter(({ to }) => to).length,
    spare = groups.find(({ joined }) => !joined);
  if (moving > 0)
    return { text: `The controller is moving ${count(moving, "shard")}: freeze, install, publish, delete.` };
  if (spare)
    return {
      step: `Add group ${spare.number}, which has no shards yet.`,
      text: `The keys are split into ${shards.length} shards, and each group runs its own Raft.`,
      action: enter(model, `Add group ${spare.number}`, `join ${spare.number}`),
    };
  if (!model.writing)
    return {
      step: "Start a client that keeps writing to all shards.",
      text: "Each group serves its own shards.",
      action: { label: "Start writing", run: () => void model.toggleWriting() },
    };
  const { number, seats, majority } = groups.at(-1)!,
    victims = seats.filter((seat) => seat > 0 && model.local(seat)).slice(majority - seats.length - 1);
  const text = `Every shard is taking writes. What happens if group ${number} loses its majority?`;
  if (seats.length - victims.length >= majority)
    return { step: `Close ${count(seats.length - majority + 1, "tab")} of group ${number}.`, text };
  const label = `Crash ${servers(victims)}`;
  return {
    step: `${label}.`,
    text,
    action: { label, run: () => victims.forEach((seat) => model.local(seat)?.crash()) },
  };
}

function enter(model: RoomModel, label: string, line: string): Action {
  return { label, run: () => model.entered.emit(line) };
}

function openTab(model: RoomModel, label: string, seat: number): Action {
  return { label, run: () => model.parts.openTab(seat) };
}
