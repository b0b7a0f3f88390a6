import assert from "node:assert/strict";
import { test } from "node:test";

import { fileNameFor, inFolderOfPackage } from "./file-names";

test("a typed name becomes a Go file in the current folder, or is refused", () => {
  const name = (typed: string) => fileNameFor(typed, "kv/", [{ name: "kv/server.go", text: "" }]);
  assert.deepEqual([" log ", "log.GO", "util\\log.go"].map(name), ["kv/log.go", "kv/log.go", "util/log.go"]);
  for (const typed of ["", "../a", "_a", "a b", "notes.txt", "a_test.go", "Server"]) assert.throws(() => name(typed));
});

test("a file that is opened alone goes to the folder of its package, unless that is in doubt", () => {
  const file = (name: string, ofPackage: string) => ({ name, text: `// A file.\npackage ${ofPackage}\n` });
  const present = [file("raft.go", "raft"), file("kv/server.go", "kv"), file("a/u.go", "u"), file("b/u.go", "u")];
  assert.deepEqual(
    ["raft", "kv", "u", "new"].map((ofPackage) => inFolderOfPackage(file("client.go", ofPackage), present).name),
    ["client.go", "kv/client.go", "client.go", "client.go"],
  );
});
