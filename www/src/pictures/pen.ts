// Canvas helpers for the diagram: colors, lines and text.

export type Pen = CanvasRenderingContext2D;

export interface Palette {
  /** The colors of each term. line has enough contrast for thin strokes on the background and on the tints. */
  terms: { solid: string; line: string; tint: string; on: string }[];
  text: string;
  soft: string;
  background: string;
  error: string;
  font: string;
  /** The font size of the page's text, and the smallest font size in the diagram. */
  em: number;
  smallest: number;
}

export function font(pen: Pen, ink: Palette, size: number, weight = 500): void {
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

/** Truncates a text with an ellipsis to fit a width. */
export function truncate(pen: Pen, text: string, width: number): string {
  if (pen.measureText(text).width <= width) return text;
  let length = text.length;
  while (length > 1 && pen.measureText(`${text.slice(0, length)}…`).width > width) length--;
  return `${text.slice(0, length)}…`;
}
