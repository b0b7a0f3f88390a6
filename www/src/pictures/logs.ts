// <story-logs> shows the logs side by side, with a column for each server and a row for each index. An entry has the
// color of its term. It is outlined when stored, tinted when committed, and filled when applied.

import { h, say, set } from "../ui/dom";
import type { Moment, ServerNow, StoryServer } from "./story";
import { briefEntries, entryText } from "./words";

/** The width of "members", in units of the text size. */
const wordWidth = 4.4;

interface Row {
  index: HTMLElement;
  cells: HTMLElement[];
}

declare global {
  interface HTMLElementTagNameMap {
    "story-logs": StoryLogs;
  }
}

export class StoryLogs extends HTMLElement {
  #names = h("div", { class: "names", role: "row" });
  #body = h("div", { class: "rows", role: "rowgroup" });
  #rows: Row[] = [];
  /** The largest number of rows. The newest entries are shown. */
  maxRows = 10;
  /** True if the columns are too narrow for whole words. */
  #narrow = false;
  #last: (() => void) | undefined;
  #sizes = new ResizeObserver(([one]) => {
    const narrow = one!.contentRect.width < wordWidth * parseFloat(getComputedStyle(one!.target).fontSize);
    if (narrow === this.#narrow) return;
    this.#narrow = narrow;
    this.#last?.();
  });

  connectedCallback(): void {
    if (this.childElementCount > 0) return;
    this.translate = false; // names, terms and entries
    set(this, "role", "table");
    set(this, "aria-label", "Logs");
    this.append(this.#names, this.#body);
  }

  /** Draws the newest entries of all logs. */
  draw(servers: readonly StoryServer[], moment: Moment): void {
    this.#last = () => this.draw(servers, moment);
    if (this.#names.childElementCount !== servers.length + 1) {
      this.#names.replaceChildren(
        h("span", { role: "columnheader" }, "log"),
        ...servers.map((server) => h("span", { role: "columnheader" }, server.name)),
      );
      this.style.setProperty("--columns", String(servers.length));
      this.#body.replaceChildren();
      this.#rows = [];
    }
    const last = Math.max(1, ...moment.servers.map(lastIndex));
    const first = Math.max(1, last - this.maxRows + 1);
    const shown = last - first + 1;
    while (this.#rows.length < shown) this.#add(servers.length);
    for (const { index } of this.#rows.splice(shown)) index.parentElement!.remove();
    this.#rows.forEach(({ index, cells }, i) => {
      say(index, String(first + i));
      cells.forEach((cell, server) => draw(cell, moment.servers[server]!, first + i, this.#narrow));
    });
  }

  #add(servers: number): void {
    const row: Row = {
      index: h("span", { class: "index", role: "rowheader" }),
      cells: Array.from({ length: servers }, () => h("span", { role: "cell" })),
    };
    const [first] = row.cells;
    if (this.#rows.length === 0 && first) {
      this.#sizes.disconnect();
      this.#sizes.observe(first);
    }
    this.#rows.push(row);
    this.#body.append(h("div", { role: "row" }, row.index, ...row.cells));
  }
}

function lastIndex(server: ServerNow): number {
  return server.firstIndex + server.log.length - 1;
}

function draw(cell: HTMLElement, server: ServerNow, index: number, narrow: boolean): void {
  const entry = server.log[index - server.firstIndex];
  const compacted = index < server.firstIndex;
  set(
    cell,
    "data-state",
    compacted
      ? "snapshot"
      : !entry
        ? "none"
        : index <= server.lastApplied
          ? "applied"
          : index <= server.commitIndex
            ? "committed"
            : "stored",
  );
  set(cell, "data-tint", entry ? entry.term % 6 : false);
  set(cell, "data-down", !server.up);
  const text = compacted ? "snapshot" : entry ? entryText(entry) : "";
  say(cell, entry && narrow ? briefEntries([entry]) : text);
  set(
    cell,
    "title",
    entry
      ? `${text}, term ${entry.term}${index <= server.commitIndex ? ", committed" : ", not known yet to be committed"}`
      : text,
  );
}
