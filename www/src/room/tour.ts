// The tour for new visitors: open three tabs, write, close the leader, write again, reopen it, cut off the leader.
//
// All tabs of a browser share the tour, because the visitor closes the one in which it was shown. Only the stage is
// stored. It chooses what to ask for next. Every statement comes from the cluster's state, and the walks in walk/ check
// it on detours too. Advice that the state does not call for is left out.

import type { Member, State } from "../client/api";
import { remember, remembered } from "../platform/web-storage";
import { hasUnlistedLeader, isAway, mayReopen, nameOf, namesOf, reachesMajority, shareOfVoters } from "../ui/labels";
import type { ElectionSummary } from "./election";
import { pausedTabsText } from "./phone";
import type { RecentCommands } from "./recent-commands";
import { partitionOf, storyOfCut, type Partition } from "./tour-partition";

/** The storage key of the stage. Its name and values are in visitors' browsers, so they must not change. */
const key = "tabraft.welcome";
/** The storage key of the name of the room in which that stage was reached. */
const roomKey = "tabraft.welcome.room";
/** What the visitor has done: seen the introduction, written, written without the closed leader, brought that server
 * back, cut off a leader, and ended the tour. */
const stages = ["begun", "sent", "missed", "failover", "cut", "seen"] as const;
export type Stage = (typeof stages)[number];

export const stepCount = 6;
/** The smallest cluster that tolerates one failure. */
const minVoters = 3;

/** Returns the stored stage, or undefined if the tour has not begun in this browser. */
function storedStage(): Stage | undefined {
  return stages.find((stage) => stage === remembered(key));
}

export function storeStage(stage: Stage): void {
  remember(key, stage);
}

export function isFirstVisit(): boolean {
  return storedStage() === undefined;
}

export function isTouring(): boolean {
  return !isFirstVisit() && storedStage() !== "seen";
}

export function beginTour(): void {
  if (isFirstVisit()) storeStage("begun");
}

/** What a step's button does. */
export type Action =
  | { kind: "open" }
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
  /** The election whose replay the step offers. */
  replay?: ElectionSummary;
  /** Set if the lessons are the better way on, because a phone may keep pausing the tabs that the step needs. */
  offersLessons?: boolean;
}

/** The cluster, as the tour sees it. */
export interface Scene {
  state: State;
  commands: Pick<RecentCommands, "of" | "newestCommitted">;
  /** The election that the current leader has won, if this tab has witnessed it. */
  election: ElectionSummary | undefined;
  /** The IDs of the members that are known to have crashed in a tab that is still open. */
  crashed: readonly string[];
  isPhone?: boolean;
}

/** Stores how far the visitor has come, and returns the step to show, or undefined if there is no tour. */
export function followTour(scene: Scene): Step | undefined {
  const stored = storedStage(),
    { name } = scene.state.room;
  if (stored === undefined || stored === "seen" || scene.state.problem === "link") return undefined;
  const storedRoom = remembered(roomKey),
    isOtherRoom = storedRoom !== null && storedRoom !== name,
    stage = advance(isOtherRoom ? "begun" : stored, scene);
  if (stage !== stored) storeStage(stage);
  if (storedRoom !== name) remember(roomKey, name);
  const step = stepOf(stage, scene);
  return scene.isPhone ? withPausedTabs(step, scene) : step;
}

/** Names paused tabs as a cause, if this browser's other servers are missing. */
function withPausedTabs(step: Step, { state, crashed }: Scene): Step {
  const { members, role, problem, room } = state;
  if (role === "stopped" || state.leaving || step === closingWords) return step;
  const others = members.filter((member) => mayReopen(member, state) && !crashed.includes(member.id)),
    isAnyAway = others.some(isAway);
  // A new tab takes over the servers of paused tabs, so it may be the only server again, or run all of them.
  const isAlone = role === "joining" ? problem !== "" && !room.guest : members.length === 1,
    runsOthers = others.some(({ host }) => host === state.id);
  const offersLessons = isAlone || runsOthers || (isAnyAway && !reachesMajority(state));
  if (!offersLessons && !isAnyAway) return step;
  return { ...step, text: `${step.text} ${pausedTabsText}`.trim(), offersLessons };
}

