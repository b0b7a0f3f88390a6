// The inspector's sections about a whole run: its other findings, its report and its output.

import { drawOnce, h, say } from "../../ui/dom";
import { seconds } from "../../pictures/timeline";
import { hasProblem, type Outcome } from "../../coursework/outcome";
import { sentences } from "./verdict";
import type { Finding } from "../../coursework/protocol";

export class RunDetails {
  #line = h("pre", { class: "line" });
  #report = foldedSection("report", "Full report", h("pre", { tabindex: 0 }));
  /**
   * The run's other findings. The inspector shows them above the variables, apart from `element`, because they
   * sometimes explain the failure.
   */
  readonly findings = h("div", { class: "findings" });
  readonly element = h("div", { class: "more" }, this.#report);

  constructor(output: HTMLElement) {
    this.element.append(output);
    this.#report.append(this.#line);
  }

  draw({ line, report, diagnosis, finding, also = [], ...run }: Outcome): void {
    const others = [...(finding ? [finding] : []), ...also].filter(({ rule }) => rule !== diagnosis?.rule);
    const { warnings = [] } = run;
    drawOnce(this.findings, [others, warnings], () => [warningList(warnings), findingList(others)]);
    say(this.#line, line);
    this.#line.hidden = report.includes(line);
    fill(this.#report, hasProblem(run) ? report : "");
  }
}

/**
 * Returns the run's warnings. They start unfolded if one is about an RPC that could not be made or decoded. Those about
 * lower-case fields and leaked goroutines stay folded, because they are either the diagnosis already, or harmless.
 */
function warningList(warnings: readonly string[]): HTMLElement | string {
  if (warnings.length === 0) return "";
  const open = warnings.some((text) => !/lower-case letter|goroutine/.test(text));
  return h(
    "details",
    { class: "warnings", open },
    h("summary", {}, `Warnings (${warnings.length})`),
    h("ul", {}, ...warnings.map((text) => h("li", {}, text))),
  );
}

function findingList(findings: readonly Finding[]): HTMLElement | string {
  if (findings.length === 0) return "";
  const title = "Other findings";
  const item = ({ at, text, sentence }: Finding) =>
    h("li", {}, at > 0 ? `${seconds(at / 1e6)}: ` : "", sentences(text), h("p", { class: "note" }, sentence));
  return h(
    "details",
    {},
    h("summary", {}, `${title} (${findings.length})`),
    h("p", { class: "note" }, "They may or may not have led to this failure."),
    h("ul", {}, ...findings.map(item)),
  );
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
