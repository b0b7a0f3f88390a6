import assert from "node:assert/strict";
import { test } from "node:test";

import { explainNames } from "./suggest-receiver";

const files = [
  {
    name: "raft.go",
    text:
      "package raft\n\ntype Raft struct {\n\tme int\n\tcurrentTerm, votedFor int\n}\n\n" +
      "type LogEntry struct {\n\tTerm int\n}\n",
  },
  {
    name: "log.go",
    text:
      "package raft\n\nfunc (rf *Raft) lastIndex() int { return 0 }\n\n" +
      "func (rf *Raft) vote() {\n\tvotedFor = lastIndex()\n}\n\nfunc other() {\n\tvotedFor = 1\n}\n",
  },
];
const plain = (line: number, name: string) =>
  explainNames([{ file: "log.go", line, column: 1, message: `undefined: ${name}`, plain: "" }], files)[0]!.plain;

test("a name without its receiver is explained by the receiver's fields and methods", () => {
  assert.deepEqual(
    [plain(6, "votedFor"), plain(6, "lastIndex"), plain(6, "me")],
    ["Did you mean rf.votedFor?", "Did you mean rf.lastIndex?", "Did you mean rf.me?"],
  );
  assert.deepEqual([plain(6, "Term"), plain(10, "votedFor")], ["", ""]);
});
