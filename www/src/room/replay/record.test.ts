import assert from "node:assert/strict";
import { test } from "node:test";
import { momentOf } from "../../pictures/timeline";
import type { ElectionSummary } from "../election";
import { replayOf, type ElectionEvent } from "./record";

/**
 * Returns the replay of an election in which Owl replaces Bear with Fox's vote. An event is "MS KIND PEER TYPE TERM",
 * and may end in "entry", "no" or "lost".
 */
function replay(self: string, lines: string[], change: Partial<ElectionSummary> = {}, handover = false) {
  const events = lines.map((line) => {
    const [at, kind, peer, type = "", term = 0, flag] = line.split(" ");
    const flags = { entries: Number(flag === "entry"), rejected: flag === "no", lost: flag === "lost" };
    return { atMs: 5000 + Number(at), kind, peer, type, term: Number(term), ...flags } as ElectionEvent;
  });
  const election = { term: 3, leader: "Owl", previous: "Bear", handover, votes: ["Owl", "Fox"], durationMs: 0 },
    servers = ["Bear", "Fox", "Owl"].map((id) => ({ id, name: id }));
  const result = replayOf({ term: 3, events, omitted: 0 }, { election, servers, ...change } as ElectionSummary, self);
  const drawn = result.timeline.events.filter(({ kind }) => kind === "sent").length;
  assert.equal(drawn, events.filter(({ kind }) => kind !== "closed").length, "each recorded message, and no other");
  return { ...result, lines: result.steps.map(({ at, sentence }) => `${at} ${sentence}`) };
}

test("a voter's replay has each step with its time", () => {
  const { lines, timeline, steps, source } = replay("Fox", [
    "0 received Bear AppendEntries 2",
    "80 closed Bear",
    "91 received Owl RequestPreVote 3",
    "92 sent Owl RequestPreVoteReply 3",
    "95 received Owl RequestVote 3",
    "97 sent Owl RequestVoteReply 3",
    "99 received Owl AppendEntries 3 entry",
    "101 sent Owl AppendEntriesReply 3",
  ]);
  assert.deepEqual(lines, [
    "0 As the leader of term 2, Bear sends a heartbeat to Fox.",
    "80 The connection to Bear closes, so Fox knows that its leader is gone.",
    "91 Owl asks Fox whether it would vote for Owl in term 3. This only tests its chances, and binds nobody.",
    "92 Fox would vote for Owl.",
    "95 Owl asks Fox for its vote in term 3, and votes for itself.",
    "97 Fox grants its vote to Owl.",
    "99 Elected by the votes of Owl and Fox, Owl sends an entry to Fox.",
    "101 Fox acknowledges Owl's entries.",
  ]);
  assert.equal(momentOf(timeline, steps[0]!.place).servers[2]!.term, 0, "Owl's term is unknown until it sends");
  assert.match(source, /Messages between other servers are missing/);
});

test("a candidate's request to the closed leader is drawn as lost, and is not in the sentence", () => {
  const { lines, steps } = replay("Owl", [
    "0 received Bear AppendEntries 2",
    "80 closed Bear",
    "90 sent Bear RequestPreVote 3",
    "90 sent Fox RequestPreVote 3",
    "92 received Fox RequestPreVoteReply 2 no",
  ]);
  assert.deepEqual(lines.slice(2), [
    "90 Owl asks Fox whether it would vote for Owl in term 3. This only tests its chances, and binds nobody.",
    "92 Fox would not vote for Owl. That usually means that it still trusts a leader, or has a newer log or term.",
  ]);
  assert.equal(steps[2]!.lost.length, 1);
});

test("the replay says why a term had no winner", () => {
  const { lines } = replay("Fox", [
    "0 closed Bear",
    "10 sent Owl RequestVote 1",
    "11 received Owl RequestVote 1",
    "12 sent Owl RequestVoteReply 1 no",
    "200 sent Owl RequestVote 2",
    "210 received Owl RequestVoteReply 2 no",
    "400 received Owl RequestVote 3",
  ]);
  const next = "After a random timeout, a server tries again in a higher term.";
  assert.deepEqual(lines.slice(3), [
    "12 Fox refuses its vote to Owl, because it has voted for itself in this term.",
    `200 Fox and Owl were rivals in term 1. ${next}`,
    "200 Fox asks Owl for its vote in term 2, and votes for itself.",
    "210 Owl refuses its vote to Fox.",
    `400 Fox has not appeared as the leader of term 2. ${next}`,
    "400 Owl asks Fox for its vote in term 3, and votes for itself.",
  ]);
});

test("the replay names a timeout only if this server's own timeout began the election", () => {
  const start = "0 received Bear AppendEntries 2",
    second = (self: string, event: string, handover = false) => replay(self, [start, event], {}, handover).lines[1]!;
  assert.match(second("Owl", "400 sent Fox RequestPreVote 3"), /Owl has not heard from Bear again.*timeout expires/);
  assert.match(second("Fox", "400 received Owl RequestPreVote 3"), /Owl has given up on Bear first/);
  assert.match(second("Owl", "4 sent Fox RequestVote 3", true), /Bear asks Owl to take over/);
  assert.match(second("Owl", "4 received Bear TimeoutNow 2", true), /Bear sends TimeoutNow to Owl/);
});

test("a server that was cut off says that it has missed the vote", () => {
  const events = [
    "0 sent Fox AppendEntries 2",
    "900 sent Fox RequestPreVote 3 lost",
    "900 sent Owl RequestPreVote 3 lost",
    "5000 received Owl AppendEntries 3",
  ];
  const { lines, source } = replay("Bear", events);
  assert.match(lines[2]!, /Bear asks Fox and Owl whether they would vote.*does not arrive/);
  assert.match(source, /took no part in the vote/);
});
