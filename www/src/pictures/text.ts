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
    cut = (length: number) => `${letters.slice(0, length).join("").trimEnd()}…`;
  // Measuring is slow and a text can be long, so this is a binary search.
  let [longestFitting, tooLong] = [0, letters.length];
  while (tooLong - longestFitting > 1) {
    const middle = Math.floor((longestFitting + tooLong) / 2);
    if (fits(cut(middle))) longestFitting = middle;
    else tooLong = middle;
  }
  return longestFitting > 0 ? cut(longestFitting) : "";
}
