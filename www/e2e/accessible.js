// Checks of a page that axe-core does not make. Each returns a list of faults. The script runs before the page's own,
// so that it hears every announcement.
window.e2eAccess = (() => {
  const describe = (element) =>
    `<${element.localName} class="${element.getAttribute("class") ?? ""}"> ${element.textContent.slice(0, 40)}`;
  const isShown = (element) => element.checkVisibility({ visibilityProperty: true });
  /** Returns the elements that match a selector, also in shadow roots. */
  const all = (selector, root = document) => [
    ...root.querySelectorAll(selector),
    ...[...root.querySelectorAll("*")].flatMap(({ shadowRoot }) => (shadowRoot ? all(selector, shadowRoot) : [])),
  ];

  /** The texts that a screen reader has been given, by live region. */
  const spoken = new Map();
  const liveRegion = "[aria-live], [role=status], [role=alert], [role=log], output:not([role])";
  new MutationObserver((records) => {
    const regions = records.map(({ target }) => (target.closest ? target : target.parentElement)?.closest(liveRegion));
    for (const region of new Set(regions)) {
      const isSilent = !region || region.closest("[aria-hidden=true], [aria-busy=true]") || region.ariaLive === "off";
      if (!isSilent && isShown(region)) spoken.set(region, [...(spoken.get(region) ?? []), region.textContent]);
    }
  }).observe(document, { subtree: true, childList: true, characterData: true });

  /** Finds the live regions that are clocks or counters: many announcements in a row differ only in their numbers. */
  function counters() {
    const maxRepeats = 5;
    return [...spoken].flatMap(([region, texts]) => {
      const shapes = texts.map((text) => text.replace(/\b[\d.]+/g, "0"));
      const isRepeated = (shape, i) =>
        shape !== "" && shapes.slice(i, i + maxRepeats + 1).filter((next) => next === shape).length > maxRepeats;
      const at = shapes.findIndex(isRepeated);
      return at < 0 ? [] : [`${describe(region)} floods a screen reader: ${texts.slice(at, at + 3).join(" | ")}`];
    });
  }

  /** Reports whether a screen reader has been given a text. */
  const wasSpoken = (words) => [...spoken.values()].flat().some((text) => text.includes(words));

  /** Finds the lists that would draw a screen reader away from the focus. */
  const straySelections = () =>
    all(".trace [aria-selected=true]")
      .filter((option) => option.parentElement !== document.activeElement)
      .map((option) => `${describe(option)} is selected in a list without the focus`);

  const visited = new Set();
  /** Checks that some part of the focused control can be seen. Returns null once Tab has been round the page. */
  async function focusInView() {
    await new Promise(requestAnimationFrame);
    const element = document.activeElement;
    if (element === document.body || element.localName === "iframe") return [];
    if (visited.has(element)) return null;
    visited.add(element);
    // The touch target of a message is larger than its shape, and does not hide the messages below it.
    const isTransparent = (other) => !element.contains(other) && getComputedStyle(other).fill === "rgba(0, 0, 0, 0)";
    const topmostAt = (x, y) => document.elementsFromPoint(x, y).find((other) => !isTransparent(other)) ?? null;
    const isSeen = ({ left, right, top, bottom }) => {
      [left, right] = [Math.max(left, 0), Math.min(right, innerWidth)];
      [top, bottom] = [Math.max(top, 0), Math.min(bottom, innerHeight)];
      const parts = left < right && top < bottom ? [0.15, 0.5, 0.85] : [];
      const hit = (x, y) => topmostAt(left + x * (right - left), top + y * (bottom - top));
      return parts.some((x) => parts.some((y) => element.contains(hit(x, y))));
    };
    return [...element.getClientRects()].some(isSeen) ? [] : [`${describe(element)} has the focus out of view`];
  }

  /** The states that must be told apart without colors of the page's own, each with a way to undo it. */
  const states = [
    ["[aria-pressed=true]", "aria-pressed", "false"],
    ["[aria-selected=true]:not([aria-current])", "aria-selected", "false"], // a trace's step has both
    ["[aria-current]:not([aria-current=false])", "aria-current", "false"],
    ["[data-role=leader]:not(td)", "data-role", "follower"], // a table's cell says the word
    [".cm-line.current", "class", "cm-line"],
  ];

  /** Returns an element's borders, outlines and fills. A heavier font is too faint a mark. */
  function marks(element) {
    return [element, ...element.querySelectorAll("*")]
      .flatMap((part) => [getComputedStyle(part), getComputedStyle(part, "::before")])
      .map((style) => {
        const fill = style.forcedColorAdjust === "auto" ? "" : style.backgroundColor + style.fill + style.strokeWidth;
        return style.borderWidth + style.borderStyle + style.outlineStyle + fill;
      })
      .join();
  }

  /** With forced colors, finds the icons that have vanished, and the states that look like any other. */
  function lostInForcedColors() {
    const isBlank = ({ clipPath, content, forcedColorAdjust }) =>
      content !== "none" && clipPath.startsWith("polygon") && forcedColorAdjust === "auto";
    const blank = all("*")
      .filter((element) => ["::before", "::after"].some((pseudo) => isBlank(getComputedStyle(element, pseudo))))
      .filter(isShown);
    const unmarked = states.flatMap(([selector, attribute, other]) =>
      all(selector).filter((element) => {
        if (!isShown(element) || element.closest(".offscreen")) return false;
        const [value, before] = [element.getAttribute(attribute), marks(element)];
        element.setAttribute(attribute, other);
        const after = marks(element);
        element.setAttribute(attribute, value);
        return before === after;
      }),
    );
    return [
      ...blank.map((element) => `${describe(element)} has a blank icon`),
      ...unmarked.map((element) => `${describe(element)} does not show its state`),
    ];
  }

  /** Finds the commands that a browser would translate. */
  function translatedCommands() {
    const command = /\b(tabraft (lab|serve|peer)|go test|make run|(put|get|cas|append) (x|y|color|shape|size))\b/;
    const ownText = (element) => [...element.childNodes].map((node) => node.data ?? "").join("");
    return all("body :not(script, style, noscript)")
      .filter((element) => element.translate && command.test(ownText(element) + (element.placeholder ?? "")))
      .map((element) => `${describe(element)} has a command that is translated`);
  }

  const forgetFocus = () => visited.clear();
  return { counters, focusInView, forgetFocus, lostInForcedColors, straySelections, translatedCommands, wasSpoken };
})();
