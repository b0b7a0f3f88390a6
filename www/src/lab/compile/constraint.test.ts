import assert from "node:assert/strict";
import { test } from "node:test";

import { isUsed } from "./constraint";

const uses = (text: string, name = "raft.go") => isUsed({ name, text });

test("a file is compiled unless a build constraint excludes it", () => {
  assert.ok(uses("package raft\n\n//go:build ignore\n"));
  assert.ok(uses("/*\npackage of mine\n*/\n\n// +build ignore\npackage raft\n")); // +build needs a blank line after it
  assert.ok(!uses("package raft\n", "raft_test.go"));
  assert.ok(!uses("module myraft\n", "go.mod"));
  for (const before of [
    "//go:build ignore",
    "// My first attempt.\n\n//go:build ignore",
    "// +build ignore",
    "//+build ignore,gc",
    "// +build gc\n// +build !js",
    "//go:build never\n// +build gc",
  ]) {
    assert.ok(!uses(`${before}\n\npackage raft\n`), before);
  }
});

test("a build constraint can have parentheses", () => {
  for (const [condition, want] of Object.entries({
    "js && wasm": true,
    "!js": false,
    "!!js": true,
    "ignore || gc": true,
    "(linux || js) && !(ignore || race)": true,
    "gc && (linux || !(js && go1.21))": false,
  }))
    assert.equal(uses(`//go:build ${condition}\n\npackage raft\n`), want, condition);
});
