import assert from "node:assert/strict";
import { test } from "node:test";
import { DiagramLayout } from "./diagram-layout";
import type { Story, StoryEvent } from "./story";

const heartbeat = (at: number, message: number): StoryEvent[] => [
  { at, kind: "sent", message, from: 0, to: 1, type: "AppendEntries", term: 2, text: "" },
  { at: at + 10, kind: "received", message },
];
const story: Story = {
  servers: [
    { id: "1", name: "S1" },
    { id: "2", name: "S2" },
  ],
  end: 500,
  events: [
    { at: 100, kind: "server", server: 0, role: "leader", term: 2 },
    ...heartbeat(150, 1),
    ...heartbeat(200, 2),
    ...heartbeat(250, 3),
    { at: 300, kind: "sent", message: 4, from: 0, to: 1, type: "AppendEntries", term: 2, entries: [2], text: "" },
    { at: 310, kind: "lost", message: 4 },
    { at: 320, kind: "server", server: 0, up: false },
  ],
};

function whole(): DiagramLayout {
  const layout = new DiagramLayout(2);
  layout.add(story);
  return layout;
}

test("heartbeats are counted and have no rows", () => {
  const layout = whole();
  assert.deepEqual(
    layout.rows.map((row) => row.at),
    [0, 100, 300, 310, 320],
  );
  assert.deepEqual(
    layout.folds.map((fold) => fold.beats),
    [3],
  );
  assert.deepEqual(
    layout.arrows.map((arrow) => arrow.fate),
    ["lost"],
  );
});

test("a story that grows has the same layout as a complete one", () => {
  const layout = new DiagramLayout(2);
  for (let i = 0; i <= story.events.length; i++) layout.add({ ...story, events: story.events.slice(0, i) });
  assert.deepEqual(layout, whole());
});

test("a later time is never further up", () => {
  const layout = whole();
  for (let at = 1; at < 600; at++) assert.ok(layout.yAt(at) >= layout.yAt(at - 1), `${at} ms`);
});
