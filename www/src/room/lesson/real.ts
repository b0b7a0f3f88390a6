// The lessons for real tabs: what to do in each step, and how the page notices that it was done.
// /learn/ links here by ?lesson=N.
//
// A step compares only state() now with the state when the step began. So it does not matter
// whether people use the step's button, another button or another tab.

import type { Member, State, Tabraft } from "../../client/api";
import { openAnotherTab } from "../invitation";
import { untaught } from "../../ui/labels";

export interface Step {
  /** What to do, what to guess, and what to look at. */
  text: string;
  /** A button that does the step from this tab. The page shows the result of the promise. */
  act?: { label: string; run: (api: Tabraft, now: State) => Promise<unknown> };
  /** Reports whether the step is done. entries is this tab's copy of the map. acted is true if the
   * button was pressed. */
  done: (now: State, then: State, more: { entries: Record<string, string>; acted: boolean }) => boolean;
}

export interface RealLesson {
  title: string;
  steps: Step[];
  /** The text at the end: what people have seen. */
  seen: string;
}

/** Where somebody is in a lesson. */
export class Walk {
  /** The index of the present step, or the number of steps at the end. */
  at = 0;
  /** True if the step's button was pressed. */
  acted = false;
  /** The state when the step began. */
  #then: State | undefined;

  constructor(readonly steps: readonly Step[]) {}

