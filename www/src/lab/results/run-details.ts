// The inspector's sections about a whole run: its report and its output.

import { h, say } from "../../ui/dom";
import type { Outcome } from "../run/program";

export class RunDetails {
  #line = h("pre", { class: "line" });
  #report = foldedSection("report", "Full report", h("pre", { tabindex: 0 }));
  #output = foldedSection("output", "Printed output", h("pre", { tabindex: 0 }));
  readonly element = h("div", { class: "more" }, this.#report, this.#output);

  constructor() {
    this.#report.append(this.#line);
  }

  draw({ verdict, line, report, output }: Outcome): void {
    say(this.#line, line);
    this.#line.hidden = report.includes(line);
    fill(this.#report, verdict === "failed" ? report : "");
    const omitted = output.dropped > 0 ? `(${output.dropped} earlier lines are omitted)\n` : "";
    fill(this.#output, output.text && omitted + output.text);
  }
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
