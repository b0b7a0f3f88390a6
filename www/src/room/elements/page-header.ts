// <tabraft-header> is at the top of every page: the four doors of the site, what belongs to the page,
// and always at the right the theme and the help. What belongs to the page are the element's children;
// a child of the class "actions" goes to the right.
//
//   here   the door that leads to this page: tabs, learn, lab or manual; class for the teacher's page
//   apart  other pages open in new tabs, since a server runs in this one
//   guide  the page of the manual behind "?", unless the page prevents the event "help"
//
// A phone has room for one action, the primary one. The others are in a menu, and so are the doors of a page
// with many steps.

import { openDoor } from "../../class/entry";
import { button, h, onKey, set } from "../../ui/dom";
import { applyHall, toggleHall } from "../../ui/large-text";
import { at } from "../../ui/site";
import { isDark, nextTheme } from "../../ui/theme";
import { openMyProgress } from "./my-progress";

const doors = [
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
      this.#label();
    },
    { class: "quiet theme" },
  );

  connectedCallback(): void {
    if (this.#menu.isConnected) return;
    applyHall();
    this.setAttribute("role", "banner");
    const here = this.getAttribute("here"),
      apart = this.hasAttribute("apart");
    const away = apart ? { target: "_blank", rel: "noopener" } : {};
    this.prepend(
      button("Skip the menu", () => this.#skip(), { class: "skip" }),
      here === "tabs"
        ? h("span", { class: "home" }, "tabraft")
        : h("a", { href: at(""), class: "home", ...away }, "tabraft"),
      h(
        "nav",
        { class: "doors", "aria-label": "tabraft" },
        ...doors.map(([name, address, label]) =>
          h("a", { href: at(address), ...(name === here ? { "aria-current": "page" } : away) }, label),
        ),
        button("My progress", () => openMyProgress(apart), {
          title: "What you have done in this browser, and the next step",
        }),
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
      this.#menu,
    );
    this.#label();
    if (here !== "class") openDoor();
    onKey(document, (event) => {
      const target = event.composedPath()[0] as HTMLElement; // the lab's editor is in a shadow root
      if (
        event.ctrlKey ||
        event.metaKey ||
        event.altKey ||
        target.isContentEditable ||
        target.closest("input:not([type=range], [type=checkbox], [type=radio]), textarea, select")
      )
        return;
      if (event.key === "h" || event.key === "H") toggleHall();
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

  /** Moves the focus to what comes after the header, so that the next Tab goes on there. */
  #skip(): void {
    const main = document.querySelector<HTMLElement>("main");
    if (!main) return;
    main.tabIndex = -1;
    main.focus();
  }

  #label(): void {
    this.#theme.title = isDark() ? "Light colours" : "Dark colours";
    this.#theme.setAttribute("aria-label", this.#theme.title);
  }
}
