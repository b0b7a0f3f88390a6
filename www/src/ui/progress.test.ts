import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { gapOfLesson, lessonOfGap, lessons } from "./progress";

test("the list of lessons is complete, and the gaps refer to existing lessons", () => {
  // The file names are sorted as text, so lesson 105 comes between 10 and 11.
  const digits = readdirSync("raft/stage/lessons").map((name) => name.split("_")[0]!);
  assert.deepEqual(lessons, digits.sort().map(Number));
  for (const lesson of lessonOfGap) assert.ok(lessons.includes(lesson), `lesson ${lesson}`);
});

test("a lesson links back to the gap that the student came from", () => {
  lessonOfGap.forEach((lesson, i) => assert.equal(gapOfLesson(lesson, i + 1), i + 1));
  assert.deepEqual([gapOfLesson(8), gapOfLesson(8, 3), gapOfLesson(107), gapOfLesson(5)], [5, 5, 12, 0]);
});
