// DOM helpers. Strings always become text nodes, so text from peers and users is never parsed as HTML.
//
// Browsers may translate the page, so data is marked translate="no". Unchanged text is never rewritten, because the
// browser would translate it again, which flickers.

type Attributes = Record<string, string | number | boolean>;
type Child = Node | string;

/** Elements that contain code or data, and must not be translated. */
const untranslatableTags = new Set(["code", "kbd", "pre", "samp"]);

/** Matches the commands that sentences tell the user to type, in a terminal or in a page's console. */
const commands = /tabraft (?:lab [a-z]+|serve|peer)(?: \S+\.txtar)?|go test(?: -[a-z]+)*|put [xy] \d+/;

const wholeWords = (patterns: string[]) => new RegExp(`(?<![\\w-])(${patterns.join("|")})(?![\\w-])`);

/** Matches the commands and the server names. */
let untranslatable = wholeWords([commands.source]);

/** Registers the server names, so that they are marked as untranslatable in all text that is written from now on. */
export function registerServerNames(all: readonly string[]): void {
  const known = all.filter((name) => name !== "").map((name) => name.replace(/[^\w ]/g, "\\$&"));
  untranslatable = wholeWords([commands.source, ...known.sort((a, b) => b.length - a.length)]);
}

/** Splits a text into strings, and untranslatable elements for commands and server names. */
function protect(text: string): Child[] {
  if (!untranslatable.test(text)) return [text];
  return text.split(untranslatable).map((part, i) => {
    if (i % 2 === 0) return part;
    const literal = document.createElement("bdi");
    literal.translate = false;
    literal.append(part);
    return literal;
  });
}

function fill<E extends Element>(element: E, attributes: Attributes, children: Child[]): E {
  if (untranslatableTags.has(element.localName)) set(element, "translate", "no");
  for (const [name, value] of Object.entries(attributes)) set(element, name, value);
  const plain = element instanceof SVGElement || element instanceof HTMLOptionElement; // these cannot contain <bdi>
  element.append(
    ...(plain ? children : children.flatMap((child) => (typeof child === "string" ? protect(child) : [child]))),
  );
  return element;
}

/** An HTML element with attributes and children. */
export function h<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: Child[]
): HTMLElementTagNameMap[K] {
  return fill(document.createElement(tag), attributes, children);
}

/** An SVG element with attributes and children. */
export function svg<K extends keyof SVGElementTagNameMap>(
  tag: K,
  attributes: Attributes = {},
  ...children: Child[]
): SVGElementTagNameMap[K] {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

/** A button that calls fn when pressed. */
export function button(label: string, fn: (event: MouseEvent) => void, attributes: Attributes = {}): HTMLButtonElement {
  const element = h("button", { type: "button", ...attributes }, label);
  element.addEventListener("click", fn);
  return element;
}

/** Sets an attribute if it differs. false removes the attribute, true makes it empty. */
export function set(element: Element, name: string, value: string | number | boolean): void {
  if (value === false) {
    if (element.hasAttribute(name)) element.removeAttribute(name);
    return;
  }
  const text = value === true ? "" : String(value);
  if (element.getAttribute(name) !== text) element.setAttribute(name, text);
}

/** The text last written to each element. textContent may differ from it after translation. */
const lastText = new WeakMap<Node, string>();

/**
 * Sets the text of an element, unless the same text was set last time. Rewriting it would make live regions speak
 * again, and would clear the user's selection.
 */
export function say(element: Element, text: string): void {
  if ((lastText.get(element) ?? element.textContent) === text) return;
  lastText.set(element, text);
  if (element instanceof SVGElement) element.textContent = text;
  else element.replaceChildren(...protect(text));
}

/** Replaces an element's children, starting at the first whose text has changed. Earlier children keep their focus
 * and any click in progress. */
export function renew(element: Element, ...children: Child[]): void {
  const old = [...element.childNodes],
    before = lastChildTexts.get(element) ?? [];
  const now = children.map((child) => (typeof child === "string" ? child : (child.textContent ?? "")));
  const differs = now.findIndex((text, i) => text !== before[i] || !old[i]),
    same = differs < 0 ? children.length : differs;
  lastChildTexts.set(element, now);
  for (const gone of old.slice(same)) gone.remove();
  element.append(...children.slice(same));
}

/** The texts of the children last passed to renew, by parent. */
const lastChildTexts = new WeakMap<Element, string[]>();

/** The data last rendered by drawOnce, as JSON. */
const lastDrawnData = new WeakMap<Element, string>();

/**
 * Rebuilds an element's children only if the data in `shows` has changed, so that a redraw does not remove a button in
 * the middle of a click.
 */
export function drawOnce(element: Element, shows: unknown, children: () => Child[]): void {
  const now = JSON.stringify(shows ?? "");
  if (now === lastDrawnData.get(element)) return;
  lastDrawnData.set(element, now);
  element.replaceChildren(...children());
}

/** A dialog that closes on a click outside it. */
export function dialog(attributes: Attributes, ...children: Child[]): HTMLDialogElement {
  const element = h("dialog", attributes, ...children);
  element.addEventListener("click", ({ target }) => {
    if (target === element) element.close();
  });
  return element;
}

/** A button that opens a panel. The panel closes on Escape, on a click outside it, and when a link or button in it is
 * used. */
export function popover(label: Child, ...children: Child[]): HTMLDetailsElement {
  const summary = h("summary", {}, label);
  const element = h("details", { class: "popover" }, summary, h("div", {}, ...children));
  document.addEventListener("click", ({ target }) => {
    if (!element.contains(target as Node) || (target as Element).closest("a, button")) element.open = false;
  });
  onKey(element, (event) => {
    if (event.key !== "Escape" || !element.open) return;
    event.stopPropagation(); // Escape would also close what contains the panel
    element.open = false;
    summary.focus();
  });
  return element;
}

/** Shows a dialog, and removes it when it is closed. */
export function showOnce(element: HTMLDialogElement): void {
  element.addEventListener("close", () => element.remove());
  document.body.append(element);
  element.showModal();
}

/** Downloads a text as a file. */
export function download(name: string, text: string, type: string): void {
  const link = h("a", { href: URL.createObjectURL(new Blob([text], { type })), download: name });
  link.click();
  URL.revokeObjectURL(link.href);
}

/** Calls fn on each keydown in target, except during IME composition (as for Japanese and Chinese). */
export function onKey(
  target: EventTarget,
  fn: (event: KeyboardEvent) => void,
  options?: AddEventListenerOptions,
): void {
  const inputMethod = 229; // Safari's keyCode for the key that ends a composition
  target.addEventListener(
    "keydown",
    (event) => {
      const key = event as KeyboardEvent;
      if (!key.isComposing && key.keyCode !== inputMethod) fn(key);
    },
    options,
  );
}

/** Returns a text with "tap" in place of "click" on a touch screen. */
export function adaptToTouch(text: string): string {
  return matchMedia("(pointer: coarse)").matches
    ? text.replace(/\bClick\b/g, "Tap").replace(/\bclick\b/g, "tap")
    : text;
}
