// <cluster-logs> shows the logs as in Figure 7 of the paper, with a row for each server and a column for each index. An
// entry has the color of its term. It is pale and dashed until it is committed, and solid when it is applied. A click
// on a server dispatches a "pick" event, as on the ring. If not all indexes fit, a slider chooses which are shown.

import { button, drawOnce, h, say, set } from "../ui/dom";
import type { Pick } from "./ring";
import { tintOf, type Entry, type Moment, type Progress, type ServerNow, type TimelineServer } from "./timeline";
import { entryLabels, standing } from "./words";

const minColumns = 5;
/** The width of a row's header and the least width of a detailed cell, in rem. */
const headerWidth = 7.8;
const cellWidth = 2.9;
/** The same for a cell that shows only its term. */
const termCellWidth = 1.5;
/** The number of columns of logs whose commands say no more than their terms, such as "t4". */
const termColumns = 12;

/**
 * Returns the maximum number of log indexes to show. Longer commands get fewer columns, so that they fit on a phone.
 */
function maxColumns({ servers }: Moment): number {
  const longerThan = (length: number) =>
    servers.some(({ log }) => log.some(({ kind = "command", text }) => kind === "command" && text.length > length));
  return longerThan(3) ? 6 : longerThan(2) ? 8 : termColumns;
}

declare global {
  interface HTMLElementTagNameMap {
    "cluster-logs": ClusterLogs;
  }
}