type OpenStage = Exclude<Stage, "seen">;

/** Returns the stage that the visitor has reached, which is never earlier than the given one. */
function advance(stage: OpenStage, scene: Scene): OpenStage {
  const { state, commands } = scene,
    closed = closedLeader(scene),
    partition = partitionOf(state);
  if (!hasQuorum(state) && !partition) return stage;
  if (stage === "begun" && commands.newestCommitted()) stage = "sent";
  if (stage === "sent" && closed && lacksNewest(scene, closed)) stage = "missed";
  if (stage === "missed" && !state.members.some(isAway) && !partition) stage = "failover";
  if (stage === "failover" && partition?.hasOldLeader) stage = "cut";
  return stage;
}

function stepOf(stage: OpenStage, scene: Scene): Step {
  const { state } = scene,
    number = { begun: state.quorum.voters < minVoters ? 1 : 2, sent: 3, missed: 5, failover: 6, cut: 6 }[stage];
  const obstacle = obstacleOf(stage, scene);
  if (obstacle) return { number, ...obstacle };
  if (stage === "cut") return closingWords;
  const missingTabs = missingTabsOf(state);
  if (missingTabs) return { number, ...missingTabs };
  if (stage === "missed") return afterSecondWrite(scene);
  const closed = closedLeader(scene);
  if (closed && stage !== "failover") return afterClosing(scene, closed);
  if (stage === "begun") return firstWrite(state);
  if (state.quorum.alive === state.quorum.needed) {
    const loss = `${leaderName(state)} leads, but losing it now would leave no majority.`;
    return { number, ...reopen(scene, loss) };
  }
  return stage === "sent" ? closeLeader(scene) : cutLeader(scene);
}

/** A step that can occur at any stage. */
type Detour = Omit<Step, "number">;

/** Returns the step for a tab that is not part of a working cluster, or whose cluster is partitioned. */
function obstacleOf(stage: OpenStage, scene: Scene): Detour | undefined {
  const { state } = scene,
    partition = partitionOf(state);
  if (state.role === "stopped")
    return { title: "This server has stopped", text: "The tour goes on in any tab whose server runs." };
  if (state.leaving) return { title: "This server is being removed", text: "The tour goes on in any other tab." };
  if (state.role === "joining" || state.role === "learner") return { title: "Joining the cluster…", text: "" };
  if (partition) return duringPartition(stage, partition, state);
  if (hasQuorum(state)) return undefined;
  if (state.problem === "no-quorum" && state.members.some(isAway)) {
    const majority = shareOfVoters(state.quorum.needed, state);
    return reopen(scene, `Too few servers are left to commit anything, which takes ${majority}.`);
  }
  if (hasUnlistedLeader(state)) return { title: "The members are changing…", text: "" };
  return { title: "Waiting for a leader…", text: "" };
}

function duringPartition(stage: OpenStage, partition: Partition, state: State): Detour {
  const action = { kind: "heal" } as const,
    leader = hasQuorum(state) ? `${leaderName(state)} leads. ` : "",
    text = `${leader}Only a side with a majority can commit anything.`;
  if (stage !== "cut" || !partition.hasOldLeader) return { title: "Heal the partition", text, action };
  return { title: "Only a majority goes on", text: storyOfCut(partition, state) || text, action };
}

/** Returns the step that asks for more tabs, until there are enough voters and each has a tab of its own. */
function missingTabsOf(state: State): Detour | undefined {
  const { voters } = state.quorum,
    hosted = state.members.filter((member) => member.voter && member.host !== "" && !isAway(member));
  const action = { kind: "open" } as const;
  if (hosted.length > 0) {
    const lack = hosted.length > 1 ? "have no tabs of their own" : "has no tab of its own",
      text = `${namesOf(hosted)} ${lack} for now. To be closed alone, each server needs one.`;
    return { title: "Open another tab", text, action };
  }
  if (voters >= minVoters) return undefined;
  return {
    title: voters === 1 ? "Open two more tabs" : "Open one more tab",
    text: "Each tab is a server with its own log. With three servers, the cluster survives the loss of any one.",
    action,
  };
}

