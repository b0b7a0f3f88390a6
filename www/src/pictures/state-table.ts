// A table of the servers at one moment: role, term, vote, and the log as in Figure 7 of the paper. In a lab, this state
// is inferred from messages. Once a run is recorded, log-runs.ts takes its place.

import { h } from "../ui/dom";
import { ownValue } from "../ui/own";
import { appliedInstead, momentOf, tintOf, type ServerNow, type Timeline } from "./timeline";

interface Options {
  /** The number of log indexes to show. */
  columns: number;
  /** A log index that must be visible. By default, the table shows the end of the longest log. */
  index?: number | undefined;
  /** The server whose row is highlighted. */
  server?: number | null;
}

/** Returns the table for the moment after the first `place` events of a timeline. */
export function stateTable(timeline: Timeline, place: number, { columns, index, server }: Options): HTMLElement {
  // Columns that are not Raft servers come last, so filtering them out does not change the servers' indexes.
  const servers = momentOf(timeline, place).servers.filter((_, i) => !timeline.servers[i]!.notRaft);
  const longest = Math.max(0, ...servers.map(({ firstIndex, log }) => firstIndex + log.length - 1));
  const last = Math.min(longest, index === undefined ? Infinity : Math.max(columns, index + Math.floor(columns / 2)));
  // A service calls Start directly, so the tester cannot observe the service's commands or the leader's log.
  const unknown = longest > 0 && servers.every(({ log }) => log.every(({ text }) => text === ""));
  const shown = unknown ? 0 : Math.min(columns, last);
  const indexes = Array.from({ length: shown }, (_, i) => last - shown + 1 + i);
  const rows = servers.map((now, i) =>
    h(
      "tr",
      { "aria-current": i === server && "true" },
      h("th", { scope: "row" }, timeline.servers[i]!.name),
      ...stateCells(timeline, now),
      ...indexes.map((index) => h("td", { class: "log" }, entryCell(timeline, now, index))),
    ),
  );
  const headings = [heading("role"), heading("term"), heading("vote"), ...indexes.map((i) => heading(`${i}`, "log"))];
  // The timeline of a long run omits its beginning, and with it the start of each log.
  const hasEntries = timeline.events.slice(0, place).some((event) => event.kind === "sent" && (event.index ?? 0) > 0);
  const logs =
    shown > 0
      ? "Numbered columns: the log, with command and term. Filled: applied."
      : unknown || hasEntries
        ? "The logs are not known."
        : "All logs are empty.";
  const conflicts = servers.flatMap((now, i) => {
    const index = indexes.find((index) => appliedInstead(now, index) !== undefined);
    const name = timeline.servers[i]!.name;
    return index === undefined ? [] : `At index ${index}, ${name} applied ${appliedInstead(now, index)}.`;
  });
  return h(
    "div",
    { class: "state-table", tabindex: 0, role: "group", "aria-label": "State of the servers" },
    h("table", { translate: "no" }, h("thead", {}, h("tr", {}, h("td"), ...headings)), h("tbody", {}, ...rows)),
    h("p", {}, ["Inferred from messages.", logs, ...conflicts].join(" ")),
  );
}

/**
 * Returns the rest of one server's state of Figure 2: its row without the log and, on a leader, its followers. On a
 * candidate it has the votes instead.
 */
export function serverTable(timeline: Timeline, index: number, now: ServerNow): HTMLElement {
  const cells = (values: readonly (number | string)[]) => values.map((value) => h("td", {}, String(value)));
  const table = (headings: readonly string[], ...rows: [string, HTMLElement[]][]) =>
    h(
      "table",
      { translate: "no" },
      h("thead", {}, h("tr", {}, h("td"), ...headings.map((text) => heading(text)))),
      h("tbody", {}, ...rows.map(([name, row]) => h("tr", {}, h("th", { scope: "row" }, name), ...row))),
    );
  const { up, role, commitIndex, lastApplied, votes, progress = [] } = now,
    name = (server: number) => timeline.servers[server]!.name;
  const volatile = cells(up ? [commitIndex, lastApplied] : ["–", "–"]);
  const own = table(
    ["role", "term", "vote", "commitIndex", "lastApplied"],
    [name(index), [...stateCells(timeline, now, "stopped", "cut off"), ...volatile]],
  );
  const followers = table(
    progress.map(({ server }) => name(server)),
    ["nextIndex", cells(progress.map(({ nextIndex }) => nextIndex))],
    ["matchIndex", cells(progress.map(({ matchIndex }) => matchIndex))],
  );
  const voters = h("p", {}, `It has the votes of ${votes.map(name).join(", ")}.`);
  return h("div", {}, own, progress.length > 0 ? followers : "", up && role === "candidate" ? voters : "");
}

function heading(text: string, kind: string | false = false): HTMLElement {
  return h("th", { scope: "col", class: kind }, text);
}

/** By default, a server that is down or cut off is described in the words of the lab's tests. */
function stateCells({ servers }: Timeline, now: ServerNow, down = "crashed", cutOff = "disconnected"): HTMLElement[] {
  const { up, cut, role, term, votedFor } = now;
  return [
    h("td", { "data-role": role }, up ? role : down, cut ? h("small", {}, cutOff) : ""),
    h("td", {}, String(term)),
    h("td", {}, votedFor === null ? "–" : (servers[votedFor]?.name ?? "?")),
  ];
}

function entryCell({ commands }: Timeline, server: ServerNow, index: number): HTMLElement | string {
  if (index < server.firstIndex) return h("span", { class: "entry", title: "In the snapshot" }, "snap");
  const entry = server.log[index - server.firstIndex];
  if (!entry) return "";
  const applied = index <= server.lastApplied && appliedInstead(server, index) === undefined;
  const title = `${ownValue(commands, entry.text) ?? entry.text}, term ${entry.term}${applied ? ", applied" : ""}`;
  return h(
    "span",
    { class: "entry", title, "data-tint": tintOf(entry.term), "data-applied": applied },
    h("b", {}, entry.text || "?"),
    h("small", {}, `T${entry.term}`),
    applied ? h("span", { class: "offscreen" }, " applied") : "",
  );
}
