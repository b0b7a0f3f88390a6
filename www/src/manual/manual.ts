// The manual's pages need a script for the theme and the header, and to run the examples that they name.

import { button, h } from "../ui/dom";
import { PageHeader } from "../room/elements/page-header";
import { applyTheme } from "../ui/theme";

applyTheme();
customElements.define("tabraft-header", PageHeader);

for (const link of document.querySelectorAll<HTMLAnchorElement>("main a[href*='examples/'][href$='.html']")) {
  const run = button("Run it here, in two frames", () => {
    const frames = [1, 2].map((n) => h("iframe", { src: link.href, title: `${link.textContent}, frame ${n}` }));
    (link.closest("p, li, table") ?? link).after(h("div", { class: "frames" }, ...frames));
    run.remove();
  });
  link.after(" ", run);
}
