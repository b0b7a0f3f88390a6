import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { gapOfLesson, lessonIds, lessonOfGap } from "./progress";

test("each lesson is listed in order, with the title and the id of its file", () => {
  const idOf = (name: string) => name.split("_")[0]!;
  // The ids are sorted as text, so lesson 105 comes between 10 and 11.
  const names = readdirSync("raft/stage/lessons").sort((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
  const titleOf = (name: string) => /^title: (.*)/.exec(readFileSync(`raft/stage/lessons/${name}`, "utf8"))![1];
  assert.deepEqual(
    Object.entries(lessonIds),
    names.map((name) => [titleOf(name), Number(idOf(name))]),
  );
});

test("a lesson links back to the gap that the student came from", () => {
  lessonOfGap.forEach((lesson, i) => assert.equal(gapOfLesson(lesson, i + 1), i + 1));
  const gapOf = (title: keyof typeof lessonIds, from = 0) => gapOfLesson(lessonIds[title], from);
  assert.deepEqual([gapOf("Repairing logs"), gapOf("Repairing logs", 3), gapOf("Repairing logs", 15)], [5, 5, 5]);
  assert.deepEqual([gapOf("Exactly once"), gapOf("Snapshots"), gapOf("No quorum")], [12, 15, 0]);
});
