// Keeps the keyboard's focus when the page hides the control that has it. Buttons come and go with the cluster's state,
// and a browser would then start again at the top of the page.

import { live } from "./live";

/** The places that can take the focus, in the order of preference, if the control's own panel has gone too. */
const fallbacks = ["tabraft-tour", "tabraft-ring"];

export function keepFocus(): void {
  let focused: Element | undefined, panel: HTMLElement | null;
  document.addEventListener("focusin", ({ target }) => {
    focused = target as Element;
    panel = focused.closest(".panel, tabraft-banner");
  });

  function restore(): void {
    const { activeElement, body } = document,
      hasMovedOn = activeElement !== focused && activeElement !== body;
    if (!focused || hasMovedOn || isDrawn(focused)) return;
    const places = [panel, ...fallbacks.map((name) => document.querySelector<HTMLElement>(name))],
      place = places.find((place) => place && isDrawn(place));
    if (place) place.tabIndex = -1;
    place?.focus({ preventScroll: true });
  }

  const restoreSoon = () => void requestAnimationFrame(restore);
  live.watch(restoreSoon);
  for (const event of ["click", "close"]) document.addEventListener(event, restoreSoon, { capture: true });
}

function isDrawn(element: Element): boolean {
  return element.getClientRects().length > 0;
}
