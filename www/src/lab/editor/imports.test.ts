import assert from "node:assert/strict";
import { test } from "node:test";

import { joinImports, packagesByName, withImport } from "./imports";
import type { Problem } from "../../coursework/source";

const packages = packagesByName([
  "crypto/rand",
  "math/rand",
  "math/rand/v2",
  "internal/fmt",
  "fmt",
  "sort",
  "bytes",
  "tabraft/raft/lab/labgob",
  "tabraft/raft/lab/suite",
]);

test("a package's import path is found by its name", () => {
  assert.deepEqual(
    ["rand", "fmt", "labgob", "suite", "v2"].map((name) => packages.get(name)),
    ["math/rand", "fmt", "tabraft/raft/lab/labgob", undefined, undefined],
  );
});

test("a missing import is explained once in each file", () => {
  const at = (file: string, line: number, message: string): Problem => ({ file, line, column: 2, message, plain: "" });
  const files = [
    { name: "a.go", text: "package raft\nfunc f() {\n\tfmt.Println()\n\tfmt.Println(sort)\n}\n" },
    { name: "b.go", text: "package raft\nvar x = fmt.Sprint()\n" },
  ];
  const joined = joinImports(
    [
      at("a.go", 3, "undefined: fmt"),
      at("a.go", 4, "undefined: fmt"),
      at("a.go", 4, "undefined: sort"),
      at("b.go", 2, "undefined: fmt"),
    ],
    files,
    packages,
  );
  assert.deepEqual(
    joined.map((problem) => [problem.file, problem.line, problem.lacks ?? problem.message]),
    [
      ["a.go", 3, "fmt"],
      ["a.go", 4, "undefined: sort"],
      ["b.go", 2, "fmt"],
    ],
  );
  assert.match(joined[0]!.plain, /Add: import "fmt"$/);
});

test("an import is inserted in gofmt's order", () => {
  const group = 'package raft\n\nimport (\n\t"bytes"\n\t"sync"\n\n\t"tabraft/raft/lab/labrpc"\n)\n\nfunc f() {}\n';
  assert.equal(withImport(group, "fmt"), group.replace('\t"sync"\n', '\t"fmt"\n\t"sync"\n'));
  assert.equal(withImport(group, "time"), group.replace('\t"sync"\n', '\t"sync"\n\t"time"\n'));
  assert.equal(
    withImport(group, "tabraft/raft/lab/labgob"),
    group.replace('\t"tabraft', '\t"tabraft/raft/lab/labgob"\n\t"tabraft'),
  );
  assert.equal(
    withImport('package raft\n\nimport "sync"\n\nvar x int\n', "time"),
    'package raft\n\nimport "sync"\nimport "time"\n\nvar x int\n',
  );
  assert.equal(
    withImport("// A comment.\npackage raft\n\nvar x int\n", "fmt"),
    '// A comment.\npackage raft\n\nimport "fmt"\n\nvar x int\n',
  );
  assert.equal(withImport("package raft", "fmt"), 'package raft\n\nimport "fmt"\n');
  assert.equal(withImport("package raft\n\nimport (\n)\n", "fmt"), 'package raft\n\nimport (\n\t"fmt"\n)\n');
});

test("an import is not added twice", () => {
  for (const text of ["package raft\n", 'package raft\n\nimport (\n\t"sync"\n)\n'])
    assert.equal(withImport(withImport(text, "fmt"), "fmt"), withImport(text, "fmt"));
});
