// The debugger's view of the student's own variables after one line. Each value, and each element of a slice or a map,
// links to the step that last wrote it.

import { button, h } from "../../ui/dom";
import { placeText } from "../../pictures/recording";
import type { Line, Recording, Variable } from "../../pictures/recording-json";
import { laneName, type Step } from "../../pictures/steps";
import { seconds, type Timeline } from "../../pictures/timeline";
import { withArrowKeys } from "./controls";
import { lastChange, parse, type Histories, type LastWrite } from "./writes";

/**
 * The width of a table row and the minimum width of a button, in characters, for a mouse and for a touch screen. If a
 * variable's values do not fit into one row, each value gets its own row.
 */
const mouseWidths = { row: 66, button: 3.3 },
  touchWidths = { row: 33, button: 7 };
const touch = matchMedia("(max-width: 760px), (pointer: coarse)");

/** A variable on one server or, if `key` is set, one entry of a map. */
interface Value {
  variable: Variable;
  name: string;
  key?: string;
  text: string;
  history: LastWrite[];
}

export class VariablesPane {
  readonly element = h("div", { class: "values", translate: "no" });
  #others = h("div");
  #fold = h("details", {}, h("summary", {}, "Other variables"), this.#others);
  #redraw = (): void => undefined;

  /** onSelect receives the name of the selected variable or element, such as "matchIndex[2] on S1". */
  constructor(readonly onSelect: (last: LastWrite, name: string) => void) {
    touch.addEventListener("change", () => this.#redraw());
  }

  /**
   * Draws the variables that some lines read or write, in the order of the lines, and folds the others. The Raft's are
   * among the others unless `withRaft` is true.
   */
  draw(timeline: Timeline, step: Step, written: Histories, lines: readonly Line[], withRaft: boolean): void {
    this.#redraw = () => this.draw(timeline, step, written, lines, withRaft);
    const varying = new Set(
      timeline.recording?.variables?.flatMap(({ role, name }) => (role === "constant" ? [] : name)),
    );
    const values = (timeline.recording?.variables ?? []).flatMap((variable, i): Value[] => {
      const history = written.get(i) ?? [];
      const text = history.at(-1)?.write.value;
      if (!text || variable.role === "log" || !varying.has(variable.name)) return [];
      const { isList, elements = [] } = parse(text) ?? {};
      const entries = isList ? [] : [...elements].filter(([key]) => !isField(key));
      if (entries.length === 0) return [{ variable, name: variable.name, text, history }];
      return entries.map(([key, text]) => ({ variable, name: elementName(variable, key), key, text, history }));
    });
    const candidates = values.filter(({ variable }) => withRaft || !variable.ofRaft);
    const used = timeline.recording ? usedBy(lines, candidates, timeline.recording) : [];
    const first = used.length > 0 ? used : candidates;
    const tables = (some: Value[]) =>
      [...groupBy(some, ({ variable }) => variable.type)].map(([type, all], _, types) => {
        const table = withArrowKeys(this.#table(timeline, step, all));
        if (types.length > 1) table.prepend(h("caption", {}, type));
        return table;
      });
    this.#others.replaceChildren(...tables(values.filter((value) => !first.includes(value))));
    this.element.replaceChildren(...tables(first), first.length < values.length ? this.#fold : "");
  }

  #table(timeline: Timeline, step: Step, values: readonly Value[]): HTMLElement {
    const own = timeline.servers.filter(({ notRaft }) => !notRaft).map(({ name }) => name);
    const servers = [...new Set(values.map(({ variable }) => variable.server))];
    const columns = servers.every((name) => own.includes(name)) ? own : [];
    const acting = step.lane === null ? undefined : laneName(timeline, step.lane);
    const widths = touch.matches ? touchWidths : mouseWidths;
    // The entries of a map stay together and in order, whichever servers have them.
    const ordered = [...groupBy(values, ({ variable }) => variable.name).values()].flatMap((all) =>
      all.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true })),
    );
    const rows = [...groupBy(ordered, ({ name }) => name)].map(([name, all]) => {
      const fits =
        columns.length > 0 && all.every(({ text }) => widthOf(text, widths.button) * columns.length <= widths.row);
      const line = (same: Value[]) => {
        const everywhere = same.length === servers.length && servers.length > 1;
        const label = everywhere ? "all" : serverList(same, servers, timeline.recording?.group);
        const acts = same.some(({ variable }) => variable.server === acting);
        return h("div", { "data-acting": acts }, h("b", {}, label, " "), this.#value(timeline, step, same, acting));
      };
      all.sort((a, b) => Number(b.variable.server === acting) - Number(a.variable.server === acting));
      const cells = fits
        ? columns.map((server) => {
            const its = all.filter(({ variable }) => variable.server === server);
            return h(
              "td",
              { "data-acting": server === acting },
              its.length > 0 ? this.#value(timeline, step, its) : "",
            );
          })
        : [
            h(
              "td",
              { colspan: Math.max(1, columns.length), class: "long" },
              ...[...groupBy(all, ({ text }) => text).values()].map(line),
            ),
          ];
      return h("tr", {}, h("th", { scope: "row" }, name), ...cells);
    });
    const headings = columns.map((name, i) => {
      const { up, cut } = step.states[i] ?? { up: true };
      const state = h("small", {}, !up ? " crashed" : cut ? " disconnected" : "");
      return h("th", { scope: "col", "data-acting": name === acting }, name, state);
    });
    return h(
      "table",
      {},
      columns.length > 0 ? h("thead", {}, h("tr", {}, h("td"), ...headings)) : "",
      h("tbody", {}, ...rows),
    );
  }

