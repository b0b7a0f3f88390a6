import assert from "node:assert/strict";
import { test } from "node:test";
import { findInFiles } from "./search";

const files = [
  { name: "log.go", text: "İ := rf.log[0]\nrfxlog0" },
  { name: "kvraft/server.go", text: "\n// RF.LOG[0]" },
];

test("the search ignores case, and takes punctuation literally", () => {
  assert.deepEqual(
    findInFiles(files, "rf.log[0]").map(({ file, line, column }) => `${file}:${line}:${column}`),
    ["log.go:1:6", "kvraft/server.go:2:4"],
  );
  assert.deepEqual(findInFiles(files, "(\\"), []);
  assert.deepEqual(findInFiles(files, ""), []);
});
