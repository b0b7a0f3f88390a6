// The lessons for real tabs. /learn/ links here with ?lesson=N.
//
// A page sees only its own server and the reports of the others, and a hidden page misses states. So a text says of a
// run only what its steps have checked, and otherwise states the rule of Raft. walk/lessons.ts tests that.

import type { State, Teaching } from "../../client/api";
import { defaultTeaching, isAway, mayReopen } from "../../ui/labels";
import { lessonIds } from "../../ui/progress";
import {
  isCutOff,
  isPartitioned,
  isUnited,
  newestLeader,
  presentMembers,
  presentVoters,
  reachesQuorum,
  sideOf,
  toleratesFailure,
  workingLeader,
} from "./cluster";
import { healButton, type Controls, type Scene, type Step } from "./progress";

export interface RealLesson {
  title: string;
  steps: Step[];
  /** The conclusion, shown after the last step. */
  seen: string;
}

type Condition = (scene: Scene) => boolean;

const hasSpareServer: Condition = ({ now }) => toleratesFailure(now);
const isWhole: Condition = ({ now }) => toleratesFailure(now) && !isPartitioned(now);
const isThisTabCutOff: Condition = ({ now }) => toleratesFailure(now) && isCutOff(now, now.id);
/** This tab is cut off and believes that it leads, but the others have a newer leader. */
const isStaleLeader: Condition = (scene) =>
  isThisTabCutOff(scene) && scene.now.role === "leader" && workingLeader(scene.now) !== undefined;
const isReadWaiting: Condition = ({ press }) => press === "waiting";
const isWriteWaiting: Condition = ({ press, isConsoleWaiting }) => press === "waiting" || isConsoleWaiting;
const hasCommittedWrite: Condition = ({ now, writes }) => writes.some(({ index }) => index <= now.commitIndex);

/** Returns the leader for a button to act on. */
function leaderId(now: State): string {
  const leader = newestLeader(now);
  if (!leader) throw new Error("there is no leader yet. Wait for the election, and try again.");
  return leader.id;
}

function anotherFollower(now: State): string {
  return presentVoters(now).find(({ self, id }) => !self && id !== leaderId(now))?.id ?? "";
}

/** Replaces the partition. It restores the rules that the user has turned off, because the lesson expects them. */
function partition(controls: Controls, now: State, change: Partial<Teaching>): Promise<unknown> {
  return controls.teach({ ...defaultTeaching, slow: now.teaching.slow, ...change });
}

const open = { label: "Open another tab", run: async (controls: Controls) => controls.openTab() };
const threeServers: Step = {
  text: "This lesson needs three servers, so that one may fail. Open this room in more tabs, or on phones.",
  act: open,
  needs: () => true,
  done: hasSpareServer,
};
const slower = (slow: number, why: string): Step => ({
  text: why,
  act: { label: `Slow motion ×${slow}`, run: (controls) => controls.teach({ slow }) },
  needs: isWhole,
  done: ({ now }) => now.teaching.slow >= slow,
});
/**
 * A tab's first write also opens its client session, which takes a second log entry. This step opens the session before
 * it turns on slow motion.
 */
const slowWrite: Step = {
  text: "Slow time down, so that one write takes seconds.",
  act: {
    label: "Slow motion ×50",
    run: (controls) => controls.put("lesson", "begun").then(() => controls.teach({ slow: 50 })),
  },
  needs: isWhole,
  done: ({ now }) => now.teaching.slow >= 50,
};
const lead: Step = {
  text: "This tab will play the old leader. Make it the leader first.",
  act: { label: "Lead", run: (controls, now) => controls.transfer(now.id) },
  needs: isWhole,
  done: ({ now }) => now.role === "leader" && isUnited(now),
};
const cutThisTab = (text: string, done: Condition): Step => ({
  text,
  act: { label: "Cut this tab off", run: (controls, now) => partition(controls, now, { groups: [[now.id]] }) },
  needs: hasSpareServer,
  done,
});
const cutThisLeader = (text: string, label: string, change: Partial<Teaching> = {}): Step => ({
  text,
  act: {
    label,
    run: async (controls, now) => {
      // Without a client session, the entry that is left pending would be the session's, and not the user's write.
      if (!isPartitioned(now)) await controls.put("lesson", "begun");
      return partition(controls, now, { ...change, checkQuorum: false, groups: [[now.id]] });
    },
  },
  needs: ({ now }) => toleratesFailure(now) && now.role === "leader",
  done: isStaleLeader,
});
const cutLeader = (text: string, needs: Condition): Step => ({
  text,
  act: { label: "Cut the leader off", run: (controls, now) => partition(controls, now, { groups: [[leaderId(now)]] }) },
  needs,
  done: ({ hasReplacedLeader }) => hasReplacedLeader,
});
/** A last step. Its text relies on a condition for as long as the partition lasts. */
const heal = (text: string, reliesOn: Condition): Step => ({
  text,
  act: healButton,
  needs: (scene) => (isPartitioned(scene.now) ? reliesOn(scene) : hasSpareServer(scene)),
  done: ({ now }) => isUnited(now),
});
const isLeaderReplaced: Condition = ({ hasReplacedLeader }) => hasReplacedLeader;

