// Bursts of actions, in a process whose heap is limited to 256 MB. TestBurstsFitIntoASmallHeap runs this. Keeping the
// state after each action would take at least 400 MB in every case.

import assert from "node:assert/strict";
import { test } from "node:test";
import { getHeapStatistics } from "node:v8";
import { counter, list, roomOf } from "./helpers.js";

// V8 spreads a frozen array eight times as fast as with() copies it.
const board = { initial: Array(20_000).fill(0), reduce: (cells, at) => Object.assign([...cells], { [at]: 1 }) };
const countMarked = (cells) => cells.indexOf(0);

assert.ok(getHeapStatistics().heap_size_limit < 350 << 20, "run this with --max-old-space-size=256");

/** Dispatches the numbers from 0 at once. Resolves to what `digest` returns for the state after each. */
const burst = (machine, count, digest) =>
  Promise.all(Array.from({ length: count }, (_, i) => machine.dispatch(i).then(digest)));
const oneTo = (last) => Array.from({ length: last }, (_, i) => i + 1);

/** Stores the actions 0 to 2999 in one entry, as earlier releases did. */
async function storeLongEntry(member) {
  const first = member.machine("m", board);
  await first.ready;
  first.close();
  const log = "\0machine/m\0log/",
    entry = `1 ${member.state().id} 0123456789abcdef1 {"device":"earlier"}\n${[...Array(3000).keys()]}`;
  await member.updateAll([], () => ({ [log]: "1", [log + "1".padStart(16, "0")]: entry }));
}

for (const [how, open] of Object.entries({
  "a machine": (member) => member.machine("m", board).dispatch(0),
  "an upgrade": (member) => member.machine("m", { ...board, version: 2 }).dispatch(0),
  "read()": (member) => member.read(member.state().cluster, "m", board),
})) {
  test(`${how} applies a stored entry of 3,000 actions`, async (t) => {
    t.mock.method(console, "warn", () => {});
    const [member] = (await roomOf(t, 1)).members;
    await storeLongEntry(member);
    assert.equal(countMarked(await open(member)), 3000);
  });
}

test("each action of a burst resolves to its own state, also in a second burst", async (t) => {
  const machine = (await roomOf(t, 1)).members[0].machine("m", board);
  assert.deepEqual(await burst(machine, 3000, countMarked), oneTo(3000));
  assert.deepEqual(await burst(machine, 3000, countMarked), Array(3000).fill(3000));
});

test("a burst fits although its state is small at first, and grows", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  assert.deepEqual(await burst(member.machine("list", list), 10_000, ({ length }) => length), oneTo(10_000));
  const rows = member.machine("rows", { initial: [], reduce: (cells) => [...cells, ...Array(20).fill(0)] });
  assert.deepEqual(await burst(rows, 2500, ({ length }) => length / 20), oneTo(2500));
});

test("a burst on a small state takes few round trips", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  await burst(member.machine("m", counter), 10_000, () => {});
  assert.equal((await member.get("\0machine/m\0log/")).value, "7");
});
