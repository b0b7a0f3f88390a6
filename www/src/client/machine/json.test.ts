import assert from "node:assert/strict";
import { test } from "node:test";
import { bytesOf, depthOf, frozenCopy, isObject } from "./json";
import { findReferences, parseState } from "./references";

const depth = (value: unknown): number => (isObject(value) ? 1 + Math.max(0, ...Object.values(value).map(depth)) : 0);

// All pages must reject the same actions, so a state's size and depth must not depend on how a page reached it.
test("the size and depth of a state are exact after any changes, and after loading", () => {
  let seed = 1;
  const pick = (n: number) => Math.floor(((seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32) * n);
  const fresh = () => [null, false, -0, 1e21, "", 'é"\n', "\ud83d", [], {}, [[{ a: [] }]]][pick(10)];
  const change = (value: unknown): unknown => {
    if (!isObject(value) || pick(20) === 0) return fresh();
    const entries = Object.entries(value).flatMap(([key, item]): [string, unknown][] => {
      const choice = pick(8);
      return choice === 0 ? [] : [[key, choice < 3 ? change(item) : item]];
    });
    if (pick(2)) entries.push([["a", "ü", "7", "__proto__"][pick(4)]!, pick(3) ? fresh() : (entries[0]?.[1] ?? value)]);
    return Array.isArray(value) === pick(10) > 0 ? entries.map(([, item]) => item) : Object.fromEntries(entries);
  };
  let state: unknown;
  for (let i = 0; i < 3000; i++) {
    state = frozenCopy("state", change(isObject(state) ? state : {}), state);
    const text = JSON.stringify(state),
      loaded = parseState(text, findReferences(state));
    for (const value of [state, loaded]) {
      assert.deepEqual([bytesOf(value), depthOf(value)], [Buffer.byteLength(text), depth(state)], text);
    }
    assert.deepEqual([JSON.stringify(loaded), findReferences(loaded)], [text, findReferences(state)]);
  }
});

test("the stored format of references does not change", () => {
  const player = { name: "a" },
    state = { players: [player, { name: "b" }], turn: player };
  assert.deepEqual(findReferences(state), [4, 1]);
  const loaded = parseState(JSON.stringify(state), [4, 1]) as typeof state;
  assert.equal(loaded.players.indexOf(loaded.turn), 0);
});
