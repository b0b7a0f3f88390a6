// Calculates positions on the ring, in pixels.

export interface Point {
  x: number;
  y: number;
}

/** The side of a server's disc on which its label is drawn. Labels are outside the ring. */
export type Side = "above" | "below" | "left" | "right";

/** A server's position, and the space for its label: `lines` is the number of lines, and `room` is the width. */
export interface Spot extends Point {
  side: Side;
  lines: number;
  room: number;
}

/** The layout of a ring of servers in a box. */
export interface Geometry {
  center: Point;
  /** The horizontal and vertical radius of the ring, which is an ellipse. */
  rx: number;
  ry: number;
  /** Radius of a server's disc. */
  radius: number;
  spots: Spot[];
}

/** The default number of label lines, and the number that any label may have if there is space. */
const usualLines = 2;
const spareLines = 3;
/** To make space for more than usualLines, the discs shrink to these shares of their size. */
const discShares = [1, 0.85, 0.7];
/** Discs with that many lines keep at least this many radii between their centers, so that messages can be seen. */
const minDistance = 3.4;
/** In units of the text size: the height of a line, the space between disc and label, and the largest
 * width of a label. */
export const lineHeight = 1.25;
export const labelGap = 1;
const widest = 11;
/** In boxes narrower than this many em, labels are only above or below the discs. */
const narrowWidth = 27;

