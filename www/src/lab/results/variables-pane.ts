// The debugger's view of the student's own variables after one step. Each value leads to its last write.

import { button, h } from "../../ui/dom";
import { placeText, type Variable, type Write } from "../../pictures/recording";
import type { Step } from "../../pictures/steps";
import { seconds, type Timeline } from "../../pictures/timeline";

/** The characters that fit into one row of the table. A variable with longer values gets a row for each value. */
const rowWidth = 40;

/** A variable's last write, and the index of the event that has it. */
export interface LastWrite {
  write: Write;
  place?: number;
}

/** Returns each variable's last write after the first `place` events of a timeline, which end at the time `at`. */
function lastWrites({ events, recording }: Timeline, place: number, at: number): Map<number, LastWrite> {
  const last = new Map<number, LastWrite>();
  for (const write of recording?.writes ?? []) if (write.at <= at) last.set(write.variable, { write });
  for (const [i, event] of events.slice(0, place).entries())
    if (event.kind === "ran") for (const write of event.writes ?? []) last.set(write.variable, { write, place: i });
  return last;
}

interface Value extends LastWrite {
  variable: Variable;
}

export class VariablesPane {
  readonly element = h("div", { class: "values", translate: "no" });
  /** The types whose tables the student has opened or closed. */
  #open = new Map<string, boolean>();

  constructor(readonly onSelect: (last: LastWrite) => void) {}

  /** Draws one table for each recorded type. Below a service, the Raft's is folded unless the Raft is at fault. */
  draw(timeline: Timeline, step: Step, raftAtFault: boolean): void {
    const last = lastWrites(timeline, step.end, step.at);
    const values = (timeline.recording?.variables ?? []).flatMap((variable, i): Value[] => {
      const found = last.get(i);
      return found?.write.value ? [{ ...found, variable }] : [];
    });
    const types = [...groupBy(values, ({ variable }) => variable.type)];
    const isRaft = ([, [first]]: [string, Value[]]) => first!.variable.ofRaft === true;
    types.sort((a, b) => Number(isRaft(a)) - Number(isRaft(b)));
    this.element.replaceChildren(
      ...types.map((entry) => {
        const [type, all] = entry;
        const table = this.#table(timeline, step, all);
        if (types.length === 1) return table;
        const open = this.#open.get(type) ?? (!isRaft(entry) || raftAtFault);
        const summary = h("summary", {}, type);
        const details = h("details", { open }, summary, table);
        summary.addEventListener("click", () => this.#open.set(type, !details.open));
        return details;
      }),
    );
  }

  #table(timeline: Timeline, step: Step, values: readonly Value[]): HTMLElement {
    const own = timeline.servers.filter(({ notRaft }) => !notRaft).map(({ name }) => name);
    const servers = [...new Set(values.map(({ variable }) => variable.server))];
    const columns = servers.every((name) => own.includes(name)) ? own : [];
    const acting = step.lane === null ? undefined : own[step.lane];
    const cell = (same: readonly Value[], label = "") => this.#value(timeline, step, same, label);
    const rows = [...groupBy(values, ({ variable }) => variable.name)].map(([name, all]) => {
      const fits = columns.length > 0 && all.every(({ write }) => write.value.length * columns.length <= rowWidth);
      const cells = fits
        ? columns.map((server) => {
            const its = all.filter(({ variable }) => variable.server === server);
            return h("td", { "data-acting": server === acting }, its.length > 0 ? cell(its) : "");
          })
        : [
            h(
              "td",
              { colspan: Math.max(1, columns.length), class: "long" },
              ...[...groupBy(all, ({ write }) => write.value).values()].map((same) =>
                cell(same, same.length === servers.length && servers.length > 1 ? "all" : serverList(same)),
              ),
            ),
          ];
      return h("tr", {}, h("th", { scope: "row" }, name), ...cells);
    });
    const headings = columns.map((name) => h("th", { scope: "col", "data-acting": name === acting }, name));
    return h(
      "table",
      {},
      columns.length > 0 ? h("thead", {}, h("tr", {}, h("td"), ...headings)) : "",
      h("tbody", {}, ...rows),
    );
  }

  /** Returns the button for a value that one or more servers have. It leads to the most recent of their writes. */
  #value({ recording }: Timeline, { start }: Step, same: readonly Value[], label: string): HTMLElement {
    const latest = same.reduce((a, b) => (b.write.at >= a.write.at ? b : a));
    const changed = same.some(({ place }) => place !== undefined && place >= start);
    const site = recording?.sites?.[latest.write.stack[0]!];
    const title = `Written at ${seconds(latest.write.at)}${site ? `, ${placeText(site)}` : ""}`;
    const element = button("", () => this.onSelect(latest), { title, "data-changed": changed });
    element.append(label ? h("b", {}, label, " ") : "", latest.write.value);
    if (changed) element.append(h("span", { class: "offscreen" }, " (changed)"));
    return element;
  }
}

/** Names the servers that have a value: "S0 S2", or "group 1: S0 S2". */
function serverList(values: readonly Value[]): string {
  const names = values.map(({ variable }) => variable.server.split(" of "));
  return [...groupBy(names, ([, group]) => group ?? "")]
    .map(([group, all]) => `${all.map(([name]) => name).join(" ")}${group && ` of ${group}`}`)
    .join(", ");
}

/** Like Map.groupBy, which older browsers lack. */
function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item]);
  return groups;
}
