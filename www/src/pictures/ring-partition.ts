// The lines that separate the servers that are cut off from the rest of the ring.

import type { Geometry, Point } from "./ring-geometry";

/** How far a line reaches beyond the ring, as a multiple of its radius. */
const reach = 1.15;

/**
 * Returns an SVG path with one curve around each run of neighbors that have the same side. A server that is not cut off
 * has no side.
 */
export function partitionPath(sides: readonly (number | undefined)[], geometry: Geometry): string {
  const { length } = sides,
    { center } = geometry;
  const starts = sides.flatMap((side, i) => (side === sides.at(i - 1) ? [] : [i]));
  const curves = starts.flatMap((start, i) => {
    // Two runs have only one border.
    if (sides[start] === undefined || (starts.length === 2 && i === 1 && sides[starts[0]!] !== undefined)) return [];
    const [from, to] = [start, starts[(i + 1) % starts.length]!].map((index) => gapBefore(index, length, geometry));
    return `M${from!.x} ${from!.y}Q${center.x} ${center.y} ${to!.x} ${to!.y}`;
  });
  return curves.join("");
}

/** Returns the point just outside the ring between a server and its predecessor. */
function gapBefore(index: number, length: number, { spots, center, rx, ry }: Geometry): Point {
  const [a, b] = [spots[(index + length - 1) % length]!, spots[index]!];
  const [x, y] = [(a.x + b.x) / 2 - center.x, (a.y + b.y) / 2 - center.y];
  const scale = reach / (Math.hypot(x / rx, y / ry) || 1);
  return { x: Math.round(center.x + x * scale), y: Math.round(center.y + y * scale) };
}
