import assert from "node:assert/strict";
import { test } from "node:test";

import type { Outcome } from "../../coursework/outcome";
import { displacedService, migrateStored } from "./migrate";

/** Returns a test's results as the first release stored them. */
function resultOf(id: string, passed: number, failing: number[], more: Partial<Outcome> = {}) {
  const shown = { test: id, verdict: failing.length > 0 ? "failed" : "passed", ...more } as Outcome;
  return { shown, runs: passed + failing.length, passed, failing, earlier: false };
}

const first = {
  files: [{ name: "raft.go", text: "package raft\n" }],
  open: "raft.go",
  results: [resultOf("First2A", 1, []), resultOf("Second2A", 2, [7])],
  page: 1,
};

test("work of the first release keeps its files, and shows its first failed test", () => {
  const { results: _, ...rest } = migrateStored(first);
  const added = { selected: "Second2A", linked: {}, firstSave: 0, saves: [] };
  assert.deepEqual(rest, { files: first.files, open: "raft.go", page: 1, ...added });
});

test("results without the seeds of passed runs keep their counts", () => {
  const { ended, trials } = migrateStored(first).results[1]!;
  const pass = { seed: 0, passed: true };
  assert.deepEqual([ended, trials], [[{ seed: 7, passed: false }, pass, pass], []]);
});

test("a pass with a finding that was stored as failed becomes a pass", () => {
  const [result] = migrateStored({ ...first, results: [resultOf("First2A", 0, [7], { course: "passed" })] }).results;
  assert.deepEqual(result!.shown, { test: "First2A", verdict: "passed", course: "passed", beyond: true });
});

test("work in the current form stays as it is", () => {
  const results = [{ ...resultOf("First2A", 1, [7]), ended: [{ seed: 3, passed: true }], trials: ["3"] }];
  const work = { ...first, results, selected: "", linked: {}, firstSave: 5, saves: [5, 6], editedAt: 9, service: "" };
  assert.deepEqual(migrateStored(work), work);
});

test("a service that an older page set aside is recovered, unless the student chose to replace it", () => {
  const version = (why: string, folder: string) => ({
    at: 0,
    why,
    archive: `-- raft.go --\n\n-- ${folder}/client.go --\n`,
  });
  const versions = [
    version("before part E was reset", "kvraft"),
    version("before a database with six gaps", "shardkv1"),
    version("before shards, with 5 gaps", "kvraft"),
  ];
  assert.equal(displacedService(versions, "kvraft"), versions[2]);
  assert.equal(displacedService(versions, "shardkv1"), versions[1]);
  assert.equal(displacedService(versions.slice(0, 2), "kvraft"), undefined);
});
