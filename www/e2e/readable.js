// Returns the elements that are hard to read or to click: small or low-contrast text, small targets, broken words,
// and text that overlaps, is clipped or overflows its box. smallest and target are in pixels.
// If only the colors have changed since the last call, it checks only those.
/* exported unreadable */
function unreadable(smallest, target, coloursOnly) {
  const found = [],
    seen = new Set();
  // The page does not change during the check, so boxes and styles are cached.
  const once = (ask) => {
    const known = new Map();
    return (element) => {
      if (!known.has(element)) known.set(element, ask(element));
      return known.get(element);
    };
  };
  const boxOf = once((element) => element.getBoundingClientRect());
  const styleOf = once((element) => {
    const { overflow, overflowX, textOverflow, zIndex, opacity, backgroundColor } = getComputedStyle(element);
    return { overflow, overflowX, textOverflow, zIndex, opacity, backgroundColor };
  });
  const say = (what, element, more = "") => {
    const name =
      element.localName + (element.getAttribute("class") ? "." + element.getAttribute("class").split(" ")[0] : "");
    const inside = element.parentElement?.closest("[id], section, header, nav, main > *, dialog")?.localName ?? "";
    const line = `${what}: ${inside} ${name} “${(element.getAttribute("aria-label") ?? element.textContent ?? "").trim().slice(0, 30)}” ${more}`;
    if (!seen.has(line)) found.push(line);
    seen.add(line);
  };
  // Messages between real tabs (.flights) are left out: they appear by chance, cross texts, and fade when lost.
  const shown = (element) =>
    element.checkVisibility({ visibilityProperty: true, opacityProperty: true }) &&
    !element.closest(".offscreen, [data-first] tabraft-banner, .skip, [inert], noscript, .flights");
  // The part of a box that is visible within its scroll containers.
  const clipped = (box, element) => {
    let { left, top, right, bottom } = box;
    for (let at = element; at; at = at.parentElement) {
      if (styleOf(at).overflow === "visible") continue;
      const edge = boxOf(at);
      left = Math.max(left, edge.left);
      top = Math.max(top, edge.top);
      right = Math.min(right, edge.right);
      bottom = Math.min(bottom, edge.bottom);
    }
    return { left, top, right, bottom };
  };
  // Returns a color as red, green, blue and opacity, from 0 to 1.
  const pen = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true }),
    colours = new Map();
  const parse = (colour) => {
    if (!colours.has(colour)) {
      pen.clearRect(0, 0, 1, 1);
      pen.fillStyle = colour;
      pen.fillRect(0, 0, 1, 1);
      colours.set(
        colour,
        [...pen.getImageData(0, 0, 1, 1).data].map((value) => value / 255),
      );
    }
    return colours.get(colour);
  };
  const mix = (above, below) => [0, 1, 2].map((i) => above[i] * above[3] + below[i] * (1 - above[3]));
  const light = (colour) =>
    [0.2126, 0.7152, 0.0722].reduce(
      (sum, share, i) =>
        sum + share * (colour[i] <= 0.04045 ? colour[i] / 12.92 : ((colour[i] + 0.055) / 1.055) ** 2.4),
      0,
    );
  // Returns the color behind an element.
  const ground = (element) => {
    const layers = [];
    for (let at = element; at; at = at.parentElement) {
      const colour = parse(styleOf(at).backgroundColor);
      if (colour[3] > 0) layers.push(colour);
      if (colour[3] > 0.99) break;
    }
    return layers.reduceRight(
      (below, layer) => mix(layer, below),
      matchMedia("(prefers-color-scheme: dark)").matches ? [0, 0, 0] : [1, 1, 1],
    );
  };
  // Returns the color behind SVG text: that of the last preceding shape that contains its center.
  const shapeBehind = (element) => {
    const box = element.getBoundingClientRect(),
      x = (box.left + box.right) / 2,
      y = (box.top + box.bottom) / 2;
    for (let at = element.previousElementSibling; at; at = at.previousElementSibling) {
      const edge = at.getBoundingClientRect(),
        { fill } = getComputedStyle(at);
      if (
        at.localName !== "text" &&
        fill !== "none" &&
        !fill.startsWith("url") &&
        parse(fill)[3] > 0.9 &&
        edge.left < x &&
        x < edge.right &&
        edge.top < y &&
        y < edge.bottom
      )
        return parse(fill);
    }
    return ground(element);
  };
  const contrast = (element, style) => {
    const drawn = element instanceof SVGElement,
      behind = drawn ? shapeBehind(element) : ground(element);
    const colour = [...parse(drawn ? style.fill : style.color)];
    for (let at = element; at; at = at.parentElement) colour[3] *= styleOf(at).opacity;
    const [dark, bright] = [light(mix(colour, behind)), light(behind)].sort((a, b) => a - b);
    return (bright + 0.05) / (dark + 0.05);
  };
  // Returns whether a box that does not scroll clips a line horizontally.
  const isCut = (line, element) => {
    for (let at = element; at && at !== document.body; at = at.parentElement) {
      const { overflowX, textOverflow } = styleOf(at),
        edge = boxOf(at);
      if (/auto|scroll/.test(overflowX) || textOverflow === "ellipsis") return false;
      if (overflowX !== "visible" && (line.right > edge.right + 2 || line.left < edge.left - 2)) return true;
    }
    return false;
  };
  // Returns whether an auto-scrolling list clips a line at its top.
  const isHalfHidden = (line, element) => {
    // The table's header is sticky, so it hides the rows behind it.
    const list = element.closest("[role=log], tabraft-log .scroller"),
      head = list?.querySelector("thead th");
    if (!list || element.closest("thead")) return false;
    const top = head ? head.getBoundingClientRect().bottom : list.getBoundingClientRect().top;
    return line.top < top - 4 && line.bottom > top + 4;
  };
  // Returns whether a column name is truncated, or less than half of the header's title is visible.
  const isTooShort = (element) => {
    if (element.localName === "th" && element.scope === "col") return element.scrollWidth > element.clientWidth + 1;
    for (let at = element; at?.closest("tabraft-header h1"); at = at.parentElement) {
      if (getComputedStyle(at).textOverflow === "ellipsis" && at.clientWidth < at.scrollWidth / 2) return true;
    }
    return false;
  };
  const inOneLine = (boxes) => new Set(boxes.map(({ top }) => Math.round(top))).size < 2;
  const texts = [];
  const walker = document.createTreeWalker(
    document.querySelector("dialog:modal") ?? document.body,
    NodeFilter.SHOW_TEXT,
  );
  while (walker.nextNode()) {
    const node = walker.currentNode,
      element = node.parentElement;
    if (node.data.trim() === "" || element.closest("script, style, option") || !shown(element)) continue;
    const enlarged = Math.max(1, element.getScreenCTM?.()?.a ?? 1); // the scale factor of an SVG's viewBox
    const style = getComputedStyle(element),
      size = parseFloat(style.fontSize) * enlarged;
    if (size === 0) continue;
    if (size < smallest - 0.1) say("small text", element, `${size.toFixed(1)} px`);
    const range = document.createRange();
    range.selectNodeContents(node);
    const lines = [...range.getClientRects()]
      .map((line) => clipped(line, element))
      .filter((line) => line.right - line.left > 2 && line.bottom - line.top > 2);
    if (lines.length === 0) continue;
    const large = size >= 24 || (size >= 18.6 && style.fontWeight >= 700);
    if (!element.closest(":disabled")) {
      const ratio = contrast(element, style);
      if (ratio < (large ? 2.95 : 4.45)) say("pale text", element, `${ratio.toFixed(1)}:1`);
    }
    if (coloursOnly) continue;
    texts.push({
      element,
      lines,
      top: Math.min(...lines.map((line) => line.top)),
      bottom: Math.max(...lines.map((line) => line.bottom)),
    });
    const whole = [...range.getClientRects()];
    if (whole.some((line) => isCut(line, element))) say("cut off", element);
    if (whole.some((line) => isHalfHidden(line, element))) say("half hidden", element);
    if (isTooShort(element)) say("too short", element);
    if (
      inOneLine(whole) ||
      element.closest("code, pre, output, [translate=no], dd, svg") ||
      style.textOverflow === "ellipsis"
    )
      continue;
    for (const word of node.data.matchAll(/[\p{L}\p{N}]{2,}/gu)) {
      range.setStart(node, word.index);
      range.setEnd(node, word.index + word[0].length);
      if (!inOneLine([...range.getClientRects()])) say("broken word", element, word[0]);
    }
  }
  if (coloursOnly) return found;
  const links = [...document.querySelectorAll("tabraft-header .site-nav > *")].filter(shown);
  if (!inOneLine(links.map(boxOf))) say("second row", links.at(-1));
  const inText = (element) =>
    element.closest("p, li, tr, dd, figcaption")?.textContent.trim().length > element.textContent.trim().length + 8;
  for (const element of document.querySelectorAll(
    "a[href], button, input, select, summary, [role=button], [role=tab]",
  )) {
    if (
      !shown(element) ||
      element.closest("dialog:not(:modal)") ||
      (element.localName === "a" && inText(element)) ||
      (element.tabIndex < 0 && element instanceof SVGElement)
    )
      continue;
    let box = element.getBoundingClientRect();
    if (/^(checkbox|radio)$/.test(element.type)) box = (element.closest("label") ?? element).getBoundingClientRect();
    if (box.width === 0) continue;
    if (Math.min(box.width, box.height) < target - 0.6)
      say("small target", element, `${box.width.toFixed(0)} x ${box.height.toFixed(0)}`);
    if (
      element instanceof HTMLElement &&
      element.localName !== "input" &&
      element.scrollWidth > element.clientWidth + 2 &&
      element.clientWidth > 0
    )
      say("leaves its box", element);
  }
  const over = (a, b) =>
    Math.min(a.right, b.right) - Math.max(a.left, b.left) > 3 &&
    Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 5;
  // Returns the enclosing overlay, if any. Overlays cover other text on purpose.
  const layer = (element) => {
    for (let at = element; at; at = at.parentElement) if (styleOf(at).zIndex > 0) return at;
  };
  texts.forEach((a, i) => {
    for (const b of texts.slice(i + 1)) {
      if (
        a.element !== b.element &&
        a.top < b.bottom &&
        b.top < a.bottom &&
        a.lines.some((one) => b.lines.some((other) => over(one, other))) &&
        layer(a.element) === layer(b.element)
      )
        say("overlap", a.element, `and “${b.element.textContent.trim().slice(0, 30)}”`);
    }
  });
  return found;
}
