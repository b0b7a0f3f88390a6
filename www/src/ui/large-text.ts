// Large-text mode, for projecting in a lecture hall. The key H toggles it, ?hall and ?hall=off in the URL set it, and
// the browser remembers the choice.

import { linkFields } from "./link";
import { remember, remembered } from "../platform/web-storage";

const key = "tabraft.hall";

/** Applies the setting in the URL, or else the stored one. */
export function applyLargeText(): void {
  const linked = linkFields(location.search).get("hall");
  if (linked !== undefined) remember(key, linked === "off" ? "off" : "on");
  document.documentElement.toggleAttribute("data-hall", remembered(key) === "on");
}

export function toggleLargeText(): void {
  remember(key, document.documentElement.toggleAttribute("data-hall") ? "on" : "off");
}
