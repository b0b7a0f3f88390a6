import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import type { State } from "./api";
import { roomStatus, stoppedStatus } from "./status";
import { failure } from "./store";

const working = { role: "follower", waiting: null, conflicts: [], voting: { quorum: "host" }, reason: "This server" };
const reasonOf = (change: object) => roomStatus({ ...working, ...change } as unknown as State).reason;
const [passing, lasting] = [true, false].map((helps) => ({ missing: ["a"], helps }));

test("every lasting problem has a sentence without the terms of Raft, and passing ones have none", () => {
  const declared = [...readFileSync("wasm/tab/view/problems.go", "utf8").matchAll(/\t\w+ Problem = "(.*)"/g)];
  assert.ok(declared.length > 20);
  for (const problem of ["", ...declared.map((match) => match[1]!)]) {
    for (const role of ["follower", "joining", "stopped"]) {
      assert.equal(reasonOf({ problem, role }), "");
      assert.equal(reasonOf({ problem, role, waiting: passing }) !== "", problem === "signaling");
      for (const reason of [
        reasonOf({ problem, role, waiting: lasting }),
        stoppedStatus(failure(problem, "a server")).reason,
      ]) {
        assert.match(reason, /^[A-Z].*\.$/);
        assert.doesNotMatch(reason, /server|cluster|leader|voter|quorum|commit|\(\)/);
      }
    }
  }
});

test("a room that was continued without its host says so, and does not claim to wait for that host", () => {
  for (const waiting of [null, passing, lasting]) {
    const reason = reasonOf({ withoutHost: true, waiting });
    assert.match(reason, /^This.* without its host/);
    assert.doesNotMatch(reason, /until its host/);
  }
  assert.match(reasonOf({ withoutHost: true, waiting: lasting, conflicts: [{}] }), /two versions/);
});
