// <tabraft-keys> is a dialog that explains the keys, the picture and the console's commands.

import { manual } from "../../ui/console-syntax";
import { button, dialog, h, onKey } from "../../ui/dom";

const keys: readonly [key: string, meaning: string][] = [
  ["/", "write a command"],
  ["↑ ↓", "in the console: earlier commands"],
  ["Tab, Enter", "go to a server, open it"],
  ["Esc", "leave the console, close this"],
  ["?", "this help"],
  ["H", "larger text, for a hall"],
];

const picture: readonly [mark: string, meaning: string][] = [
  ["disc", "a server, with its term. The leader's is full"],
  ["dashed disc", "a candidate. Dotted: a pre-candidate. Grey: away"],
  ["arc", "how long this server still waits for a leader"],
  ["squares", "the newest entries of its log, in the colours of their terms. Dashed: perhaps not committed yet"],
  ["line", "leads to the leader. Dotted: to who got the vote"],
  ["● ○", "a heartbeat, and its answer"],
  ["▮", "an entry on its way to another log"],
  ["?  !", "asks for a vote; tells a server to lead"],
  ["…", "anything else: a read, a snapshot"],
  ["✕", "a link that is cut, or a message that got lost"],
];

const terms: readonly [word: string, meaning: string][] = [
  ["term", "counts the elections. It has one leader at most"],
  ["pre-candidate", "asks whether it could win an election"],
  ["committed", "no later leader can be without it: it stays"],
  ["not known yet", "stored here, and perhaps committed already"],
  ["new leader", "it begins with an entry of its own"],
  ["no vote yet", "a new server first copies the log"],
  ["changing", "old and new members must both agree"],
];

export class KeysHelp extends HTMLElement {
  #dialog = dialog({ "aria-labelledby": "keys-title" });

  connectedCallback(): void {
    const table = (rows: readonly [string, string][], mark: "kbd" | "code" | "span") =>
      h(
        "table",
        { role: "presentation" },
        h(
          "tbody",
          {},
          ...rows.map(([name, meaning]) => h("tr", {}, h("td", {}, h(mark, {}, name)), h("td", {}, meaning))),
        ),
      );
    this.#dialog.append(
      h(
        "header",
        {},
        h("h2", { id: "keys-title" }, "Keys and help"),
        button("✕", () => this.#dialog.close(), { class: "quiet", "aria-label": "Close" }),
      ),
      h(
        "div",
        { class: "columns" },
        h("section", {}, h("h3", {}, "Commands"), table(manual, "code"), h("h3", {}, "Keys"), table(keys, "kbd")),
        h(
          "section",
          {},
          h("h3", {}, "The picture"),
          table(picture, "span"),
          h("h3", {}, "Words"),
          table(terms, "span"),
        ),
      ),
      h(
        "p",
        {},
        "Scripts use the same calls as this page: try ",
        h("code", {}, "tabraft.state()"),
        " in the browser's own console.",
      ),
    );
    // A user who goes on typing wants to write a command, so the dialog closes.
    onKey(this.#dialog, (event) => {
      if (event.key.length === 1 && event.key !== " " && !event.ctrlKey && !event.metaKey && !event.altKey)
        this.#dialog.close();
    });
    this.append(this.#dialog);
  }

  /** Shows the dialog. */
  open(): void {
    if (!this.#dialog.open) this.#dialog.showModal();
  }
}
