// Paints the visible part of a diagram.

import { operations } from "./diagram-clients";
import { prefixLength, type Arrow, type DiagramLayout, type Mark } from "./diagram-layout";
import type { View } from "./diagram-view";
import { truncate, font, line, type Palette, type Pen } from "./pen";

/** The opacity of events outside the proof of a violation. */
const fadedOpacity = 0.4;

export function paint(pen: Pen, layout: DiagramLayout, view: View, ink: Palette): void {
  const playhead = layout.yAt(view.playhead);
  const end = layout.yAt(Math.max(view.end, view.playhead));
  // Extend the background below the last label.
  const bottom = Math.max(end, (layout.marks.at(-1)?.y ?? 0) + 2.3 * ink.em);
  pen.clearRect(0, 0, view.width, view.height);
  pen.save();
  pen.translate(0, -view.top);
  pen.textBaseline = "middle";
  for (let server = 0; server < layout.servers; server++) bands(pen, layout, server, bottom, view, ink);
  folds(pen, layout, view, ink, end);
  // The proof of a violation stays opaque on both sides of the playhead.
  const { proof } = view,
    fades = proof.size > 0,
    stands = ({ place, kind }: Mark) => proof.has(place) || kind === "broken";
  if (fades) pen.globalAlpha = fadedOpacity;
  messages(pen, layout, view, ink, ({ place }) => !proof.has(place));
  marks(pen, layout, view, ink, (mark) => !fades || !stands(mark));
  operations(pen, layout, view, ink, ({ place }) => !proof.has(place));
  pen.globalAlpha = 1;
  stickyTerms(pen, layout, view, ink);
  drawTimeLabels(pen, layout, view, ink, playhead);
  if (fades) {
    playheadLine(pen, playhead, view, ink);
    messages(pen, layout, view, ink, ({ place }) => proof.has(place));
    marks(pen, layout, view, ink, stands);
    operations(pen, layout, view, ink, ({ place }) => proof.has(place));
    pen.restore();
    return;
  }
  if (end > playhead + 1) {
    pen.globalAlpha = 0.62;
    pen.fillStyle = ink.background;
    pen.fillRect(0, playhead, view.width, bottom - playhead + 20);
    pen.globalAlpha = 1;
  }
  playheadLine(pen, playhead, view, ink);
  pen.restore();
}

/** Paints the messages that the predicate `shown` selects. */
function messages(pen: Pen, layout: DiagramLayout, view: View, ink: Palette, shown: (arrow: Arrow) => boolean): void {
  for (const arrow of layout.arrows) {
    if (arrow.y > view.top + view.height) return;
    if (arrow.end >= view.top && shown(arrow)) message(pen, arrow, layout, view, ink);
  }
}

function bands(pen: Pen, layout: DiagramLayout, server: number, bottom: number, view: View, ink: Palette): void {
  const list = layout.bands[server]!;
  const x = view.left + server * view.column + 1.5;
  const wide = view.column - 3;
  const until = Math.min(bottom, view.top + view.height);
  for (let i = Math.max(0, prefixLength(list, (band) => band.y <= view.top) - 1); i < list.length; i++) {
    const band = list[i]!;
    if (band.y > until) return;
    const y = Math.max(band.y, view.top - 20);
    const tall = Math.min(list[i + 1]?.y ?? bottom, until) - y;
    const colors = ink.terms[band.term % 6]!;
    if (!band.up) {
      pen.strokeStyle = ink.soft;
      pen.globalAlpha = 0.5;
      line(pen, [x + wide / 2, y, x + wide / 2, y + tall], 1.5, [2, 6]);
      pen.globalAlpha = 1;
      continue;
    }
    if (band.term > 0) {
      pen.fillStyle = colors.tint;
      pen.fillRect(x, y, wide, tall);
    }
    if (band.cut) hatch(pen, x, y, wide, tall, ink);
    if (band.role !== "leader") continue;
    pen.fillStyle = colors.solid;
    const edge = Math.max(5, ink.em * 0.4);
    pen.fillRect(x, y, edge, tall);
    pen.fillRect(x + wide - edge, y, edge, tall);
  }
}

