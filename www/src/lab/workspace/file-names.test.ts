import assert from "node:assert/strict";
import { test } from "node:test";

import { fileNameFor } from "./file-names";

test("a typed name becomes a Go file in the current folder, or is refused", () => {
  const name = (typed: string) => fileNameFor(typed, "kv/", [{ name: "kv/server.go", text: "" }]);
  assert.deepEqual([" log ", "log.GO", "util\\log.go"].map(name), ["kv/log.go", "kv/log.go", "util/log.go"]);
  for (const typed of ["", "../a", "_a", "a b", "notes.txt", "a_test.go", "Server"]) assert.throws(() => name(typed));
});
