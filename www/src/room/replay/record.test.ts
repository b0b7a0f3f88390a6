import assert from "node:assert/strict";
import { test } from "node:test";
import { momentOf } from "../../pictures/timeline";
import type { ElectionSummary } from "../election";
import type { ElectionEvent } from "../election-json";
import { labelsAt, replayOf } from "./record";

interface Options {
  term?: number;
  handover?: boolean;
  servers?: string[];
  votes?: string[];
  /** The servers that are not connected at the end. */
  absent?: string[];
  standby?: string;
}

/**
 * Returns the replay of an election in which Owl replaces Bear with Fox's vote. An event is "MS KIND PEER TYPE TERM",
 * and may end in "entry", "no", "lost" or "x" and a number of attempts. It finds this tab as a follower in term 2,
 * unless it has a flag such as "candidate@3".
 */
function replay(self: string, lines: string[], options: Options = {}) {
  const { term = 3, handover = false, servers = ["Bear", "Fox", "Owl"], votes = ["Owl", "Fox"] } = options,
    { absent = ["Bear"] } = options;
  const events = lines.map((line) => {
    const [at, kind, peer, type = "", term = 0, ...flags] = line.split(" "),
      attempts = Number(flags.find((flag) => flag.startsWith("x"))?.slice(1) ?? 1);
    const [ownRole, ownTerm] = (flags.find((flag) => flag.includes("@")) ?? "follower@2").split("@");
    return {
      ...{ ownRole, ownTerm: Number(ownTerm) },
      ...{ atMs: 5000 + Number(at), kind, peer, type, term: Number(term), repeats: attempts - 1 },
      ...{ entries: Number(flags.includes("entry")), rejected: flags.includes("no"), lost: flags.includes("lost") },
    } as ElectionEvent;
  });
  const result = replayOf({
    self,
    previous: "Bear",
    election: { term, leader: "Owl", previous: "Bear", handover, votes, durationMs: 0 },
    electors: votes.join(" and "),
    record: {
      ...{ term, events, omitted: 0 },
      servers: servers.map((id) => ({
        id,
        name: id,
        voter: id !== options.standby,
        connected: !absent.includes(id),
        cut: false,
      })),
    },
  } as ElectionSummary);
  return {
    ...result,
    lines: result.steps.map(({ at, sentence }) => `${at} ${sentence}`),
    terms: result.steps.map(({ place }) => momentOf(result.timeline, place).servers.map(({ term }) => term)),
    pictures: result.steps.map(({ place }) => labelsAt(result, momentOf(result.timeline, place)).map(([l]) => l)),
  };
}

/** Returns Fox's events of Owl's winning campaign. */
function campaign(at: number, term = 3): string[] {
  return [
    `${at} received Owl RequestPreVote ${term}`,
    `${at + 1} sent Owl RequestPreVoteReply ${term}`,
    `${at + 4} received Owl RequestVote ${term}`,
    `${at + 6} sent Owl RequestVoteReply ${term}`,
    `${at + 8} received Owl AppendEntries ${term} entry`,
    `${at + 10} sent Owl AppendEntriesReply ${term}`,
  ];
}

const heartbeat = "0 received Bear AppendEntries 2";

test("a voter's replay of a clean election has each message as a step", () => {
  const { lines, pictures, source } = replay("Owl", [
    heartbeat,
    "80 closed Bear",
    "90 sent Bear RequestPreVote 3 lost",
    "90 sent Fox RequestPreVote 3",
    "92 received Fox RequestPreVoteReply 3",
    "95 sent Bear RequestVote 3 lost",
    "95 sent Fox RequestVote 3",
    "97 received Fox RequestVoteReply 3",
    "99 sent Bear AppendEntries 3 entry lost",
    "99 sent Fox AppendEntries 3 entry",
    "101 received Fox AppendEntriesReply 3",
  ]);
  assert.deepEqual(lines.slice(2), [
    "90 Owl asks Fox whether it would vote for Owl in term 3. This only tests its chances, and binds nobody.",
    "92 Fox would vote for Owl.",
    "95 Owl asks Fox for its vote in term 3, and votes for itself.",
    "97 Fox grants its vote to Owl.",
    "99 Elected by the votes of Owl and Fox, Owl sends an entry to Fox.",
    "101 Fox acknowledges Owl's entries.",
  ]);
  assert.deepEqual(pictures[0], ["leader", "running", "follower"], "Fox's role is unknown until it sends");
  assert.deepEqual(pictures.at(-1), ["away", "follower", "leader"]);
  assert.match(source, /Messages between other servers are missing/);
});

