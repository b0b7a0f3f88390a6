import assert from "node:assert/strict";
import { test } from "node:test";

import { markOf } from "../../src/membership/result";
import { merge } from "../../src/class/model/facts";
import { resultsOf } from "../../src/class/model/marks";
import { random, shuffle } from "./simulation/random";
import type { Facts } from "../../src/membership/state";

const noon = 1.8e12;

/**
 * Returns a paper such as "+-..!": a correct answer, a wrong one, two open questions, and handed in. A digit in front
 * identifies the paper, which a page of an earlier version does not do.
 */
function paper(written: string, at: number): Facts {
  const [, id, text] = /^(\d?)(.*)/.exec(written) as unknown as [string, string, string];
  const kinds = [..."abcde"].slice(0, text.replace("!", "").length);
  const right = Object.fromEntries(kinds.map((kind, i) => [kind, text[i] === "+"]));
  const open = kinds.filter((_, i) => text[i] === ".");
  const result = { test: "1", done: text.endsWith("!"), right, open, ...(id && { paper: Number(id) }) };
  return { ".exam 1": [at, JSON.stringify(result)] };
}

function marksOf(papers: readonly Facts[]): string {
  const result = resultsOf(papers.reduce(merge, {}))["1"]!;
  return [markOf(result), ...result.otherMarks].join(", ");
}

for (const [claim, history, marks] of [
  ["a blank paper replaces nothing", "+++. ....", "3 of 4"],
  ["a student may change an answer", "++.. +-..", "1 of 4"],
  ["a paper that is handed in does not shut out a better one", "1+---! 2++++!", "4 of 4, 1 of 4"],
  ["nor does it in an earlier version", "+---! ++++!", "4 of 4, 1 of 4"],
  ["a better paper counts without being handed in", "+...! +++. ++++", "4 of 4, 1 of 4"],
  ["handing in an emptier paper lowers no mark", "+++. +...!", "3 of 4, 1 of 4"],
  ["the fuller paper can then be finished", "1+++. 2+...! 1++++ 1+++-!", "3 of 4, 1 of 4"],
  ["a better paper that is handed in beats a fuller one", "+--- +++.!", "3 of 4, 1 of 4"],
  ["a fuller paper that is worse lowers no mark", "1++.. 2--.. 2---.", "2 of 4, 0 of 4"],
  ["each paper counts as it stands at the end", "1+++. 2++.. 1+--.", "2 of 4, 1 of 4"],
  ["handing in a worse paper lowers no mark", "1++.. 2---. 2---.!", "2 of 4, 0 of 4"],
  ["an emptier hand-in does not displace the best paper", "1++.. 2---- 3+...!", "2 of 4, 1 of 4, 0 of 4"],
  ["nor does a full one that follows it", "1+++. 2+...! 3----!", "3 of 4, 1 of 4, 0 of 4"],
  ["of papers of different lengths, the better share counts", "1++++! 2++++-!", "4 of 4, 4 of 5"],
] as const) {
  test(`${claim}, in any order of arrival`, () => {
    const papers = history.split(" ").map((text, i) => paper(text, noon + i));
    const chance = random(1);
    for (let n = 0; n < 50; n++) assert.equal(marksOf(shuffle(papers, chance)), marks);
  });
}

test("of two papers with the same mark, a submitted one counts", () => {
  const papers = [paper("1++..!", noon), paper("2++--", noon + 1)];
  assert.equal(resultsOf(papers.reduce(merge, {}))["1"]!.done, true);
});

test("in a stored record that puts the first hand-in first, the best paper counts", () => {
  const [first, best] = ["1+---!", "2+++-!"].map((text) => JSON.parse(paper(text, noon)[".exam 1"]![1]) as object);
  const record = { ...first, at: noon, reached: [noon, noon], others: [{ ...best, at: noon + 1, collected: true }] };
  const result = resultsOf({ ".exam 1": [noon + 1, JSON.stringify(record)] })["1"]!;
  assert.deepEqual([markOf(result), result.otherMarks], ["3 of 4", ["1 of 4"]]);
});

test("a malformed record changes no mark", () => {
  for (const text of ["", "null", "[]", '{"right":7}', '{"right":{},"done":true,"others":[null,7],"reached":["x"]}'])
    assert.equal(marksOf([paper("+++.", noon), { ".exam 1": [noon + 1, text] }]), "3 of 4");
});

test("merging is commutative, associative and idempotent for each kind of key", () => {
  const chance = random(1);
  const pick = <T>(...all: T[]): T => all[Math.floor(chance() * all.length)]!;
  const time = () => pick(1, noon, noon + 1, noon + 2, noon + 3);
  const draw = (): Facts => ({
    ...paper(pick("", "1", "2") + [1, 2, 3, 4].map(() => pick("+", "-", ".")).join("") + pick("", "!"), time()),
    exam: [time(), JSON.stringify({ at: pick(1, 2), ends: pick(3, 4), ended: pick(true, false, undefined) })],
    exams: [time(), pick("1", "2 3", "1 4")],
    "part E": [time(), pick("", "9", "23")],
    "lesson 1": [time(), pick("", "done")],
    ".named Ann": [time(), ""],
    name: [time(), pick("Ann", "Bob")],
  });
  for (let n = 0; n < 300; n++) {
    const copies = Array.from({ length: 8 }, draw);
    const whole = copies.reduce(merge, {});
    const mixed = shuffle(copies, chance);
    assert.deepEqual(merge(mixed.slice(0, 5).reduce(merge, {}), mixed.slice(3).reduce(merge, {})), whole);
    assert.equal(copies.reduce(merge, whole), whole);
  }
});
