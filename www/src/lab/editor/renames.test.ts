import assert from "node:assert/strict";
import { test } from "node:test";
import { findRenames } from "./renames";

const file = (name: string, ...variables: string[]) => ({
  name,
  text: "package raft\n\n" + variables.map((variable) => "var " + variable + " int\n").join(""),
});

test("a renamed file is found after an edit, and an unrelated or copied one is not", () => {
  const earlier = [file("gone.go", "x"), file("vote.go", "a", "b", "c"), file("log.go", "d", "e")];
  const current = [file("new.go", "y"), file("election.go", "a", "b", "z"), earlier[2]!, file("copy.go", "d", "e")];
  assert.deepEqual([...findRenames(earlier, current)], [["election.go", "vote.go"]]);
});
