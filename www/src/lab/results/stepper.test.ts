import assert from "node:assert/strict";
import { test } from "node:test";
import { columnsAround } from "../../pictures/log-runs";
import { Stepper } from "./stepper";

/** Returns a stepper in a run in which line 11 of vote calls last, and line 12 uses the result. */
function stepper(): Stepper {
  const site = (line: number, func: string) => ({ file: "raft.go", line, end: line, func, count: 7 });
  const line = (id: number, site: number) => ({ id, site, at: 0, server: "S0", step: 4 });
  const s = new Stepper();
  s.load({
    end: 0,
    sites: [site(10, "vote"), site(11, "vote"), site(30, "last"), site(12, "vote")],
    lines: [line(1, 0), line(2, 1), { ...line(3, 2), caller: 2 }, line(4, 3)],
    operands: [{ text: "term", line: 12 }],
    variables: [],
    writes: [],
  });
  s.go(2);
  return s;
}

test("stepping passes over a call unless it is asked to enter", () => {
  const s = stepper();
  const moves = [() => s.next(), () => s.previous(), () => s.next(true), () => s.next(), () => s.next()];
  assert.deepEqual(
    moves.map((move) => (move(), s.position?.code.line)),
    [12, 11, 30, 12, 12],
  );
  assert.match(s.note, /no further line/);
});

test("a last line that makes a call points to Into", () => {
  const s = stepper();
  s.load({ ...s.recording!, lines: s.recording!.lines!.slice(0, 3) });
  s.go(2);
  s.next();
  assert.match(s.note, /Press Into/);
});

test("a value leads to its origin and back, and a missing origin is reported", () => {
  const s = stepper();
  s.why({ operand: 0, text: "3", from: 3 });
  assert.deepEqual([s.position?.code.line, s.position?.asked?.name], [30, "term"]);
  s.back();
  s.why({ operand: 0, text: "3", from: 99 });
  assert.deepEqual([s.position?.code.line, s.canGoBack], [11, false]);
  assert.match(s.note, /not in the recording/);
});

test("logs share their columns, which are merged far from an index", () => {
  const runs = [1, 2, 3, 4, 5, 6, 7, 8].map((term): [number, number] => [term, 10]);
  const logs = [
    { runs, first: 1 },
    { runs: runs.slice(0, 1), first: 36 },
  ];
  const around = (index?: number) =>
    columnsAround(logs, index)
      .map(({ from, to }) => `${from}-${to}`)
      .join(" ");
  assert.equal(around(25), "1-10 11-20 21-30 31-35 36-40 41-80");
  assert.equal(around(), "1-40 41-45 46-50 51-60 61-70 71-80");
});