/** The lessons, by their ids. */
export const realLessons: Record<number, RealLesson> = {
  [lessonIds["Leader election"]]: {
    title: "Leader election",
    steps: [
      threeServers,
      slower(10, "An election takes less than a second. Slow time down, in all tabs at once, to watch one."),
      cutLeader(
        "Who will lead next? Guess, then cut the leader off. Each tab shows its own election timeout as an arc. " +
          "The first to time out starts an election.",
        hasSpareServer,
      ),
      heal("The old leader has not heard of the new one. What will it do when it does?", isLeaderReplaced),
    ],
    seen:
      "A follower that hears from no leader times out and asks for votes. With a majority, it leads a new term. An " +
      "old leader that sees a higher term becomes a follower.",
  },
  [lessonIds["Committing a write"]]: {
    title: "Committing a write",
    steps: [
      threeServers,
      slowWrite,
      {
        text:
          "How many replies does the leader need to commit a write? Guess, then write, and watch the entry " +
          "travel to the other logs.",
        act: { label: "Write color = green", run: (controls) => controls.put("color", "green") },
        needs: (scene) => isWhole(scene) && scene.now.teaching.slow >= 50,
        done: ({ writes }) => writes.length > 0,
      },
      {
        text: "The leader counts the replies. An entry is committed as soon as a quorum has stored it.",
        // A leader of a later term may put another entry in its place.
        needs: (scene) => isWhole(scene) && scene.now.term === scene.then.term,
        done: ({ now, then }) =>
          now.members.some(({ term, commitIndex }) => term === then.term && commitIndex >= then.lastIndex),
      },
    ],
    seen:
      "Once a quorum had stored the entry, it was committed. The leader counts itself, so among three servers it " +
      "needs one reply. It does not wait for the remaining servers, which get the entry anyway.",
  },
  [lessonIds["Losing the leader"]]: {
    title: "Losing the leader",
    steps: [
      threeServers,
      {
        text: "Write something that must not get lost.",
        act: { label: "Write kept = yes", run: (controls) => controls.put("kept", "yes") },
        needs: isWhole,
        done: hasCommittedWrite,
      },
      {
        text:
          "What gets lost with the leader? Close the tab that leads. If that is this tab, have another one " +
          "lead first.",
        act: { label: "Have another tab lead", run: (controls, now) => controls.transfer(anotherFollower(now)) },
        needs: (scene) => (hasLeaderLeft(scene) ? reachesQuorum(scene.now, scene.now.id) : isWhole(scene)),
        done: (scene) => hasLeaderLeft(scene) && workingLeader(scene.now) !== undefined,
      },
    ],
    seen:
      "There is a new leader, and it has your write. What is committed is in the logs of a majority, and only a " +
      "server that has it can win an election.",
  },
  [lessonIds["A split vote"]]: {
    title: "A split vote",
    steps: [
      threeServers,
      {
        text:
          "First, no leader at all: cut every server off from every other one. The leader notices that " +
          "nobody answers, and steps down.",
        act: {
          label: "Cut all links",
          run: (controls, now) => partition(controls, now, { slow: 10, groups: presentVoters(now).map((m) => [m.id]) }),
        },
        needs: hasSpareServer,
        done: ({ now }) => presentVoters(now).every(({ id }) => sideOf(now, id).length === 1),
      },
      {
        text:
          "There is no leader. Reconnect a bare quorum, and let two of its servers start an election at the same " +
          "moment. Each votes for itself. Who wins?",
        act: { label: "Let two campaign", run: splitVote },
        needs: ({ now }) => toleratesFailure(now) && isPartitioned(now) && newestLeader(now) === undefined,
        done: ({ now }) => isVoteSplit(now),
      },
      {
        text: "Neither got a majority in that term. What ends this? Make time faster again and see.",
        act: { label: "Slow motion ×10", run: (controls) => controls.teach({ slow: 10, preVote: true }) },
        needs: ({ now }) => isPartitioned(now) && presentVoters(now).some(({ id }) => reachesQuorum(now, id)),
        done: ({ now }) => workingLeader(now) !== undefined,
      },
      heal(
        "A later election had a winner. Each server picks its election timeout at random, so one is usually first. " +
          "Now heal the partition.",
        hasSpareServer,
      ),
    ],
    seen: "An election can have no winner. Randomized election timeouts make repeated split votes unlikely.",
  },
  [lessonIds["No quorum"]]: {
    title: "No quorum",
    steps: [
      threeServers,
      slower(10, "Commands time out after 5 seconds. Slow time down, and they wait for 50."),
      cutThisTab("Cut this tab off from all others.", isThisTabCutOff),
      {
        text: "Write something here. What will this server say: yes, no, or nothing?",
        act: { label: "Write note = hello", run: (controls) => controls.put("note", "hello") },
        needs: isThisTabCutOff,
        done: isWriteWaiting,
      },
      heal(
        "It does not answer, because it cannot reach a quorum. Heal the partition and see what becomes of the write.",
        isThisTabCutOff,
      ),
    ],
    seen: "Without a quorum nothing is committed. A command waits until the quorum is back, or else reports a timeout.",
  },
  [lessonIds["A network partition"]]: {
    title: "A network partition",
    steps: [
      threeServers,
      lead,
      cutThisLeader(
        "With check-quorum, a leader steps down if it does not hear from a quorum. Turn it off and cut " +
          "this leader off. How many leaders will there be?",
        "Cut off a leader that does not notice",
      ),
      {
        text:
          "There are two leaders, in different terms. Write something here. If you like, write something else in a " +
          "tab on the other side of the partition. Which side can commit its entry?",
        act: { label: "Write here", run: (controls, now) => controls.put("writer", now.name) },
        needs: isStaleLeader,
        done: (scene) => isWriteWaiting(scene) && scene.now.lastIndex > scene.now.commitIndex,
      },
      heal(
        "Only the side with a majority can commit. Heal the partition, and look at the log: whose entry is discarded?",
        isStaleLeader,
      ),
    ],
    seen:
      "The old leader saw the higher term, stepped down and discarded its uncommitted entry, which no " +
      "client had been promised. A tab that is still waiting sends its write again, as a later entry of the new leader.",
  },
  [lessonIds["The election restriction"]]: {
    title: "The election restriction",
    steps: [
      threeServers,
      {
        text: "Leave another tab's server behind: cut it off.",
        act: {
          label: "Cut one follower off",
          run: (controls, now) => partition(controls, now, { groups: [[anotherFollower(now)]] }),
        },
        needs: hasSpareServer,
        done: ({ now }) => workingLeader(now)?.id === now.leader,
      },
      {
        text: "Write something that it does not hear of.",
        act: { label: "Write news = missed", run: (controls) => controls.put("news", "missed") },
        needs: ({ now }) =>
          toleratesFailure(now) && reachesQuorum(now, now.id) && presentVoters(now).some(({ id }) => isCutOff(now, id)),
        done: hasCommittedWrite,
      },
      cutLeader(
        "Now the others lose their leader, and meet the one that was left behind. It has waited as long as they " +
          "did. Can it win?",
        (scene) => hasSpareServer(scene) && isPartitioned(scene.now) && isOneLeftBehind(scene),
      ),
      heal(
        "A server that lacks a committed write cannot win: the others' logs are more up-to-date, so they refuse " +
          "their votes. Heal the partition.",
        hasSpareServer,
      ),
    ],
    seen:
      "A server votes only for a log at least as up-to-date as its own: the later term of the last entry " +
      "wins, then the longer log. So the winner has everything that is committed.",
  },
  [lessonIds["A stale read"]]: {
    title: "A stale read",
    steps: [
      threeServers,
      lead,
      cutThisLeader(
        "Cut it off, with check-quorum off, so that it still believes that it leads. The others elect another leader.",
        "Cut this leader off",
        { slow: 10 },
      ),
      {
        text: "The others may have changed anything by now. Read here. Will the old leader answer from its own copy?",
        act: { label: "Read color", run: (controls) => controls.get("color") },
        needs: isStaleLeader,
        done: isReadWaiting,
      },
      heal(
        "It first checks with a quorum that it still leads, and gets no reply. Heal the partition, so that it can " +
          "answer.",
        isStaleLeader,
      ),
    ],
    seen: "A leader answers a read only after a majority has confirmed it. So no client gets a stale value.",
  },
  [lessonIds["Linearizability"]]: {
    title: "Linearizability",
    steps: [
      threeServers,
      // A new leader commits an entry of its own, which the next step must not take for the write.
      cutThisTab("This tab and another one are two clients. Cut this one off.", ({ now }) => {
        const leader = workingLeader(now);
        return leader !== undefined && leader.commitIndex === leader.lastIndex;
      }),
      {
        // This tab cannot see the other side's entries, only how many are committed.
        text: "Have the other side commit something. In another tab, type: put x 2",
        needs: (scene) => isThisTabCutOff(scene) && workingLeader(scene.now)?.term === workingLeader(scene.then)?.term,
        done: ({ now, then }) => {
          const [is, was] = [workingLeader(now), workingLeader(then)];
          return is !== undefined && is.term === was?.term && is.commitIndex > was.commitIndex;
        },
      },
      {
        text: "The other side has committed something that this tab's copy lacks. Read x here. What will it answer?",
        act: { label: "Read x", run: readPatiently },
        needs: isThisTabCutOff,
        done: isReadWaiting,
      },
      heal(
        "A read must see every write that was answered before it began. This tab cannot know those, so it says " +
          "nothing. Heal the partition.",
        isThisTabCutOff,
      ),
    ],
    seen:
      "A server that cannot be sure does not answer. So every answer is as if there were a single copy of x, which " +
      "is what linearizable means.",
  },
  [lessonIds["Exactly once"]]: {
    title: "Exactly once",
    steps: [
      threeServers,
      {
        text: "This tab will be a client of another one. Make another tab the leader.",
        act: { label: "Follow another tab", run: (controls, now) => controls.transfer(anotherFollower(now)) },
        needs: isWhole,
        done: ({ now }) => isUnited(now),
      },
      { ...slowWrite, needs: (scene) => isWhole(scene) && scene.now.role !== "leader" },
      {
        text:
          "Write something, and lose the leader before it answers. Nobody is that fast, so the button does " +
          "both. What will this tab do without an answer?",
        act: { label: "Write sent = once, and cut the leader off", run: writeUnanswered },
        needs: (scene) =>
          isPressedAndCut(scene) || (isWhole(scene) && scene.now.role !== "leader" && scene.now.teaching.slow >= 50),
        done: (scene) => isPressedAndCut(scene) && scene.hasReplacedLeader,
      },
      heal(
        "Without an answer, a tab cannot know whether its write was committed, so it retries with the next leader. " +
          "Heal the partition, and look for the write in the log.",
        hasSpareServer,
      ),
    ],
    seen:
      "If the next leader already has a write that is retried, the log has it twice. It takes effect once, because " +
      "each write has a sequence number that the servers remember.",
  },
  [lessonIds["Membership changes"]]: {
    title: "Membership changes",
    steps: [
      slower(10, "A new server joins in an instant. Slow time down to see how."),
      {
        text: "A new tab first brings back a server whose tab was closed. Open a tab for each such server.",
        act: open,
        needs: ({ now }) => !isPartitioned(now),
        done: (scene) => !lacksTab(scene),
      },
      {
        text: "Open one more tab of this room. Who decides while the members change: the old ones, or the new ones?",
        act: open,
        needs: (scene) => !isPartitioned(scene.now) && !lacksTab(scene),
        done: ({ now, then }) => presentMembers(now).some(({ id }) => !hasJoined(then, id)),
      },
      {
        text:
          "A new server first copies the log as a learner. Unless five servers vote already, joint consensus " +
          "follows: the old and the new majority must both agree.",
        needs: ({ now, then }) => !isPartitioned(now) && presentMembers(now).length >= presentMembers(then).length,
        done: ({ now, then }) =>
          presentMembers(then).every(({ id }) => hasJoined(now, id)) &&
          now.configuration.outgoing.length === 0 &&
          now.configuration.committed,
      },
    ],
    seen: "Raft changes the voters in two steps, so the old and the new majority can never decide independently.",
  },
};

