import assert from "node:assert/strict";
import { test } from "node:test";

import { displacedService, whichChanged } from "./work-store";

const files = (text: string) => [{ name: "raft.go", text: `${text}\n` }];
const archive = (text: string) => `-- raft.go --\n${text}\n`;

test("whichChanged tells whose text has changed since the page last saved", () => {
  const stored = (text: string, page: number) => ({ files: files(text), open: "", results: [], page });
  const known = { page: 1, text: archive("old") };
  assert.equal(whichChanged(archive("new"), known, stored("old", 1)), "mine");
  assert.equal(whichChanged(archive("new"), known, stored("old", 2)), "mine");
  assert.equal(whichChanged(archive("old"), known, stored("other", 2)), "theirs");
  assert.equal(whichChanged(archive("new"), known, stored("other", 2)), "both");
  assert.equal(whichChanged(archive("same"), known, stored("same", 2)), "mine");
  // This page saved the text, but was unloaded before the save was confirmed.
  assert.equal(whichChanged(archive("new"), known, stored("between", 1)), "mine");
});

test("a service that an older page set aside is recovered, unless the student chose to replace it", () => {
  const version = (why: string, folder: string) => ({
    at: 0,
    why,
    archive: `${archive("")}-- ${folder}/client.go --\n`,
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
