// What the parts of the diagram draw with: colours, lines and texts.

export type Pen = CanvasRenderingContext2D;

export interface Ink {
  /** line has enough contrast for thin lines on the ground and on the tints. */
  terms: { solid: string; line: string; tint: string; on: string }[];
  text: string;
  soft: string;
  ground: string;
  bad: string;
  font: string;
  /** The size of the page's text, and of the smallest text. */
  em: number;
  smallest: number;
}

export function font(pen: Pen, ink: Ink, size: number, weight = 500): void {
  pen.font = `${weight} ${Math.max(ink.smallest, size * ink.em).toFixed(1)}px ${ink.font}`;
}

export function line(
  pen: Pen,
  [x0, y0, x1, y1]: [number, number, number, number],
  width: number,
  dash: number[] = [],
): void {
  pen.lineWidth = width;
  pen.setLineDash(dash);
  pen.beginPath();
  pen.moveTo(x0, y0);
  pen.lineTo(x1, y1);
  pen.stroke();
  pen.setLineDash([]);
}

/** Shortens a text so that it fits into the room. */
export function cut(pen: Pen, text: string, room: number): string {
  if (pen.measureText(text).width <= room) return text;
  let length = text.length;
  while (length > 1 && pen.measureText(`${text.slice(0, length)}…`).width > room) length--;
  return `${text.slice(0, length)}…`;
}
