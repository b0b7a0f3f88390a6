import assert from "node:assert/strict";
import { test } from "node:test";
import type { Member, State } from "../client/api";
import {
  welcomeBackText,
  bytes,
  compactedText,
  count,
  duration,
  formatList,
  formatThousands,
  hostText,
  logSummary,
  linkText,
  logSentence,
  logText,
  lostLeader,
  membersOf,
  nameOf,
  newLinkText,
  notShownText,
  progressText,
  removalText,
  replicationText,
  roomText,
  staleText,
  standing,
  teachingText,
  voteText,
  healthyStatus,
} from "./labels";

function member(id: string, name: string, more: Partial<Member> = {}): Member {
  return {
    id,
    name,
    device: "",
    role: "follower",
    voter: true,
    self: false,
    reachable: true,
    term: 3,
    matchIndex: null,
    nextIndex: null,
    progress: null,
    removalMs: null,
    rttMs: 1,
    link: "open",
    transport: "webrtc",
    via: "",
    blocked: false,
    leader: "a1",
    votedFor: "a1",
    commitIndex: 9,
    lastApplied: 9,
    lastIndex: 9,
    durableIndex: 9,
    snapshotIndex: 0,
    appliedPerSecond: 0,
    hidden: false,
    host: "",
    ageMs: 40,
    stale: false,
    ...more,
  };
}

function state(more: Partial<State> = {}): State {
  return {
    id: "b2",
    name: "otter",
    device: "",
    room: { name: "meadow", link: "", guest: false, needsNewLink: false },
    cluster: "c",
    role: "follower",
    term: 3,
    hidden: false,
    host: "",
    votedFor: "a1",
    durableIndex: 9,
    leader: "a1",
    transfer: "",
    votes: null,
    election: null,
    waiting: null,
    voting: { quorum: "fixed", host: "" },
    commitIndex: 9,
    lastApplied: 9,
    lastIndex: 9,
    firstIndex: 1,
    snapshotIndex: 0,
    configuration: { index: 3, committed: true, voters: ["a1", "b2", "c3"], outgoing: [], learners: [], text: "" },
    settings: { removeAfterMs: 60_000, handOver: true },
    members: [
      member("c3", "lynx"),
      member("b2", "otter", { self: true, link: "self" }),
      member("a1", "heron", { role: "leader" }),
    ],
    timer: { kind: "election", remainingMs: 100, totalMs: 300 },
    signaling: "connected",
    quorum: { alive: 3, needed: 2, voters: 3 },
    storage: { kind: "IndexedDB", error: null, cause: "" },
    gone: [],
    conflicts: [],
    kept: [],
    lastOpened: 0,
    refused: "",
    teaching: { slow: 1, groups: [], preVote: true, checkQuorum: true, stickiness: true },
    reason: "",
    problem: "",
    ...more,
  };
}

test("linkText describes a link's state and transport", () => {
  assert.equal(linkText(member("a", "heron")), "connected by WebRTC");
  assert.equal(
    linkText(member("a", "heron", { transport: "broadcast" })),
    "connected inside this browser, by BroadcastChannel",
  );
  assert.equal(linkText(member("a", "heron", { link: "connecting", transport: "" })), "connecting");
  assert.match(linkText(member("a", "heron", { via: "b" })), /^no direct link/);
  assert.equal(linkText(member("a", "heron", { blocked: true })), "cut off from this tab");
  assert.equal(linkText(member("a", "heron", { link: "self", transport: "" })), "this tab");
});

