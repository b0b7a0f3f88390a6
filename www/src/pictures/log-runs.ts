// Draws recorded logs with one row each. A column is a range of indexes within which no log changes its term, so that
// logs of any length fit, and line up.

import { button, h } from "../ui/dom";
import type { Write } from "./recording-json";
import { momentOf, tintOf, type Timeline } from "./timeline";

/** The number of columns that are not merged. */
const maxColumns = 5;

type Log = Pick<Write, "runs" | "first">;

interface Range {
  from: number;
  to: number;
}

/** Returns a log's runs of entries with the same term. */
function runsOf({ runs = [], first = 0 }: Log): (Range & { term: number })[] {
  return runs.map(([term, length]) => ({ term, from: first, to: (first += length) - 1 }));
}

function isDummy({ to, term }: Range & { term: number }): boolean {
  return to === 0 && term <= 0;
}

export function hasEntries(log: Log): boolean {
  return !runsOf(log).every(isDummy);
}

/** Returns the columns around an index, or else the last ones. All before them are merged, and so are those after. */
export function columnsAround(logs: readonly Log[], index = Infinity): Range[] {
  const edges = [...new Set(logs.flatMap(runsOf).flatMap(({ from, to }) => [from, to + 1]))].sort((a, b) => a - b);
  const all = edges.slice(1).map((end, i) => ({ from: edges[i]!, to: end - 1 }));
  const start = Math.max(0, Math.min(all.filter(({ to }) => to < index).length - 2, all.length - maxColumns));
  const merge = (some: Range[]) => (some.length > 1 ? [{ from: some[0]!.from, to: some.at(-1)!.to }] : some);
  return [
    ...merge(all.slice(0, start)),
    ...all.slice(start, start + maxColumns),
    ...merge(all.slice(start + maxColumns)),
  ];
}

/** Returns the write since which a log has had its present term at an index. `history` has the oldest write first. */
function writeOf(history: readonly Write[], index: number): Write {
  const termIn = (log: Log) => runsOf(log).find(({ from, to }) => from <= index && index <= to)?.term;
  let i = history.length - 1;
  while (i > 0 && termIn(history[i - 1]!) === termIn(history[i]!)) i--;
  return history[i]!;
}

interface Options {
  /** The writes of each server's log so far, by the server's name. */
  logs: ReadonlyMap<string, readonly Write[]>;
  /** The index that matters, and the server whose row is highlighted. */
  index: number | undefined;
  server: number | null;
  /** Receives the write that added the selected entry, or the log's last write if `index` is undefined. */
  onSelect(write: Write, index?: number): void;
}

/** Returns a table of the servers' logs after the first `place` events of a timeline. */
export function logTable(timeline: Timeline, place: number, { logs, index, server, onSelect }: Options): HTMLElement {
  const isNumbered = [...logs.values()].every((history) => history.at(-1)?.first !== undefined);
  const historyOf = (name: string) =>
    (logs.get(name) ?? []).map((write) => (isNumbered ? write : { ...write, first: 0 }));
  const matters = isNumbered ? index : undefined;
  const columns = columnsAround(
    timeline.servers.flatMap(({ name }) => historyOf(name).slice(-1)),
    matters,
  );
  const rows = momentOf(timeline, place).servers.flatMap(({ up, cut }, i) => {
    const { name } = timeline.servers[i]!;
    const history = historyOf(name);
    const last = history.at(-1);
    if (!last) return [];
    const cell = ({ from, to }: Range) => {
      const run = runsOf(last)
        .filter((run) => run.from <= to && from <= run.to)
        .at(-1);
      if (!run) return "";
      const fills = run.from <= from && to <= run.to;
      const entry = matters && from <= matters && matters <= to ? matters : Math.min(to, run.to);
      return button(
        !fills ? "…" : isDummy(run) ? "dummy" : `T${run.term}`,
        () => onSelect(writeOf(history, entry), entry),
        {
          "data-tint": fills && !isDummy(run) && tintOf(run.term),
          title: `Go to the line that added entry ${entry}`,
        },
      );
    };
    const label = button(name, () => onSelect(last), { title: "Go to the last change of this log" });
    return h(
      "tr",
      { "aria-current": i === server && "true" },
      h("th", { scope: "row" }, label, h("small", {}, !up ? "crashed" : cut ? "disconnected" : "")),
      ...columns.map((column) => h("td", {}, cell(column))),
    );
  });
  const ranges = columns.map(({ from, to }) => (from === to ? `${from}` : `${from}–${to}`));
  const head = [isNumbered ? "log index" : "position in log", ...ranges].map((text) => h("th", { scope: "col" }, text));
  return h(
    "table",
    { class: "log-runs", translate: "no" },
    h("thead", {}, h("tr", {}, ...head)),
    h("tbody", {}, ...rows),
  );
}