/** Reports whether a server that led during this step has gone while it was leading. */
function hasLeaderLeft({ now, then }: Scene): boolean {
  return now.members.some((member) => isAway(member) && member.role === "leader" && member.term >= then.term);
}

/** Reports whether a bare quorum has two candidates of one term. Each has its own vote, so neither can win. */
function isVoteSplit(now: State): boolean {
  return presentVoters(now).some(({ id, term }) => {
    const side = sideOf(now, id),
      candidates = side.filter((voter) => voter.role === "candidate" && voter.term === term);
    return side.length === now.quorum.needed && candidates.length > 1;
  });
}

/** Reports whether a voter lacks what was committed when the step began, or may be catching up with a new leader. */
function isOneLeftBehind({ now, then }: Scene): boolean {
  return presentVoters(now).some(({ lastIndex }) => lastIndex < then.commitIndex) || isCutOff(now, then.leader);
}

/** Reports whether the step's button has cut off the leader, and left this tab with a quorum. */
function isPressedAndCut({ now, press }: Scene): boolean {
  return (press === "waiting" || press === "answered") && isPartitioned(now) && reachesQuorum(now, now.id);
}

/**
 * Reports whether a member of this browser has no tab of its own, so that a new tab would run it. A server that has
 * joined during the step does not count, because it may just not be connected to this tab yet.
 */
