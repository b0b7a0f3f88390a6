import assert from "node:assert/strict";
import { test } from "node:test";
import type { Member, State } from "../client/api";
import { mayTimeOut, timeOutText } from "./time-out";

function member(id: string, more: Partial<Member> = {}) {
  const log = { term: 2, lastIndex: 9, commitIndex: 9 };
  return { id, name: id, voter: true, role: "follower", reachable: true, ...log, ...more } as Member;
}

function state(members: Member[], stickiness = true, groups: string[][] = []) {
  return { role: "follower", members, quorum: { needed: 2 }, teaching: { stickiness, groups, preVote: true } } as State;
}

test("only a running voter that does not lead can be timed out", () => {
  const others: Partial<Member>[] = [{}, { role: "leader" }, { voter: false }, { reachable: false }];
  assert.deepEqual(
    others.map((more) => mayTimeOut(member("B", more), state([]))),
    [true, false, false, false],
  );
});

test("a timeout that changes nothing is explained", () => {
  const healthy = [member("A", { role: "leader" }), member("B"), member("C")];
  assert.match(timeOutText("B", state(healthy, true, [["B"], ["A", "C"]])), /cannot reach a majority/);
  assert.equal(timeOutText("B", state(healthy, true, [["A"], ["B", "C"]])), "", "its side has no leader");
  const alone = [member("A", { reachable: false }), member("B"), member("C", { reachable: false })];
  assert.match(timeOutText("B", state(alone)), /cannot reach a majority/);
  assert.match(timeOutText("B", state(healthy)), /stickiness/);
  assert.doesNotMatch(timeOutText("B", state(healthy)), /refuse/, "the leader may have just gone, unknown to this tab");
  assert.equal(timeOutText("B", state(healthy, false)), "");
  const withoutPreVote = { ...state(healthy).teaching, preVote: false };
  assert.match(timeOutText("B", { ...state(healthy), teaching: withoutPreVote }), /makes the leader step down/);
  const deposed = [member("A", { role: "leader", term: 3, lastIndex: 10, commitIndex: 10 }), member("B")];
  assert.match(timeOutText("B", state(deposed, false)), /lacks committed entries/);
});
