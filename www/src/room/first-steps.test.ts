import assert from "node:assert/strict";
import { test } from "node:test";
import type { Election } from "../client/api";
import { adviceAfter } from "./first-steps";

const cluster = (voters: number, alive = voters, election: Election | null = null) => ({
  quorum: { voters, alive, needed: 2 },
  election,
});

test("the tour leads from one tab to the loss of a leader", () => {
  assert.match(adviceAfter(cluster(1), "begun").text, /two more tabs/);
  assert.match(adviceAfter(cluster(2), "begun").text, /one more tab/);
  assert.match(adviceAfter(cluster(3), "begun").text, /send a command/);
  assert.match(adviceAfter(cluster(3), "sent").text, /close the leader's tab/);
  assert.equal(adviceAfter(cluster(3, 2), "sent").done, undefined, "a follower has left");
  for (const step of ["begun", "sent"] as const)
    assert.equal(adviceAfter(cluster(3, 2, {} as Election), step).done, true);
});

test("after the first failover, the tour suggests a partition", () => {
  Object.assign(globalThis, { matchMedia: () => ({ matches: false }) });
  assert.match(adviceAfter(cluster(3, 2, {} as Election), "failover").text, /Reopen the tab.*partition/);
  assert.match(adviceAfter(cluster(3), "failover").text, /click the leader, and choose “Cut off”/);
});
