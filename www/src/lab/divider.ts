// The divider between the editor and the tests, which moves by dragging or by the arrow keys.

import { h, onKey, set } from "../ui/dom";
import { remember, remembered } from "../platform/web-storage";

const storageKey = "tabraft-lab-divider";
/** The editor's share of the width, in percent. */
const [least, usual, most, step] = [25, 54, 75, 2];

/** Returns the divider of `main`, on which it sets the properties --left and --right. */
export function divider(main: HTMLElement): HTMLElement {
  const element = h("div", {
    class: "divider",
    role: "separator",
    tabindex: 0,
    "aria-label": "Width of the editor",
    "aria-orientation": "vertical",
    "aria-valuemin": least,
    "aria-valuemax": most,
    "aria-valuenow": usual,
  });
  let share = usual;
  const move = (to: number) => {
    share = Math.max(least, Math.min(to, most));
    main.style.setProperty("--left", `${share}fr`);
    main.style.setProperty("--right", `${100 - share}fr`);
    set(element, "aria-valuenow", Math.round(share));
    remember(storageKey, String(share));
  };
  if (Number(remembered(storageKey))) move(Number(remembered(storageKey)));
  element.addEventListener("pointerdown", (event) => {
    event.preventDefault(); // otherwise dragging would select text
    element.setPointerCapture(event.pointerId);
  });
  element.addEventListener("pointermove", ({ pointerId, clientX }) => {
    if (element.hasPointerCapture(pointerId)) move((100 * clientX) / main.clientWidth);
  });
  element.addEventListener("dblclick", () => move(usual));
  onKey(element, (event) => {
    const to = { ArrowLeft: share - step, ArrowRight: share + step, Home: least, End: most }[event.key];
    if (to === undefined) return;
    event.stopPropagation(); // the debugger binds these keys, too
    move(to);
  });
  return element;
}
