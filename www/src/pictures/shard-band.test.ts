import assert from "node:assert/strict";
import test from "node:test";

import { servedAt, describeShards } from "./shard-band";

test("the shard map shows each shard's owner, shards in transit, and conflicts", () => {
  const changes = [
    { at: 0, shard: 0, groups: [1] },
    { at: 0, shard: 1, groups: [1] },
    { at: 0, shard: 2, groups: [1] },
    { at: 5, shard: 1, groups: [] },
    { at: 7, shard: 1, groups: [2] },
    { at: 9, shard: 1, groups: [1, 2] },
  ];
  assert.equal(describeShards(servedAt(changes, 4)), "group 1 serves 0, 1, 2");
  assert.equal(describeShards(servedAt(changes, 5)), "group 1 serves 0, 2; no group serves 1");
  assert.equal(describeShards(servedAt(changes, 8)), "group 1 serves 0, 2; group 2 serves 1");
  assert.equal(
    describeShards(servedAt(changes, 9)),
    "shard 1 is in groups 1 and 2; group 1 serves 0, 1, 2; group 2 serves 1",
  );
});
