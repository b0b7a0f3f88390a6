// The tour for new visitors: open three tabs, write, close the leader, write again, reopen it, cut off the leader.
//
// All tabs of a browser share the tour, because the visitor closes the one in which it was shown. Only the stage is
// stored. The step within a stage follows from the cluster's state, so it stays true when the visitor takes a detour.

import type { Member, State } from "../client/api";
import { remember, remembered } from "../client/web-storage";
import type { ShownCommand } from "../pictures/ring-commands";
import { formatList, nameOf, standing } from "../ui/labels";

/** The storage key of the stage. Its name and values are in visitors' browsers, so they must not change. */
const key = "tabraft.welcome";
/** What the visitor has done: seen the introduction, written, written without the closed leader, brought that server
 * back, cut off a leader, and ended the tour. */
const stages = ["begun", "sent", "missed", "failover", "cut", "seen"] as const;
export type Stage = (typeof stages)[number];

export const stepCount = 6;
/** The smallest cluster that tolerates one failure. */
const minVoters = 3;

/** Returns the stored stage, or undefined if the tour has not begun in this browser. */
export function storedStage(): Stage | undefined {
  return stages.find((stage) => stage === remembered(key));
}

export function storeStage(stage: Stage): void {
  remember(key, stage);
}

export function isFirstVisit(): boolean {
  return storedStage() === undefined;
}

export function beginTour(): void {
  if (isFirstVisit()) storeStage("begun");
}

/** What a step's button does. */
export type Action =
  | { kind: "open" }
  | { kind: "reopen"; member: Member }
  | { kind: "enter"; line: string }
  | { kind: "cut"; member: Member }
  | { kind: "heal" }
  | { kind: "learn" };

export interface Step {
  /** From 1 to stepCount, or undefined for the closing words. */
  number: number | undefined;
  title: string;
  /** What has just happened, and what to do or to look for. */
  text: string;
  action?: Action;
}

/** The cluster, as the tour sees it. */
export interface Scene {
  state: State;
  /** Returns the commands that are drawn beside a member. */
  commandsOf(id: string): readonly ShownCommand[];
}

/** Returns the stage that the visitor has reached, which is never earlier than the given one. */
export function advance(stage: Stage, scene: Scene): Stage {
  const { state } = scene,
    closed = closedLeader(state);
  if (!hasQuorum(state) && !partitionOf(state)) return stage;
  if (stage === "begun" && newest(scene, state.id, "committed")) stage = "sent";
  if (stage === "sent" && closed && hasCommittedWithout(scene, closed)) stage = "missed";
  if (stage === "missed" && absentVoters(state).length === 0 && !partitionOf(state)) stage = "failover";
  if (stage === "failover" && partitionOf(state)?.hasOldLeader) stage = "cut";
  return stage;
}

/** Returns the step to show, or undefined while an election or a start leaves open which one it is. */
export function stepOf(stage: Exclude<Stage, "seen">, scene: Scene): Step | undefined {
  const { state } = scene,
    number = { begun: state.quorum.voters < minVoters ? 1 : 2, sent: 3, missed: 5, failover: 6, cut: 6 }[stage],
    partition = partitionOf(state),
    [absent] = absentVoters(state);
  if (state.role === "stopped" || state.role === "joining" || state.role === "learner") return undefined;
  if (partition) return duringPartition(number, partition);
  if (absent && state.problem === "no-quorum")
    return reopen(number, absent, "Too few servers are left for a majority, so nothing can be committed.");
  if (!hasQuorum(state)) return undefined;
  if (stage === "cut") return closingWords;
  if (state.quorum.voters < minVoters) return openTabs(number, state);
  if (stage === "begun") return firstWrite(state);
  if (stage === "sent" && absent) return afterClosing(scene, absent);
  if (stage === "sent") return closeLeader(scene);
  if (stage === "missed" && absent) return afterSecondWrite(scene, absent);
  return absent ? reopen(number, absent, `The next step needs all ${state.quorum.voters} servers.`) : cutLeader(scene);
}

function openTabs(number: number, { quorum: { voters } }: State): Step {
  return {
    number,
    title: voters === 1 ? "Open two more tabs" : "Open one more tab",
    text: "Each tab is a server with its own log. With three servers, the cluster survives the loss of any one.",
    action: { kind: "open" },
  };
}

function firstWrite(state: State): Step {
  return {
    number: 2,
    title: "Write something",
    text: `${leaderName(state)} is the leader: it copies each write to the others. Yours will appear at each server.`,
    action: { kind: "enter", line: "put color green" },
  };
}

function closeLeader({ state }: Scene): Step {
  const where =
    state.leader === state.id
      ? "This tab is the leader. Close it, and look at another tab."
      : `Close the tab of ${leaderName(state)}, which has a ★ in its title.`;
  return {
    number: 3,
    title: "Close the leader's tab",
    text: `Your write is committed: a majority has stored it. ${where}`,
  };
}

