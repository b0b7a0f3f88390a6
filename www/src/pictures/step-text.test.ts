import assert from "node:assert/strict";
import { test } from "node:test";
import { stepsOf } from "./step-grouping";
import type { TimelineEvent } from "./timeline";

test("a request at which a question pauses the run is not called stale", () => {
  for (const type of ["AppendEntries", "RequestVote"]) {
    const events: TimelineEvent[] = [
      { at: 1, kind: "server", server: 1, term: 2 },
      { at: 2, kind: "sent", message: 2, from: 0, to: 1, type, term: 1, text: "" },
      { at: 3, kind: "received", message: 2 },
      { at: 3, kind: "sent", message: 3, from: 1, to: 0, type, term: 2, reply: true, yes: false, text: "" },
    ];
    const servers = ["S0", "S1"].map((name) => ({ id: name, name })),
      lastRow = (count: number) => stepsOf({ servers, events: events.slice(0, count), end: 3 }).at(-1)!.text;
    assert.doesNotMatch(lastRow(3), /stale/);
    assert.match(lastRow(4), /stale term 1/);
  }
});