/** Labels each column's term at the top edge if the term's own label has scrolled out of view. */
function stickyTerms(pen: Pen, layout: DiagramLayout, view: View, ink: Palette): void {
  const y = view.top + ink.em * 0.6;
  font(pen, ink, 0.7);
  pen.textAlign = "center";
  layout.bands.forEach((list, server) => {
    const next = prefixLength(list, (band) => band.y <= view.top),
      band = list[next - 1];
    if (
      !band?.up ||
      band.term === 0 ||
      band.y >= view.top - 0.6 * ink.em ||
      (list[next]?.y ?? Infinity) - view.top < 2 * ink.em
    )
      return;
    const x = view.left + (server + 0.5) * view.column,
      text = `term ${band.term}`;
    const nearTop = layout.marks.slice(
      prefixLength(layout.marks, (mark) => mark.y < view.top - ink.em / 2),
      prefixLength(layout.marks, (mark) => mark.y < view.top + 2 * ink.em),
    );
    if (nearTop.some((mark) => mark.server === server && mark.text === text)) return;
    drawOutlinedText(pen, text, x, y, ink.terms[band.term % 6]!.tint, ink.soft);
  });
}

/** Writes a text with an outline, which separates it from the messages behind it. */
function drawOutlinedText(pen: Pen, text: string, x: number, y: number, ground: string, color: string): void {
  pen.strokeStyle = ground;
  pen.lineWidth = 4;
  pen.lineJoin = "round";
  pen.strokeText(text, x, y);
  pen.fillStyle = color;
  pen.fillText(text, x, y);
}

function hatch(pen: Pen, x: number, y: number, wide: number, tall: number, ink: Palette): void {
  pen.save();
  pen.beginPath();
  pen.rect(x, y, wide, tall);
  pen.clip();
  pen.globalAlpha = 0.3;
  pen.strokeStyle = ink.soft;
  pen.lineWidth = 2;
  pen.beginPath();
  const step = 10;
  for (let start = Math.floor((y - wide) / step) * step; start < y + tall; start += step) {
    pen.moveTo(x, start + wide);
    pen.lineTo(x + wide, start);
  }
  pen.stroke();
  pen.restore();
}

/** Paints heartbeats as a dotted line through all columns, with their number. */
function folds(pen: Pen, layout: DiagramLayout, view: View, ink: Palette, bottom: number): void {
  const list = layout.folds;
  const last = layout.rows.at(-1)!;
  const draw = (y: number, next: number, beats: number) => {
    if (next - y < 30) return;
    const middle = (y + next) / 2;
    const text = beats === 1 ? "a heartbeat" : `${beats} heartbeats`;
    font(pen, ink, 0.7);
    pen.textAlign = "center";
    const center = view.left + (layout.servers * view.column) / 2;
    const half = pen.measureText(text).width / 2 + 8;
    pen.strokeStyle = ink.soft;
    pen.globalAlpha = 0.6;
    line(pen, [view.left + 8, middle, center - half, middle], 1.5, [1.5, 7]);
    line(pen, [center + half, middle, view.width - 8, middle], 1.5, [1.5, 7]);
    pen.globalAlpha = 1;
    pen.fillStyle = ink.background;
    pen.beginPath();
    pen.roundRect(center - half + 3, middle - ink.em * 0.5, 2 * half - 6, ink.em, ink.em / 2);
    pen.fill();
    pen.fillStyle = ink.soft;
    pen.fillText(text, center, middle + 0.5);
  };
  for (
    let i = prefixLength(list, (fold) => fold.y < view.top - 150);
    i < list.length && list[i]!.y < view.top + view.height;
    i++
  ) {
    const fold = list[i]!;
    draw(fold.y, layout.yAt(layout.rows[prefixLength(layout.rows, (row) => row.y <= fold.y)]?.at ?? 0), fold.beats);
  }
  if (layout.beats > 0 && last.y < view.top + view.height) draw(last.y, bottom, layout.beats);
}

