import assert from "node:assert/strict";
import { test } from "node:test";
import { applyCorrection, withCorrection } from "./corrections";
import { Files } from "./files";
import type { Language } from "./language";

const text = 'package raft\n\nvar _ = "é😀" + rf.votedfor\n';
const problem = { file: "raft.go", line: 3, column: 23, plain: "" };

/** Returns the problem with its correction, and the offsets that the language service was asked about. */
async function correct(message: string, more = {}) {
  const files = new Files(),
    asked: number[] = [];
  files.replace([{ name: "raft.go", text }]);
  const ask = (_kind: string, _file: string, offset: number) => {
    asked.push(offset);
    return Promise.resolve({ replacement: "votedFor", result: "rf.votedFor" });
  };
  return {
    asked,
    found: await withCorrection({ ...problem, message, ...more }, { files, ask: ask as Language["ask"] }),
  };
}

test("each error about an unknown name gets a correction, also after non-ASCII text", async () => {
  for (const message of [
    "rf.votedfor undefined (type *Raft has no field or method votedfor, but does have field votedFor)",
    "undefined: rf.votedfor",
    "undefined: votedfor",
    "unknown field votedfor in struct literal of type Raft",
  ]) {
    const { asked, found } = await correct(message);
    assert.deepEqual(asked, [text.indexOf("votedfor")]);
    assert.equal(found.plain, "Did you mean rf.votedFor?");
    assert.equal(applyCorrection(text, found), text.replace("votedfor", "votedFor"));
    assert.equal(applyCorrection(`\n${text}`, found), `\n${text}`);
  }
});

test("other errors, missing imports and outdated errors get no correction", async () => {
  assert.deepEqual((await correct("declared and not used: votedfor")).asked, []);
  assert.deepEqual((await correct("undefined: votedfor", { lacks: "votedfor" })).asked, []);
  assert.deepEqual((await correct("undefined: other")).asked, []);
});
