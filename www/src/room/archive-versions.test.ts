import assert from "node:assert/strict";
import { test } from "node:test";
import { versionsOf, type Archive } from "./archive-versions";

const archive = (id: string, lastIndex: number, entries: Archive["entries"]): Archive => ({
  kept: { id, name: id, why: "founded", at: 0, until: 0, lastIndex },
  entries,
});
const shown = (...archives: Archive[]) => versionsOf(archives).map(({ id, lines }) => `${id}: ${lines.join(", ")}`);

test("a version that several servers have is listed once, with its keys", () => {
  const entries = { color: "green", size: "9" };
  assert.deepEqual(
    shown(archive("a", 5, entries), archive("b", 7, { size: "9", color: "green" }), archive("c", 6, entries)),
    ["b: color = green, size = 9"],
  );
});

test("several versions show where they differ", () => {
  assert.deepEqual(
    shown(archive("a", 5, { color: "green", size: "9" }), archive("b", 5, { color: "blue", size: "9" })),
    ["a: color = green", "b: color = blue"],
  );
});

test("archives whose content is not known are all listed", () => {
  const all = [archive("a", 5, {}), archive("b", 5, {}), archive("c", 5, "it is busy"), archive("d", 5, "it is busy")];
  assert.deepEqual(shown(...all), [
    "a: ",
    "b: ",
    "c: It cannot be shown: it is busy.",
    "d: It cannot be shown: it is busy.",
  ]);
});
