// <tabraft-facts> is a footer with diagnostics: the last message that this server refused, and the error with which its
// storage failed. It is normally empty and hidden.

import { say, set } from "../../ui/dom";
import { live } from "../live";

export class FactsLine extends HTMLElement {
  connectedCallback(): void {
    this.setAttribute("role", "contentinfo");
    this.hidden = true;
    live.watch(({ refused, storage }) => {
      const facts = [
        storage.error && `Storage error: ${storage.error}`,
        refused && `This server refused a message from ${refused}`,
      ].filter(Boolean);
      say(this, facts.join(" · "));
      set(this, "hidden", facts.length === 0);
    });
  }
}
