// Makes elements. Text always becomes a text node, so that text from other servers and users is
// never read as HTML.
//
// Browsers translate pages. Data must stay as it is, so it has translate="no". And a text that the
// browser has translated must not be written again, or it flickers.

type Attributes = Record<string, string | number | boolean>;
type Child = Node | string;

/** Elements that have code or data in them. */
const data = new Set(["code", "kbd", "pre"]);

/** Matches the names of servers. Without names it is undefined. */
let names: RegExp | undefined;

/** Sets the names of servers. In later texts a browser does not translate them. */
export function keepNames(all: readonly string[]): void {
  const known = all.filter((name) => name !== "").map((name) => name.replace(/[^\w ]/g, "\\$&"));
  names =
    known.length > 0
      ? new RegExp(`(?<![\\w-])(${known.sort((a, b) => b.length - a.length).join("|")})(?![\\w-])`)
      : undefined;
}

/** Returns the parts of a text, with its names apart. */
function parts(text: string): Child[] {
  if (!names?.test(text)) return [text];
  return text.split(names).map((part, i) => {
    if (i % 2 === 0) return part;
    const name = document.createElement("bdi");
    name.translate = false;
    name.append(part);
    return name;
  });
}

function fill<E extends Element>(element: E, attributes: Attributes, children: Child[]): E {
  if (data.has(element.localName)) set(element, "translate", "no");
  for (const [name, value] of Object.entries(attributes)) set(element, name, value);
  const plain = element instanceof SVGElement || element instanceof HTMLOptionElement; // they have no elements in their text
  element.append(
    ...(plain ? children : children.flatMap((child) => (typeof child === "string" ? parts(child) : [child]))),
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

/** Returns the parts of an address. A line can end between them, and not inside a word. */
export function addressParts(address: string): Child[] {
  return address.split(/(?=[/:.])/).flatMap((part) => [h("wbr"), part]);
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
export function button(label: string, fn: () => void, attributes: Attributes = {}): HTMLButtonElement {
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

/** The text that each element got last. The browser may have translated it since. */
const said = new WeakMap<Node, string>();

/** Sets the text of an element if it differs from the last one. Otherwise live regions would speak
 * again, and selections would be lost. */
export function say(element: Element, text: string): void {
  if ((said.get(element) ?? element.textContent) === text) return;
  said.set(element, text);
  if (element instanceof SVGElement) element.textContent = text;
  else element.replaceChildren(...parts(text));
}

/** Replaces the children of an element, from the first one on whose text differs. The others keep
 * the focus, and a click that has begun. */
export function renew(element: Element, ...children: Child[]): void {
  const old = [...element.childNodes],
    before = renewed.get(element) ?? [];
  const now = children.map((child) => (typeof child === "string" ? child : (child.textContent ?? "")));
  const differs = now.findIndex((text, i) => text !== before[i] || !old[i]),
    same = differs < 0 ? children.length : differs;
  renewed.set(element, now);
  for (const gone of old.slice(same)) gone.remove();
  element.append(...children.slice(same));
}

/** The texts of the children that each element got last. */
const renewed = new WeakMap<Element, string[]>();

/** What drawOnce has drawn last. */
const drawn = new WeakMap<Element, string>();

/** Replaces the children of an element if what they show has changed. So a click between two drawings finds its
 * button. */
export function drawOnce(element: Element, shows: unknown, children: () => Child[]): void {
  const now = JSON.stringify(shows ?? "");
  if (now === drawn.get(element)) return;
  drawn.set(element, now);
  element.replaceChildren(...children());
}

/** A dialog that a click beside it closes. */
export function dialog(attributes: Attributes, ...children: Child[]): HTMLDialogElement {
  const element = h("dialog", attributes, ...children);
  element.addEventListener("click", ({ target }) => {
    if (target === element) element.close();
  });
  return element;
}

/** Shows a dialog, and removes it when it is closed. */
export function showOnce(element: HTMLDialogElement): void {
  element.addEventListener("close", () => element.remove());
  document.body.append(element);
  element.showModal();
}

/** Gives people a text as a file. */
export function download(name: string, text: string, type: string): void {
  const link = h("a", { href: URL.createObjectURL(new Blob([text], { type })), download: name });
  link.click();
  URL.revokeObjectURL(link.href);
}

/** Calls fn for each key that is pressed in a target. While people choose among the words of an input
 * method, as for Japanese and Chinese, the keys belong to it. */
export function onKey(
  target: EventTarget,
  fn: (event: KeyboardEvent) => void,
  options?: AddEventListenerOptions,
): void {
  const inputMethod = 229; // Safari's code for the key that ends the choice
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
export function byHand(text: string): string {
  return matchMedia("(pointer: coarse)").matches
    ? text.replace(/\bClick\b/g, "Tap").replace(/\bclick\b/g, "tap")
    : text;
}
