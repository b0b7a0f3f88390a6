import assert from "node:assert/strict";
import { test } from "node:test";

import type { Seat } from "./state-json";
import { parseRequest, refusal, shortPairText, status, withRoleName } from "./labels";

const seat = (term: number, leader: boolean, more = {}) =>
  ({ up: true, ageMs: 0, digest: { raft: { term, leader, ...more } } }) as Seat;

test("a rejection names only a leader that can reach a majority, and never blames Start", () => {
  const seats = [seat(2, false), seat(2, false), seat(2, true)];
  assert.match(refusal({ seats, cuts: [] }, 2), /which was the leader at its last report$/);
  assert.equal(refusal({ seats, cuts: [] }, 0), "rejected: S0 is cut off from the leader, S2");
  const cuts: [number, number][] = [
    [0, 2],
    [1, 2],
  ];
  assert.equal(refusal({ seats, cuts }, 0), "rejected: the majority has no leader yet");
  assert.equal(refusal({ seats, cuts: [...cuts, [0, 1]] }, 0), "rejected: no server can reach a majority");
  assert.match(refusal({ seats: [seat(2, false), seat(1, true), seat(2, true)], cuts: [] }, 0), /the leader, S2/);
});

test("numeric roles are shown with their names", () => {
  const seats = [seat(1, true), seat(1, false), seat(1, false, { candidate: true })];
  assert.deepEqual(seats.map(status), ["leader", "follower", "candidate"]);
  const raft = seat(1, true, { variables: { role: "2", me: "2" } }).digest!.raft!;
  assert.deepEqual(withRoleName(raft), { role: "leader (2)", me: "2" });
});

test("the ring shows the end of a long value", () => {
  const last = (key: string, value: string) => shortPairText({ key, value });
  assert.deepEqual(
    [last("x", "12"), last("S0", "1 2 3 4 5 6"), last("my favourite", "green")],
    ["x = 12", "S0 = …3 4 5 6", "my favourite = …een"],
  );
});

test("a command named like a property of every object gets the usage message", () => {
  for (const name of Object.getOwnPropertyNames(Object.prototype))
    for (const sharded of [false, true]) assert.throws(() => parseRequest(`${name} x`, sharded), /usage: put/, name);
});
