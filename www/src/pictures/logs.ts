// <cluster-logs> shows the logs as in Figure 7 of the paper, with a row for each server and a column for each index. An
// entry has the color of its term. It is pale and dashed until it is committed, and solid when it is applied. A click
// on a server dispatches a "pick" event, as on the ring.

import { button, drawOnce, h, say, set } from "../ui/dom";
import type { Pick } from "./ring";
import { tintOf, type Entry, type Moment, type ServerNow, type TimelineServer } from "./timeline";
import { configurationLabels, entryText, standing } from "./words";

const minColumns = 5;

/**
 * Returns the maximum number of log indexes to show. Longer commands get fewer columns, so that they fit on a phone.
 */
function maxColumns({ servers }: Moment): number {
  const longerThan = (length: number) =>
    servers.some(({ log }) => log.some(({ kind = "command", text }) => kind === "command" && text.length > length));
  return longerThan(3) ? 6 : longerThan(2) ? 8 : 12;
}

declare global {
  interface HTMLElementTagNameMap {
    "cluster-logs": ClusterLogs;
  }
}

export class ClusterLogs extends HTMLElement {
  #indexes = h("div", { class: "indexes", role: "row" });
  #rows: LogRow[] = [];

  connectedCallback(): void {
    this.translate = false; // server names, terms and entries must not be translated
    set(this, "role", "table");
    set(this, "aria-label", "Logs");
  }

  draw(servers: readonly TimelineServer[], moment: Moment): void {
    if (this.#rows.length !== servers.length) {
      const pick = (server: number) =>
        this.dispatchEvent(new CustomEvent<Pick>("pick", { detail: { server }, bubbles: true }));
      this.#rows = servers.map((_, i) => new LogRow(() => pick(i)));
      this.replaceChildren(this.#indexes, ...this.#rows.map(({ element }) => element));
    }
    const last = Math.max(minColumns, ...moment.servers.map(({ firstIndex, log }) => firstIndex + log.length - 1));
    const columns = Math.min(last, maxColumns(moment));
    const indexes = Array.from({ length: columns }, (_, i) => last - columns + 1 + i);
    this.style.setProperty("--columns", String(columns));
    drawOnce(this.#indexes, indexes, () =>
      ["log index", ...indexes].map((index) => h("span", { role: "columnheader" }, String(index))),
    );
    const labels = configurationLabels(moment.servers);
    const name = (index: number) => servers[index]?.name ?? "?";
    this.#rows.forEach((row, i) => {
      const server = moment.servers[i]!;
      const role = standing({ ...server, cut: false }, i, name).at(-1)!;
      row.drawServer(name(i), server, role.replace(/^for /, "voted ").replace("pre-candidate", "pre-vote"));
      row.drawLog(server, indexes, (entry) => labels.get(entry.text) ?? entryText(entry));
    });
  }

  /** Returns the button of a server. */
  buttonOf(server: number): HTMLElement | undefined {
    return this.#rows[server]?.button;
  }
}

class LogRow {
  #term = h("i");
  #name = h("b");
  #cut = h("small");
  #standing = h("small");
  #cells = h("div", { class: "cells" });
  readonly button: HTMLElement;
  readonly element: HTMLElement;

  constructor(clicked: () => void) {
    this.button = button("", clicked, { "aria-haspopup": "menu" });
    const title = h("span", {}, this.#name, this.#cut);
    this.button.append(h("span", { class: "offscreen" }, "term "), this.#term, " ", title, " ", this.#standing);
    this.element = h("div", { role: "row" }, h("span", { role: "rowheader" }, this.button), this.#cells);
  }

  drawServer(name: string, { term, role, up, cut }: ServerNow, status: string): void {
    say(this.#term, term > 0 ? String(term) : "");
    say(this.#name, name);
    say(this.#cut, up && cut ? " cut off" : "");
    say(this.#standing, status);
    set(this.#term, "data-tint", term > 0 && tintOf(term));
    set(this.element, "data-role", up ? role : "down");
    set(this.element, "data-cut", cut);
  }

  drawLog(server: ServerNow, indexes: readonly number[], label: (entry: Entry) => string): void {
    const { firstIndex, log, lastApplied, commitIndex } = server;
    const compacted = indexes.filter((index) => index < firstIndex).length;
    const cells = indexes.slice(compacted).flatMap((index) => {
      const entry = log[index - firstIndex];
      const state = index <= lastApplied ? "applied" : index <= commitIndex ? "committed" : "stored";
      return entry ? [{ entry, state, text: label(entry) }] : [];
    });
    drawOnce(this.#cells, [compacted, firstIndex, cells], () => [
      ...(compacted > 0 ? [snapshotCell(compacted, firstIndex - 1, server.snapshot)] : []),
      ...cells.map(({ entry, state, text }) => entryCell(entry, state, text)),
    ]);
  }
}

function snapshotCell(columns: number, lastIndex: number, content = ""): HTMLElement {
  const text = `snapshot up to ${lastIndex}`;
  const cell = h("span", { role: "cell", "aria-colspan": columns, "data-state": "snapshot", title: text });
  cell.append(h("b", {}, content ? `${text}: ${content}` : text));
  cell.style.gridColumn = `span ${columns}`;
  return cell;
}

/** In a narrow cell, an entry that Raft adds itself is labeled with its term: "t4". */
function entryCell({ term, kind = "command" }: Entry, state: string, text: string): HTMLElement {
  const title = `${text}, term ${term}, ${state === "stored" ? "not yet known to be committed" : "committed"}`;
  return h(
    "span",
    { role: "cell", "data-state": state, "data-tint": tintOf(term), title },
    h("b", { class: "wide" }, text),
    h("b", { class: "narrow" }, kind === "command" ? text : `t${term}`),
    h("small", {}, `term ${term}`),
  );
}
