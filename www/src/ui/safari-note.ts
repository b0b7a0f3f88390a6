// <safari-note> warns that Safari deletes a site's data after seven days without a visit. It appears only in Safari and
// in iOS browsers, which all use WebKit. The attribute `for` names the data at risk: "cluster" or "lab".

import { button, h } from "./dom";
import { evictsStorage } from "../platform/safari";
import { remember, remembered } from "../platform/web-storage";

const key = "tabraft.safari";

const remedies: Record<string, string> = {
  cluster:
    "To keep it, add this page to the Home Screen or, on a Mac, to the Dock. Then open it from there while this " +
    "tab is open: it joins the cluster and gets a copy of everything.",
  lab: "If you may be away for longer, save your Raft as a file, or copy its link.",
};

export class SafariNote extends HTMLElement {
  connectedCallback(): void {
    if (!evictsStorage(navigator) || matchMedia("(display-mode: standalone)").matches || remembered(key) === "seen") {
      this.remove();
      return;
    }
    this.setAttribute("role", "note");
    this.append(
      h(
        "p",
        {},
        "Safari deletes what this page has stored after seven days without a visit. If something was here " +
          "before, that is why it is gone. ",
        remedies[this.getAttribute("for")!]!,
      ),
      button("Dismiss", () => {
        remember(key, "seen");
        this.remove();
      }),
    );
  }
}
