// <tabraft-boot> shows the progress of loading the server program.

import { h, say } from "../../ui/dom";
import { progressDelay } from "../../platform/program";

export class BootProgress extends HTMLElement {
  #text = h("p", {}, "Loading the server program");
  #bar = h("progress", { max: 1, "aria-label": "Loading" });
  #timer = 0;

  connectedCallback(): void {
    this.hidden = true;
    this.append(this.#text, this.#bar);
    this.#timer = window.setTimeout(() => {
      this.hidden = false;
    }, progressDelay);
  }

  /** Shows a loading step. `share` is the completed fraction from 0 to 1, or undefined if it is not known. */
  show(text: string, share?: number): void {
    say(this.#text, text);
    if (share === undefined || share === 1) this.#bar.removeAttribute("value");
    else this.#bar.value = share;
  }

  /** Removes the element once the program is running or has failed. */
  done(): void {
    window.clearTimeout(this.#timer);
    this.remove();
  }
}
