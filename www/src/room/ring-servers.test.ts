import assert from "node:assert/strict";
import { test } from "node:test";
import type { Member, Role, State } from "../client/api";
import { serverLabels } from "./ring-servers";

test("the short label of a hosted server is its role, unless it is a follower", () => {
  const labelsOf = (role: Role) => {
    const hosted = { id: "B", name: "Bear", role, host: "A", voter: true, reachable: true, removalMs: null };
    const member = { ...hosted, lastIndex: 0, commitIndex: 0 } as Member;
    return serverLabels(member, { id: "A", role: "follower", members: [member] } as State, "").standing;
  };
  assert.deepEqual(labelsOf("leader"), ["leader, in this tab", "leader"]);
  assert.deepEqual(labelsOf("follower"), ["follower, in this tab", "in this tab"]);
});
