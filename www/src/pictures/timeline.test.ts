import assert from "node:assert/strict";
import { test } from "node:test";
import { appliedInstead, momentOf, placeAt, type Timeline } from "./timeline";

const timeline: Timeline = {
  servers: [
    { id: "1", name: "S1" },
    { id: "2", name: "S2" },
  ],
  end: 50,
  events: [
    {
      at: 0,
      kind: "log",
      server: 0,
      from: 1,
      entries: [
        { term: 1, text: "x=1" },
        { term: 1, text: "x=2" },
      ],
    },
    { at: 10, kind: "sent", message: 7, from: 0, to: 1, type: "RequestVote", term: 2, text: "" },
    { at: 20, kind: "server", server: 0, role: "leader", term: 2 },
    { at: 20, kind: "received", message: 7 },
    { at: 30, kind: "log", server: 0, from: 2, entries: [{ term: 2, text: "x=3" }] },
    { at: 40, kind: "server", server: 0, firstIndex: 2 },
  ],
};

test("a moment reflects all events before it", () => {
  const before = momentOf(timeline, 2);
  assert.deepEqual([...before.flights.keys()], [7]);
  assert.equal(before.servers[0]!.role, "follower");
  const after = momentOf(timeline, 6);
  assert.equal(after.flights.size, 0);
  assert.equal(after.servers[0]!.role, "leader");
  assert.deepEqual(after.servers[0]!.log, [{ term: 2, text: "x=3" }]);
});

test("an applied command is reported only while the log has another one", () => {
  const { events } = timeline;
  const applied: Timeline = {
    ...timeline,
    events: [{ at: 0, kind: "server", server: 0, lastApplied: 2, appliedCommands: { 2: "x=2" } }, ...events],
  };
  assert.equal(appliedInstead(momentOf(applied, 2).servers[0]!, 2), undefined);
  assert.equal(appliedInstead(momentOf(applied, 6).servers[0]!, 2), "x=2");
  assert.equal(appliedInstead(momentOf(applied, 6).servers[0]!, 1), undefined);
});

test("momentOf returns the same with and without an earlier moment", () => {
  for (let place = 0; place <= timeline.events.length; place++) {
    assert.deepEqual(momentOf(timeline, 6, momentOf(timeline, place)), momentOf(timeline, 6));
    assert.deepEqual(momentOf(timeline, place, momentOf(timeline, 6)), momentOf(timeline, place));
  }
});

test("placeAt includes all events with the same time", () => {
  assert.deepEqual(
    [-1, 0, 19, 20, 99].map((at) => placeAt(timeline, at)),
    [0, 1, 2, 4, 6],
  );
});
