// <tabraft-log> shows the newest entries of this server's log. Symbols and words, not only colors, mark entries as
// committed or applied.

import type { LogEntry, State } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { live } from "../live";
import { compactedText, logSummary, notShownText } from "../../ui/labels";

/** The largest number of entries in the table. Older ones are removed. */
const maxRows = 200;
/**
 * The table scrolls along with new entries while it is within nearEnd pixels of its end. While it does, it keeps only
 * two screenfuls of rows, because rendering time grows with the number of rows. Under heavy load it keeps one screenful
 * plus fewBefore rows.
 */
const nearEnd = 24;
const fewBefore = 3;
/** The minimum height of a row, in pixels. */
const rowHeight = 24;
/** The text of the command that opens a client session: see wasm/tab/view/log.go. */
const openSession = "client session opened";
/** The end of the text of a command that had been applied before: see the same file. */
const repeatedSuffix = " (repeated, no effect)";
/** Tooltips for the entries that Raft and the client write on their own. */
const explanations: Readonly<Record<string, string>> = {
  noop: "A new leader appends an empty entry. Committing it also commits all earlier entries.",
  session: "A tab opens a session before its first write, so that a retried command takes effect only once.",
};
/** The number of term colors, after which they repeat. */
const termTints = 6;

/** A row of the table. `final` is true if the entry was already committed when it was fetched, and so cannot change. */
interface Row {
  entry: string;
  element: HTMLTableRowElement;
  final: boolean;
  isRepeated: boolean;
  mark: string;
}

/**
 * Returns an entry's state. "open" means "not known to be committed". The server may not have learned of a commit yet,
 * as after a restart.
 */
function markOf({ isRepeated }: Row, index: number, { role, lastApplied, commitIndex }: State): string {
  if (role === "stopped") return "stored";
  if (index <= lastApplied) return isRepeated ? "repeated" : "applied";
  return index <= commitIndex ? "committed" : "open";
}

