import assert from "node:assert/strict";
import { test } from "node:test";
import type { State } from "../client/api";
import { initial, resultsOf, resultText, withoutResult } from "./calculator";

test("only the results of running members are listed", () => {
  const members = ["Lynx", "Otter", "Heron", "Away"].map((name) => ({ name, reachable: name !== "Away" })),
    result = resultText({ ...initial, value: 4, seq: 3 });
  const keys = {
    "calculator/Gone": result,
    "calculator/Away": result,
    "calculator/Otter": result,
    "calculator/Heron": "typed by a visitor",
  };
  assert.deepEqual(resultsOf(keys, { members } as State), [{ name: "Otter", seq: "3", value: "4" }]);
});

test("a visitor's own value under a result's key is not deleted", () => {
  assert.equal(withoutResult(resultText(initial)), null);
  assert.equal(withoutResult("typed by a visitor"), undefined);
});
