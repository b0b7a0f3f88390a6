import assert from "node:assert/strict";
import { test } from "node:test";
import type { Story } from "../../pictures/story";
import { actsOf, around } from "./acts";

const story: Story = {
  servers: [
    { id: "0", name: "S0" },
    { id: "1", name: "S1" },
  ],
  end: 30,
  events: [
    {
      at: 10,
      kind: "sent",
      message: 2,
      from: 0,
      to: 1,
      type: "RequestVote",
      term: 1,
      index: 3,
      indexTerm: 1,
      text: "",
    },
    { at: 12, kind: "received", message: 2 },
    { at: 12, kind: "server", server: 1, term: 1, votedFor: 0 },
    {
      at: 12,
      kind: "sent",
      message: 3,
      from: 1,
      to: 0,
      type: "RequestVote",
      term: 1,
      reply: true,
      yes: true,
      text: "",
    },
    {
      at: 20,
      kind: "sent",
      message: 4,
      from: 0,
      to: 1,
      type: "AppendEntries",
      term: 1,
      index: 3,
      indexTerm: 1,
      text: "",
    },
    {
      at: 30,
      kind: "sent",
      message: 6,
      from: 0,
      to: 1,
      type: "AppendEntries",
      term: 1,
      index: 3,
      indexTerm: 1,
      entries: [1],
      text: "",
    },
  ],
};

test("everything that a server does at one moment is one act, and heartbeats are not acts", () => {
  const acts = actsOf(story);
  assert.deepEqual(
    acts.map(({ at, server }) => [at, server]),
    [
      [10, 0],
      [12, 1],
      [30, 0],
    ],
  );
  assert.match(acts[0]!.text, /asks S1 for its vote in term 1, with a log up to 3 \(term 1\)/);
  assert.match(acts[2]!.text, /sends an entry to S1, to follow 3 \(term 1\)/);
  assert.match(acts[1]!.text, /votes for S0.*says yes to S0/);
});

test("the nearest act belongs to the chosen server", () => {
  assert.equal(around(actsOf(story), 12, 0, 1).nearest?.at, 10);
  assert.equal(around(actsOf(story), 30, null, 0).acts.length, 1);
  assert.equal(around([], 5, null, 2).nearest, undefined);
});
