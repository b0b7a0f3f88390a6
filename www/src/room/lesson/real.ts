// The lessons for real tabs: each step's instruction, and the condition that completes it. /learn/ links here with
// ?lesson=N.
//
// A step only compares the current state() with the state at its start, so it does not matter which button or tab the
// user acts in.

import type { Member, State, Tabraft } from "../../client/api";
import { openAnotherTab } from "../invitation";
import { defaultTeaching } from "../../ui/labels";
import { lessonIds } from "../../ui/progress";

export interface Step {
  /** The instruction, often with a question. */
  text: string;
  /** A button that does the step from this tab. The page shows the result of `run`. */
  act?: { label: string; run: (api: Tabraft, now: State) => Promise<unknown> };
  /**
   * Reports whether the step is done, given the current state and the state at the step's start. `entries` is this
   * tab's copy of the key-value store. `acted` is true if the step's button was pressed.
   */
  done: (now: State, then: State, more: { entries: Record<string, string>; acted: boolean }) => boolean;
}

export interface RealLesson {
  title: string;
  steps: Step[];
  /** The conclusion, shown after the last step. */
  seen: string;
}

/** The user's position in a lesson. */
export class LessonProgress {
  /** The index of the current step, or the number of steps at the end. */
  at = 0;
  /** True if the step's button was pressed. */
  acted = false;
  /** The state when the step began. */
  #startState: State | undefined;

  constructor(readonly steps: readonly Step[]) {}

