import assert from "node:assert/strict";
import { test } from "node:test";

import example from "../../../raft/lab/tool/submission/testdata/saved.json";
import { inflate } from "../ui/bytes";
import { pack, withGapsNote, writeArchive } from "./archive";

test("a saved Raft keeps lines that look like txtar file markers", () => {
  assert.equal(writeArchive(example.files), example.saved);
});

test("a Raft without such lines is saved as a plain txtar archive", () => {
  const files = [
    { name: "raft.go", text: "package raft\n\n// -- not a file --\n\\-- x --\n" },
    { name: "empty.go", text: "" },
  ];
  assert.equal(writeArchive(files), "-- raft.go --\npackage raft\n\n// -- not a file --\n\\-- x --\n-- empty.go --\n");
});

test("a link contains the saved text in compressed form", async () => {
  const packed = await pack(example.files);
  assert.match(packed, /^[\w-]+$/);
  const bytes = Uint8Array.from(Buffer.from(packed, "base64url"));
  assert.equal(new TextDecoder().decode(await inflate(bytes, 1 << 20)), example.saved);
  await assert.rejects(inflate(bytes, 10), /too much/);
  await assert.rejects(inflate(bytes.slice(0, -9), 1 << 20));
});

test("a saved file lists the gaps that have lost their comments, and otherwise has no note", () => {
  const archive = writeArchive([{ name: "raft.go", text: "package raft // 7\n" }]);
  assert.equal(withGapsNote(archive, [1, 2, 16]), `These files began from the lab's gaps 1,2,16\n${archive}`);
  assert.equal(withGapsNote(archive, []), archive);
});
