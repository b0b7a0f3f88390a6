import assert from "node:assert/strict";
import { test } from "node:test";
import type { TimelineEvent } from "../pictures/timeline";
import { Highlights } from "./highlights";

/** Returns a heartbeat, its arrival, and the change that it causes. */
function heartbeat(message: number, change: object): TimelineEvent[] {
  const at = 50 * message;
  return [
    { at, kind: "sent", message, from: 0, to: 1, type: "AppendEntries", term: 2, text: "" },
    { at: at + 10, kind: "received", message },
    { at: at + 10, kind: "server", server: 1, timer: null, ...change },
  ];
}

test("heartbeats that change nothing leave the trace unchanged", () => {
  const highlights = new Highlights();
  assert.equal(highlights.add(Array.from({ length: 100 }, (_, i) => heartbeat(i, {})).flat()), false);
  assert.deepEqual(highlights.places(), []);
});

test("a heartbeat that changes a server is selected with its send event, however events are batched", () => {
  const events = [...heartbeat(1, {}), ...heartbeat(2, { commitIndex: 3 }), ...heartbeat(3, {})];
  for (let split = 0; split <= events.length; split++) {
    const highlights = new Highlights();
    highlights.add(events.slice(0, split));
    highlights.add(events);
    assert.deepEqual(highlights.places(), [3, 4, 5]);
  }
});

test("the evidence of a violation is selected", () => {
  const highlights = new Highlights();
  highlights.add([...heartbeat(1, {}), { at: 70, kind: "broken", server: 0, rule: "", text: "", proof: [0] }]);
  assert.deepEqual(highlights.places(), [0, 3]);
});
