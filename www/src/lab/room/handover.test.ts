import assert from "node:assert/strict";
import { test } from "node:test";

import { type Packed, programFor, type Wanted } from "./handover";

const program = (number: number, room: string, more: Partial<Packed> = {}): Packed => ({
  number,
  room,
  own: false,
  bytes: new Uint8Array(),
  ...more,
});
const demo = program(30, "demo", { demo: true }),
  guest = program(20, "friend");

test("a tab that the editor has opened takes only a program that was sent since", () => {
  const wanted = { room: "new", after: 10, like: 0 };
  for (const room of ["", "another tab's"]) {
    const numberWith = (own: number) => programFor(wanted, [demo, guest, program(own, room, { own: true })])?.number;
    assert.deepEqual([numberWith(10), numberWith(11)], [undefined, 11]);
  }
});

test("a new room runs the editor's program, unless it is opened from a friend's room", () => {
  const stored = [demo, guest, program(10, "own", { own: true })],
    numberFor = (wanted: Partial<Wanted>, all = stored) => programFor({ room: "new", ...wanted }, all)?.number;
  assert.deepEqual(
    [0, 9, 10, 20, 30].map((like) => numberFor({ like })),
    [10, 10, 10, 20, 10],
  );
  assert.equal(numberFor({ like: 30 }, [demo]), 30);
  assert.deepEqual([numberFor({}), numberFor({ room: "demo" })], [undefined, 30]);
});