function firstWrite(state: State): Step {
  const where = state.members.some(isAway) ? "each running server" : "each server";
  return {
    number: 2,
    title: "Write something",
    text: `${leaderName(state)} is the leader: it copies each write to the others. Yours will appear at ${where}.`,
    action: { kind: "enter", line: "put color green" },
  };
}

function closeLeader({ state, commands }: Scene): Step {
  const write = commands.newestCommitted(),
    news = write ? `“${write.text}” is committed: a majority has stored it. ` : "";
  const where =
    state.leader === state.id
      ? "This tab is the leader. Close it, and look at another tab."
      : `Close the tab of ${leaderName(state)}, which has a ★ in its title.`;
  return { number: 3, title: "Close the leader's tab", text: news + where };
}

function afterClosing({ state, commands, election }: Scene, closed: Member): Step {
  const write = commands.newestCommitted(),
    survived =
      write && write.term < state.term ? ` “${write.text}” survived, because a server without it cannot win.` : "";
  const inPlace = election!.previous ? ` in place of ${closed.name}` : "";
  return {
    number: 4,
    title: "Replay, then write",
    text:
      `A majority elected ${leaderName(state)}${inPlace}. ` +
      `Each election starts a new term, which is the number in a server's circle.${survived}`,
    action: { kind: "enter", line: write ? secondWrite(write.text) : "put color green" },
    replay: election!,
  };
}

/** Returns a command that differs from the last one, because a server could be drawn both with and without it. */
function secondWrite(last: string): string {
  return last === "shape = circle" ? "put size big" : "put shape circle";
}

function afterSecondWrite(scene: Scene): Step {
  const { state, commands } = scene,
    lacking = state.members.find((member) => isAway(member) && lacksNewest(scene, member));
  const lacks = lacking ? ` ${lacking.name} lacks “${commands.newestCommitted()!.text}”.` : "",
    majority = `${shareOfVoters(state.quorum.alive, state)} are a majority, which is enough to commit.`;
  return { number: 5, ...reopen(scene, majority + lacks) };
}

/** Asks for the servers that are away. The visitor cannot choose which one a new tab gets. */
function reopen({ state, crashed }: Scene, news: string): Detour {
  const first = state.members.find(({ id }) => crashed.includes(id));
  if (first)
    return { title: `Restart ${first.name}`, text: `${news} ${first.name} has crashed. Press Restart in its tab.` };
  const absent = state.members.filter(isAway),
    // A new tab cannot bring back a server that is stored in another browser.
    isOfThisBrowser = absent.some((member) => mayReopen(member, state));
  const isOne = absent.length === 1,
    ofSeveral = reachesMajority(state) ? `Bring ${absent.length} servers back` : "Bring back a majority",
    title = isOne ? `Bring ${absent[0]!.name} back` : ofSeveral;
  if (!isOfThisBrowser) return { title, text: `${news} A server returns only in the browser where it ran.` };
  return { title, text: news, action: { kind: "open" } };
}

function cutLeader({ state, commands }: Scene): Step {
  const leader = state.members.find(({ id }) => id === state.leader)!,
    last = commands.newestCommitted()?.text;
  const hasLast = ({ id }: Member) => commands.of(id).some(({ text, mark }) => text === last && mark === "committed");
  const news = state.members.every(hasLast)
    ? `The leader sends each server what it lacks, so all have “${last}” now. `
    : "";
  return {
    number: 6,
    title: "Cut off the leader",
    text: `${news}What if ${leader.name} keeps running, but cannot reach the others?`,
    action: { kind: "cut", member: leader },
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
function hasQuorum(state: State): boolean {
  return reachesMajority(state) && state.members.some(({ id, reachable }) => id === state.leader && reachable);
}

/** Returns the last leader that the current one knows of, if it is away. Another may have led in between. */
function closedLeader({ state, election }: Scene): Member | undefined {
  return state.members.find((member) => member.id === election?.election.previous && isAway(member));
}

/** Reports whether a member is known to lack the newest committed command. */
function lacksNewest({ commands }: Scene, { id }: Member): boolean {
  const newest = commands.newestCommitted()?.text,
    copy = commands.of(id).filter(({ text }) => text === newest);
  return copy.at(-1)?.mark === "missing";
}
