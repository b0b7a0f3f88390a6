import assert from "node:assert/strict";
import { test } from "node:test";
import { remember, spareCopyKey } from "../../platform/web-storage";
import { hadWork, maxCopyLength, readSpareCopy, writeSpareCopy } from "./spare-copy";
import type { Stored } from "./stored-work";

/** Installs an empty localStorage that has room for some characters. */
function useStorage(quota: number): Map<string, string> {
  const values = new Map<string, string>();
  const storage = {
    getItem: (name: string) => values.get(name) ?? null,
    setItem(name: string, value: string) {
      if ([...new Map(values).set(name, value).values()].join("").length > quota) throw new Error("full");
      values.set(name, value);
      Object.assign(storage, { [name]: value }); // a Storage lists its keys as properties
    },
  };
  Object.defineProperty(globalThis, "localStorage", { value: storage, configurable: true });
  return values;
}

function workOf(length: number): Stored {
  const files = [{ name: "raft.go", text: "x".repeat(length) }];
  return { files, open: "raft.go", results: [], selected: "", linked: {}, page: 1, firstSave: 1, saves: [1] };
}

test("work that does not fit leaves a mark, and no outdated copy", () => {
  for (const [quota, length] of [
    [Infinity, maxCopyLength],
    [1000, 1000],
  ] as const) {
    useStorage(quota);
    assert.equal(hadWork(), false);
    writeSpareCopy(workOf(1));
    assert.deepEqual(readSpareCopy(), workOf(1));
    writeSpareCopy(workOf(length));
    assert.deepEqual([hadWork(), readSpareCopy()], [true, undefined]);
  }
});

test("the copy gives way to a class that needs all the space", () => {
  const values = useStorage(1000),
    large = "x".repeat(1000);
  writeSpareCopy(workOf(500));
  remember("class", large);
  assert.deepEqual([values.get("class"), hadWork()], [large, true]);
});

test("a damaged copy counts as lost work", () => {
  for (const text of ["{", "null", "[]", '{"files":1}']) {
    useStorage(Infinity).set(spareCopyKey, text);
    assert.deepEqual([hadWork(), readSpareCopy()], [true, undefined]);
  }
});