  /**
   * Returns the buttons for a value that one or more servers share. They link to the write by the step's own server, or
   * else to the most recent write.
   */
  #value({ recording }: Timeline, { start }: Step, same: readonly Value[], acting?: string): HTMLElement {
    const { variable, name, key, text } = same[0]!;
    const actor = same.filter(({ variable }) => variable.server === acting);
    const link = (label: string, name: string, find: (history: LastWrite[]) => LastWrite) => {
      const { last, server } = (actor.length > 0 ? actor : same)
        .map(({ history, variable }) => ({ last: find(history), server: variable.server }))
        .reduce((a, b) => (b.last.write.at >= a.last.write.at ? b : a));
      const changed = last.place !== undefined && last.place >= start;
      const site = recording?.sites?.[last.write.site];
      const where = last.orEarlier ? " or earlier" : site ? `, ${placeText(site)}` : "";
      const title = `${name}: changed at ${seconds(last.write.at)}${where}`;
      const element = button(label, () => this.onSelect(last, `${name} on ${server}`), {
        title,
        "data-changed": changed,
      });
      if (changed) element.append(h("span", { class: "offscreen" }, " (changed)"));
      return element;
    };
    if (key !== undefined) return link(text, name, (history) => lastChange(history, key));
    const whole = (label: string) => link(label, name, (history) => history.at(-1)!);
    const { isList, omitted = 0, elements = new Map<string, string>() } = parse(text) ?? {};
    if (elements.size === 0) return whole(text);
    const buttons = [...elements].map(([key, value]) =>
      link(isList ? value : `${key}: ${value}`, elementName(variable, key), (history) => lastChange(history, key)),
    );
    if (!isList) return h("span", {}, ...buttons);
    // A write that only removes elements leaves no element to click, so the opening bracket links to that write.
    const latest = (actor[0] ?? same[0]!).history;
    const shrunk = sizeOf(latest.at(-2)?.write.value ?? "") > sizeOf(text);
    const head = omitted > 0 ? `[${omitted} more` : "[";
    return h("span", { class: "elements" }, shrunk ? whole(head) : head, ...buttons, "]");
  }
}

/**
 * Returns the values that some lines name, in the order of the lines. Of a map, those are the entries whose keys occur
 * in the lines, and of the clients' variables, those of the clients that ran the lines.
 */
function usedBy(lines: readonly Line[], values: readonly Value[], { operands }: Recording): Value[] {
  const read = lines.flatMap((line) => line.values ?? []);
  const fields = [...new Set(read.flatMap(({ operand }) => operands![operand]!.text.match(/(?<=\.)\w+/g) ?? []))];
  const keys = new Set(read.map(({ text }) => text));
  const isOtherClient = (server: string) => /^C\d/.test(server) && !lines.some((line) => line.server === server);
  const concerned = values.filter(({ variable, key }) => !isOtherClient(variable.server) && (!key || keys.has(key)));
  const named = fields.flatMap((field) =>
    concerned.filter(({ variable }) => variable.name.split(".").at(-1) === field),
  );
  return [...new Set([...named, ...concerned.filter(({ key }) => key)])];
}

/** Reports whether a key is the name of a struct's field. A client's short name, such as C4, is the key of a map. */
function isField(key: string): boolean {
  return /^(?!C\d+$)[A-Za-z_]/.test(key);
}

function elementName({ name }: Variable, key: string): string {
  return isField(key) ? `${name}.${key}` : `${name}[${key}]`;
}

function sizeOf(value: string): number {
  const collection = parse(value);
  return collection ? collection.omitted + collection.elements.size : 0;
}

/** Returns the width of a value's buttons, in characters. */
function widthOf(value: string, smallest: number): number {
  const elements = [...(parse(value)?.elements.values() ?? [])];
  return elements.reduce((width, { length }) => width + Math.max(1, smallest - length), value.length - elements.length);
}

/** Names the servers that have a value: "S0 S2", "S0 S2 of group 1", or "group 1" if all its servers have it. */
function serverList(values: readonly Value[], servers: readonly string[], ownGroup = ""): string {
  const groupOf = (server: string) => server.split(" of ")[1] ?? ownGroup;
  const names = values.map(({ variable }) => variable.server);
  return [...groupBy(names, groupOf)]
    .map(([group, all]) =>
      group && all.length === servers.filter((server) => groupOf(server) === group).length
        ? group
        : `${all.map((server) => server.split(" of ")[0]).join(" ")}${group && ` of ${group}`}`,
    )
    .join(", ");
}

/** Like Map.groupBy, which older browsers lack. */
function groupBy<T>(items: readonly T[], keyOf: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item]);
  return groups;
}
