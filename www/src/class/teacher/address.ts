// The address that students type. It stays on one line, because a student would type a broken one wrongly.

import { say } from "../../ui/dom";

/** Shows an address. The style sheets use --length to choose a text size at which it fits. */
export function showAddress(element: HTMLElement, address: string): void {
  say(element, address);
  element.style.setProperty("--length", String(address.length));
}
