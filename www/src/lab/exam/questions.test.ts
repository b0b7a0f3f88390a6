import assert from "node:assert/strict";
import { test } from "node:test";
import type { Question } from "../../membership/question-json";
import { choose, chooseForSeat, runNumbers, shuffled } from "./questions";

const timeline = { servers: [], events: [], end: 0 };
const question = (kind: string, text: string): Question => ({
  kind,
  story: timeline,
  text,
  choices: ["a", "b"],
  right: 1,
  why: "",
});

test("questions about the same run get the same number", () => {
  const about = (...times: number[]): Question => ({
    ...question("votes", ""),
    story: { ...timeline, events: times.map((at) => ({ at, kind: "received", message: 1 })) },
  });
  assert.deepEqual(runNumbers([about(1, 2, 3), about(7, 8, 9), about(1, 2, 3, 4), about(1, 2, 5, 6)]), [1, 2, 1, 3]);
});

test("a paper has one question of each kind", () => {
  const pool = [question("votes", "1"), question("logs", "2"), question("votes", "3")];
  assert.deepEqual(
    choose(pool, () => 0.9).map(({ text }) => text),
    ["3", "2"],
  );
});

test("students in a quiz get different questions, preferably with different wording", () => {
  const pool = [..."aabc"].flatMap((text) => [question("votes", text), question("logs", text)]);
  for (const at of [0, 1, 2, 3]) {
    const papers = [0, 1, 2, 3, 4].map((seat) => chooseForSeat(pool, seat, { at, ends: 0 }));
    assert.equal(new Set(papers.slice(0, 4).flat()).size, pool.length);
    assert.equal(new Set(papers.slice(0, 3).map(([first]) => first!.text)).size, 3);
    assert.notEqual(papers[4]![1], papers[0]![1]);
  }
});

test("the key follows the correct choice to any position", () => {
  const whole = { ...question("votes", "?"), choices: ["a", "b", "c"] };
  for (const [ranks, choices] of [
    [[0.1, 0.2, 0.3], "abc"],
    [[0.5, 0.1, 0.3], "bca"],
    [[0.2, 0.9, 0.1], "cab"],
  ] as [number[], string][]) {
    const got = shuffled(whole, () => ranks.shift()!);
    assert.deepEqual([got.choices.join(""), got.choices[got.right]], [choices, "b"]);
  }
});