  /** Goes on to the next step if the present one is done. */
  async follow(now: State, entries: () => Promise<Record<string, string>>): Promise<void> {
    this.#then ??= now;
    const copy = await entries().catch(() => ({}));
    // Meanwhile an earlier state may have ended a step. So only now it is known which one is the present one.
    if (!this.steps[this.at]?.done(now, this.#then, { entries: copy, acted: this.acted })) return;
    this.at++;
    this.#then = now;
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
const succeeded = (now: State, then: State) => leaders(now).some((m) => (m.term ?? 0) > term(then));
/** Reports whether all servers reach one another and follow the same leader. */
const whole = (state: State) =>
  state.teaching.groups.length === 0 &&
  state.leader !== "" &&
  voters(state).every((m) => m.reachable && m.leader === state.leader);
/** Returns the voters whose tabs are there. */
const voters = (state: State) => state.members.filter((m) => m.voter && (m.reachable || m.blocked));

const open = { label: "Open another tab", run: async () => openAnotherTab() };
const three: Step = {
  text: "Three servers make a cluster that survives the loss of one. Open this room in two more tabs, or on two phones.",
  act: open,
  done: (now) => voters(now).filter((m) => m.host === "").length >= 3 && now.leader !== "",
};
const slower = (slow: number, why: string): Step => ({
  text: why,
  act: { label: `Slow motion ×${slow}`, run: (api) => api.teach({ slow }) },
  done: (now) => now.teaching.slow >= slow,
});
/** The first write of a tab has two entries, since it also introduces the tab to the servers. So it is made before. */
const slowWrite: Step = {
  text: "Slow time down, so that one write takes seconds.",
  act: { label: "Slow motion ×50", run: (api) => api.put("lesson", "begun").then(() => api.teach({ slow: 50 })) },
  done: (now) => now.teaching.slow >= 50,
};
const mend = (text: string): Step => ({
  text,
  act: { label: "Mend the cut", run: (api, now) => api.teach({ ...untaught, slow: now.teaching.slow, groups: [] }) },
  done: whole,
});
const cutLeader = (text: string): Step => ({
  text,
  act: { label: "Cut the leader off", run: (api, now) => api.partition([[now.leader]]) },
  done: succeeded,
});

/** The lessons, by their numbers. */
export const realLessons: Record<number, RealLesson> = {
  1: {
    title: "A leader appears",
    steps: [
      three,
      slower(10, "An election takes a tenth of a second. Slow time down, in all tabs at once, to watch one."),
      cutLeader(
        "Who will lead next? Guess, then cut the leader off. Each tab shows its own patience, as an arc. The first one whose arc ends asks for votes.",
      ),
      mend("The old leader still has its old term. What will it do when it hears of the new one?"),
    ],
    seen: "The first server whose patience ran out asked for votes and got a majority. The old leader met a higher term and followed.",
  },
  2: {
    title: "A write becomes safe",
    steps: [
      three,
      slowWrite,
      {
        text: "After how many answers is a write safe? Guess, then write, and watch the entry travel to the other logs.",
        act: { label: "Write colour = green", run: (api) => api.put("colour", "green") },
        done: (now, then) => most(now.members, (m) => m.lastIndex) > committed(then),
      },
      {
        text: "The entry is in some logs, and nobody may rely on it yet. The leader counts the answers.",
        done: (now, then) => committed(now) >= most(then.members, (m) => m.lastIndex),
      },
    ],
    seen: "The leader and one more server of three had stored the entry: a majority. That was enough, and the third got it all the same.",
  },
  3: {
    title: "Lose the leader",
    steps: [
      three,
      {
        text: "Write something that must not get lost.",
        act: { label: "Write kept = yes", run: (api) => api.put("kept", "yes") },
        done: (_, __, more) => more.entries["kept"] === "yes",
      },
      {
        text: "What gets lost with the leader? Close the tab that leads. If that is this tab, have another one lead first.",
        act: {
          label: "Have another tab lead",
          run: (api, now) =>
            api.transfer(voters(now).find((m) => !m.self && m.reachable && m.id !== now.leader)?.id ?? ""),
        },
        done: (now, then) => succeeded(now, then) && now.quorum.alive < then.quorum.alive,
      },
      { text: "Is it still there?", done: (now, _, more) => now.leader !== "" && more.entries["kept"] === "yes" },
    ],
    seen: "Nothing was lost. What is committed is in the logs of a majority, and only a server that has it can win an election.",
  },
  4: {
    title: "Split vote",
    steps: [
      three,
      {
        text: "First, no leader at all: cut every server off from every other one. The leader notices that nobody answers, and steps down.",
        act: {
          label: "Cut all links",
          run: (api, now) => api.teach({ slow: 10, groups: voters(now).map((m) => [m.id]) }),
        },
        done: (now) => now.teaching.groups.length > 1 && leaders(now).length === 0,
      },
      {
        text: "Now just enough servers for a majority meet again, and two of them ask for votes in the same moment. Each has voted for itself. Who wins?",
        act: { label: "Let two campaign", run: splitVote },
        done: (now) => now.members.filter((m) => m.role === "candidate" && !m.stale && m.term === term(now)).length > 1,
      },
      {
        text: "Nobody has a majority. What ends this? Make time faster again and see.",
        act: { label: "Slow motion ×10", run: (api) => api.teach({ slow: 10 }) },
        done: succeeded,
      },
      mend("Chance ended it: each server draws how long it waits, so one of them was first. Mend the rest."),
    ],
    seen: "An election can have no winner. Random timeouts make sure that this does not go on for long.",
  },
  5: {
    title: "No majority",
    steps: [
      three,
      slower(10, "Commands give up after 5 seconds. Slow time down, and they wait for 50."),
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
      mend("It says nothing, for it cannot know. Mend the cut and see what becomes of the write."),
    ],
    seen: "Without a majority nothing is promised. The command waited and took effect when the majority was back; had it waited too long, it would have said so.",
  },
  6: {
    title: "Two leaders",
    steps: [
      three,
      {
        text: "A leader that no majority answers steps down: that is check-quorum. Switch it off and cut the leader off. How many leaders will there be?",
        act: {
          label: "Cut off a leader that does not notice",
          run: (api, now) => api.teach({ checkQuorum: false, groups: [[now.leader]] }),
        },
        done: (now) => new Set(leaders(now).map((m) => m.term)).size > 1,
      },
      {
        text: "Two at once, of different terms. Write something here, and something else in a tab on the other side of the cut. Which write survives?",
        act: { label: "Write here", run: (api, now) => api.put("survivor", now.name) },
        done: (_, __, more) => more.acted,
      },
      mend("Only the side with a majority could commit. Mend the cut, and look at the log: whose entry goes?"),
    ],
    seen: "The old leader met a higher term, followed, and lost the entry that it could not commit. Nobody had been told that this was safe. A tab that still waits for its answer then sends its write again, to the new leader.",
  },
  7: {
    title: "Who may not lead",
    steps: [
      three,
      {
        text: "Leave one server behind: cut it off.",
        act: { label: "Cut one follower off", run: (api, now) => api.partition([[behind(now)]]) },
        done: (now) => now.teaching.groups.length > 1,
      },
      {
        text: "Write something that it does not hear of.",
        act: { label: "Write news = missed", run: (api) => api.put("news", "missed") },
        done: (now) => voters(now).some((m) => m.lastIndex !== null && m.lastIndex < committed(now)),
      },
      cutLeader(
        "Now the others lose their leader, and meet the one that was left behind. It has waited as long as they did. Can it win?",
      ),
      mend("It cannot: the other server has the better log, and votes for no worse one. Mend the cut."),
    ],
    seen: "A server votes only for a log at least as good as its own: the later term of the last entry wins, then the longer log. So the winner has everything that is committed.",
  },
  10: {
    title: "A stale read",
    steps: [
      three,
      {
        text: "This tab is to be the old leader. Have it lead.",
        act: { label: "Lead", run: (api, now) => api.transfer(now.id) },
        done: (now) => now.leader === now.id,
      },
      {
        text: "Cut it off, with check-quorum off, so that it goes on believing that it leads. The others choose another leader.",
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
      mend("It asks a majority first whether it still leads, and hears nothing. Mend the cut: now it can answer."),
    ],
    seen: "A leader answers a read only after a majority has confirmed it. So nobody was told an old value.",
  },
  105: {
    title: "As if there were one copy",
    steps: [
      three,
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
      mend(
        "The other tab had its answer before you asked, so the old value would be wrong. This tab cannot know the new one, and says nothing. Mend the cut.",
      ),
    ],
    seen: "Every answer was as if there were one copy of x. A server that could not be sure gave none.",
  },
  107: {
    title: "Once, not twice",
    steps: [
      three,
      {
        text: "This tab is to be a client of another one. Have another tab lead.",
        act: {
          label: "Follow another tab",
          run: (api, now) => api.transfer(voters(now).find((m) => !m.self && m.reachable)?.id ?? ""),
        },
        done: (now) => now.leader !== "" && now.leader !== now.id,
      },
      slowWrite,
      {
        text: "Write something, and lose the leader before it answers. Nobody is that fast, so the button does both. What will this tab do without an answer?",
        act: { label: "Write sent = once, and cut the leader off", run: writeUnanswered },
        done: succeeded,
      },
      mend(
        "It did not know whether the write was kept, so it sent it again, to the next leader. Mend the cut, and look for the write in the log.",
      ),
    ],
    seen: "If the next leader had the write already, the log has it twice. It took effect once, since each write has a number that the servers remember.",
  },
  12: {
    title: "New members",
    steps: [
      slower(10, "A new server is taken in within a moment. Slow time down to see how."),
      {
        text: "Open one more tab of this room. Who decides while the members change: the old ones, or the new ones?",
        act: open,
        done: (now, then) =>
          now.configuration.learners.length > then.configuration.learners.length ||
          now.configuration.outgoing.length > 0 ||
          now.quorum.voters > then.quorum.voters,
      },
      {
        text: "It learns the log first, without a vote. Then both majorities must agree, the old one and the new one.",
        done: (now) =>
          !now.members.some((m) => m.role === "learner") &&
          now.configuration.outgoing.length === 0 &&
          now.configuration.committed,
      },
    ],
    seen: "At no time could two majorities decide without one another.",
  },
};

/** Returns the server that lesson 7 leaves behind: neither the leader nor this tab's server. */
function behind(now: State): string {
  return voters(now).find((m) => m.id !== now.leader && !m.self)?.id ?? "";
}

/** Writes, and cuts the leader off as soon as another server has the entry, before this tab can have the answer. */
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
  await api.teach({ slow: 10, groups: [[now.leader]] }); // an election would take a minute
  return written;
}

/** Causes a split vote in the smallest majority: without it nobody would ask for votes. In slow motion both servers ask for votes before either request arrives. */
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