function message(pen: Pen, arrow: Arrow, layout: DiagramLayout, view: View, ink: Palette): void {
  const center = (server: number) => view.left + (server + 0.5) * view.column;
  const colors = ink.terms[arrow.term % 6]!;
  const aside = Math.sign(arrow.to - arrow.from) * Math.min(view.column * 0.16, 14);
  const x0 = center(arrow.from) + aside;
  const x1 = center(arrow.to) - aside;
  const y0 = arrow.y;
  let y1 = arrow.end;
  let share = 1;
  if (arrow.fate !== "received") {
    // The arrow ends where the message was lost, or where it is now.
    const now =
      arrow.fate === "lost"
        ? layout.rows[prefixLength(layout.rows, (row) => row.y <= arrow.end + 0.5) - 1]!.at
        : Math.max(view.end, view.playhead);
    share = Math.max(0.12, Math.min(0.88, (now - arrow.at) / (arrow.due - arrow.at || 1)));
    // Stop an overdue message at its due time. Its receiver is unreachable, and a longer arrow would hide later events.
    y1 = arrow.fate === "lost" ? arrow.end : layout.yAt(Math.min(now, arrow.due));
  }
  const x = x0 + (x1 - x0) * share;
  const refused = arrow.reply && !arrow.yes;
  if (view.proof.has(arrow.place)) {
    pen.strokeStyle = ink.error;
    pen.globalAlpha = 0.35;
    line(pen, [x0, y0, x, y1], 9);
    pen.globalAlpha = 1;
  }
  pen.strokeStyle = pen.fillStyle = arrow.fate === "lost" ? ink.soft : colors.line;
  line(
    pen,
    [x0, y0, x, y1],
    arrow.fate === "lost" ? 1.2 : arrow.entries.length > 0 && !arrow.reply ? 3 : 2,
    refused ? [4, 4] : [],
  );
  pen.beginPath();
  pen.arc(x0, y0, 2.5, 0, 7);
  pen.fill();
  if (arrow.fate === "lost") return cross(pen, x, y1, 5, ink.error);
  if (arrow.fate === "received") tip(pen, x0, y0, x, y1);
  if (arrow.reply && arrow.fate === "received")
    replyBadge(pen, x0 + (x - x0) * 0.78, y0 + (y1 - y0) * 0.78, refused ? "✕" : "✓", colors, ink);
}

function tip(pen: Pen, x0: number, y0: number, x: number, y: number): void {
  const angle = Math.atan2(y - y0, x - x0);
  const size = 8;
  pen.beginPath();
  pen.moveTo(x + 2 * Math.cos(angle), y + 2 * Math.sin(angle));
  pen.lineTo(x - size * Math.cos(angle - 0.45), y - size * Math.sin(angle - 0.45));
  pen.lineTo(x - size * Math.cos(angle + 0.45), y - size * Math.sin(angle + 0.45));
  pen.fill();
}

function replyBadge(
  pen: Pen,
  x: number,
  y: number,
  text: string,
  colors: Palette["terms"][number],
  ink: Palette,
): void {
  const radius = Math.max(ink.em * 0.42, ink.smallest * 0.58);
  pen.beginPath();
  pen.arc(x, y, radius, 0, 7);
  pen.fillStyle = ink.background;
  pen.fill();
  pen.strokeStyle = colors.line;
  pen.lineWidth = 1.5;
  pen.stroke();
  pen.fillStyle = ink.text;
  font(pen, ink, 0.55, 700);
  pen.textAlign = "center";
  pen.fillText(text, x, y + 0.5);
}

function cross(pen: Pen, x: number, y: number, size: number, color: string): void {
  pen.strokeStyle = color;
  line(pen, [x - size, y - size, x + size, y + size], 2.5);
  line(pen, [x - size, y + size, x + size, y - size], 2.5);
}

/**
 * Draws the labels of the marks that the predicate `shown` selects, omitting labels that do not fit beside their rows.
 */
function marks(pen: Pen, layout: DiagramLayout, view: View, ink: Palette, shown: (mark: Mark) => boolean): void {
  const tall = ink.em * 1.05;
  // Labels start below the terms at the top edge.
  const free = new Array<number>(layout.servers).fill(view.top + ink.em * 1.1 + tall / 2);
  const list = layout.marks;
  for (let i = prefixLength(list, (mark) => mark.y < view.top - 60); i < list.length; i++) {
    const mark = list[i]!;
    if (mark.y > view.top + view.height + tall) return;
    if (mark.y < view.top - tall / 2) continue;
    const { from, to } = columnSpan(mark, layout.servers);
    const y = Math.max(mark.y + tall / 2 + 1, ...free.slice(from, to));
    if (y > mark.y + 2.2 * tall && mark.kind !== "broken") continue;
    free.fill(y + tall, from, to);
    if (!shown(mark)) continue;
    write(pen, mark, y, view, ink);
    if (view.proof.has(mark.place) && mark.kind !== "broken") proofOutline(pen, mark, y, view, ink);
  }
}

/** Returns the half-open range of columns that a mark's label can cover. */
function columnSpan({ server, kind }: Mark, servers: number): { from: number; to: number } {
  if (server === null || kind === "broken") return { from: 0, to: servers };
  const more = kind === "note" ? 1 : 0; // notes extend into the next columns
  return { from: Math.max(0, server - more), to: Math.min(servers, server + more + 1) };
}

