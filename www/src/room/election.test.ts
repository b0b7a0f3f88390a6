import assert from "node:assert/strict";
import { test } from "node:test";
import type { State } from "../client/api";
import { ElectionNarrator } from "./election";

/** Returns the state of the server Fox after Owl has replaced Bear as leader. */
function state(handover: boolean, bear: object | null): State {
  const members = ["Owl", "Fox"].map((name) => ({ id: name[0], name, reachable: true }));
  return {
    id: "F",
    name: "Fox",
    leader: "O",
    members: bear ? [...members, { id: "B", name: "Bear", ...bear }] : members,
    configuration: { voters: bear ? ["B", "F", "O"] : ["F", "O"], outgoing: [] as string[] },
    election: { term: 5, leader: "O", previous: "B", handover, votes: ["O", "F"], durationMs: 48 },
  } as State;
}

test("the summary names the cause of an election", () => {
  for (const [handover, bear, cause] of [
    [true, { reachable: false }, "handed over leadership and left"],
    [true, { reachable: true }, "handed over leadership"],
    [false, { reachable: false }, "left"],
    [false, { reachable: false, blocked: true }, "was cut off"],
    [false, { reachable: true }, "lost its leadership"],
  ] as const) {
    const { headline, details } = new ElectionNarrator().follow(state(handover, bear), 0)!;
    assert.equal(headline, `The leader, Bear, ${cause}. Owl was elected in term 5.`);
    assert.ok(details.startsWith(`Votes: Owl and Fox (2 of 3). ${handover ? "The handover" : "Failover"} took 48 ms`));
  }
});

test("the summary stays the same when the old leader returns, is removed, or leaves much later", () => {
  for (const [first, later] of [
    [{ reachable: false }, { reachable: true }],
    [{ reachable: false }, null],
    [{ reachable: true }, { reachable: false }],
  ] as const) {
    const narrator = new ElectionNarrator();
    assert.deepEqual(narrator.follow(state(true, first), 0), narrator.follow(state(true, later), 60_000));
  }
});

test("the number of votes never contradicts the number of voters", () => {
  for (const [voters, outgoing, votes, share] of [
    ["BFO", "FO", "OFB", "3 of 3"],
    ["FO", "BFO", "OFB", "3 of 3"],
    ["FO", "", "OFB", "a majority"],
    ["ABCFO", "", "OF", "a majority"],
  ] as const) {
    const now = state(false, {});
    Object.assign(now.configuration, { voters: [...voters], outgoing: [...outgoing] });
    now.election!.votes = [...votes];
    assert.ok(new ElectionNarrator().follow(now, 0)!.details.includes(`(${share})`), `${votes} of ${voters}`);
  }
});

test("there is no summary once a leader of a later term is shown", () => {
  const bear = { reachable: false, blocked: true, role: "leader" };
  assert.ok(new ElectionNarrator().follow(state(false, { ...bear, term: 4 }), 0));
  assert.equal(new ElectionNarrator().follow(state(false, { ...bear, term: 6 }), 0), undefined);
});

test("there is no summary once its leader has lost the leadership", () => {
  assert.equal(new ElectionNarrator().follow({ ...state(false, null), leader: "" }, 0), undefined);
});