export class ClusterLogs extends HTMLElement {
  #slider = h("input", { type: "range", "aria-label": "Last log index shown", title: "Scroll the logs" });
  #corner = h("span", { role: "columnheader" }, h("span", {}, "log index"), this.#slider);
  #numbers = h("div", { class: "cells" });
  #indexes = h("div", { class: "indexes", role: "row" }, this.#corner, this.#numbers);
  #key = h("p", { class: "key", "aria-hidden": "true", translate: "yes" });
  #rows: LogRow[] = [];
  /** The last index that is shown. The table follows the end of the logs while it is Infinity. */
  #scrolledTo = Infinity;
  /** The width of a row's cells, in rem. */
  #width = Infinity;
  /** Repeats the latest call of `draw`. */
  #redraw = (): void => undefined;
  #size = new ResizeObserver(() => {
    const rem = parseFloat(getComputedStyle(document.documentElement).fontSize);
    this.#width = this.clientWidth / rem - headerWidth;
    if (this.hasAttribute("data-detailed")) this.#redraw();
  });

  connectedCallback(): void {
    this.translate = false; // server names, terms and entries must not be translated
    set(this, "role", "table");
    set(this, "aria-label", "Logs");
    this.#size.observe(this);
    this.#slider.oninput = () => {
      this.#scrolledTo = this.#slider.value === this.#slider.max ? Infinity : this.#slider.valueAsNumber;
      this.#redraw();
    };
  }

  /** Draws the logs. `isDetailed` adds each entry's term, and marks commitIndex and the leader's view of each row. */
  draw(servers: readonly TimelineServer[], moment: Moment, isDetailed = false): void {
    this.#redraw = () => this.draw(servers, moment, isDetailed);
    if (this.#rows.length !== servers.length) {
      const pick = (server: number) =>
        this.dispatchEvent(new CustomEvent<Pick>("pick", { detail: { server }, bubbles: true }));
      this.#rows = servers.map((_, i) => new LogRow(() => pick(i)));
      this.replaceChildren(this.#indexes, ...this.#rows.map(({ element }) => element), this.#key);
    }
    set(this, "data-detailed", isDetailed);
    const leader = isDetailed ? newestLeader(moment) : undefined;
    const indexes = this.#drawIndexes(moment, isDetailed);
    const label = entryLabels(moment.servers);
    const name = (index: number) => servers[index]?.name ?? "?";
    this.#rows.forEach((row, i) => {
      const server = moment.servers[i]!;
      const role = standing({ ...server, cut: false }, i, name).at(-1)!;
      row.drawServer(name(i), server, role.replace(/^for /, "voted ").replace("pre-candidate", "pre-vote"));
      row.drawLog(server, indexes, label);
      const progress = leader?.progress?.find((follower) => follower.server === i);
      row.drawMarks(isDetailed && server.up ? server.commitIndex : 0, progress, indexes);
    });
    const owner = leader ? `${name(moment.servers.indexOf(leader))}'s` : "";
    drawOnce(this.#key, [isDetailed, owner], () => (isDetailed ? keyOf(owner) : []));
  }

  /** Draws the header, and returns the indexes that are shown. */
  #drawIndexes(moment: Moment, isDetailed: boolean): number[] {
    const ends = moment.servers.map((server) => lastIndexOf(server) + (isDetailed ? 1 : 0)); // room for nextIndex
    const last = Math.max(minColumns, ...ends);
    const showsOnlyTerms = isDetailed && last * cellWidth > this.#width && maxColumns(moment) === termColumns;
    const fitting = Math.max(3, Math.floor(this.#width / (showsOnlyTerms ? termCellWidth : cellWidth)));
    const columns = Math.min(last, isDetailed ? fitting : maxColumns(moment), 24);
    set(this, "data-only-terms", showsOnlyTerms);
    if (this.#scrolledTo >= last) this.#scrolledTo = Infinity;
    const end = Math.max(columns, Math.min(last, this.#scrolledTo));
    const indexes = Array.from({ length: columns }, (_, i) => end - columns + 1 + i);
    this.style.setProperty("--columns", String(columns));
    set(this.#slider, "hidden", columns === last);
    set(this.#corner.firstElementChild!, "class", columns < last && "offscreen");
    set(this.#slider, "min", columns);
    set(this.#slider, "max", last);
    this.#slider.valueAsNumber = end;
    drawOnce(this.#numbers, indexes, () => indexes.map((index) => h("span", { role: "columnheader" }, String(index))));
    return indexes;
  }

  /** Returns the button of a server. */
  buttonOf(server: number): HTMLElement | undefined {
    return this.#rows[server]?.button;
  }
}

function lastIndexOf({ firstIndex, log }: ServerNow): number {
  return firstIndex + log.length - 1;
}

/** Returns the running leader with the highest term. */
function newestLeader({ servers }: Moment): ServerNow | undefined {
  return servers.filter(({ up, role }) => up && role === "leader").sort((a, b) => b.term - a.term)[0];
}

/** Explains the marks. `owner` names the leader whose nextIndex and matchIndex they are, if there is one. */
function keyOf(owner: string): HTMLElement[] {
  const item = (mark: string, text: string) => h("span", {}, h("i", { "data-mark": mark }), text);
  const ofLeader = owner ? [item("matchIndex", `${owner} matchIndex`), item("nextIndex", "nextIndex")] : [];
  return [item("commitIndex", "commitIndex"), ...ofLeader];
}

class LogRow {
  #term = h("i");
  #name = h("b");
  #cut = h("small");
  #standing = h("small");
  #cells = h("div", { class: "cells" });
  #marks = h("div", { class: "cells", "aria-hidden": "true" });
  readonly button: HTMLElement;
  readonly element: HTMLElement;

  constructor(clicked: () => void) {
    this.button = button("", clicked, { "aria-haspopup": "menu" });
    const title = h("span", {}, this.#name, this.#cut);
    this.button.append(h("span", { class: "offscreen" }, "term "), this.#term, " ", title, " ", this.#standing);
    this.element = h("div", { role: "row" }, h("span", { role: "rowheader" }, this.button), this.#cells, this.#marks);
  }

  drawServer(name: string, { term, role, up, cut }: ServerNow, status: string): void {
    say(this.#term, term > 0 ? String(term) : "");
    say(this.#name, name);
    say(this.#cut, cut ? " cut off" : "");
    say(this.#standing, status);
    set(this.#term, "data-tint", term > 0 && tintOf(term));
    set(this.element, "data-role", up ? role : "down");
    set(this.element, "data-cut", cut);
  }

  drawLog(server: ServerNow, indexes: readonly number[], label: (entry: Entry, index: number) => string): void {
    const { firstIndex, log, lastApplied, commitIndex } = server;
    const compacted = indexes.filter((index) => index < firstIndex).length;
    const cells = indexes.slice(compacted).flatMap((index) => {
      const entry = log[index - firstIndex];
      const state = index <= lastApplied ? "applied" : index <= commitIndex ? "committed" : "stored";
      return entry ? [{ entry, state, text: label(entry, index) }] : [];
    });
    const last = lastIndexOf(server),
      isBehind = last > 0 && last < indexes[0]!;
    drawOnce(this.#cells, [compacted, firstIndex, cells, isBehind && [last, indexes.length]], () => [
      ...(isBehind ? [wideCell(indexes.length, "behind", `◂ ends at index ${last}`)] : []),
      ...(compacted > 0 ? [snapshotCell(compacted, firstIndex - 1, server.snapshot)] : []),
      ...cells.map(({ entry, state, text }) => entryCell(entry, state, text)),
    ]);
  }

  drawMarks(commitIndex: number, progress: Progress | undefined, indexes: readonly number[]): void {
    const marks = Object.entries({ commitIndex, matchIndex: progress?.matchIndex, nextIndex: progress?.nextIndex })
      .map(([name, index = 0]) => ({ name, index, column: indexes.indexOf(index) }))
      .filter(({ column }) => column >= 0);
    drawOnce(this.#marks, marks, () =>
      marks.map(({ name, index, column }) => {
        const mark = h("span", { "data-mark": name, title: `${name} ${index}` });
        mark.style.gridColumn = `${column + 2} / span 1`;
        return mark;
      }),
    );
  }
}

function snapshotCell(columns: number, lastIndex: number, content = ""): HTMLElement {
  const text = `snapshot up to ${lastIndex}`;
  return wideCell(columns, "snapshot", content ? `${text}: ${content}` : text, text);
}

function wideCell(columns: number, state: string, text: string, title = text): HTMLElement {
  const cell = h("span", { role: "cell", "aria-colspan": columns, "data-state": state, title }, h("b", {}, text));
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
    h("small", {}, h("span", {}, "term "), String(term)),
  );
}