function lacksTab({ now, then }: Scene): boolean {
  const earlier = now.members.filter(({ id }) => then.members.some((member) => member.id === id));
  return earlier.some((member) => mayReopen(member, now) && (isAway(member) || member.host !== ""));
}

/** Reports whether a server has its final place in the cluster. */
function hasJoined({ members }: State, id: string): boolean {
  return members.some((member) => member.id === id && (member.voter || member.role === "standby"));
}

/** Reads x in slow motion, because at normal speed the read would time out while the user reads the next step. */
async function readPatiently(controls: Controls, now: State): Promise<unknown> {
  await controls.teach({ slow: Math.max(10, now.teaching.slow) });
  return controls.get("x");
}

/**
 * Starts a write, and partitions the leader as soon as another server has the entry, before this tab can receive the
 * reply.
 */
async function writeUnanswered(controls: Controls, now: State): Promise<unknown> {
  const written = controls.put("sent", "once"),
    before = Math.max(...now.members.map(({ lastIndex }) => lastIndex));
  let isSettled = false;
  void written.catch(() => {}).then(() => (isSettled = true));
  const hasSpread = () => controls.state().members.some((m) => m.id !== now.leader && m.lastIndex > before);
  while (!isSettled && !hasSpread()) await controls.sleep(50);
  if (isSettled) {
    await written;
    throw new Error("the leader answered first. Try again.");
  }
  await partition(controls, now, { slow: 10, groups: [[now.leader]] }); // at ×50, the election would take a minute
  return written;
}

/**
 * Causes a split vote. It connects exactly a quorum of servers, so that a candidate needs all their votes. In slow
 * motion, two of them become candidates of one term before either one's vote request arrives.
 */
async function splitVote(controls: Controls, now: State): Promise<void> {
  const voters = presentVoters(now),
    sharedTerm = voters.find((a) => voters.some((b) => a !== b && a.term === b.term))?.term;
  const ordered = [...voters.filter((m) => m.term === sharedTerm), ...voters.filter((m) => m.term !== sharedTerm)],
    ids = ordered.map(({ id }) => id),
    { needed } = now.quorum;
  const groups = [ids.slice(0, needed), ...ids.slice(needed).map((id) => [id])];
  await partition(controls, now, { slow: 50, preVote: false, groups }); // with pre-vote, one may yield to the other
  await controls.sleep(500); // until both servers know these settings
  await controls.campaign(...ids.slice(0, 2));
}
