import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { gapOfLesson, lessonOfGap, lessons } from "./progress";

test("the way has every lesson, and the gaps name lessons that exist", () => {
  const digits = readdirSync("raft/stage/lessons").map((name) => name.split("_")[0]!); // as text, 105 stands between 10 and 11
  assert.deepEqual(lessons, digits.sort().map(Number));
  for (const lesson of lessonOfGap) assert.ok(lessons.includes(lesson), `lesson ${lesson}`);
});

test("a lesson leads back to the gap from which people came", () => {
  lessonOfGap.forEach((lesson, i) => assert.equal(gapOfLesson(lesson, i + 1), i + 1));
  assert.deepEqual([gapOfLesson(8), gapOfLesson(8, 3), gapOfLesson(107), gapOfLesson(5)], [5, 5, 12, 0]);
});