function write(pen: Pen, mark: Mark, y: number, view: View, ink: Palette): void {
  // Notes may extend into neighboring columns.
  const wordy = mark.kind === "note" || mark.kind === "broken";
  const whole = mark.server === null || mark.kind === "broken";
  const room = whole ? view.width - view.left - ink.em * 0.6 : view.column * (wordy ? 2 : 1) - ink.em * 0.5;
  const colors = ink.terms[mark.term % 6]!;
  pen.textAlign = "center";
  font(pen, ink, 0.7, mark.kind === "state" ? 650 : 500);
  const fits = (words: string) => pen.measureText(words).width <= room;
  const text = fits(mark.text)
    ? mark.text
    : fits(brief(mark))
      ? brief(mark)
      : truncate(pen, brief(mark).replace(/^(\d+) entries$/, "+$1"), room);
  const wide = pen.measureText(text).width + ink.em * 0.6,
    isPale = pen.globalAlpha < 1;
  const middle = mark.server === null ? (view.left + view.width) / 2 : view.left + (mark.server + 0.5) * view.column;
  const center = Math.max(view.left + wide / 2, Math.min(view.width - wide / 2, middle));
  if (mark.kind === "entry" || (wordy && !isPale)) {
    pen.fillStyle = mark.kind === "entry" ? colors.solid : mark.kind === "note" ? ink.text : ink.error;
    pen.beginPath();
    pen.roundRect(center - wide / 2, y - ink.em * 0.48, wide, ink.em * 0.96, 3);
    pen.fill();
    pen.fillStyle = mark.kind === "entry" ? colors.on : ink.background;
    pen.fillText(text, center, y + 0.5);
  } else drawOutlinedText(pen, text, center, y + 0.5, wordy ? ink.background : colors.tint, ink.text);
}

/** Returns a shorter text for a narrow column. */
function brief({ kind, text, brief }: Mark): string {
  if (brief !== undefined) return brief;
  const words: Record<string, string> = { candidate: "cand.", connected: "uncut", stopped: "down", "cut off": "cut" };
  return kind === "state" ? (words[text] ?? text.replace("term ", "T")) : text;
}

function proofOutline(pen: Pen, mark: Mark, y: number, view: View, ink: Palette): void {
  const x = mark.server === null ? view.left : view.left + mark.server * view.column;
  pen.strokeStyle = ink.error;
  pen.lineWidth = 3;
  pen.beginPath();
  pen.roundRect(
    x + 4,
    y - ink.em * 0.75,
    (mark.server === null ? view.width - view.left : view.column) - 8,
    ink.em * 1.5,
    8,
  );
  pen.stroke();
}

/** Draws the time labels, skipping duplicates and any that would overlap. */
function drawTimeLabels(pen: Pen, layout: DiagramLayout, view: View, ink: Palette, playhead: number): void {
  let free = -Infinity,
    said = "";
  const now = clock(view.playhead),
    left = view.lanes[0]?.x ?? view.left;
  pen.textAlign = "right";
  pen.fillStyle = ink.soft;
  font(pen, ink, 0.72);
  for (let i = Math.max(0, prefixLength(layout.rows, (row) => row.y < view.top) - 3); i < layout.rows.length; i++) {
    const row = layout.rows[i]!;
    if (row.y > view.top + view.height) return;
    const text = clock(row.at);
    if (
      row.y < free ||
      row.y < view.top + ink.em * 0.5 ||
      Math.abs(row.y - playhead) < ink.em * 1.3 ||
      text === said ||
      text === now
    )
      continue;
    free = row.y + ink.em * 1.6;
    said = text;
    pen.fillText(text, left - 8, row.y);
  }
}

function playheadLine(pen: Pen, y: number, view: View, ink: Palette): void {
  pen.strokeStyle = pen.fillStyle = ink.text;
  const left = view.lanes[0]?.x ?? view.left;
  line(pen, [left, y, view.width, y], 2);
  font(pen, ink, 0.74, 650);
  const text = clock(view.playhead);
  const wide = Math.max(pen.measureText(text).width + 12, left - 4);
  pen.beginPath();
  pen.roundRect(0, y - ink.em * 0.62, wide, ink.em * 1.24, 4);
  pen.fill();
  pen.fillStyle = ink.background;
  pen.textAlign = "right";
  pen.fillText(text, wide - 6, y + 0.5);
}

/** Returns a time of the story as text: "85 ms", "1.20 s". */
export function clock(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(ms < 10_000 ? 2 : 1)} s`;
}