export class LogTable extends HTMLElement {
  #rows = new Map<number, Row>();
  #body = h("tbody");
  #scroller = h("div", { class: "scroller", tabindex: 0, role: "region", "aria-label": "Log of this server" });
  #summary = h("p", { class: "summary" });
  #omitted = h("p", { class: "before" });
  #newer = button(
    "Newest ↓",
    () => {
      this.#scroller.scrollTop = 0;
    },
    { class: "newer", hidden: true },
  );
  #foldAgain = button("Fold internal entries", () => this.#unfold(false), { class: "quiet fold", hidden: true });
  #unfolded = false;
  #hiddenRows = 0;
  #drawn = "";
  #lastIndex = 0;
  /** The number of entries in view. */
  #inView = 10;
  #cluster = "";
  #names = "";

  connectedCallback(): void {
    const heading = ["Index", "Term", "Entry", "State"].map((name) => h("th", { scope: "col" }, name));
    this.#scroller.append(
      h(
        "div",
        {},
        this.#omitted,
        h(
          "table",
          { role: "table" },
          h("caption", { class: "offscreen" }, "Newest entries of this server's log"),
          h("thead", {}, h("tr", {}, ...heading)),
          this.#body,
        ),
      ),
    );
    this.#omitted.hidden = true;
    this.append(this.#summary, this.#scroller, this.#foldAgain, this.#newer);
    // The scroller is column-reverse (tables.css), so scrollTop 0 is its end, where it stays as the log grows.
    this.#scroller.addEventListener(
      "scroll",
      () => {
        const follows = this.#scroller.scrollTop >= -nearEnd;
        if (follows === this.#newer.hidden) return;
        this.#newer.hidden = follows;
        live.redraw();
      },
      { passive: true },
    );
    new ResizeObserver(([entry]) => {
      this.#inView = Math.ceil(entry!.contentRect.height / rowHeight);
      live.redraw();
    }).observe(this.#scroller);
    live.watch((state) => this.#draw(state));
  }

  async #draw(state: State): Promise<void> {
    if (this.hidden) return;
    const unread = state.lastIndex - this.#lastIndex,
      many = unread > this.#inView / 2;
    const following = Math.min(maxRows, this.#inView + this.#hiddenRows + (many ? fewBefore : this.#inView));
    const most = !this.#newer.hidden && unread <= maxRows ? maxRows : following;
    const names = state.members.map((member) => member.name).join("\n");
    const { cluster, role, term, snapshotIndex, firstIndex, lastIndex, commitIndex, lastApplied } = state;
    const marks = [term, snapshotIndex, firstIndex, lastIndex, commitIndex, lastApplied];
    const now = [names, most, this.#unfolded, cluster, role === "stopped", ...marks].join(" ");
    if (now === this.#drawn) return;
    this.#drawn = now;
    this.#lastIndex = state.lastIndex;
    // Discard the rows if the cluster has changed, or if a server was renamed, since the rows may contain its name.
    if ((state.cluster && state.cluster !== this.#cluster) || names !== this.#names) {
      this.#cluster = state.cluster || this.#cluster;
      this.#names = names;
      this.#keepOnly(0, 0);
    }
    const first = Math.max(state.firstIndex, state.lastIndex - most + 1, 1);
    let from = first;
    while (!many && this.#rows.get(from)?.final) from++;
    // The call fails if the server has stopped.
    const entries = await live.api!.entriesOf(from, state.lastIndex).catch(() => []);
    if (many && entries.length > 0) this.#reuse(entries);
    this.#keepOnly(first, state.lastIndex);
    for (const entry of entries) this.#put(entry, entry.index <= state.commitIndex);
    for (const [index, row] of this.#rows) this.#mark(row, index, state);
    this.#fold(first, state.lastIndex);
    this.#summarize(state);
  }

  /** Reuses existing rows for these entries and removes the rest, which is faster than creating rows. */
  #reuse(entries: LogEntry[]): void {
    const rows = [...this.#rows].sort(([a], [b]) => a - b).map(([, row]) => row);
    for (const row of rows.splice(entries.length)) row.element.remove();
    this.#rows = new Map(rows.map((row, i) => [entries[i]!.index, row]));
  }

  /** Removes the rows outside the shown part of the log. */
  #keepOnly(first: number, last: number): void {
    for (const [index, row] of this.#rows) {
      if (index >= first && index <= last) continue;
      row.element.remove();
      this.#rows.delete(index);
    }
  }

  #put(entry: LogEntry, final: boolean): void {
    const { index, term, text } = entry,
      same = JSON.stringify(entry);
    let row = this.#rows.get(index);
    if (!row) {
      const element = h(
        "tr",
        {},
        h("td", { class: "number" }, " "),
        h("td", { class: "number" }, h("span", { class: "term" }, " ")),
        h("td", { class: "entry", translate: "no" }, h("span", {}, " ")),
        h("td", { class: "state" }),
      );
      row = { entry: "", element, final, isRepeated: false, mark: "" };
      const before = this.#rows.get(index - 1);
      if (before) before.element.after(element);
      else this.#body.prepend(element);
      this.#rows.set(index, row);
    }
    row.final = final;
    if (row.entry === same) return;
    row.entry = same;
    row.isRepeated = !entry.write && text.endsWith(repeatedSuffix);
    const { cells } = row.element,
      tint = cells[1]!.firstElementChild!;
    const kind = text === openSession ? "session" : entry.kind;
    set(row.element, "data-kind", kind);
    set(tint, "data-tint", term % termTints);
    set(cells[2]!, "title", explanations[kind] ?? text);
    cells[0]!.firstChild!.nodeValue = String(index);
    tint.firstChild!.nodeValue = String(term);
    // A narrow column cuts off the end of the text.
    const shown = row.isRepeated ? `no effect: ${text.slice(0, -repeatedSuffix.length)}` : text;
    cells[2]!.firstChild!.firstChild!.nodeValue = shown;
  }

  /** Folds each run of internal entries (membership changes, no-ops, sessions) into its last row, which gets a button
   * that unfolds them. That row's mark stands for all of them, so a run ends where the mark changes. */
  #fold(first: number, last: number): void {
    const isInternal = (index: number) => (this.#rows.get(index)?.element.dataset["kind"] ?? "command") !== "command";
    const continuesRun = (index: number) =>
      isInternal(index) && isInternal(index - 1) && this.#rows.get(index)!.mark === this.#rows.get(index - 1)!.mark;
    let run = 0,
      hidden = 0;
    for (let index = first; index <= last; index++) {
      const element = this.#rows.get(index)?.element;
      run = continuesRun(index) ? run + 1 : 1;
      if (!element) continue;
      const folds = isInternal(index) && !this.#unfolded,
        isInside = folds && continuesRun(index + 1),
        isSummary = folds && !isInside && run > 1;
      if (isInside) hidden++;
      set(element, "hidden", isInside);
      set(element, "data-folded", isSummary);
      const cell = element.cells[2]!;
      if (!isSummary) cell.children[1]?.remove();
      else say(cell.children[1] ?? cell.appendChild(button("", () => this.#unfold(true))), `${run} internal entries`);
    }
    if (hidden > this.#hiddenRows) live.redraw(); // more entries fit now
    this.#hiddenRows = hidden;
  }

  #unfold(unfolded: boolean): void {
    this.#unfolded = unfolded;
    this.#foldAgain.hidden = !unfolded;
    this.#scroller.focus(); // the button that was pressed disappears
    live.redraw();
  }

  #mark(row: Row, index: number, state: State): void {
    const mark = markOf(row, index, state);
    if (row.mark === mark) return;
    row.mark = row.element.dataset["mark"] = mark;
    const [sign, word] = {
      stored: ["", "stored"],
      applied: ["✓", " applied"],
      repeated: ["↻", " repeated"],
      committed: ["●", " committed"],
      open: ["○", " pending"],
    }[mark] as [string, string];
    row.element.cells[3]!.replaceChildren(sign, h("span", {}, word));
  }

  #summarize(state: State): void {
    // A stopped server has only the rows that were read before, which may be none.
    const shown = [...this.#rows.keys()];
    say(this.#summary, logSummary(state, shown.length));
    say(this.#omitted, [compactedText(state), notShownText(state, shown)].filter(Boolean).join(" "));
    set(this.#omitted, "hidden", this.#omitted.textContent === "");
  }
}
