// The inspector's sections about a run as a whole: the line of code at fault, and the variables, report and output.

import { drawOnce, h, say } from "../../ui/dom";
import { momentOf, type Story } from "../../pictures/story";
import type { Files } from "../editor/files";
import type { Code, Outcome } from "../run/program";
import { variablesTable } from "./variables";

/** The largest number of lines in the excerpt. */
const excerptLines = 14;

export class RunDetails {
  #source = h("section", { class: "source" });
  #variables = foldedSection("variables", "Your variables at the end", h("div", { tabindex: 0 }));
  #line = h("pre", { class: "line" });
  #report = foldedSection("report", "Full report", h("pre", { tabindex: 0 }));
  #output = foldedSection("output", "Printed output", h("pre", { tabindex: 0 }));
  readonly element = h("div", { class: "more" }, this.#source, this.#variables, this.#report, this.#output);

  /** The story whose variables are displayed; null before the first draw. */
  #story: Story | undefined | null = null;

  constructor(readonly files: Files) {
    this.#report.append(this.#line);
  }

  /** Draws the details of a run. `code` is the line at fault, or undefined if the files have changed since the run. */
  draw({ story, verdict, line, report, output }: Outcome, code: Code | undefined): void {
    drawOnce(this.#source, code, () => (code ? this.#excerpt(code) : []));
    if (story !== this.#story) this.#drawVariables(story);
    say(this.#line, line);
    this.#line.hidden = report.includes(line);
    fill(this.#report, verdict === "failed" ? report : "");
    const omitted = output.dropped > 0 ? `(${output.dropped} earlier lines are omitted)\n` : "";
    fill(this.#output, output.text && omitted + output.text);
  }

  #drawVariables(story: Story | undefined): void {
    this.#story = story;
    const servers = story ? momentOf(story, story.events.length).servers : [];
    const all = servers.map(({ variables }, i) => ({ server: story!.servers[i]!.name, values: variables }));
    const last = story?.events.at(-1);
    if (last?.kind === "broken" && last.server !== null) all.unshift(...all.splice(last.server, 1)); // offender first
    this.#variables.hidden = all.every(({ values }) => Object.keys(values).length === 0);
    this.#variables.children[1]!.replaceChildren(variablesTable("", all));
  }

  #excerpt({ file, line, func }: Code): HTMLElement[] {
    const name = this.files.resolve(file);
    if (!name) return [];
    const all = this.files.read(name)!.split("\n");
    // The excerpt surrounds the line, but stays within its function. It omits comments and empty lines.
    const start = all.slice(0, line).reduce((found, text, i) => (text.startsWith("func ") ? i + 1 : found), 1);
    const end = all.indexOf("}", line - 1) + 1 || all.length;
    const code = all
      .map((text, i) => ({ text, number: i + 1 }))
      .slice(start - 1, end)
      .filter(({ text, number }) => number === line || !/^\s*(\/\/|$)/.test(text));
    const first = Math.max(
      0,
      Math.min(code.findIndex(({ number }) => number === line) - 2, code.length - excerptLines),
    );
    const lines = code.slice(first, first + excerptLines);
    const indent = Math.min(...lines.map(({ text }) => /^\t*/.exec(text)![0].length));
    const rows = lines.map(({ text, number }) =>
      h(
        number === line ? "mark" : "span",
        {},
        `${String(number).padStart(3)}  ${text.slice(indent).replaceAll("\t", "  ")}`,
      ),
    );
    return [h("h4", {}, `${functionName(func)} in ${name}`), h("pre", { tabindex: 0 }, ...rows)];
  }
}

/** Strips the package and the receiver from a function's name. */
export function functionName(func: string): string {
  return func.replace(/(\.(func|gowrap)?\d+)+$/, "").replace(/^.*\./, "");
}

function foldedSection(name: string, title: string, content: HTMLElement): HTMLDetailsElement {
  content.setAttribute("role", "region");
  content.setAttribute("aria-label", title);
  return h("details", { class: name }, h("summary", {}, title), content);
}

function fill(section: HTMLDetailsElement, text: string): void {
  section.hidden = text === "";
  say(section.children[1]!, text);
}
