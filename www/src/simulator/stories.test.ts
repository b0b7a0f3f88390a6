import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { storyTitles } from "./stories";

test("every story has a title, and every title a story", () => {
  const files = readdirSync(`${existsSync("raft") ? "." : ".."}/raft/testdata`).filter((name) => name.endsWith(".txt"));
  assert.deepEqual([...storyTitles.keys()].map((name) => `${name}.txt`).sort(), files.sort());
});
