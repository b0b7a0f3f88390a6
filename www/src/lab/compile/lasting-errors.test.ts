import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { Emitter } from "../../ui/emitter";
import { Files } from "../editor/files";
import type { Problem } from "../../coursework/source";
import { LastingErrors } from "./lasting-errors";

function setUp(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const files = new Files();
  const builds = { problems: [] as Problem[], changed: new Emitter() };
  const errors = new LastingErrors(files, builds);
  /** Writes the file, reports an error or none, and returns the message of the error that lasts after some seconds. */
  const edit = (text: string, line: number, message: string, seconds: number) => {
    files.write("raft.go", text);
    builds.problems = message ? [{ file: "raft.go", line, column: 1, message, plain: "" }] : [];
    builds.changed.emit();
    t.mock.timers.tick(seconds * 1000);
    return errors.first?.message;
  };
  return { errors, edit };
}

test("an error lasts after half a minute, although other lines are edited and hide it meanwhile", (t) => {
  const { edit } = setUp(t);
  assert.equal(edit("{\nnull\n}\n", 2, "undefined: null", 10), undefined);
  assert.equal(edit("// new\n{\nnull\n}\nf(\n", 5, "syntax error", 10), undefined);
  assert.equal(edit("// new\n{\nnull\n}\nf()\n", 3, "undefined: null", 9), undefined);
  assert.equal(edit("// newer\n{\nnull\n}\nf()\n", 3, "undefined: null", 1), "undefined: null");
  assert.equal(edit("{\nnull // why?\n}\n", 2, "undefined: null", 0), "undefined: null");
  assert.equal(edit("{\nnil\n}\n", 0, "", 0), undefined);
  assert.equal(edit("{\nnull\n}\n", 2, "undefined: null", 29), undefined);
});

test("a line that is being typed has no lasting error, wherever Go reports it, until it is abandoned", (t) => {
  for (const line of [2, 4]) {
    t.mock.timers.reset();
    const { edit } = setUp(t);
    for (const typed of ["if", "if a", "if a ==", "if a", "if a !=", "if"])
      assert.equal(edit(`{\n${typed}\n\n}\n`, line, "syntax error", 20), undefined);
    assert.equal(edit("{\nif\n\n}\n", line, "syntax error", 10), "syntax error");
  }
});

test("a confirmed error lasts at once, even without a position, but its successor does not", (t) => {
  const { errors, edit } = setUp(t);
  edit("x\n", 0, "no package", 0);
  errors.confirm();
  assert.equal(errors.first?.message, "no package");
  assert.equal(edit("package\n", 1, "syntax error", 29), undefined);
});