interface Box {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

/**
 * Lays out n servers in a box. `em` is the font size, and `name` is the width of the longest name in em. Labels never
 * leave the box or overlap, so with many servers they get fewer lines, or none.
 */
export function layOut(n: number, width: number, height: number, em: number, name = 0, wanted = usualLines): Geometry {
  const isWide = width >= narrowWidth * em,
    fewest = Math.min(wanted, usualLines);
  for (let lines = wanted; lines >= fewest; lines--) {
    for (const share of lines > usualLines ? discShares : [1]) {
      // Labels at the sides can push the discs together, although there is space above and below them.
      for (const beside of isWide ? [true, false] : [false]) {
        const geometry = layOutWith(n, width, height, em, name, lines, share, beside);
        if (isSpacious(geometry, lines, em)) return geometry;
      }
    }
  }
  return layOutWith(n, width, height, em, name, fewest, 1, isWide);
}

/** Reports whether all labels have the given number of lines, without crowding the discs. */
function isSpacious({ spots, radius }: Geometry, lines: number, em: number): boolean {
  const distance = Math.max(minDistance * radius, 2 * radius + 2 * em);
  return spots.every((spot, i) => {
    const next = spots[(i + 1) % spots.length]!;
    return spot.lines >= lines && (next === spot || Math.hypot(spot.x - next.x, spot.y - next.y) >= distance);
  });
}

/** Lays out the ring with space for `wanted` lines above and below it. `share` scales the discs, and `beside`
 * allows labels at their sides. */
function layOutWith(
  n: number,
  width: number,
  height: number,
  em: number,
  name: number,
  wanted: number,
  share: number,
  beside: boolean,
): Geometry {
  const spots = Array.from({ length: n }, (_, i) => {
    // An odd number of servers starts at the top. An even number is rotated by half a step, so that two servers are
    // side by side, and four have their labels at the sides.
    const angle = ((n % 2 === 0 ? i - 0.5 : i) / n) * 2 * Math.PI - Math.PI / 2;
    const spot = n === 1 ? { cos: 0, sin: 0 } : { cos: Math.cos(angle), sin: Math.sin(angle) };
    return { ...spot, side: sideOf(spot.cos, spot.sin, beside) };
  });
  const radius = clamp(
    share * Math.min(width, height * 1.15) * clamp((beside ? 0.47 : 0.54) / (n + 1.2), 0.025, 0.112),
    0.8 * em,
    5 * em,
  );
  const outer = radius + 0.95 * em; // including the timer's arc and a margin
  const lines = n <= 7 || wanted > usualLines ? wanted : 1;
  const text = outer + (labelGap + lines * lineHeight) * em;
  const half = Math.max(outer, (lines * lineHeight * em) / 2 + 1); // a label at the side can be taller than its disc
  const top = Math.max(...spots.map((s) => (s.side === "above" ? text : half)));
  const bottom = Math.max(...spots.map((s) => (s.side === "below" ? text : half)));
  const highest = Math.max(0.01, -Math.min(...spots.map((s) => s.sin)));
  const lowest = Math.max(0.01, Math.max(...spots.map((s) => s.sin)));
  const aside = outer + Math.min(widest * em, clamp((name + 0.2) * em, width * 0.185, width * 0.24));
  // The horizontal space for a label above or below its disc.
  const below = Math.max(outer, clamp((name + 0.4) / 2, 2.8, n <= 5 ? 4 : 2.8) * em);
  const room = spots.map(
    (s) => (width / 2 - (s.side === "left" || s.side === "right" ? aside : below)) / Math.max(0.01, Math.abs(s.cos)),
  );
  let ry = Math.max(0, (height - top - bottom) / (highest + lowest));
  const rx = n === 1 ? 0 : Math.max(0, Math.min(ry * 2.2 + radius, width / 2 - 1, ...room));
  // The ring itself must also stay in the box, because it can extend above and below its servers.
  const lean = highest - lowest;
  ry =
    n === 1
      ? 0
      : Math.max(
          0,
          Math.min(ry, rx * 1.25, (height - top + bottom - 2) / (2 + lean), (height + top - bottom - 2) / (2 - lean)),
        );
  const spare = Math.max(0, height - top - bottom - (highest + lowest) * ry);
  const center = { x: width / 2, y: top + highest * ry + spare / 2 };
  const discs = spots.map((s) => ({ x: center.x + rx * s.cos, y: center.y + ry * s.sin, side: s.side }));
  const near = discs.map((disc, i) => Math.hypot(disc.x - discs[(i + 1) % n]!.x, disc.y - discs[(i + 1) % n]!.y));
  // Up to seven servers leave space for their timers' arcs between the discs.
  const size = n === 1 ? radius : Math.min(radius, (n <= 7 ? 0.38 : 0.45) * Math.min(...near));
  return { center, rx, ry, radius: size, spots: label(discs, size, width, height, em, Math.max(wanted, spareLines)) };
}

function sideOf(cos: number, sin: number, beside: boolean): Side {
  if (beside && Math.abs(cos) > 0.3) return cos < 0 ? "left" : "right";
  return sin < -0.01 ? "above" : "below";
}

/** Gives each label as many lines as possible, up to `most`. All labels have the same number of lines. If even
 * one line does not fit everywhere, only some labels have a line. */
function label(
  discs: (Point & { side: Side })[],
  radius: number,
  width: number,
  height: number,
  em: number,
  most: number,
): Spot[] {
  const spots = discs.map((disc) => ({ ...disc, lines: 0, room: maxLabelWidth(disc, discs, radius, width, em) }));
  const free = (spot: Spot, lines: number, others: readonly Spot[]): boolean => {
    const box = labelBox(spot, lines, radius, em);
    return (
      box.left >= 0 &&
      box.right <= width &&
      box.top >= 0 &&
      box.bottom <= height &&
      discs.every((disc) => (disc.x === spot.x && disc.y === spot.y) || !meet(box, discBox(disc, radius + 0.3 * em))) &&
      others.every(
        (other) => other === spot || other.lines === 0 || !meet(box, labelBox(other, other.lines, radius, em)),
      )
    );
  };
  for (let lines = most; lines > 0; lines--) {
    for (const spot of spots) spot.lines = lines;
    if (spots.every((spot) => free(spot, lines, spots))) return spots;
  }
  for (const spot of spots) spot.lines = 0;
  for (const spot of spots) if (free(spot, 1, spots)) spot.lines = 1;
  return spots;
}

/** Returns the maximum width of a label. It ends at the box's edge, or halfway to a neighbor at the same height. */
function maxLabelWidth(
  disc: Point & { side: Side },
  discs: readonly (Point & { side: Side })[],
  radius: number,
  width: number,
  em: number,
): number {
  const edge = disc.side === "left" ? disc.x : width - disc.x;
  if (disc.side === "left" || disc.side === "right") return clamp(edge - radius - labelGap * em - 1, 0, widest * em);
  const away = (other: Point) => (disc.side === "above" ? disc.y - other.y : other.y - disc.y);
  const neighbors = discs
    .filter((other) => other.x !== disc.x && away(other) > -radius && away(other) < 2 * radius + 4 * em)
    .map(
      (other) =>
        (other.side === disc.side ? Math.abs(other.x - disc.x) : 2 * (Math.abs(other.x - disc.x) - radius)) - 0.8 * em,
    );
  return clamp(Math.min(2 * disc.x - 1, 2 * (width - disc.x) - 1, ...neighbors), 0, 1.4 * widest * em);
}

function discBox({ x, y }: Point, radius: number): Box {
  return { left: x - radius, right: x + radius, top: y - radius, bottom: y + radius };
}

/** Returns the largest bounding box of a label with the given number of lines. */
export function labelBox({ x, y, side, room }: Spot, lines: number, radius: number, em: number): Box {
  const away = radius + labelGap * em;
  const tall = lines * lineHeight * em;
  switch (side) {
    case "above":
      return { left: x - room / 2, right: x + room / 2, top: y - away - tall, bottom: y - away };
    case "below":
      return { left: x - room / 2, right: x + room / 2, top: y + away, bottom: y + away + tall };
    case "left":
      return { left: x - away - room, right: x - away, top: y - tall / 2, bottom: y + tall / 2 };
    case "right":
      return { left: x + away, right: x + away + room, top: y - tall / 2, bottom: y + tall / 2 };
  }
}

export function meet(a: Box, b: Box): boolean {
  return a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
}

/**
 * Returns the line between two discs, shortened by `short` at both ends. `aside` shifts the line sideways, so that
 * messages in opposite directions do not overlap.
 */
export function way(from: Point, to: Point, short: number, aside: number): { from: Point; to: Point } {
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const length = Math.hypot(dx, dy) || 1;
  const ux = dx / length;
  const uy = dy / length;
  return {
    from: { x: from.x + ux * short - uy * aside, y: from.y + uy * short + ux * aside },
    to: { x: to.x - ux * short - uy * aside, y: to.y - uy * short + ux * aside },
  };
}

export function clamp(x: number, low: number, high: number): number {
  return Math.max(low, Math.min(high, x));
}
