// Draws the sequence diagram of one track of a trace: a lifeline for each server, a node for each step, and an arrow
// for each message. The only text is the term inside a node. Each row has one node, so texts cannot overlap.

import { svg } from "../ui/dom";
import { isClient, type Lane, type LaneState, type Step } from "./steps";
import { tintOf } from "./timeline";
import type { Row, Track } from "./trace-rows";

export interface Geometry {
  lanes: readonly Lane[];
  /** The horizontal center of each lane, and the vertical center of each row, in pixels. */
  xs: readonly number[];
  ys: readonly number[];
  /** Half of a node's height. */
  radius: number;
}

type Point = readonly [x: number, y: number];

/** Returns the SVG shapes of one track. `index` is the track's position within each slot of the rows. */
export function drawTrack(track: Track, index: number, rows: readonly Row[], geometry: Geometry): SVGElement[] {
  const { lanes, xs, ys, radius } = geometry;
  const rowOf = new Map(rows.flatMap(({ slots }, row) => slots.map((slot) => [slot[index], row] as const)));
  const xOf = (lane: Lane | null) => xs[lanes.indexOf(lane ?? -1)];
  const arrows: SVGElement[] = [];
  const nodes: SVGElement[] = [];
  rows.forEach(({ folded, slots }, row) => {
    const step = slots[0]![index];
    const [x, y] = [xOf(step?.lane ?? null), ys[row]!];
    if (folded || !step || x === undefined) return;
    const { received, call } = step;
    const tag = track.tags.get(step)?.kind ?? false;
    if (received) {
      const start: Point = [xOf(received.from)!, ys[rowOf.get(received.sentIn) ?? 0]!];
      arrows.push(arrow(start, [x, y], radius + 2, { "data-tag": tag, "data-reply": received.reply === true }));
    }
    if (call) arrows.push(svg("path", { class: "call", "data-tag": tag, d: `M${x} ${ys[rowOf.get(call)!]}V${y}` }));
    nodes.push(node(step, [x, y], radius, tag));
  });
  return [...lifelines(index, rows, geometry), ...arrows, ...nodes];
}

/** Draws each server's lifeline in segments, one for each state. The lifelines end at the track's last step. */
function lifelines(index: number, rows: readonly Row[], { lanes, xs, ys }: Geometry): SVGElement[] {
  const states = rows.map(({ slots }) => slots.filter((slot) => slot[index]).at(-1)?.[index]?.states);
  const lastRow = states.reduce((last, state, row) => (state ? row : last), 0);
  return lanes.flatMap((lane, column) => {
    const segments: { y: number; state: LaneState | undefined }[] = [];
    const key = (state?: LaneState) => JSON.stringify(state);
    states.forEach((state, row) => {
      if (state && (segments.length === 0 || key(state[lane]) !== key(segments.at(-1)!.state)))
        segments.push({ y: ys[row]!, state: state[lane] });
    });
    return segments.map(({ y, state }, i) =>
      svg("path", {
        class: "lifeline",
        d: `M${xs[column]} ${y}V${segments[i + 1]?.y ?? ys[lastRow]}`,
        ...stateAttributes(state),
      }),
    );
  });
}

function stateAttributes(state: LaneState | undefined): Record<string, string | number | boolean> {
  if (!state) return {};
  return {
    "data-tint": state.term > 0 && tintOf(state.term),
    "data-role": state.up ? state.role : "down",
    "data-cut": state.cut,
  };
}

function node({ lane, states }: Step, [x, y]: Point, radius: number, tag: string | false): SVGElement {
  const state = isClient(lane!) ? undefined : states[lane!];
  const label = !state ? "" : state.up ? String(state.term) : "×";
  const height = state ? radius : radius / 2;
  const width = Math.max(height, radius * (0.35 + 0.42 * label.length));
  return svg(
    "g",
    { class: "node", "data-tag": tag, ...stateAttributes(state) },
    svg("rect", { x: x - width, y: y - height, width: 2 * width, height: 2 * height, rx: height }),
    svg("text", { x, y }, label),
  );
}

/** Draws an arrow that stops margin pixels short of its end. */
function arrow([x0, y0]: Point, [x1, y1]: Point, margin: number, data: Record<string, string | boolean>): SVGElement {
  const angle = Math.atan2(y1 - y0, x1 - x0);
  const back = ([x, y]: Point, distance: number, turn = 0): Point => [
    x - distance * Math.cos(angle + turn),
    y - distance * Math.sin(angle + turn),
  ];
  const tip = back([x1, y1], margin);
  const path = (...points: Point[]) => `M${points.map((point) => point.join(" ")).join("L")}`;
  return svg(
    "g",
    { class: "arrow", ...data },
    svg("path", { d: path([x0, y0], back(tip, 5)) }),
    svg("path", { class: "tip", d: `${path(tip, back(tip, 8, 0.45), back(tip, 8, -0.45))}Z` }),
  );
}
