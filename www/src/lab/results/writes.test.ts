import assert from "node:assert/strict";
import { test } from "node:test";

import type { Timeline } from "../../pictures/timeline";
import { histories, lastChange, parse } from "./writes";

test("a value splits into its elements, whatever they contain", () => {
  const elements = (value: string) => parse(value) && Object.fromEntries(parse(value)!.elements);
  assert.deepEqual(elements("[3 0 -1]"), { 0: "3", 1: "0", 2: "-1" });
  assert.deepEqual(elements(`[5 more {1 "a ] b"} {2 nil}]`), { 5: `{1 "a ] b"}`, 6: "{2 nil}" });
  assert.deepEqual(elements("[1.500 s never 3 bytes]"), { 0: "1.500 s", 1: "never", 2: "3 bytes" });
  assert.deepEqual(elements(`{"a:b":…"x \\" y" 7:{1:2}}`), { '"a:b"': `…"x \\" y"`, 7: "{1:2}" });
  assert.deepEqual(elements("{num:2 data:30 keys}"), { num: "2", data: "30 keys" });
  assert.deepEqual([elements("[]"), elements("{}")], [{}, {}]);
  for (const value of ["7", `"[1]"`, "30 keys", "{1 2}"]) assert.equal(parse(value), undefined, value);
});

/** Returns the time of an element's last change, if the values are written at the times 0, 1, and so on. The first
 * write precedes the timeline. */
function changedAt(values: string[], key: string, cut = false): string {
  const [first, ...rest] = values.map((value, at) => ({ at, variable: 0, value, site: 0, line: 0 }));
  const timeline = {
    events: rest.map((write) => ({ kind: "ran", at: write.at, writes: [write] })),
    recording: { writes: [{ ...first, cut }] },
  } as unknown as Timeline;
  const { write, orEarlier } = lastChange(histories(timeline, rest.length, Infinity).get(0)!, key);
  return `${write.at}${orEarlier ? " or earlier" : ""}`;
}

test("a variable has its value at the current line, not at the end of the step", () => {
  const writes = [4, 7, 9].map((line) => ({ at: 0, variable: 0, value: `from ${line}`, site: 0, line }));
  const timeline = { events: [{ kind: "ran", at: 0, writes }] } as unknown as Timeline;
  assert.equal(histories(timeline, 1, 0, 7).get(0)!.at(-1)!.write.value, "from 7");
});

test("an element leads to its own last change, not to that of its slice or map", () => {
  const matchIndex = ["[0 0 0]", "[0 0 3]", "[0 2 3]", "[0 0 3]"];
  assert.deepEqual(
    [changedAt(matchIndex, "0"), changedAt(matchIndex, "1"), changedAt(matchIndex, "2")],
    ["0", "3", "1"],
  );
  assert.equal(changedAt(["[4 more a]", "[4 more a b]", "[5 more b c]", "[6 more c d]"], "6"), "2");
  assert.equal(changedAt(["[a b]", "[a]", "[a b]", "[a b c]"], "1"), "2", "it was truncated and appended again");
  assert.equal(changedAt(["{}", `{"k":1}`, `{"a":1 "k":1}`], '"k"'), "1");
});

test("an element whose last change the recording omits is not attributed to another write", () => {
  assert.equal(changedAt(["[0 1]", "[0 2]"], "0", true), "0 or earlier");
  assert.equal(changedAt(["[0 1]", "[0 2]"], "1", true), "1");
  assert.equal(changedAt(["[9 more a]", "[1 more b]"], "1"), "1 or earlier");
  assert.equal(changedAt(["25 keys", "{1:2}"], "1"), "1 or earlier");
});
