// Draws recorded logs as runs of entries with the same term, so that a log of any length fits into one row.

import { button, h } from "../ui/dom";
import type { Write } from "./recording";
import { momentOf, tintOf, type Timeline } from "./timeline";

/** The number of runs whose terms are shown. */
const maxRuns = 3;

/** Consecutive entries. There is no term if they have several. */
interface Run {
  from: number;
  to: number;
  term?: number;
}

/** Returns the runs around an index, or else the last ones. All runs before them are merged, and so are those after. */
export function runsAround(runs: readonly [number, number][], first: number, index = Infinity): Run[] {
  let next = first;
  const all = runs.map(([term, length]) => ({ term, from: next, to: (next += length) - 1 }));
  const start = Math.max(0, Math.min(all.filter(({ to }) => to < index).length - 1, all.length - maxRuns));
  const merge = (some: Run[]) => (some.length > 1 ? [{ from: some[0]!.from, to: some.at(-1)!.to }] : some);
  return [...merge(all.slice(0, start)), ...all.slice(start, start + maxRuns), ...merge(all.slice(start + maxRuns))];
}

/** Returns the write since which a log has had its present term at an index. `history` has the oldest write first. */
function writeOf(history: readonly Write[], index: number): Write {
  const termIn = ({ runs = [], first = 0 }: Write) =>
    runsAround(runs, first, index).find(({ from, to }) => from <= index && index <= to)?.term;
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

/** Returns a table of the servers' roles and logs after the first `place` events of a timeline. */
export function logTable(timeline: Timeline, place: number, { logs, index, server, onSelect }: Options): HTMLElement {
  const isNumbered = [...logs.values()].every((history) => history.at(-1)?.first !== undefined);
  const rows = momentOf(timeline, place).servers.flatMap(({ up, cut, role }, i) => {
    const { name } = timeline.servers[i]!;
    const history = (logs.get(name) ?? []).map((write) => (isNumbered ? write : { ...write, first: 0 }));
    const last = history.at(-1);
    if (!last) return [];
    const cell = ({ from, to, term }: Run) => {
      const matters = isNumbered && index !== undefined && from <= index && index <= to;
      const [entry, range] = [matters ? index : to, from === to ? `${from}` : `${from}–${to}`];
      return button(
        `${range} ${term === undefined ? "…" : `T${term}`}`,
        () => onSelect(writeOf(history, entry), entry),
        {
          "data-tint": term !== undefined && tintOf(term),
          "data-matters": matters,
          title: `Go to the line that added entry ${entry}`,
        },
      );
    };
    const runs = runsAround(last.runs ?? [], last.first ?? 0, index).filter(({ to }) => to > 0 || !isNumbered);
    const end = button(runs.length > 0 ? "end" : "empty", () => onSelect(last), { title: "Go to the last change" });
    return h(
      "tr",
      { "aria-current": i === server && "true" },
      h(
        "th",
        { scope: "row" },
        name,
        " ",
        h("small", {}, up ? role : "crashed"),
        up && cut ? h("div", {}, h("small", {}, "disconnected")) : "",
      ),
      h("td", { class: "log" }, ...runs.map(cell), end),
    );
  });
  const marked = index ? `; this step concerns index ${index}` : "";
  const caption = isNumbered ? `Logs${marked || " by index"}` : "Logs by position in your slice";
  return h("table", { class: "log-runs", translate: "no" }, h("caption", {}, caption), h("tbody", {}, ...rows));
}
