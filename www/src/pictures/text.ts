// Fits text into a given width.

/** Returns the minimum font size in pixels. In projector mode it scales with the window, like all other text. */
export function smallest(): number {
  return document.documentElement.hasAttribute("data-hall") ? Math.max(17, (28 / 1920) * innerWidth) : 12;
}

let context: CanvasRenderingContext2D | null | undefined;

/** Returns an element's font, as a canvas needs it. This forces a style recalculation. */
export function fontOf(element: Element): string {
  const style = getComputedStyle(element);
  return `${style.fontWeight} ${style.fontSize} ${style.fontFamily}`;
}

/**
 * Returns the first text that fits a width in a font, or in an element's font. If none fits, it returns the last one,
 * truncated.
 */
export function fit(texts: readonly string[], width: number, font: Element | string): string {
  const text = texts.at(-1) ?? "";
  const pen = (context ??= document.createElement("canvas").getContext("2d"));
  if (text === "" || !pen) return text;
  pen.font = typeof font === "string" ? font : fontOf(font);
  const fits = (words: string) => pen.measureText(words).width <= width;
  const fitting = texts.find(fits);
  if (fitting !== undefined) return fitting;
  const letters = [...text],
    cut = () => `${letters.join("").trimEnd()}…`;
  while (letters.length > 0 && !fits(cut())) letters.pop();
  return letters.length > 0 ? cut() : "";
}
