// The script of the manual's pages: theme, header, search, the table of contents, code blocks, and examples that run
// in place.

import { button, h } from "../ui/dom";
import { PageHeader } from "../ui/page-header";
import { storeForOffline } from "../ui/offline";
import { applyTheme } from "../ui/theme";
import { ManualSearch } from "./search";

applyTheme();
customElements.define("tabraft-header", PageHeader);
customElements.define("manual-search", ManualSearch);
addEventListener("load", () => void storeForOffline());

// The placeholder of a page that is still being built also runs this script, and has no table of contents.
const contents = document.querySelector<HTMLDetailsElement>(".contents");
if (contents) {
  const wide = matchMedia("(width > 60rem)");
  contents.open = wide.matches;
  wide.addEventListener("change", () => (contents.open = wide.matches));
  const pages = contents.querySelector("nav")!;
  pages.scrollTop = (pages.querySelector<HTMLElement>("[aria-current]")?.offsetTop ?? 0) - pages.clientHeight / 2;
}

for (const code of document.querySelectorAll<HTMLElement>("pre > code:not(.language-text, .language-mermaid)")) {
  const text = code.textContent;
  // After the split, strings and comments are at the odd positions.
  const parts = text.split(/("[^"\n]*"|(?<=^|\s)(?:\/\/|#) .*)/);
  code.replaceChildren(
    ...parts.map((part, i) => (i % 2 ? h("span", { class: part.startsWith('"') ? "string" : "comment" }, part) : part)),
  );
  if (!isSecureContext) continue; // the clipboard API needs a secure context
  const copy = button("Copy", () => void navigator.clipboard.writeText(text).then(() => (copy.textContent = "Copied")));
  copy.addEventListener("blur", () => (copy.textContent = "Copy"));
  const listing = h("div", { class: "listing" });
  code.parentElement!.replaceWith(listing);
  listing.append(code.parentElement!, copy);
}

// A translated command or identifier does not exist.
for (const code of document.querySelectorAll<HTMLElement>("code, kbd")) code.translate = false;

// Keyboard users can scroll wide blocks only if the blocks are focusable.
for (const block of document.querySelectorAll<HTMLElement>("main :is(pre, table)")) {
  if (block.scrollWidth > block.clientWidth) block.tabIndex = 0;
}

for (const link of document.querySelectorAll<HTMLAnchorElement>("main a[href*='examples/'][href$='.html']")) {
  const run = button("Run in two frames", () => {
    const frame = (n: number, src: string) => h("iframe", { src, title: `${link.textContent}, frame ${n}` }),
      first = frame(1, `${link.href}?room=new`),
      frames = h("div", { class: "frames" }, first);
    (link.closest("p, li, table") ?? link).after(frames);
    run.remove();
    // Once the first frame has joined, its address names its room.
    const timer = setInterval(() => {
      const status = first.contentDocument?.querySelector("[role=status]")?.textContent ?? "Connecting…";
      if (status === "Connecting…") return;
      clearInterval(timer);
      frames.append(frame(2, first.contentWindow!.location.href));
    }, 100);
  });
  link.after(" ", run);
}
