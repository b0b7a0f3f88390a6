import assert from "node:assert/strict";
import test from "node:test";

import { importPackages, serviceIn } from "./packages";

test("the sharded service's imports follow the course's package layout", () => {
  const at = (path: string) => ({ path, sources: [] });
  const program =
    'import (\n\t"myraft/shardkv1"\n\tof "myraft/shardkv1/kvsrv1"\n\t"tabraft/raft/lab/harness/runner"\n)';
  assert.equal(
    importPackages(program, [at("myraft/shardkv1"), at("myraft/kvsrv1")]),
    program.replace("shardkv1/kvsrv1", "kvsrv1"),
  );
  const files = [
    { name: "kvraft1/rsm/rsm.go", text: "" },
    { name: "shardkv1/client.go", text: "" },
  ];
  assert.equal(serviceIn(files, ["kvraft", "kvraft1", "shardkv1"]), "shardkv1");
});