function afterClosing({ state }: Scene, absent: Member): Step {
  const closed = closedLeader(state);
  if (!closed) {
    const advice = "Bring it back before you close the leader, so that a majority remains.";
    return reopen(3, absent, `${leaderName(state)} leads, and ${absent.name} is gone. ${advice}`);
  }
  return {
    number: 4,
    title: "Write again",
    text:
      `Only a leader can commit writes, so the others elected ${leaderName(state)} in place of ${closed.name}. ` +
      `Each election begins a new term. Your write survived. Can they commit another one?`,
    action: { kind: "enter", line: "put shape circle" },
  };
}

function afterSecondWrite(scene: Scene, absent: Member): Step {
  const { alive, voters } = scene.state.quorum,
    missing = newest(scene, absent.id, "missing");
  const lacks = missing ? ` ${absent.name} lacks “${missing}”.` : "";
  return reopen(5, absent, `${alive} of ${voters} servers are a majority, which is enough to commit.${lacks}`);
}

function reopen(number: number, member: Member, text: string): Step {
  return { number, title: `Bring ${member.name} back`, text, action: { kind: "reopen", member } };
}

function cutLeader(scene: Scene): Step {
  const { state } = scene,
    leader = state.members.find(({ id }) => id === state.leader)!,
    last = newest(scene, state.id, "committed");
  const allHaveIt = last !== undefined && state.members.every(({ id }) => newest(scene, id, "committed") === last);
  const news = allHaveIt ? `The leader sends a returning server what it missed, so all have “${last}” now. ` : "";
  return {
    number: 6,
    title: "Cut off the leader",
    text: `${news}What if ${leader.name} keeps running, but cannot reach the others?`,
    action: { kind: "cut", member: leader },
  };
}

function duringPartition(number: number, { minority, majority, hasOldLeader }: Partition): Step {
  const heal = { kind: "heal" } as const,
    cutOff = formatList(minority.map(({ name }) => name));
  if (!hasOldLeader) {
    const text =
      majority.length > 0 ? `The leader still reaches a majority without ${cutOff}.` : "No side has a majority.";
    return { number, title: "Heal the partition", text, action: heal };
  }
  const successor = majority.find(({ role }) => role === "leader"),
    others =
      majority.length > 2 ? `The other ${majority.length} servers` : formatList(majority.map(({ name }) => name));
  const outcome = successor ? `they have elected ${successor.name} and go on` : "they will elect a new leader",
    fate = minority.some(({ role }) => role === "leader")
      ? "the old leader will step down"
      : "the old leader has stepped down";
  return {
    number,
    title: "Only a majority goes on",
    text: `${others} are a majority, so ${outcome}. ${cutOff} cannot reach a majority to commit anything, so ${fate}.`,
    action: heal,
  };
}

const closingWords: Step = {
  number: undefined,
  title: "That is Raft",
  text: "Whatever a majority has committed survives, and a majority can always go on. The lessons show why.",
  action: { kind: "learn" },
};

function leaderName(state: State): string {
  return nameOf(state, state.leader);
}

/** Reports whether this server reaches both its leader and a majority. */
function hasQuorum({ members, leader, quorum }: State): boolean {
  return quorum.alive >= quorum.needed && members.some(({ id, reachable }) => id === leader && reachable);
}

function absentVoters({ members }: State): Member[] {
  return members.filter((member) => member.voter && standing(member) === "away");
}

/** Returns an absent voter that was the leader when it left. */
function closedLeader(state: State): Member | undefined {
  return absentVoters(state).find(({ id, role }) => role === "leader" || id === state.election?.previous);
}

/** Returns the text of a member's newest command with a given mark. */
function newest({ commandsOf }: Scene, id: string, mark: ShownCommand["mark"]): string | undefined {
  return commandsOf(id)
    .filter((command) => command.mark === mark)
    .at(-1)?.text;
}

function hasCommittedWithout(scene: Scene, absent: Member): boolean {
  const missing = newest(scene, absent.id, "missing");
  return missing !== undefined && missing === newest(scene, scene.state.id, "committed");
}

/** The running voters on the side with a majority, if there is one, and all others. */
interface Partition {
  majority: Member[];
  minority: Member[];
  /** True if the leader from before the partition is in the minority. */
  hasOldLeader: boolean;
}

function partitionOf({ teaching: { groups }, members, quorum }: State): Partition | undefined {
  if (groups.length === 0) return undefined;
  const running = members.filter((member) => member.voter && standing(member) !== "away"),
    sides = groups.map((group) => running.filter(({ id }) => group.includes(id)));
  const majority = sides.find((side) => side.length >= quorum.needed) ?? [],
    minority = members.filter((member) => !majority.includes(member) && standing(member) !== "away" && member.voter);
  // A server that is cut off keeps its term, so a leader of that term on the other side was leading before.
  const term = Math.max(0, ...minority.map(({ term }) => term)),
    keptItsLeader = majority.some((member) => member.role === "leader" && member.term <= term);
  return { majority, minority, hasOldLeader: majority.length > 0 && minority.length > 0 && !keptItsLeader };
}
