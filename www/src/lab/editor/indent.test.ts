import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";

import { indentAfter } from "./indent";

test("every line of the lab's Go code gets the indentation that gofmt gave it", () => {
  const lab = existsSync("raft/lab") ? "raft/lab" : "../raft/lab",
    wrong: string[] = [];
  for (const folder of ["textbook", "skeleton", "service/kvraft", "service/shardkv"])
    for (const name of readdirSync(`${lab}/${folder}`).filter((name) => /(?<!_test)\.go$/.test(name))) {
      const lines = readFileSync(`${lab}/${folder}/${name}`, "utf8").split("\n");
      lines.forEach((line, i) => {
        if (line !== "" && indentAfter(lines.slice(0, i).join("\n"), line) !== line.search(/[^\t]/))
          wrong.push(`${name}:${i + 1}: ${line}`);
      });
    }
  assert.deepEqual(wrong, []);
});

test("a new line in unfinished code is indented by what comes before it", () => {
  for (const [code, tabs] of [
    ["grant := false", 1],
    ["i++ // {", 1],
    ['s := "{"', 1],
    ["if a &&", 2],
    ["if a &&\n\t\tb {", 2],
    ["if ok{", 2],
    ["x := a ||\n\t\tb", 1],
    ["go func() {", 2],
    ["switch x {\n\tcase 1:", 2],
    ["args := Args {\n\t\tTerm: 1,", 2],
    ["s := `raw", null],
  ] as const)
    assert.equal(indentAfter(`func f() {\n\t${code}`, ""), tabs, code);
});