  /** Advances to the next step if the current one is done. */
  async follow(now: State, entries: () => Promise<Record<string, string>>): Promise<void> {
    this.#startState ??= now;
    const copy = await entries().catch(() => ({}));
    // Read this.at only after the await, because a concurrent call may have advanced it.
    if (!this.steps[this.at]?.done(now, this.#startState, { entries: copy, acted: this.acted })) return;
    this.at++;
    this.#startState = now;
    this.acted = false;
  }
}

/** Returns the servers that report that they lead, on both sides of a partition. */
const leaders = (state: State) =>
  state.members.filter((m) => m.role === "leader" && !m.stale && (m.reachable || m.blocked));
const most = (members: readonly Member[], of: (member: Member) => number | null) =>
  Math.max(0, ...members.map((m) => of(m) ?? 0));
const term = (state: State) => most(state.members, (m) => m.term);
const committed = (state: State) => most(state.members, (m) => m.commitIndex);
/** Reports whether there is a leader of a newer term. */
const hasNewerLeader = (now: State, then: State) => leaders(now).some((m) => (m.term ?? 0) > term(then));
/** Reports whether all servers reach one another and follow the same leader. */
const isFullyConnected = (state: State) =>
  state.teaching.groups.length === 0 &&
  state.leader !== "" &&
  voters(state).every((m) => m.reachable && m.leader === state.leader);
/** Returns the voters whose tabs are open, including partitioned ones. */
const voters = (state: State) => state.members.filter((m) => m.voter && (m.reachable || m.blocked));

const open = { label: "Open another tab", run: async () => openAnotherTab() };
const threeServers: Step = {
  text: "A cluster of three servers tolerates one failure. Open this room in two more tabs, or on two phones.",
  act: open,
  done: (now) => voters(now).filter((m) => m.host === "").length >= 3 && now.leader !== "",
};
const slower = (slow: number, why: string): Step => ({
  text: why,
  act: { label: `Slow motion ×${slow}`, run: (api) => api.teach({ slow }) },
  done: (now) => now.teaching.slow >= slow,
});
/**
 * A tab's first write also opens its client session, which takes a second log entry. This step opens the session before
 * it turns on slow motion.
 */
const slowWrite: Step = {
  text: "Slow time down, so that one write takes seconds.",
  act: { label: "Slow motion ×50", run: (api) => api.put("lesson", "begun").then(() => api.teach({ slow: 50 })) },
  done: (now) => now.teaching.slow >= 50,
};
const heal = (text: string): Step => ({
  text,
  act: {
    label: "Heal the partition",
    run: (api, now) => api.teach({ ...defaultTeaching, slow: now.teaching.slow, groups: [] }),
  },
  done: isFullyConnected,
});
const cutLeader = (text: string): Step => ({
  text,
  act: { label: "Cut the leader off", run: (api, now) => api.partition([[now.leader]]) },
  done: hasNewerLeader,
});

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
      ),
      heal("The old leader still has its old term. What will it do when it hears of the new one?"),
    ],
    seen:
      "The first server to time out asked for votes and got a majority. The old leader saw the higher term, " +
      "and follows the new leader.",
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
        act: { label: "Write colour = green", run: (api) => api.put("colour", "green") },
        done: (now, then) => most(now.members, (m) => m.lastIndex) > committed(then),
      },
      {
        text: "The entry is in some logs, but it is not committed yet. The leader counts the replies.",
        done: (now, then) => committed(now) >= most(then.members, (m) => m.lastIndex),
      },
    ],
    seen:
      "Once a quorum had stored the entry, it was committed. The leader did not wait for the remaining " +
      "servers, which got it anyway.",
  },
  [lessonIds["Losing the leader"]]: {
    title: "Losing the leader",
    steps: [
      threeServers,
      {
        text: "Write something that must not get lost.",
        act: { label: "Write kept = yes", run: (api) => api.put("kept", "yes") },
        done: (_, __, more) => more.entries["kept"] === "yes",
      },
      {
        text:
          "What gets lost with the leader? Close the tab that leads. If that is this tab, have another one " +
          "lead first.",
        act: {
          label: "Have another tab lead",
          run: (api, now) =>
            api.transfer(voters(now).find((m) => !m.self && m.reachable && m.id !== now.leader)?.id ?? ""),
        },
        done: (now, then) => hasNewerLeader(now, then) && now.quorum.alive < then.quorum.alive,
      },
      { text: "Is it still there?", done: (now, _, more) => now.leader !== "" && more.entries["kept"] === "yes" },
    ],
    seen:
      "Nothing was lost. What is committed is in the logs of a majority, and only a server that has it can " +
      "win an election.",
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
          run: (api, now) => api.teach({ slow: 10, groups: voters(now).map((m) => [m.id]) }),
        },
        done: (now) => now.teaching.groups.length > 1 && leaders(now).length === 0,
      },
      {
        text:
          "Now a bare quorum is reconnected, and two of its servers start an election at the same moment. " +
          "Each has voted for itself. Who wins?",
        act: { label: "Let two campaign", run: splitVote },
        done: (now) => now.members.filter((m) => m.role === "candidate" && !m.stale && m.term === term(now)).length > 1,
      },
      {
        text: "Nobody has a majority. What ends this? Make time faster again and see.",
        act: { label: "Slow motion ×10", run: (api) => api.teach({ slow: 10 }) },
        done: hasNewerLeader,
      },
      heal(
        "Randomness ended it: each server picks its own election timeout, so one of them was first. Now heal " +
          "the partition.",
      ),
    ],
    seen: "An election can have no winner. Randomized election timeouts make repeated split votes unlikely.",
  },
  [lessonIds["No quorum"]]: {
    title: "No quorum",
    steps: [
      threeServers,
      slower(10, "Commands time out after 5 seconds. Slow time down, and they wait for 50."),
      {
        text: "Cut this tab off from all others.",
        act: { label: "Cut this tab off", run: (api, now) => api.partition([[now.id]]) },
        done: (now) => now.quorum.alive < now.quorum.needed,
      },
      {
        text: "Write something here. What will this server say: yes, no, or nothing?",
        act: { label: "Write note = hello", run: (api) => api.put("note", "hello") },
        done: (_, __, more) => more.acted,
      },
      heal(
        "It does not answer, because it cannot reach a quorum. Heal the partition and see what becomes of the write.",
      ),
    ],
    seen: "Without a quorum nothing is committed. A command waits until the quorum is back, or else reports a timeout.",
  },
  [lessonIds["A network partition"]]: {
    title: "A network partition",
    steps: [
      threeServers,
      {
        text:
          "With check-quorum, a leader steps down if it does not hear from a quorum. Turn it off and cut " +
          "the leader off. How many leaders will there be?",
        act: {
          label: "Cut off a leader that does not notice",
          run: (api, now) => api.teach({ checkQuorum: false, groups: [[now.leader]] }),
        },
        done: (now) => new Set(leaders(now).map((m) => m.term)).size > 1,
      },
      {
        text:
          "There are two leaders, in different terms. Write something here, and something else in a tab on " +
          "the other side of the partition. Which write survives?",
        act: { label: "Write here", run: (api, now) => api.put("survivor", now.name) },
        done: (_, __, more) => more.acted,
      },
      heal(
        "Only the side with a majority could commit. Heal the partition, and look at the log: whose entry is " +
          "discarded?",
      ),
    ],
    seen:
      "The old leader saw the higher term, stepped down and discarded its uncommitted entry, which no " +
      "client had been promised. A tab that is still waiting retries its write with the new leader.",
  },
  [lessonIds["The election restriction"]]: {
    title: "The election restriction",
    steps: [
      threeServers,
      {
        text: "Leave one server behind: cut it off.",
        act: { label: "Cut one follower off", run: (api, now) => api.partition([[laggingServer(now)]]) },
        done: (now) => now.teaching.groups.length > 1,
      },
      {
        text: "Write something that it does not hear of.",
        act: { label: "Write news = missed", run: (api) => api.put("news", "missed") },
        done: (now) => voters(now).some((m) => m.lastIndex !== null && m.lastIndex < committed(now)),
      },
      cutLeader(
        "Now the others lose their leader, and meet the one that was left behind. It has waited as long as they " +
          "did. Can it win?",
      ),
      heal("It cannot: the other server's log is more up-to-date, so it would refuse its vote. Heal the partition."),
    ],
    seen:
      "A server votes only for a log at least as up-to-date as its own: the later term of the last entry " +
      "wins, then the longer log. So the winner has everything that is committed.",
  },
  [lessonIds["A stale read"]]: {
    title: "A stale read",
    steps: [
      threeServers,
      {
        text: "This tab will play the old leader. Make it the leader first.",
        act: { label: "Lead", run: (api, now) => api.transfer(now.id) },
        done: (now) => now.leader === now.id,
      },
      {
        text:
          "Cut it off, with check-quorum off, so that it still believes that it leads. The others elect " +
          "another leader.",
        act: {
          label: "Cut this leader off",
          run: (api, now) => api.teach({ slow: 10, checkQuorum: false, groups: [[now.id]] }),
        },
        done: (now) => now.role === "leader" && leaders(now).length > 1,
      },
      {
        text: "The others may have changed anything by now. Read here. Will the old leader answer from its own copy?",
        act: { label: "Read colour", run: (api) => api.get("colour") },
        done: (_, __, more) => more.acted,
      },
      heal(
        "It first checks with a quorum that it still leads, and gets no reply. Heal the partition: now it can answer.",
      ),
    ],
    seen: "A leader answers a read only after a majority has confirmed it. So no client gets a stale value.",
  },
  [lessonIds["Linearizability"]]: {
    title: "Linearizability",
    steps: [
      threeServers,
      {
        text: "This tab and another one are two clients. Cut this one off.",
        act: { label: "Cut this tab off", run: (api, now) => api.partition([[now.id]]) },
        done: (now) => now.quorum.alive < now.quorum.needed,
      },
      {
        text: "In another tab, type: put x 2. Wait there until it is answered.",
        done: (now, then) => committed(now) > committed(then),
      },
      {
        text: "This tab's copy does not have x=2. Read x here. What will it answer?",
        act: { label: "Read x", run: (api) => api.get("x") },
        done: (_, __, more) => more.acted,
      },
      heal(
        "The other tab had its answer before you asked, so the old value would be wrong. This tab cannot know " +
          "the new one, and says nothing. Heal the partition.",
      ),
    ],
    seen:
      "The history was linearizable: every answer was as if there were a single copy of x. A server that " +
      "could not be sure did not answer.",
  },
  [lessonIds["Exactly once"]]: {
    title: "Exactly once",
    steps: [
      threeServers,
      {
        text: "This tab will be a client of another one. Make another tab the leader.",
        act: {
          label: "Follow another tab",
          run: (api, now) => api.transfer(voters(now).find((m) => !m.self && m.reachable)?.id ?? ""),
        },
        done: (now) => now.leader !== "" && now.leader !== now.id,
      },
      slowWrite,
      {
        text:
          "Write something, and lose the leader before it answers. Nobody is that fast, so the button does " +
          "both. What will this tab do without an answer?",
        act: { label: "Write sent = once, and cut the leader off", run: writeUnanswered },
        done: hasNewerLeader,
      },
      heal(
        "It did not know whether the write was committed, so it retried with the next leader. Heal the " +
          "partition, and look for the write in the log.",
      ),
    ],
    seen:
      "If the next leader had the write already, the log has it twice. It took effect once, because each " +
      "write has a sequence number that the servers remember.",
  },
  [lessonIds["Membership changes"]]: {
    title: "Membership changes",
    steps: [
      slower(10, "A new server joins in an instant. Slow time down to see how."),
      {
        text: "Open one more tab of this room. Who decides while the members change: the old ones, or the new ones?",
        act: open,
        done: (now, then) =>
          now.configuration.learners.length > then.configuration.learners.length ||
          now.configuration.outgoing.length > 0 ||
          now.quorum.voters > then.quorum.voters,
      },
      {
        text:
          "It first copies the log as a learner. Then comes joint consensus: the old and the new majority " +
          "must both agree.",
        done: (now) =>
          !now.members.some((m) => m.role === "learner") &&
          now.configuration.outgoing.length === 0 &&
          now.configuration.committed,
      },
    ],
    seen: "At no point could the old and the new majority decide independently.",
  },
};

