import assert from "node:assert/strict";
import { test } from "node:test";

import { readProblems } from "./compiler";

test("a problem has its position, and includes the indented lines after it", () => {
  assert.deepEqual(
    readProblems("./raft.go:12:3: first\n\tmore\nclock/log.go:7: second\n", []).map(
      ({ file, line, column, message }) => [file, line, column, message],
    ),
    [
      ["raft.go", 12, 3, "first\n\tmore"],
      ["clock/log.go", 7, 1, "second"],
    ],
  );
});

test("a known compiler error gets an explanation", () => {
  const meanings = [{ pattern: "^declared and not used: (\\w+)", text: "Use $1." }];
  assert.equal(readProblems("raft.go:1:1: declared and not used: x", meanings)[0]!.plain, "Use x.");
  assert.match(
    readProblems("raft.go:1:1: could not import net/http (open : no such file)", meanings)[0]!.plain,
    /^Package net\/http is not available/,
  );
});

test("a problem outside the student's files has no position", () => {
  assert.deepEqual(
    readProblems("main.go:8:35: undefined: student.Make", []).map((p) => [p.file, p.line]),
    [["", 0]],
  );
});
