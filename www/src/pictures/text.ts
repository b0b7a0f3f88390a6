// Fits text into its room.

/** Returns the smallest size of text, in pixels. The last row of a hall has to read it, too: there it grows with
 * the window, like all text (style/hall.css). */
export function smallest(): number {
  return document.documentElement.hasAttribute("data-hall") ? Math.max(17, (28 / 1920) * innerWidth) : 12;
}

const context = document.createElement("canvas").getContext("2d");

/** Returns the first of the texts that fits into the room, in pixels, in the font of the element.
 * If no text fits, it returns the last text, shortened. */
export function fit(texts: readonly string[], room: number, element: Element): string {
  const text = texts.at(-1) ?? "";
  if (text === "" || !context) return text;
  const style = getComputedStyle(element);
  context.font = `${style.fontWeight} ${style.fontSize} ${style.fontFamily}`;
  const fits = (words: string) => context.measureText(words).width <= room;
  const fitting = texts.find(fits);
  if (fitting !== undefined) return fitting;
  let length = text.length;
  while (length > 0 && !fits(`${text.slice(0, length).trimEnd()}…`)) length--;
  return length > 0 ? `${text.slice(0, length).trimEnd()}…` : "";
}
