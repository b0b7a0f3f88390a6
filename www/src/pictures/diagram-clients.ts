// Draws client operations in the diagram, as bars from call to return.

import type { Bar, DiagramLayout } from "./diagram-layout";
import type { Lane, View } from "./diagram-view";
import { truncate, font, type Palette, type Pen } from "./pen";

/** If no violation is shown, up to this many clients get wide lanes. */
const maxWideLanes = 4;
/** The maximum fraction of the width for client lanes. */
const maxLanesFraction = 0.42;

/** Returns the lanes of all clients. A lane is wide if the client's operations are part of the proof of a violation. */
export function lanesFor(
  bars: readonly Bar[],
  proof: ReadonlySet<number>,
  room: { from: number; to: number; em: number },
): Lane[] {
  const clients = [...new Set(bars.map((bar) => bar.client))].sort((a, b) => a - b);
  const proving = new Set(bars.filter((bar) => proof.has(bar.place)).map((bar) => bar.client));
  const wide = (client: number) => (proving.size > 0 ? proving.has(client) : clients.length <= maxWideLanes);
  const many = clients.filter(wide).length,
    few = clients.length - many,
    all = (room.to - room.from) * maxLanesFraction;
  const thin = Math.min(room.em * 0.7, (all * (many > 0 ? 0.3 : 1)) / Math.max(1, few));
  const broad = Math.min(room.em * 7.5, (all - few * thin) / Math.max(1, many));
  let x = room.from;
  return clients.map((client) => {
    const lane = { client, x, width: wide(client) ? broad : thin, wide: wide(client) };
    x += lane.width;
    return lane;
  });
}

/** Paints the client operations that the predicate `shown` selects. */
export function operations(
  pen: Pen,
  layout: DiagramLayout,
  view: View,
  ink: Palette,
  shown: (bar: Bar) => boolean,
): void {
  const lanes = new Map(view.lanes.map((lane) => [lane.client, lane])),
    bottom = layout.yAt(Math.max(view.end, view.playhead));
  for (const bar of layout.bars) {
    if (bar.y > view.top + view.height) return;
    if (bar.end >= view.top && shown(bar))
      operation(pen, bar, lanes.get(bar.client)!, Math.min(bar.end, Math.max(bottom, bar.y + ink.em)), view, ink);
  }
}

function operation(pen: Pen, bar: Bar, lane: Lane, until: number, view: View, ink: Palette): void {
  // Give an operation that returned immediately enough height for its label.
  const end = until - bar.y < 2 ? bar.y + ink.em : until;
  const proves = view.proof.has(bar.place),
    x = lane.x + 2,
    width = lane.width - 4,
    tall = end - bar.y;
  pen.beginPath();
  pen.roundRect(x, bar.y, width, tall, Math.min(4, width / 2));
  pen.fillStyle = lane.wide ? ink.background : ink.soft;
  pen.fill();
  pen.strokeStyle = proves ? ink.error : ink.soft;
  pen.lineWidth = proves ? 3 : 1.5;
  pen.setLineDash(bar.answer === null ? [4, 4] : []);
  pen.stroke();
  pen.setLineDash([]);
  if (!lane.wide) return;
  // The call is labeled at the top, and the result at the bottom if both fit.
  const line = ink.em * 0.95,
    room = width - 6,
    middle = x + width / 2,
    answer = bar.answer ?? "no answer";
  const write = (text: string, y: number, weight: number) => {
    font(pen, ink, 0.7, weight);
    pen.fillText(truncate(pen, text, room), middle, y);
  };
  pen.fillStyle = ink.text;
  pen.textAlign = "center";
  if (tall >= 2 * line) {
    write(bar.text, Math.min(Math.max(bar.y, view.top) + line / 2 + 2, end - 1.5 * line), 500);
    write(answer, end - line / 2 - 1, 700);
  } else if (tall >= line) write(bar.answer === null ? bar.text : `${bar.text}: ${answer}`, bar.y + tall / 2, 500);
}
