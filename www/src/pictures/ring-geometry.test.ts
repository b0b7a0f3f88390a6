import assert from "node:assert/strict";
import { test } from "node:test";
import { labelBox, layOut, meet, way } from "./ring-geometry";

// The cases to test: a panel's width and height, and the width of a server's name.
const boxes = [
  [370, 320],
  [700, 240],
  [330, 330],
  [360, 420],
  [520, 400],
  [520, 520],
  [640, 300],
  [760, 620],
  [1100, 800],
].flatMap(([width, height]) => [0, 8].map((name) => [width!, height!, name] as const));

/** The usual number of label lines, and the number with commands. */
const lineCounts = [2, 5];

test("labels stay inside the panel, and touch no other label or disc", () => {
  for (const [width, height, name, lines] of boxes.flatMap((box) => lineCounts.map((n) => [...box, n] as const))) {
    for (let n = 1; n <= 40; n++) {
      const { spots, radius } = layOut(n, width, height, 16, name, lines);
      const labels = spots.map((spot) => labelBox(spot, spot.lines, radius, 16));
      labels.forEach((box, i) => {
        const where = `server ${i + 1} of ${n} in ${width} x ${height}`;
        if (spots[i]!.lines === 0) return;
        assert.ok(
          box.left >= 0 && box.top >= 0 && box.right <= width && box.bottom <= height,
          `${where} leaves the panel`,
        );
        spots.forEach((other, j) => {
          if (j === i) return;
          const disc = {
            left: other.x - radius,
            right: other.x + radius,
            top: other.y - radius,
            bottom: other.y + radius,
          };
          assert.ok(!meet(box, disc), `${where} touches disc ${j + 1}`);
          assert.ok(other.lines === 0 || !meet(box, labels[j]!), `${where} touches label ${j + 1}`);
        });
      });
    }
  }
});

test("up to seven servers have room for their names and roles, even on a phone", () => {
  for (const [width, height, name] of boxes) {
    for (let n = 1; n <= 7; n++) {
      for (const spot of layOut(n, width, height, 16, name).spots) {
        assert.ok(
          spot.lines >= (n <= 5 ? 2 : 1) && spot.room >= (n <= 5 ? 4 : 2.8) * 16,
          `${n} servers in ${width} x ${height}: ${JSON.stringify(spot)}`,
        );
      }
    }
  }
});

test("three servers have lines for two commands on a phone, and five servers for three on a laptop", () => {
  assert.ok(layOut(3, 350, 358, 16, 9.3, 5).spots.every(({ lines }) => lines >= 4));
  assert.ok(layOut(5, 840, 420, 16, 9.3, 5).spots.every(({ lines }) => lines === 5));
});

test("long names get more room", () => {
  const side = (name: number) => layOut(3, 520, 380, 16, name).spots[1]!.room / 16;
  assert.ok(side(7.5) >= 7.5 && side(2) < 6, `${side(7.5)} and ${side(2)}`);
});

test("the ring stays inside the panel", () => {
  for (const [width, height, name] of boxes) {
    for (let n = 1; n <= 40; n++) {
      const { center, rx, ry } = layOut(n, width, height, 16, name);
      assert.ok(
        center.y - ry >= 0 && center.y + ry <= height && center.x - rx >= 0 && center.x + rx <= width,
        `${n} servers in ${width} x ${height}`,
      );
    }
  }
});

test("discs do not touch one another", () => {
  for (const [width, height, name] of boxes) {
    for (let n = 2; n <= 20; n++) {
      const { spots, radius } = layOut(n, width, height, 16, name);
      spots.forEach((a, i) => {
        const b = spots[(i + 1) % n]!;
        assert.ok(Math.hypot(a.x - b.x, a.y - b.y) >= 2 * radius, `${n} servers in ${width} x ${height}`);
      });
    }
  }
});

test("the message paths in opposite directions run side by side", () => {
  const there = way({ x: 0, y: 0 }, { x: 100, y: 0 }, 10, 5);
  const back = way({ x: 100, y: 0 }, { x: 0, y: 0 }, 10, 5);
  assert.deepEqual(there, { from: { x: 10, y: 5 }, to: { x: 90, y: 5 } });
  assert.deepEqual(back, { from: { x: 90, y: -5 }, to: { x: 10, y: -5 } });
});

test("the timers of five servers do not touch in a phone's replay", () => {
  const { spots, radius } = layOut(5, 344, 288, 16, 6);
  for (const [i, spot] of spots.entries()) {
    const next = spots[(i + 1) % spots.length]!;
    assert.ok(Math.hypot(spot.x - next.x, spot.y - next.y) >= 2 * (radius + 8), `servers ${i} and ${i + 1}`);
  }
});

test("in a replay, a message between any two of three servers has a long way", () => {
  // The ring's size on a small laptop, a large one and a narrow window.
  for (const [width, height] of [
    [590, 490],
    [590, 640],
    [470, 600],
  ] as const) {
    const { spots, radius } = layOut(3, width, height, 16, 7.5, 3);
    for (const [i, spot] of spots.entries()) {
      const next = spots[(i + 1) % spots.length]!,
        between = Math.hypot(spot.x - next.x, spot.y - next.y) - 2 * radius;
      assert.ok(between >= 150, `${between} pixels in ${width} x ${height}`);
    }
  }
});