test("a leader that gets a request for votes is not said to have stepped down before", () => {
  const { lines } = replay("Bear", ["0 sent Fox AppendEntries 2", ...campaign(400)], { absent: [] });
  assert.match(lines[1]!, /^400 A server campaigns when.*is Owl's/);
});

test("a leader that was heard just before a forced timeout is not said to be silent", () => {
  assert.match(replay("Fox", [heartbeat, ...campaign(20)], { absent: [] }).lines[1]!, /^20 A server campaigns when/);
});

test("the replay says why a server campaigned first", () => {
  const second = (self: string, events: string[], options?: Options) =>
    replay(self, [heartbeat, ...events], options).lines[1]!;
  const closed = "80 closed Bear",
    running = { absent: [] };
  assert.match(
    second("Fox", [closed, "90 sent Owl RequestPreVote 3"]),
    /normally waits for a random timeout. As a shortcut.*order of their IDs.$/,
  );
  assert.match(second("Fox", [closed, ...campaign(140)]), /order of their IDs.$/);
  assert.match(
    second("Fox", campaign(400), running),
    /heard no more from Bear.*random.*first request that this tab sees is Owl's/,
  );
  assert.match(second("Fox", ["400 received Bear RequestPreVote 3"], running), /Bear no longer leads.*is Bear's/);
  assert.match(second("Owl", ["4 sent Fox RequestVote 3"], { handover: true }), /Bear has asked Owl to take over/);
  assert.match(second("Owl", ["4 received Bear TimeoutNow 2"], { handover: true }), /Bear sends TimeoutNow to Owl/);
});

test("a TimeoutNow of an earlier term is not shown as the cause of an election", () => {
  const { lines } = replay("Fox", [heartbeat, "5 received Owl TimeoutNow 1", ...campaign(400)], { absent: [] });
  assert.match(lines[1]!, /heard no more from Bear/);
});

test("a follower is not drawn in its old term if a later one may have reached it unrecorded", () => {
  const later = campaign(400, 9).map((line) => `${line} follower@8`),
    { terms } = replay("Fox", [heartbeat, ...later], { term: 9, absent: [] });
  assert.deepEqual([terms[0]![1], terms[1]![1]], [2, 8]);
});

test("after a split vote, this tab is drawn as it has recorded itself", () => {
  const split = ["90 sent Owl RequestVote 3 precandidate@2", "91 received Owl RequestVote 3 candidate@3"],
    won = campaign(400, 4).map((line, i) => `${line} ${i < 3 ? "candidate@3" : "follower@4"}`);
  const { pictures, terms } = replay("Fox", [heartbeat, "80 closed Bear", ...split, ...won], { term: 4 });
  assert.deepEqual(
    terms.map(([, own]) => own),
    [2, 2, 3, 3, 3, 3, 4, 4, 4],
  );
  assert.equal(pictures[3]![1], "candidate");
});

test("a standby is not called a follower", () => {
  const { pictures } = replay("Wren", [heartbeat, "400 received Owl AppendEntries 3 entry"], {
    servers: ["Bear", "Fox", "Owl", "Wren"],
    standby: "Wren",
  });
  assert.equal(pictures[0]![3], "does not vote");
});

test("retries say whose link is cut, and who asks only after it has connected", () => {
  const retries = [
    heartbeat,
    "80 closed Bear",
    "90 sent Bear RequestPreVote 3 lost",
    "90 sent Owl RequestPreVote 3 lost",
  ];
  assert.match(replay("Fox", [...retries, ...campaign(900)]).lines[2]!, /requests to Owl are dropped on the way/);
  const late = ["30000 opened Owl", "30100 received Owl RequestPreVote 3", ...campaign(30_400)];
  assert.match(replay("Fox", [...retries, ...late]).lines[2]!, /Later, after it has connected, Owl asks this tab once/);
});

test("retries are one step that says how often and why, and the picture follows who is running", () => {
  const retry = (at: number, times = 1) =>
    ["Bear", "Owl"].map((peer) => `${at} sent ${peer} RequestPreVote 3 lost x${times}`);
  const events = [heartbeat, "80 closed Bear", ...retry(90, 41), ...retry(29_000), ...retry(29_500)],
    { lines, pictures } = replay("Fox", [...events, "30000 opened Owl", ...campaign(30_400)]);
  assert.equal(lines.length, 10);
  assert.deepEqual(lines.slice(2, 4), [
    "90 Fox asks 43 times whether it could win, and gets no majority in time. " +
      "Counting itself, Fox reaches 1 of 3 voters, " +
      "and needs 2.",
    "30000 Owl has connected.",
  ]);
  assert.deepEqual(pictures[0], ["leader", "follower", "away"]);
  assert.deepEqual(pictures[2], ["away", "pre-candidate", "away"]);
  assert.deepEqual(pictures.at(-1), ["away", "follower", "leader"]);
});

test("the number of voters that a server reaches is not claimed for attempts after a connection has changed", () => {
  const round = (at: number) => [`${at} sent Bear RequestPreVote 3 lost`, `${at} sent Owl RequestPreVote 3 lost`],
    text = (...events: string[]) => replay("Fox", [heartbeat, ...events, ...campaign(900)]).lines.join(" ");
  assert.match(text(...round(400), "500 closed Bear", ...round(600)), /At first, counting itself, Fox reaches 1 of 3/);
  assert.match(text(...round(400), ...round(600), "700 closed Bear"), /in time\. Counting itself, Fox reaches 1 of 3/);
});

test("a term without a winner is one step, and so are many", () => {
  const split = (term: number, at: number) => [
    `${at} sent Owl RequestVote ${term}`,
    `${at + 1} received Owl RequestVote ${term}`,
    `${at + 2} sent Owl RequestVoteReply ${term} no`,
    `${at + 3} received Owl RequestVoteReply ${term} no`,
  ];
  const start = [heartbeat, "80 closed Bear"],
    once = replay("Fox", [...start, ...split(3, 90), ...campaign(400, 4)], { term: 4 }).lines;
  assert.equal(once.length, 9);
  assert.match(once[2]!, /^90 Fox and Owl campaign in term 3, and this tab hears of no winner. The vote is split/);
  const splits = [3, 4, 5, 6, 7].flatMap((term) => split(term, 100 * term)),
    often = replay("Fox", [...start, ...splits, ...campaign(900, 8)], { term: 8 }).lines;
  assert.equal(often.length, 9);
  assert.match(often[2]!, /From term 3 to 7, there are campaigns by Fox and Owl/);
});

test("a step is drawn as of its own time, even if a folded campaign has overtaken it", () => {
  const preVote = ["400 sent Bear RequestPreVote 3 lost", "400 sent Owl RequestPreVote 3"],
    closings = ["500 closed Owl", "600 closed Bear"],
    vote = ["700 sent Bear RequestVote 3 lost", "700 sent Owl RequestVote 3 lost"];
  const events = [heartbeat, ...preVote, ...closings, ...vote, "800 opened Owl", ...campaign(900, 4)],
    { lines, pictures } = replay("Fox", events, { term: 4 });
  const step = lines.indexOf("700 The connection to Owl has closed.");
  assert.deepEqual([pictures[step]![0], pictures[step]![2]], ["away", "away"]);
  assert.doesNotMatch(lines.join(" "), /dropped on the way/);
});

test("the last picture has the winner's voters as followers, and no candidate", () => {
  const events = [heartbeat, "80 closed Bear", "90 received Elk RequestVote 3", ...campaign(150, 4)],
    options = { term: 4, servers: ["Bear", "Cat", "Elk", "Fox", "Owl"], votes: ["Owl", "Fox", "Elk"] };
  assert.deepEqual(replay("Fox", events, options).pictures.at(-1), [
    "away",
    "running",
    "voted for Owl",
    "follower",
    "leader",
  ]);
});

test("a server that was cut off says that it has missed the vote, and names the leader that it knew", () => {
  const events = [
    "0 received Cat AppendEntries 1",
    "900 sent Bear RequestPreVote 2 lost",
    "900 sent Owl RequestPreVote 2 lost",
    "5000 received Owl AppendEntries 3",
  ];
  const { lines, source } = replay("Fox", events, { servers: ["Bear", "Cat", "Fox", "Owl"], absent: [] });
  assert.equal(lines[0], "0 As the leader of term 1, Cat sends a heartbeat to Fox.");
  assert.match(source, /took no part in the vote/);
});
