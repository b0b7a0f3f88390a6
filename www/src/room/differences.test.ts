import assert from "node:assert/strict";
import { test } from "node:test";
import { differences } from "./differences";

test("only the keys that differ are listed", () => {
  const all = [
    { same: "1", color: "green" },
    { same: "1", color: "blue", toString: "x" },
  ] as Record<string, string>[];
  assert.deepEqual(differences(all[0]!, all), ["color = green", "no toString"]);
});

test("long values can be told apart, wherever they differ", () => {
  const text = (length: number) => "😀".repeat(length);
  for (const before of [0, 25, 29, 30, 39, 40, 41, 500]) {
    for (const after of [0, 5, 500]) {
      const all = ["", "a", "b"].map((middle) => ({ note: text(before) + middle + text(after) }));
      const lines = all.map((version) => differences(version, all)[0]!);
      assert.equal(new Set(lines).size, 3, lines.join("\n"));
      for (const line of lines) assert.ok(Array.from(line).length < 50 && !/\p{Surrogate}/u.test(line), line);
    }
  }
});

test("long keys can be told apart", () => {
  const version = { [`${"k".repeat(60)}1`]: "x", [`${"k".repeat(60)}2`]: "x" };
  assert.equal(new Set(differences(version, [version, {}])).size, 2);
});
