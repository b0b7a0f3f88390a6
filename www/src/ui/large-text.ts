// The hall: all text is large enough for the last row of a lecture hall. The key H switches it on and
// off, and so does a link: ?hall and ?hall=off. This browser remembers the choice.

import { linkFields } from "./link";
import { remember, remembered } from "../client/web-storage";

const key = "tabraft.hall";

/** Applies the choice of the page's address or, without one, the remembered choice. */
export function applyHall(): void {
  const linked = linkFields(location.search).get("hall");
  if (linked !== undefined) remember(key, linked === "off" ? "off" : "on");
  document.documentElement.toggleAttribute("data-hall", remembered(key) === "on");
}

export function toggleHall(): void {
  remember(key, document.documentElement.toggleAttribute("data-hall") ? "on" : "off");
}
