// <tabraft-header> is at the top of every page. It has the same items everywhere: the site's four sections on the left;
// theme, help and progress on the right. A page may add a title and a few controls as children; a child with the class
// "actions" is aligned to the right. Attributes:
//
//   here   the current section: tabs, learn, lab or manual; class for the teacher's page, join for /join/
//   apart  open links in new tabs, because a server is running in this one
//   guide  the manual page that "?" opens, unless the page cancels the "help" event
//
// On a phone only the primary action is visible, and the others are in a menu.

import { followPeople, headerShown } from "../membership/entry";
import { button, h, set } from "./dom";
import { onShortcut } from "./shortcuts";
import { applyLargeText, toggleLargeText } from "./large-text";
import { at } from "./site";
import { isDark, nextTheme } from "./theme";
import { openMyProgress } from "./my-progress";

const sections = [
  ["tabs", "", "Real tabs"],
  ["learn", "learn/", "Learn"],
  ["lab", "lab/", "Lab"],
  ["manual", "docs/", "Manual"],
] as const;

export class PageHeader extends HTMLElement {
  #menu = button("☰", () => this.#open(!this.hasAttribute("data-open")), {
    class: "quiet menu",
    "aria-label": "Menu",
    "aria-expanded": "false",
  });
  #theme = button(
    "◐",
    () => {
      nextTheme();
      this.#labelThemeButton();
    },
    { class: "quiet theme" },
  );

  connectedCallback(): void {
    if (this.#menu.isConnected) return;
    applyLargeText();
    this.setAttribute("role", "banner");
    const here = this.getAttribute("here"),
      apart = this.hasAttribute("apart");
    const linkTarget = apart ? { target: "_blank", rel: "noopener" } : {};
    this.prepend(
      button("Skip to content", () => this.#skip(), { class: "skip" }),
      here === "tabs"
        ? h("span", { class: "home" }, "tabraft")
        : h("a", { href: at(""), class: "home", ...linkTarget }, "tabraft"),
      h(
        "nav",
        { class: "site-nav", "aria-label": "tabraft" },
        ...sections.map(([name, address, label]) =>
          h("a", { href: at(address), ...(name === here ? { "aria-current": "page" } : linkTarget) }, label),
        ),
      ),
    );
    this.append(
      this.#theme,
      button("?", () => this.#help(), {
        class: "quiet",
        title: "Help",
        "aria-label": "Help",
        "aria-keyshortcuts": "?",
      }),
      button("My progress", () => openMyProgress(apart), { class: "quiet my-progress" }),
      this.#menu,
    );
    this.#labelThemeButton();
    // Whoever types a code at /join/ may be another student, so that page does not follow the browser's last class.
    if (here !== "class" && here !== "join") followPeople();
    dispatchEvent(new Event(headerShown));
    onShortcut((event) => {
      const target = event.composedPath()[0] as HTMLElement; // event.target would hide the editor's shadow DOM
      if (
        event.ctrlKey ||
        event.metaKey ||
        event.altKey ||
        target.isContentEditable ||
        target.closest("input:not([type=range], [type=checkbox], [type=radio]), textarea, select")
      )
        return;
      if (event.key === "h" || event.key === "H") toggleLargeText();
      else if (event.key === "Escape") this.#open(false);
    });
  }

  #open(open: boolean): void {
    set(this, "data-open", open);
    set(this.#menu, "aria-expanded", String(open));
  }

  #help(): void {
    if (this.dispatchEvent(new Event("help", { cancelable: true })))
      window.open(at(this.getAttribute("guide") ?? "docs/"), this.hasAttribute("apart") ? "_blank" : "_self");
  }

  /** Moves the focus to the main content, so that the next Tab continues there. */
  #skip(): void {
    const main = document.querySelector<HTMLElement>("main");
    if (!main) return;
    main.tabIndex = -1;
    main.focus();
  }

  #labelThemeButton(): void {
    this.#theme.title = isDark() ? "Light theme" : "Dark theme";
    this.#theme.setAttribute("aria-label", this.#theme.title);
  }
}
