import assert from "node:assert/strict";
import { test } from "node:test";
import { lanesFor } from "./diagram-clients";
import { DiagramLayout } from "./diagram-layout";
import type { StoryEvent } from "./story";

const asked = (at: number, operation: number, client: number): StoryEvent => ({
  at,
  kind: "asked",
  operation,
  client,
  text: "get x",
});
const events: StoryEvent[] = [
  asked(1, 0, 1),
  asked(2, 1, 2),
  { at: 30, kind: "answered", operation: 0, text: "1" },
  ...[3, 4, 5, 6].map((client) => asked(40, client, client)),
];
const layout = new DiagramLayout(3);
layout.add({ servers: [], events, end: 50 });

test("an operation is a bar from the question to the answer", () => {
  const [first, second] = layout.bars;
  assert.deepEqual([first!.y, first!.end, first!.answer], [layout.yAt(1), layout.yAt(30), "1"]);
  assert.deepEqual([second!.end, second!.answer], [Infinity, null]);
});

test("the clients of a contradiction have room for texts, and the servers keep most of the width", () => {
  const lanes = lanesFor(layout.bars, new Set([0, 1]), { from: 60, to: 660, em: 16 });
  assert.deepEqual(
    lanes.map((lane) => lane.wide),
    [true, true, false, false, false, false],
  );
  assert.ok(lanes[0]!.width > 5 * lanes[2]!.width);
  const last = lanes.at(-1)!;
  assert.ok(last.x + last.width < 60 + 600 * 0.45);
  assert.ok(
    lanesFor(layout.bars, new Set(), { from: 60, to: 660, em: 16 }).every((lane) => !lane.wide),
    "six clients are too many for texts",
  );
});