test("healthyStatus gives the number of servers and the leader", () => {
  assert.equal(healthyStatus(state()), "3 servers, heron leads.");
  assert.equal(healthyStatus(state({ leader: "b2", role: "leader" })), "3 servers, this tab leads.");
  assert.equal(healthyStatus(state({ leader: "", role: "candidate" })), "3 servers, no leader known yet.");
  assert.equal(
    healthyStatus(state({ role: "learner" })),
    "3 servers, heron leads; this tab is a learner until it has caught up.",
  );
  assert.equal(
    healthyStatus(state({ quorum: { alive: 2, needed: 2, voters: 3 } })),
    "2 of 3 servers connected, heron leads.",
  );
  assert.equal(
    healthyStatus(state({ leader: "", quorum: { alive: 1, needed: 2, voters: 3 } })),
    "Looking for the room's other servers.",
  );
  assert.equal(healthyStatus(state({ role: "joining" })), "Looking for the room's other servers.");
  const teaching = { ...state().teaching, groups: [["c3"], ["b2", "a1"]] };
  assert.equal(
    healthyStatus(state({ quorum: { alive: 2, needed: 2, voters: 3 }, teaching })),
    "2 of 3 servers connected, heron leads.",
  );
});

/** The status sentences about a cluster, each with the condition that must hold when it is shown. */
const claims: readonly [says: RegExp, isTrue: (s: State, reached: Member[]) => boolean][] = [
  [/^Looking for the room's other servers\./, (s, reached) => s.role === "joining" || reached.length < 2],
  [/^3 servers(?=[,.])/, (_, reached) => reached.length === 3],
  [/^(\d) of 3 servers connected/, (s, reached) => reached.length === s.quorum.alive && reached.length < 3],
  [/^, \d in this tab/, (_, reached) => reached.some((member) => member.host === "b2")],
  [/^, this tab leads/, (s) => s.leader === "b2"],
  [/^, heron leads/, (s, reached) => s.leader === "a1" && reached.some((member) => member.id === "a1")],
  [/^, no leader known yet/, (s) => s.leader === ""],
  [/^; this tab is a learner until it has caught up/, (s) => s.role === "learner"],
  [/^; this tab is a standby for the 3 voters/, (s) => s.role === "standby"],
  [/^\.$/, () => true],
  [
    /^The leader is partitioned from this tab\. .* starts an election\./,
    (s) => s.members.some((member) => member.id === s.leader && member.blocked),
  ],
  [
    /^The leader cannot be reached\. .* starts an election\./,
    (s, reached) => s.leader !== "" && !reached.some((member) => member.id === s.leader),
  ],
  [/^Leadership is being handed to lynx\./, (s) => s.transfer === "c3"],
  [/^A membership change is in progress\./, (s) => s.configuration.outgoing.length > 0],
  [/^1 entry not known to be committed yet\./, (s) => s.lastIndex === s.commitIndex + 1],
  [/^lynx is catching up\./, (_, reached) => reached.some((member) => member.id === "c3" && member.matchIndex! < 9)],
  [/^All entries in this log are committed\./, (s) => s.lastIndex === s.commitIndex],
];

test("each status sentence is shown only when it is true, and is shown for some state", () => {
  const said = new Set<RegExp>();
  const each = <T>(...values: T[]) => values;
  for (const role of each<State["role"]>("joining", "learner", "standby", "follower", "leader"))
    for (const leader of each("", "a1", "b2"))
      for (const [heron, lynx] of each<[Partial<Member>, Partial<Member>]>(
        [{}, {}],
        [{}, { reachable: false }],
        [{ reachable: false }, {}],
        [{ reachable: false, blocked: true }, {}],
        [{ reachable: false }, { reachable: false }],
        [{}, { host: "b2" }],
        [{}, { matchIndex: 4 }],
      ))
        for (const more of each<Partial<State>>(
          {},
          { lastIndex: 10 },
          { transfer: "c3" },
          { configuration: { ...state().configuration, outgoing: ["a1"] } },
        )) {
          const members = [
            member("a1", "heron", heron),
            member("b2", "otter", { self: true }),
            member("c3", "lynx", lynx),
          ];
          const reached = members.filter((one) => one.reachable);
          const s = state({ role, leader, members, quorum: { alive: reached.length, needed: 2, voters: 3 }, ...more });
          for (let rest of [healthyStatus(s), replicationText(s)]) {
            while (rest !== "") {
              const claim = claims.find(([says]) => says.test(rest));
              assert.ok(claim, `nothing tells when this is true: ${rest}`);
              assert.ok(claim[1](s, reached), `${rest} ${JSON.stringify(s)}`);
              said.add(claim[0]);
              rest = rest.replace(claim[0], "").trimStart();
            }
          }
        }
  assert.deepEqual(
    claims.filter(([says]) => !said.has(says)),
    [],
  );
});

test("the server of a closed tab is labeled with its host tab", () => {
  const [lynx, otter, heron] = state().members as [Member, Member, Member];
  const back = state({ members: [{ ...lynx, host: "b2" }, otter, { ...heron, host: "b2" }] });
  assert.deepEqual(
    back.members.map((member) => hostText(member, back)),
    ["in this tab", "", "in this tab"],
  );
  assert.equal(hostText({ ...lynx, host: "a1" }, back), "in heron's tab");
  assert.equal(hostText({ ...lynx, host: "b2", reachable: false }, back), "");
  assert.equal(healthyStatus(back), "3 servers, 3 in this tab, heron leads.");
});

test("a compacted log is counted alike before and after a crash", () => {
  const compacted = state({ firstIndex: 91, lastIndex: 100, commitIndex: 98 }),
    crashed = { ...compacted, role: "stopped" as const };
  assert.equal(logSummary(compacted, 10), "10 entries, 2 pending");
  assert.equal(logSummary(crashed, 10), "10 entries in storage");
  assert.equal(logSummary(crashed, 7), "10 entries, 3 not shown");
  assert.equal(logSummary(crashed, 0), "10 entries, 10 not shown");
});

test("a server that is being removed is not said to be joining", () => {
  const leaving = state({ role: "joining", leaving: true });
  assert.match(healthyStatus(leaving), /being removed/);
  assert.equal(standing(member("b2", "otter", { self: true, role: "joining" }), leaving), "leaving");
});

test("during a change of the voters, one of the two majorities is not given as the whole", () => {
  const configuration = { ...state().configuration, outgoing: ["a1", "b2", "c3"] },
    joint = state({ configuration, quorum: { alive: 2, needed: 2, voters: 2 } });
  assert.equal(healthyStatus(joint), "3 servers, heron leads.");
  const members = [...joint.members, member("d4", "crane", { reachable: false })],
    quorum = { alive: 2, needed: 2, voters: 3 };
  assert.equal(healthyStatus({ ...joint, members, quorum }), "3 of 4 servers connected, heron leads.");
});

test("a leader that removes itself is not called by its ID", () => {
  assert.equal(healthyStatus(state({ leader: "1b734af1" })), "3 servers, and a leader that is not one of them.");
});

test("each entry of a stopped server is either shown or named", () => {
  const running = state({ firstIndex: 91, lastIndex: 100 }),
    crashed = { ...running, role: "stopped" as const };
  assert.equal(logSummary(crashed, 2), "10 entries, 8 not shown");
  assert.match(notShownText(crashed, [95, 96]), /^Entries 91–94 and 97–100 are not shown\./);
  assert.match(notShownText(crashed, [91, 92]), /^Entries 93–100 are not shown\./);
  assert.match(notShownText(crashed, []), /only while its server runs/);
  assert.equal(notShownText(running, [92, 93]), "Entry 91 is not shown.");
  assert.equal(notShownText(running, [91, 92]), "");
});

test("a returning user is told that the servers are their own", () => {
  const [lynx, otter, heron] = state().members as [Member, Member, Member];
  const now = new Date(2026, 11, 20, 9),
    lastOpened = new Date(2026, 11, 19, 17, 32).getTime();
  const back = state({ lastOpened, members: [{ ...lynx, host: "b2" }, otter, { ...heron, host: "b2" }] });
  assert.equal(welcomeBackText(back, now), "Welcome back: these 3 servers are yours, last opened on December 19.");
  assert.equal(
    welcomeBackText({ ...back, members: [otter] }, new Date(2026, 11, 19, 18)),
    "Welcome back: this server is yours, last opened at 5:32 PM.",
  );
  assert.equal(
    welcomeBackText({ ...back, members: [{ ...lynx, reachable: false }, ...back.members.slice(1)] }, now),
    "Welcome back: this tab runs 2 of the 3 servers, last opened on December 19.",
  );
  const isStarting = { ...back, members: [{ ...lynx, ageMs: null }, ...back.members.slice(1)] };
  assert.match(welcomeBackText(isStarting, now), /runs 2 of the 3/, "an empty text would end the greeting for good");
  const teaching = { ...back.teaching, groups: [["c3"], ["b2", "a1"]] };
  assert.equal(welcomeBackText({ ...back, teaching }, now), "", "a server that is cut off would not be counted");
  assert.equal(welcomeBackText({ ...back, lastOpened: 0 }, now), "", "a new server");
  assert.equal(welcomeBackText({ ...back, members: [lynx, otter] }, now), "", "another tab is open");
});

test("a leader across a partition is not reported as this server's leader", () => {
  const [lynx, otter, heron] = state().members as [Member, Member, Member];
  const cut = state({
    quorum: { alive: 2, needed: 2, voters: 3 },
    teaching: { ...state().teaching, groups: [["a1"], ["b2", "c3"]] },
    members: [lynx, otter, { ...heron, reachable: false, blocked: true }],
  });
  assert.ok(lostLeader(cut) && !lostLeader(state()) && !lostLeader(state({ leader: "b2" })));
  assert.equal(
    healthyStatus(cut),
    "The leader is partitioned from this tab. The first server to time out starts an election.",
  );
});

test("a guest sees that the room was created elsewhere", () => {
  assert.equal(roomText(state()), "room meadow");
  assert.equal(
    roomText(state({ room: { name: "meadow", link: "", guest: true, needsNewLink: false } })),
    "guest in room meadow",
  );
});

test("the warning about a new link names the offline servers", () => {
  const [lynx, otter, heron] = state().members as [Member, Member, Member];
  assert.equal(
    newLinkText(state()),
    "The link above will stop working for newcomers, and every server in the room will get the new one. " +
      "To exclude someone, " +
      "remove their servers and replace the link right away, because until then they can rejoin.",
  );
  const away = newLinkText(
    state({ members: [{ ...lynx, reachable: false }, otter, { ...heron, reachable: false, blocked: true }] }),
  );
  assert.match(away, /rejoin\. Away: lynx\. Send their owners the new link/);
});

test("the status counts voters if some servers do not vote", () => {
  const { members } = state(),
    standby = member("d4", "wren", { voter: false, role: "standby", reachable: false });
  const status = healthyStatus(state({ members: [...members, standby], quorum: { alive: 2, needed: 2, voters: 3 } }));
  assert.match(status, /^2 of 3 voters connected/);
  const four = { members: [...members, standby] };
  assert.match(healthyStatus(state(four)), /^4 servers \(3 voters, 1 away\)/);
});

test("a crashed server does not call the others away", () => {
  assert.equal(standing(member("c3", "lynx", { reachable: false }), state({ role: "stopped" })), "not known");
});

test("a tab that is cut off does not know whether a standby has become a voter", () => {
  const standby = member("d4", "wren", { voter: false, role: "standby", reachable: false, blocked: true });
  assert.equal(standing(standby, state()), "standby");
  assert.equal(standing({ ...standby, leader: standby.id }, state()), "not known");
  assert.equal(standing({ ...standby, term: state().term + 1 }, state()), "not known");
  assert.equal(standing(standby, state({ quorum: { alive: 1, needed: 2, voters: 3 } })), "not known");
});

test("replicationText describes the progress of replication", () => {
  assert.equal(replicationText(state()), "All entries in this log are committed.");
  assert.equal(replicationText(state({ lastIndex: 10 })), "1 entry not known to be committed yet.");
  assert.equal(
    replicationText(state({ quorum: { alive: 2, needed: 2, voters: 3 } })),
    "All entries in this log are committed.",
  );
  const lagging = state({
    members: [member("c3", "lynx", { matchIndex: 4 }), member("a1", "heron", { matchIndex: 9 })],
  });
  assert.equal(replicationText(lagging), "lynx is catching up.");
  const closed = state({
    members: [member("c3", "lynx", { matchIndex: 4, reachable: false })],
    quorum: { alive: 2, needed: 2, voters: 3 },
  });
  assert.equal(replicationText(closed), "All entries in this log are committed.");
  assert.equal(
    replicationText(state({ quorum: { alive: 1, needed: 1, voters: 1 } })),
    "All entries in this log are committed.",
  );
});

test("replicationText reports membership changes and leadership transfers", () => {
  const configuration = {
    ...state().configuration,
    outgoing: ["a1", "b2"],
    text: "joint: to commit takes 2 of x, y and 2 of x, y, z",
  };
  assert.equal(replicationText(state({ configuration })), "A membership change is in progress.");
  assert.equal(replicationText(state({ configuration, transfer: "c3" })), "Leadership is being handed to lynx.");
});

test("progressText describes how a member is catching up", () => {
  const progress = {
    state: "snapshot" as const,
    inflight: 0,
    snapshotIndex: 7,
    snapshotReceived: 419,
    snapshotSize: 1000,
  };
  assert.equal(progressText(member("c3", "lynx", { progress }), state()), "snapshot 41 %");
  assert.equal(
    progressText(member("c3", "lynx", { progress: { ...progress, snapshotSize: 0 } }), state()),
    "snapshot 0 %",
  );
  assert.equal(progressText(member("c3", "lynx", { progress, reachable: false }), state()), "");
  const receiving = state({ members: [member("c3", "lynx", { progress, matchIndex: 0 })] });
  assert.equal(replicationText(receiving), "lynx is receiving the snapshot, 41 %.");
  assert.equal(
    progressText(member("c3", "lynx", { progress: { ...progress, state: "probe" } }), state()),
    "comparing logs",
  );
  const replicate = { ...progress, state: "replicate" as const };
  assert.equal(progressText(member("c3", "lynx", { progress: replicate, matchIndex: 9 }), state()), "");
  assert.equal(
    progressText(member("c3", "lynx", { progress: replicate, matchIndex: 4 }), state({ lastIndex: 10 })),
    "log 4 of 10",
  );
});

test("a member's log length is shown, with the age of a stale report", () => {
  assert.equal(logText(member("c3", "lynx")), "log 9");
  assert.equal(logText(member("c3", "lynx", { lastIndex: 1200 })), "log 1,200");
  assert.equal(logText(member("c3", "lynx", { ageMs: null })), "");
  assert.equal(logSentence(member("c3", "lynx", { lastIndex: 1, commitIndex: 0 })), "log of 1 entry, 0 committed");
  assert.equal(logSentence(member("c3", "lynx", { ageMs: null })), "");
  assert.equal(staleText(member("c3", "lynx", { ageMs: 4000 })), "");
  assert.equal(staleText(member("c3", "lynx", { ageMs: 8400, stale: true })), "silent for 8 s");
  assert.equal(staleText(member("c3", "lynx", { ageMs: 185_000, stale: true })), "silent for 3 min");
  assert.equal(membersOf(state({ members: [] }))[0]!.lastIndex, 9);
});

test("pending removals, votes and snapshots are described", () => {
  assert.equal(removalText(member("c3", "lynx")), "");
  assert.equal(removalText(member("c3", "lynx", { removalMs: 12_001 })), "removed in 13 s");
  assert.equal(removalText(member("c3", "lynx", { removalMs: 0 })), "being removed");
  const votes = { granted: ["b2", "c3"], refused: ["a1"] };
  const campaigning = state({ role: "candidate", votes });
  assert.deepEqual(
    campaigning.members.map((m) => voteText(m, campaigning)),
    ["for this tab", "2 votes, 2 needed", "refused"],
  );
  assert.equal(voteText(member("d4", "owl"), campaigning), "no answer yet");
  assert.equal(voteText(member("d4", "owl"), state()), "");
  assert.equal(compactedText(state()), "");
  assert.equal(compactedText(state({ firstIndex: 2, snapshotIndex: 1 })), "Entry 1 is in the snapshot.");
  assert.equal(compactedText(state({ firstIndex: 4813, snapshotIndex: 4812 })), "Entries 1–4,812 are in the snapshot.");
  assert.equal(
    compactedText(state({ firstIndex: 4813, snapshotIndex: 5000 })),
    "Entries 1–4,812 are in the snapshot. It goes up to 5,000; the newest are kept for followers that lag slightly.",
  );
  assert.equal(
    compactedText(state({ snapshotIndex: 7 })),
    "Entries 1–7 are in the snapshot, and kept in the log for followers that lag slightly.",
  );
  assert.equal(formatThousands(1234567), "1,234,567");
});

test("members, including this server, are in the same order in every tab", () => {
  assert.deepEqual(
    membersOf(state()).map((m) => m.id),
    ["a1", "b2", "c3"],
  );
  const alone = membersOf(state({ members: [], role: "joining" }));
  assert.deepEqual(
    alone.map((m) => [m.id, m.self, m.role]),
    [["b2", true, "joining"]],
  );
});

test("an unreachable server is shown as away, and an unknown server by its id", () => {
  assert.equal(standing(member("c3", "lynx", { role: "leader", reachable: false }), state()), "away");
  assert.equal(standing(member("b2", "otter", { role: "stopped", self: true, reachable: false }), state()), "stopped");
  assert.equal(nameOf(state(), "a1"), "heron");
  assert.equal(nameOf(state(), "0123456789abcdef"), "01234567");
});

test("numbers have units and plurals", () => {
  assert.deepEqual([999, 1000, 12345, 5_270_000].map(bytes), ["999 bytes", "1.0 KB", "12 KB", "5.3 MB"]);
  assert.deepEqual([0.2, 12.4, 1234].map(duration), ["<1 ms", "12 ms", "1.2 s"]);
  assert.equal(count(1, "entry", "entries"), "1 entry");
  assert.equal(count(2, "entry", "entries"), "2 entries");
});

test("teachingText lists the settings that a lesson has changed", () => {
  const normal = { slow: 1, groups: [], preVote: true, checkQuorum: true, stickiness: true };
  assert.equal(teachingText(normal), "");
  assert.equal(
    teachingText({ ...normal, slow: 10, groups: [["a1"], ["b2"]], preVote: false, checkQuorum: false }),
    "Slow motion ×10 · Without pre-vote, check-quorum",
  );
  // A server behind a partition still reports its role. A server behind a cut link does not.
  assert.equal(standing(member("a1", "fox", { role: "leader", reachable: false, blocked: true }), state()), "leader");
  assert.equal(
    standing(member("a1", "fox", { role: "leader", reachable: false, blocked: true, stale: true }), state()),
    "away",
  );
  const closed = { role: "leader", reachable: false, blocked: true, transport: "" } as const;
  assert.equal(standing(member("a1", "fox", closed), state()), "away", "it was closed behind the partition");
});

test("healthyStatus counts standbys, and says how many servers vote", () => {
  const standby = (id: string, reachable: boolean) => member(id, id, { role: "standby", voter: false, reachable });
  const members = [...state().members, standby("d4", true), standby("e5", false)];
  assert.equal(healthyStatus(state({ members })), "5 servers (3 voters, 1 away), heron leads.");
});

test("numbers and lists are formatted as Intl formats them in English", () => {
  for (const n of [0, 999, 1000, 123456, 1234567]) assert.equal(formatThousands(n), n.toLocaleString("en"));
  for (const names of [[], ["A"], ["A", "B"], ["A", "B", "C", "D"]])
    assert.equal(formatList(names), new Intl.ListFormat("en").format(names));
});
