import assert from "node:assert/strict";
import { test } from "node:test";
import type { Story } from "../../pictures/story";
import { difference, readVariant, told, writeVariant } from "./what-if";

const vote = (at: number, message: number) =>
  ({ at, kind: "sent", message, from: 1, to: 0, type: "RequestVote", term: 2, text: "" }) as const;
const story = (...events: Story["events"]): Story => ({
  servers: [
    { id: "0", name: "S0" },
    { id: "1", name: "S1" },
  ],
  events,
  end: 9,
});

test("two runs differ from the first event on that only one has", () => {
  const late = vote(5, 8),
    before = story(vote(1, 2), vote(2, 4), vote(3, 6));
  assert.equal(difference(before, story(vote(1, 2), vote(2, 4), late)), late);
  assert.equal(difference(before, before), undefined);
  // One of them begins later.
  assert.equal(difference(before, story(vote(2, 9), vote(3, 6), late)), late);
});

test("what happens to messages is told in words", () => {
  const asked = story(vote(1, 24));
  assert.equal(told([{ call: 12, late: 4e8 }], asked), "S1's request for a vote in term 2 reaches S0 0.4 s late.");
  assert.equal(told([{ call: 12, lost: true }], asked), "S1's request for a vote in term 2 never reaches S0.");
});

test("a link has the run and its changes", () => {
  const changes = [
    { call: 12, reply: false, late: 4e8 },
    { call: 3, reply: true, lost: true },
  ];
  const variant = { test: "SceneCut2C", seed: 7, changes };
  assert.equal(writeVariant(variant), "SceneCut2C.7.12q400.3rnever");
  assert.deepEqual(readVariant(writeVariant(variant)), variant);
  for (const bad of ["", "Scene", "Scene.0", "Scene.1.2", "Scene.1.2q", "<b>.1"]) {
    assert.equal(readVariant(bad), undefined, bad);
  }
});
