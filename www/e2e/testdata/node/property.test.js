// A property-based test: pages that stay open, pages that reload and pages that come late all have the same state, for
// generated reducers that follow the documented rules. Usage: node property.test.js [COUNT [FIRST_SEED]]

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { roomOf, snapshotAfter } from "./helpers.js";

const [seeds = 24, first = 1] = process.argv.slice(2).map(Number);

/** Returns a seeded function that picks an integer below its argument. */
function generator(seed) {
  return (n) => Math.floor(((seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32) * n);
}

const isObject = (value) => typeof value === "object" && value !== null;
const oneOf = (pick, items) => items[pick(items.length)];
const keys = ["a", "b", "7", "0", "", "__proto__", "length", "toJSON", "é\n"];
const constant = { of: ["the module"] };

function anyValue(pick, levels = 3) {
  const items = () => Array.from({ length: pick(4) }, () => anyValue(pick, levels - 1));
  if (levels === 0 || pick(4) === 0) return oneOf(pick, [null, true, -0, 1e21, 0.1, "", "\ud83d", '😀"\\', constant]);
  return pick(2) ? items() : Object.fromEntries(items().map((item) => [oneOf(pick, keys), item]));
}

function anyPart(pick, value) {
  const items = isObject(value) ? Object.values(value) : [];
  return items.length === 0 || pick(4) === 0 ? value : anyPart(pick, oneOf(pick, items));
}

/** Returns a copy of a value in which one object or array is replaced by what change returns for it. */
function edit(pick, value, change) {
  const inner = Object.keys(value).filter((key) => isObject(value[key]));
  if (inner.length === 0 || pick(3) === 0) return change(value);
  const key = oneOf(pick, inner),
    item = edit(pick, value[key], change);
  return Array.isArray(value) ? value.with(Number(key), item) : { ...value, [key]: item };
}

const insert = (pick, data, item) =>
  edit(pick, data, (part) => (Array.isArray(part) ? [item, ...part] : { ...part, [oneOf(pick, keys)]: item }));
const repeat = (times, value, change) => Array.from({ length: times }).reduce((last) => change(last), value);

const operations = {
  insert: (pick, data) => insert(pick, data, anyValue(pick)),
  share: (pick, data) => insert(pick, data, anyPart(pick, data)),
  shareNew: (pick, data) => insert(pick, data, Array(2).fill(anyValue(pick))),
  copy: (pick, data) => edit(pick, data, (part) => (Array.isArray(part) ? [...part] : { ...part })),
  remove: (pick, data) =>
    edit(pick, data, (part) =>
      Array.isArray(part) ? part.slice(1) : Object.fromEntries(Object.entries(part).slice(1)),
    ),
  droppedFields: (pick, data) => insert(pick, data, { gone: undefined, [Symbol.iterator]: 1, kept: 1 }),
  nest: (pick, data) => repeat(pick(150), data, (previous) => ({ previous })),
  explode: (pick, data) => (pick(4) ? data : [data, Array(200).fill("x".repeat(60_000))]),
  refuse: () => {
    throw new Error("refused by the rules");
  },
};

/** Describes everything that a reducer can observe in a value, including the order of keys and object identity. */
function describe(value, seen = new Map([[constant, "constant"]])) {
  if (!isObject(value)) return Object.is(value, -0) ? "-0" : JSON.stringify(value);
  if (seen.has(value)) return `#${seen.get(value)}`;
  seen.set(value, seen.size);
  return `{${Reflect.ownKeys(value).map((key) => `${String(key)}:${describe(value[key], seen)}`)}}`;
}

/** Returns a random machine definition whose states depend on everything that its reducer can observe. */
function anyDefinition(pick) {
  const names = ["insert", ...Object.keys(operations).filter(() => pick(3) > 0)],
    shared = [anyValue(pick)];
  const reduce = ({ data, sum }, seed, { random, seq }) => {
    const pick = generator(seed + Math.floor(random() * 1000));
    sum = [...describe(data)].reduce((sum, letter) => (sum * 31 + letter.charCodeAt()) | 0, sum);
    return { data: operations[oneOf(pick, names)](pick, data), sum, seq };
  };
  return { initial: { data: [shared, anyValue(pick), shared], sum: 0, seq: 0 }, reduce };
}

function checkRejection({ code, message }) {
  if (code !== "uncertain") assert.match(message, /refused by the rules|256 levels|at most 10485760/);
}

async function check(room, seed, signal) {
  const [member] = room.members;
  const pick = generator(Math.imul(seed, 0x9e3779b9)),
    name = `seed ${seed}`,
    definition = anyDefinition(pick);
  const open = () => member.machine(name, definition),
    live = open(),
    pages = [live];
  let latest = live.state;
  for (let round = 0; round < 3; round++) {
    const reloaded = open();
    pages.push(reloaded);
    for (let i = 0; i < 4; i++) {
      const page = oneOf(pick, pages);
      const dispatch = async () => {
        latest = await page.dispatch(pick(1e6));
      };
      await Promise.all(Array.from({ length: 1 + pick(3) }, () => dispatch().catch(checkRejection)));
    }
    if (round < 2) await snapshotAfter(member, latest.seq, name);
  }
  pages.push(open()); // this page loads a snapshot and the actions after it
  await pages.at(-1).ready;
  // The other seeds keep the room too busy for room.settled(). If an acknowledged action is lost, this times out.
  const newest = () => Math.max(latest.seq, ...pages.map(({ state }) => state.seq));
  while (pages.some(({ error, state }) => !error && state.seq < newest())) await sleep(10, null, { signal });
  for (const page of pages) {
    assert.equal(page.error, undefined);
    assert.ok(describe(page.state) === describe(live.state), `page ${pages.indexOf(page)} has another state`);
    page.close();
  }
}

test("live, reloaded and late pages agree", { concurrency: 24, timeout: 600_000 }, async (t) => {
  const room = await roomOf(t, 1);
  const testSeed = (seed) => t.test(`seed ${seed}`, () => check(room, seed, t.signal));
  await Promise.all(Array.from({ length: seeds }, (_, i) => testSeed(first + i)));
});
