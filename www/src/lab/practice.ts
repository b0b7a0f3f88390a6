// Links the two practice pages, /lab/bugs/ and /lab/exam/, with a shared pair of tabs.

import { h } from "../ui/dom";
import { at } from "../ui/site";

const kinds = [
  ["bugs", "Find the bug"],
  ["exam", "Questions"],
] as const;

/** Adds the tabs of both practice pages to the header. */
export function addPracticeTabs(here: (typeof kinds)[number][0]): void {
  const tabs = kinds.map(([page, label]) =>
    h("a", { href: at(`lab/${page}/`), "aria-current": page === here && "page" }, label),
  );
  document.querySelector("h1")!.after(h("nav", { class: "segments", "aria-label": "Kinds of practice" }, ...tabs));
}
