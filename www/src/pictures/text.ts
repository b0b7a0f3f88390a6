// Fits text into a given width.

/** Returns the minimum font size in pixels. In projector mode it scales with the window, like all other text. */
export function smallest(): number {
  return document.documentElement.hasAttribute("data-hall") ? Math.max(17, (28 / 1920) * innerWidth) : 12;
}

const context = document.createElement("canvas").getContext("2d");

/** Returns the first text that fits a width in the element's font. If none fits, it returns the last one, truncated. */
export function fit(texts: readonly string[], width: number, element: Element): string {
  const text = texts.at(-1) ?? "";
  if (text === "" || !context) return text;
  const style = getComputedStyle(element);
  context.font = `${style.fontWeight} ${style.fontSize} ${style.fontFamily}`;
  const fits = (words: string) => context.measureText(words).width <= width;
  const fitting = texts.find(fits);
  if (fitting !== undefined) return fitting;
  let length = text.length;
  while (length > 0 && !fits(`${text.slice(0, length).trimEnd()}…`)) length--;
  return length > 0 ? `${text.slice(0, length).trimEnd()}…` : "";
}