/** Returns the server that lesson 7 leaves behind: neither the leader nor this tab's server. */
function laggingServer(now: State): string {
  return voters(now).find((m) => m.id !== now.leader && !m.self)?.id ?? "";
}

/**
 * Starts a write, and partitions the leader as soon as another server has the entry, before this tab can receive the
 * reply.
 */
async function writeUnanswered(api: Tabraft, now: State): Promise<unknown> {
  const written = api.put("sent", "once"),
    before = committed(now);
  await Promise.race([
    written,
    new Promise<void>((resolve) => {
      const end = api.on("state", ({ members }) => {
        if (!members.some((m) => m.id !== now.leader && (m.lastIndex ?? 0) > before)) return;
        end();
        resolve();
      });
    }),
  ]);
  await api.teach({ slow: 10, groups: [[now.leader]] }); // at a higher slowdown, the election would take a minute
  return written;
}

/**
 * Causes a split vote. It keeps exactly a quorum of servers connected, because with fewer, pre-vote would prevent any
 * election. In slow motion, two of those servers become candidates before either one's vote request arrives.
 */
async function splitVote(api: Tabraft, now: State): Promise<void> {
  const ids = voters(now).map((m) => m.id),
    [a, b] = ids;
  if (!a || !b) return;
  await api.teach({
    slow: 50,
    groups: [ids.slice(0, now.quorum.needed), ...ids.slice(now.quorum.needed).map((id) => [id])],
  });
  await new Promise((resolve) => setTimeout(resolve, 500)); // until both servers know about the slow motion
  await api.campaign(a, b);
}
