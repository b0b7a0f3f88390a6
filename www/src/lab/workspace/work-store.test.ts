import assert from "node:assert/strict";
import { test } from "node:test";

import { newer } from "./work-store";

const files = (text: string) => [{ name: "raft.go", text: `${text}\n` }];
const archive = (text: string) => `-- raft.go --\n${text}\n`;

test("the text that was changed since the page last saved goes on", () => {
  const stored = (text: string, page: number) => ({ files: files(text), open: "", results: [], page });
  const known = { page: 1, text: archive("old") };
  assert.equal(newer(archive("new"), known, stored("old", 1)), "mine");
  assert.equal(newer(archive("new"), known, stored("old", 2)), "mine");
  assert.equal(newer(archive("old"), known, stored("other", 2)), "theirs");
  assert.equal(newer(archive("new"), known, stored("other", 2)), "both");
  assert.equal(newer(archive("same"), known, stored("same", 2)), "mine");
  // The page has saved this, but was left before it knew.
  assert.equal(newer(archive("new"), known, stored("between", 1)), "mine");
});
