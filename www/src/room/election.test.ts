import assert from "node:assert/strict";
import { test } from "node:test";
import type { Election, State } from "../client/api";
import { LastElection, refreshed } from "./election";
import type { ElectionEvent, ElectionRecord } from "./election-json";

interface Case {
  election?: Partial<Election>;
  /** Bear as a member now, and at the end of the election. */
  bear?: object | null;
  recordedBear?: object;
  /** The milliseconds after Bear's last message at which its connection closed. */
  closedAt?: number;
  /** The type of Owl's first message to Fox, and its time. */
  news?: { type: string; atMs: number };
  voters?: string;
  bearsTerm?: number;
}

/** Returns the state and the record of the server Fox after Owl has replaced Bear as leader. */
function after({ election, bear = {}, recordedBear, closedAt, news, voters = "BFO", bearsTerm = 4 }: Case) {
  const member = (name: string) => ({ id: name[0]!, name, reachable: true, connected: true, cut: false });
  const state = {
    id: "F",
    name: "Fox",
    leader: "O",
    members: [member("Owl"), member("Fox"), ...(bear ? [{ ...member("Bear"), ...bear }] : [])],
    election: { term: 5, leader: "O", previous: "B", handover: false, votes: ["O", "F"], durationMs: 48, ...election },
  } as unknown as State;
  const events = [
    { atMs: 0, kind: "received", type: "AppendEntries", peer: "B", term: bearsTerm },
    ...(closedAt === undefined ? [] : [{ atMs: closedAt, kind: "closed", type: "", peer: "B" }]),
    { atMs: 40, kind: "received", type: "RequestVote", peer: "O", term: 5, ...news },
  ] as ElectionEvent[];
  const servers = [{ ...member("Bear"), ...recordedBear }, member("Fox"), member("Owl"), member("X"), member("Y")],
    record: ElectionRecord = {
      term: 5,
      events,
      omitted: 0,
      servers: servers
        .filter(({ id }) => `BFO${voters}`.includes(id))
        .map((server) => ({ ...server, voter: voters.includes(server.id) })),
    };
  return { state, record };
}

function summary(change: Case) {
  const { state, record } = after(change);
  return new LastElection().follow(state, async () => record);
}

test("the summary names the cause of an election", async () => {
  const handover = { handover: true };
  for (const [change, cause] of [
    [{ election: handover, closedAt: 1 }, "handed over leadership"],
    [{ election: handover }, "handed over leadership"],
    [{ closedAt: 30 }, "went away"],
    [{ recordedBear: { cut: true } }, "was cut off"],
    [{}, "lost its leadership"],
  ] as [Case, string][]) {
    const { headline, details } = (await summary(change))!;
    assert.equal(headline, `The last leader, Bear, ${cause}. Owl was elected in term 5.`);
    assert.equal(details, `Votes: Owl and Fox (2 of 3). ${change.election ? "The handover" : "Failover"} took 48 ms.`);
  }
});

test("the cause does not depend on what the old leader has done since the election", async () => {
  for (const bear of [{ reachable: true }, { reachable: false }, null]) {
    assert.match((await summary({ closedAt: 30, bear }))!.headline, /Bear, went away/);
    assert.match((await summary({ closedAt: 9000, bear }))!.headline, /Bear, lost its leadership/);
  }
});

test("a server that has missed the election does not blame it on a connection that has closed", async () => {
  assert.equal((await summary({ closedAt: 30, news: { type: "AppendEntries", atMs: 50 } }))!.cause, undefined);
});

test("beyond three servers, the summary says only who was elected", async () => {
  assert.equal((await summary({ closedAt: 30, voters: "BFOX" }))!.headline, "Owl was elected in term 5.");
});

test("the old leader is named after a partition only if that has cut off nobody else", async () => {
  for (const [peer, previous] of [
    ["B", "B"],
    ["O", undefined],
  ] as const) {
    const { state, record } = after({});
    record.events.push({ ...record.events[1]!, peer, lost: true });
    assert.equal((await new LastElection().follow(state, async () => record))!.previous, previous);
  }
});

test("the time for which a server was cut off is not called the duration of the failover", async () => {
  const details = async (durationMs: number) => (await summary({ closedAt: 30, election: { durationMs } }))!.details;
  assert.match(await details(2000), /Failover took 2.0 s/);
  assert.doesNotMatch(await details(2001), /took/);
});

test("a server that has missed a term does not say who led before the winner", async () => {
  const { headline, details, previous } = (await summary({ bearsTerm: 3 }))!;
  assert.deepEqual(
    [headline, details, previous],
    ["Owl was elected in term 5.", "Votes: Owl and Fox (2 of 3).", undefined],
  );
});

test("the leader before the winner is not named if the winner has missed a leader that this server knows", async () => {
  const missedBear = { previous: "X" };
  for (const election of [missedBear, { ...missedBear, handover: true }, { previous: "O" }]) {
    const { headline, previous } = (await summary({ election }))!;
    assert.deepEqual([headline, previous], ["Owl was elected in term 5.", undefined]);
  }
  const { state, record } = after({});
  record.events[0]!.kind = "sent"; // Fox itself was the leader, and Bear its follower
  assert.equal((await new LastElection().follow(state, async () => record))!.headline, "Owl was elected in term 5.");
});

test("votes are listed only if they are a majority of the voters", async () => {
  for (const [voters, votes, tally] of [
    ["BFO", "OFB", "Votes: Owl, Fox, and Bear (3 of 3)."],
    ["FO", "OFB", "A majority voted for it."],
    ["BFOXY", "OF", "A majority voted for it."],
  ] as const)
    assert.ok((await summary({ voters, election: { votes: [...votes] } }))!.details.startsWith(tally), tally);
});

test("there is no summary once a leader of a later term is shown", async () => {
  const bear = { reachable: false, blocked: true, role: "leader" };
  assert.ok(await summary({ bear: { ...bear, term: 4 } }));
  assert.equal(await summary({ bear: { ...bear, term: 6 } }), undefined);
});

test("there is no summary once its leader has lost the leadership", async () => {
  const { state, record } = after({});
  assert.equal(await new LastElection().follow({ ...state, leader: "" }, async () => record), undefined);
});

test("the record of an earlier server of this page is not used for the same term", async () => {
  const last = new LastElection(),
    { state, record } = after({ closedAt: 30 });
  await last.follow({ ...state, id: "earlier" }, async () => ({ ...record, servers: [], events: [] }));
  assert.deepEqual((await last.follow(state, async () => record))!.record, record);
});

test("no TimeoutNow is sent over a connection that has closed", async () => {
  const { state, record } = after({ closedAt: 1 });
  record.events.splice(2, 0, { ...record.events[0]!, atMs: 1, type: "TimeoutNow" });
  const { events } = (await new LastElection().follow(state, async () => record))!.record;
  assert.deepEqual(
    events.map(({ type, kind }) => type || kind),
    ["AppendEntries", "TimeoutNow", "closed", "RequestVote"],
  );
});

test("a summary always has a record to replay", async () => {
  const { state, record } = after({}),
    stopped = () => Promise.reject(new Error("stopped"));
  for (const read of [async () => null, async () => ({ ...record, term: 6 }), stopped]) {
    assert.equal(await new LastElection().follow(state, read), undefined);
    assert.deepEqual((await refreshed((await summary({}))!, read)).record, record);
  }
});
