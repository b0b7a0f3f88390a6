import assert from "node:assert/strict";
import { test } from "node:test";
import type { Member, State } from "../client/api";
import { cutLinks, cutOff } from "./network";

const room = (groups: string[][], blocked = "") =>
  cutLinks(
    ["a", "b", "c"].map((id) => ({ id, self: id === "a", blocked: id === blocked }) as Member),
    { teaching: { groups } } as State,
  );

test("links between groups are cut, and a new server belongs to the largest group", () => {
  assert.deepEqual(room([]), []);
  assert.deepEqual(room([["b"], ["a", "c"]]), [
    [1, 0],
    [2, 1],
  ]);
  assert.deepEqual(room([["a"], ["b", "d"]]), [
    [1, 0],
    [2, 0],
  ]);
  assert.deepEqual(room([], "c"), [[2, 0]]);
});

test("servers can be cut off one after the other", () => {
  const state = (groups: string[][], ids = "abc") =>
    ({ teaching: { groups }, members: [...ids].map((id) => ({ id })) }) as State;
  assert.deepEqual(cutOff(state([]), "a"), [["a"]]);
  assert.deepEqual(cutOff(state([["a"], ["b", "c"]]), "b"), [["b"], ["a"], ["c"]]);
  assert.deepEqual(cutOff(state([["a"], ["b", "c"]], "abcd"), "b"), [["b"], ["a"], ["c", "d"]], "d has joined since");
});
