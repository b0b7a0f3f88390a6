// Makes one place of the two kinds of practice, which are separate pages: /lab/bugs/ and /lab/exam/.

import { h } from "../ui/dom";
import { at } from "../ui/site";

const kinds = [
  ["bugs", "Find the bug"],
  ["exam", "Questions"],
] as const;

/** Adds the tabs for both kinds to the page's header. */
export function addPracticeTabs(here: (typeof kinds)[number][0]): void {
  const tabs = kinds.map(([page, label]) =>
    h("a", { href: at(`lab/${page}/`), "aria-current": page === here && "page" }, label),
  );
  document.querySelector("h1")!.after(h("nav", { class: "segments", "aria-label": "Kinds of practice" }, ...tabs));
}
