import assert from "node:assert/strict";
import { test } from "node:test";

import type { Story, StoryEvent } from "../../pictures/story";
import { evidenceIn, headline } from "./evidence";

const vote = (at: number, message: number, from: number, yes: boolean): StoryEvent => ({
  at,
  kind: "sent",
  message,
  from,
  to: 1,
  type: "RequestVote",
  reply: true,
  yes,
  term: 1,
  text: "",
});

test("a leader without a majority is shown with its votes, at the time when it began to lead", () => {
  const events: StoryEvent[] = [
    { at: 5, kind: "server", server: 1, role: "candidate", term: 1 },
    vote(6, 1, 0, true),
    vote(6, 2, 2, false),
    vote(6, 3, 3, true),
    { at: 7, kind: "received", message: 1 },
    { at: 7, kind: "received", message: 2 },
    { at: 7, kind: "server", server: 1, role: "leader" },
    { at: 8, kind: "received", message: 3 },
    {
      at: 200,
      kind: "broken",
      server: 1,
      rule: "elected-without-majority",
      text: "server 1 leads in term 1 with 2 of 4 votes, its own included",
      proof: [6],
    },
  ];
  const story: Story = { servers: ["S0", "S1", "S2", "S3"].map((name) => ({ id: name, name })), events, end: 200 };
  const { story: told, proof, at, votes } = evidenceIn(story);
  assert.deepEqual([proof, at, votes], [[1, 6, 7], 7, { yes: 2, of: 4 }]);
  assert.deepEqual(
    [told.events[7], told.events.length],
    [{ ...events[8], at: 7, rule: "S1 leads in term 1 with 2 of 4 votes." }, events.length],
  );
});

test("a mistake takes the place of a note that says the same", () => {
  const events: StoryEvent[] = [
    { at: 3, kind: "note", server: null, text: "client 0 has asked server 4 alone; server 2 leads", by: "test" },
    {
      at: 9,
      kind: "broken",
      server: null,
      rule: "one-server",
      text: "client 0 has asked server 4 alone; server 2 leads",
      proof: [0],
    },
  ];
  const { story, proof } = evidenceIn({ servers: [], events, end: 9 });
  assert.deepEqual([story.events.map(({ kind }) => kind), proof], [["broken"], [0]]);
});

test("a story without a proof stays as it is", () => {
  const story: Story = { servers: [], events: [{ at: 3, kind: "note", server: null, text: "", by: "test" }], end: 3 };
  assert.deepEqual(evidenceIn(story), { story, proof: [], at: 3 });
});

test("a mistake is told in one short sentence, and then why it is one", () => {
  assert.deepEqual(
    headline("server 0 votes for server 2 in term 3, although it voted for server 1 in that term at 2.110 s"),
    ["S0 votes for S2 in term 3.", "It voted for S1 in that term at 2.110 s."],
  );
  assert.deepEqual(headline("server 0 has been in ticker (raft.go:47) for 5 s. Put time.Sleep into the loop"), [
    "S0 has been in ticker (raft.go:47) for 5 s.",
    "Put time.Sleep into the loop.",
  ]);
  assert.deepEqual(headline("server 1 leads in term 1 with 2 of 7 votes, its own included"), [
    "S1 leads in term 1 with 2 of 7 votes.",
    "",
  ]);
});
