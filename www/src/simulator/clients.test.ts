import assert from "node:assert/strict";
import { test } from "node:test";

import { newServer, type TimelineEvent } from "../pictures/timeline";
import { operationsOf, valueOf } from "./clients";

test("a read during a write lies within the write's bar, and a later read lies after it", () => {
  const events: TimelineEvent[] = [
    { at: 0, kind: "asked", operation: 0, client: 1, text: "write x=2" },
    { at: 0, kind: "server", server: 0 },
    { at: 0, kind: "asked", operation: 1, client: 2, text: "read" },
    { at: 0, kind: "answered", operation: 1, text: "x=1" },
    { at: 9, kind: "answered", operation: 0, text: "written" },
    { at: 9, kind: "asked", operation: 2, client: 2, text: "read" },
  ];
  const bars = (place: number) => operationsOf({ events }, place).map(({ text, from, to }) => [text, from, to]);
  assert.deepEqual(bars(4), [
    ["write x=2…", 1, 4],
    ["read x=1", 2, 3],
  ]);
  assert.deepEqual(bars(6), [
    ["write x=2 ✓", 1, 4],
    ["read x=1", 2, 3],
    ["read…", 5, 6],
  ]);
});

test("a server's value is the last command that it has applied", () => {
  const log = [
    { term: 1, text: "x=1" },
    { term: 2, text: "no-op", kind: "noop" as const },
    { term: 2, text: "x=2" },
  ];
  const values = [0, 2, 3].map((lastApplied) => valueOf({ ...newServer(), log, lastApplied }));
  assert.deepEqual(values, ["", "x=1", "x=2"]);
});
