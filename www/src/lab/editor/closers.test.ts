import assert from "node:assert/strict";
import { test } from "node:test";
import { distanceToCloser } from "./closers";

test("a typed bracket is skipped only if it ends a block that is already closed", () => {
  const cases: [text: string, closer: string, distance: number | undefined][] = [
    ["if x {\n\ty()\n\t‸\n}", "}", 1],
    ["{\n\tif x {\n\t\t‸\n\t}\n}", "}", 2],
    ["f(func() {\n}‸)", ")", 0],
    ['{\n\tg("{") // {\n\t‸\n}', "}", 1],
    ["{\n\tif x {\n\t\t‸\n}", "}", undefined], // the inner block is open
    ["{\n\t‸\n\ty()\n}", "}", undefined],
    ["{\n\t‸\n}", ")", undefined],
    ["f(a‸)", ")", undefined], // the student may type the opening bracket next
  ];
  for (const [text, closer, distance] of cases)
    assert.equal(distanceToCloser(text.replace("‸", ""), text.indexOf("‸"), closer), distance, text);
});
