// The debugger's view of the student's code: the functions that ran in one step, with the lines that ran and what they
// wrote.

import { button, h } from "../../ui/dom";
import { functionName, placeText, type Code, type Ran, type Recording, type Write } from "../../pictures/recording";
import type { Step } from "../../pictures/steps";
import type { Timeline } from "../../pictures/timeline";
import type { Files } from "../editor/files";

/** The maximum length, in characters, of a value that is shown beside a line of code. */
const maxValue = 40;
/** The maximum number of callers in the pane's title. */
const maxCallers = 2;

/** Events that are at most this many milliseconds apart count as simultaneous. */
const sameTime = 0.02;

/** The lines that ran, as indexes into Recording.sites, and the writes that those lines made. */
export interface Execution {
  lines: readonly number[];
  writes: readonly Write[];
}

export function executionOf(ran: readonly Ran[]): Execution {
  return { lines: ran.flatMap(({ lines }) => lines), writes: ran.flatMap(({ writes = [] }) => writes) };
}

/**
 * Returns the code that ran in a step. If the step has no code of its own, there are two fallbacks. For a step that
 * receives a message, the result is the code that handled the message later, after waiting for a lock. For any other
 * step, it is the code with remarks that the same server ran at the same time.
 */
export function ranIn({ events }: Timeline, { ran, received, lane, at }: Step): Ran[] {
  if (ran.length > 0) return ran;
  return events
    .filter((event) => event.kind === "ran")
    .filter((event) =>
      received
        ? event.message === received.message
        : event.server === lane && event.remarks && Math.abs(event.at - at) < sameTime,
    );
}

export class CodePane {
  #title = h("h4");
  #lines = h("pre", { tabindex: 0, role: "region", "aria-label": "Code of the selected step" });
  readonly element = h("section", { class: "source" }, this.#title, this.#lines);

  constructor(readonly files: Files) {}

  /** Shows the functions of an execution, and scrolls to the line `focus`. Without a recording, it shows the function
   * that contains that line. The title links to the callers, because a wrong value often originates there. */
  draw(
    title: string,
    recording: Recording | undefined,
    execution: Execution,
    focus?: Code,
    callers: readonly Code[] = [],
  ): void {
    const link = (code: Code) => button(placeText(code), () => this.#drawLines(recording, execution, code));
    const calls = callers.slice(0, maxCallers).flatMap((code) => [", called from ", link(code)]);
    const place = title && focus ? [": ", calls.length > 0 ? link(focus) : placeText(focus), ...calls] : [];
    this.#title.replaceChildren(...(title ? [title, ...place] : []));
    this.#drawLines(recording, execution, focus);
  }

  #drawLines(recording: Recording | undefined, { lines, writes }: Execution, focus?: Code): void {
    const sites = lines.flatMap((i) => recording?.sites?.[i] ?? []);
    const functions = new Map([...sites, ...(focus ? [focus] : [])].map((code) => [`${code.file} ${code.func}`, code]));
    const rows = [...functions.values()].flatMap(({ file, line, func }) => {
      const name = this.files.resolve(file);
      const source = name ? functionAround(this.files.read(name)!, line) : [];
      const at = (number: number) => (site?: Code) => site?.file === file && site.line === number;
      const row = ({ text, number }: SourceLine) => {
        const ran = sites.some((site) => site.file === file && site.line <= number && number <= site.end);
        const written = writes.filter(({ stack }) => at(number)(recording?.sites?.[stack[0]!]));
        const values = new Map(written.map(({ variable, value }) => [recording?.variables?.[variable]?.name, value]));
        return h(
          at(number)(focus) ? "mark" : "span",
          { "data-skipped": sites.length > 0 && !ran },
          h("i", { title: ran && "This line ran" }, ran ? "▸" : " "),
          `${String(number).padStart(3)}  ${text.replaceAll("\t", "  ")}`,
          ...[...values].map(([variable, value]) => h("ins", {}, `${variable} = ${shorten(value)}`)),
        );
      };
      return source.length > 0 ? [h("b", {}, `${functionName(func)} in ${name}`), ...source.map(row)] : [];
    });
    this.#lines.hidden = rows.length === 0;
    this.#lines.replaceChildren(...rows);
    const marked = this.#lines.querySelector("mark");
    this.#lines.scrollTop = marked ? marked.offsetTop - this.#lines.clientHeight / 2 : 0;
  }
}

interface SourceLine {
  text: string;
  number: number;
}

/** Returns the function that contains a line, without comments and empty lines. */
function functionAround(source: string, line: number): SourceLine[] {
  const all = source.split("\n");
  const start = all.slice(0, line).reduce((found, text, i) => (text.startsWith("func ") ? i + 1 : found), 1);
  const isOneLine = all[start - 1]?.trimEnd().endsWith("}");
  const end = isOneLine ? start : all.findIndex((text, i) => i >= line - 1 && text.startsWith("}")) + 1 || all.length;
  return all
    .map((text, i) => ({ text, number: i + 1 }))
    .slice(start - 1, end)
    .filter(({ text, number }) => number === line || !/^\s*(\/\/|$)/.test(text));
}

/** Shortens a value at its start, because the end of a log matters most. */
function shorten(value: string): string {
  return value.length > maxValue ? `…${value.slice(-maxValue)}` : value || "(gone)";
}
