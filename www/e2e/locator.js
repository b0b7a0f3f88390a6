// Finds an element for locator.go, as a person would: by what is visible.
//
// Each of the steps narrows the search: `css` selects within the elements so far, or within their shadow roots or
// frames; `name` keeps those whose text or label begins with it; `words` keeps those whose text contains it; and
// `index` keeps one, counted from the end if it is negative. The result has a `problem` unless exactly one element is
// left and the purpose is met.
/* exported locate */
async function locate(steps, purpose) {
  const isVisible = (element) =>
    getComputedStyle(element).display === "contents"
      ? isVisible(element.parentElement)
      : element.checkVisibility({ visibilityProperty: true });
  const namesOf = (element) =>
    [element.textContent, element.ariaLabel, ...[...(element.labels ?? [])].map((label) => label.textContent)]
      .filter(Boolean)
      .map((name) => name.trim());
  const describe = (element) => element?.outerHTML.slice(0, 200) ?? "nothing";

  const select = (parent, css) => [...(parent.shadowRoot ?? parent.contentDocument ?? parent).querySelectorAll(css)];
  const textOf = (element) => element.selectedOptions?.[0]?.text ?? element.innerText ?? element.textContent;

  /** Is like Node.contains, but also looks into shadow roots. */
  function encloses(outer, inner) {
    return Boolean(inner) && (outer.contains(inner) || encloses(outer, inner.getRootNode().host));
  }

  /** Returns where a document's viewport begins in that of the page. */
  function originOf({ defaultView: { frameElement: frame } }) {
    if (!frame) return { x: 0, y: 0 };
    const box = frame.getBoundingClientRect();
    return { x: box.x + frame.clientLeft, y: box.y + frame.clientTop };
  }

  /** Returns the element that a click would reach. It looks into a frame only if that has the document `wanted`. */
  function elementAt(x, y, wanted) {
    const element = document.elementFromPoint(x, y);
    if (element?.contentDocument === wanted) {
      const origin = originOf(wanted);
      return wanted.elementFromPoint(x - origin.x, y - origin.y);
    }
    return element?.shadowRoot?.elementFromPoint(x, y) ?? element;
  }

  function narrow(elements, { css, name, words, index }) {
    if (css) return [...new Set(elements.flatMap((parent) => select(parent, css)))].filter(isVisible);
    if (words) return elements.filter((element) => element.textContent.includes(words));
    if (!name) return [elements.at(index)].filter(Boolean);
    const exact = elements.filter((element) => namesOf(element).includes(name));
    return exact.length > 0 ? exact : elements.filter((element) => namesOf(element).some((n) => n.startsWith(name)));
  }

  function findAll() {
    const all = steps.reduce(narrow, [document]);
    const modal = document.querySelector("dialog:modal");
    return purpose === "click" && modal ? all.filter((element) => encloses(modal, element)) : all;
  }

  /** Returns a point at which a click reaches the element, also if something covers its middle. */
  function freePoint(element) {
    const origin = originOf(element.ownerDocument);
    for (const [right, down] of [
      [0.5, 0.5],
      [0.25, 0.25],
      [0.75, 0.75],
      [0.25, 0.75],
      [0.75, 0.25],
    ]) {
      for (const box of element.getClientRects()) {
        const x = Math.round(origin.x + box.x + box.width * right);
        const y = Math.round(origin.y + box.y + box.height * down);
        if (isPartOf(element, elementAt(x, y, element.ownerDocument))) return { x, y };
      }
    }
    return null;
  }

  function isPartOf(element, other) {
    return encloses(element, other) || other?.closest("label")?.control === element;
  }

  /** Keeps the page from getting any event of a click whose button goes down on something else. */
  function guardAgainstMiss(view) {
    const guard = (window.clickGuard = Object.assign(new AbortController(), { hasMissed: false }));
    const check = (event) => {
      const [target] = event.composedPath();
      if (event.type === "pointerdown") guard.hasMissed = !findAll().some((found) => isPartOf(found, target));
      if (!guard.hasMissed) return;
      event.preventDefault();
      event.stopImmediatePropagation();
    };
    for (const type of ["pointerdown", "mousedown", "pointerup", "mouseup", "click", "auxclick"])
      view.addEventListener(type, check, { capture: true, signal: guard.signal });
  }

  async function aimAt(element) {
    if (element.matches(':disabled, [aria-disabled="true"]')) return { problem: "it is disabled" };
    if (document.hidden) return { problem: "the tab is hidden", isHidden: true };
    for (const block of ["nearest", "center"])
      if (!freePoint(element)) element.scrollIntoView({ block, inline: "nearest", behavior: "instant" });
    const place = () => JSON.stringify(findAll()[0]?.getBoundingClientRect());
    const before = place();
    await new Promise((next) => setTimeout(next, 20));
    if (place() !== before) return { problem: "it keeps moving" };
    const [current] = findAll(); // the page may have redrawn it
    const at = freePoint(current);
    if (!at) {
      const box = current.getBoundingClientRect();
      const cover = elementAt(box.x + box.width / 2, box.y + box.height / 2, document);
      return { problem: `it is covered by ${describe(cover)}` };
    }
    guardAgainstMiss(current.ownerDocument.defaultView);
    return { at };
  }

  const found = findAll();
  if (purpose === "count") return { count: found.length };
  if (found.length === 0) return { problem: "no such element is visible" };
  if (found.length > 1) return { problem: `${found.length} elements match:\n${found.map(describe).join("\n")}` };
  const [element] = found;
  return purpose === "click" ? aimAt(element) : { text: textOf(element), hasFocus: element === document.activeElement };
}
