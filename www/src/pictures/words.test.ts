import assert from "node:assert/strict";
import { test } from "node:test";
import { newServer, type Entry, type Timeline } from "./timeline";
import { entryLabels, lastSentence, sentences, standing } from "./words";

const timeline: Timeline = {
  servers: [
    { id: "1", name: "S1" },
    { id: "2", name: "S2" },
  ],
  end: 40,
  events: [
    { at: 1, kind: "server", server: 0, role: "candidate", term: 2, votedFor: 0 },
    { at: 1, kind: "sent", message: 1, from: 0, to: 1, type: "RequestVote", term: 2, text: "" },
    { at: 11, kind: "received", message: 1 },
    {
      at: 11,
      kind: "sent",
      message: 2,
      from: 1,
      to: 0,
      type: "RequestVote",
      term: 2,
      reply: true,
      yes: true,
      text: "",
    },
    { at: 20, kind: "sent", message: 3, from: 0, to: 1, type: "AppendEntries", term: 2, text: "" },
    { at: 21, kind: "lost", message: 2, why: "S1 is down" },
  ],
};

test("events become sentences, but heartbeats do not", () => {
  assert.deepEqual(
    sentences(timeline, 0, 6, () => true),
    [
      "S1 asks for votes in term 2",
      "S1 asks S2 for its vote in term 2",
      "S1's request reaches S2",
      "S2 grants its vote to S1",
      "S2's answer to S1 is lost: S1 is down",
    ],
  );
});

test("a sentence names the sender of a message that was sent much earlier", () => {
  assert.deepEqual(
    sentences(timeline, 5, 6, () => true),
    ["S2's answer to S1 is lost: S1 is down"],
  );
});

test("lastSentence describes the last matching event before an index", () => {
  const matters = (event: Timeline["events"][number]) => event.kind === "server";
  assert.equal(lastSentence(timeline, 6, matters), "S1 asks for votes in term 2");
  assert.equal(lastSentence(timeline, 0, matters), "");
  assert.equal(
    lastSentence(timeline, 6, () => false),
    "",
  );
  const beat = { at: 9, kind: "sent", message: 99, from: 0, to: 1, type: "AppendEntries", term: 2, text: "" } as const;
  const after = { ...timeline, events: [...timeline.events.slice(0, 6), beat] };
  assert.equal(
    lastSentence(after, 7, (event) => event === beat || matters(event)),
    "S1 asks for votes in term 2",
  );
});

test("configuration entries are labeled old, joint and new once the membership changes", () => {
  const log: Entry[] = ["3", "3+5", "5", "5+3", "3"].map((text) => ({
    term: 2,
    text,
    kind: "configuration",
    joint: text.includes("+"),
  }));
  const labels = (length: number) => {
    const entries = log.slice(0, length);
    const label = entryLabels([{ ...newServer(), log: entries }, newServer()]);
    return entries.map((entry, i) => label(entry, i + 1)).join(" ");
  };
  assert.deepEqual([1, 2, 3, 5].map(labels), ["config", "old joint", "old joint new", "old joint old joint new"]);
});

test("a server is called a learner only once a leader has reached it", () => {
  const labelIn = (term: number) => standing({ ...newServer(), role: "nonmember", term }, 0, String)[0];
  assert.deepEqual([labelIn(0), labelIn(2)], ["new server", "non-member"]);
  assert.equal(standing({ ...newServer(), up: false, cut: true }, 0, String)[0], "stopped, cut off");
});
