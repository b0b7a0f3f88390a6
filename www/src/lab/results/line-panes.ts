// The debugger's panes around the editor. The one above lists the lines that led to the failure. The one below
// describes the current line, and makes its values available to the keyboard and to screen readers.

import { button, h, say } from "../../ui/dom";
import { count } from "../../ui/labels";
import { functionName, placeText, type Line, type Remark, type Value } from "../../pictures/recording";
import { seconds } from "../../pictures/timeline";
import { keyButton, withCode } from "./controls";
import type { Stepper } from "./stepper";

/** Longer operands and values are shortened to this many characters. */
const maxLabel = 44;

function shorten(text: string): string {
  return text.length > maxLabel ? `${text.slice(0, maxLabel)}…` : text;
}

function labelOf({ recording }: Stepper, value: Value): string {
  const { text, kind } = recording!.operands![value.operand]!;
  if (kind === "condition") return `→ ${value.text}`;
  return `${shorten(text)} ${kind === "write" ? "←" : "="} ${shorten(value.text)}`;
}

/** Returns an element for each distinct value. It is a button if the value came from another line. */
export function valueElements(stepper: Stepper, values: readonly Value[]): HTMLElement[] {
  return [...new Map(values.map((value) => [labelOf(stepper, value), value]))].map(([label, value]) => {
    const { text, kind = "read" } = stepper.recording!.operands![value.operand]!;
    const attributes = { class: "value", "data-kind": kind, translate: "no" };
    return value.from
      ? button(label, () => stepper.why(value), { ...attributes, title: `Why is ${text} ${value.text}?` })
      : h("span", { ...attributes, title: value.text }, label);
  });
}

/** Returns the list of the lines that led to the failure, and of the goroutines that wait for a lock. */
export function chainPane(stepper: Stepper): HTMLElement {
  const element = h("section", { class: "chain", "aria-label": "What led to the failure" });
  const item = ({ at, server, text, code, line }: Remark) =>
    h(
      "li",
      { "data-line": line ?? false },
      h("span", { class: "note" }, server && `${seconds(at)}, ${server}`),
      h(
        "span",
        {},
        code ? button(placeText(code), () => stepper.go(line, code), { translate: "no" }) : "",
        " ",
        ...withCode(text),
      ),
    );
  const list = (title: string, remarks: readonly Remark[] = []) =>
    remarks.length > 0 ? [h("h2", {}, title), h("ol", {}, ...remarks.map(item))] : [];
  let drawn = stepper.recording;
  stepper.changed.on(() => {
    const { waiters, locks } = stepper.recording ?? {};
    if (drawn !== stepper.recording)
      element.replaceChildren(
        ...list(waiters ? "Who holds the lock" : "What led to the failure", stepper.chain),
        ...list("Who waits", waiters),
        ...list(waiters ? "Other locks" : "Locks", locks),
      );
    drawn = stepper.recording;
    for (const row of element.querySelectorAll("li"))
      row.ariaCurrent = String(row.dataset["line"] === String(stepper.position?.line?.id));
  });
  return element;
}

/** Returns the pane about the current line. */
export function linePane(stepper: Stepper): HTMLElement {
  const back = keyButton("Back", "B", () => stepper.back());
  const steps = [
    keyButton("Previous", "P", () => stepper.previous()),
    keyButton("Next", "N", () => stepper.next()),
    keyButton("Into", "I", () => stepper.next(true)),
  ];
  const title = h("h2", { tabindex: -1, "aria-live": "polite", translate: "no" });
  const note = h("p", { class: "note", role: "status" });
  const details = h("div");
  const element = h(
    "section",
    { class: "current-line", "aria-label": "Current line", hidden: true },
    h("div", { class: "actions" }, title, back, ...steps),
    h("div", { class: "answers" }, note, details),
  );
  stepper.changed.on(() => {
    const { line, code } = stepper.position ?? {};
    const focused = element.contains(document.activeElement) ? document.activeElement : null;
    element.hidden = !stepper.recording;
    back.disabled = !stepper.canGoBack;
    for (const step of steps) step.disabled = !line;
    const when = line ? `${line.server} at ${seconds(line.at)}, ` : "";
    say(title, code ? `${when}${functionName(code.func)}, line ${code.line}` : "No line");
    say(note, stepper.note || (code && !line ? "The recording does not have this line's values." : ""));
    details.replaceChildren(timesRow(stepper), ...(line ? rowsOf(stepper, line) : []));
    if (focused && (!focused.isConnected || focused.matches(":disabled")))
      (details.querySelector("select") ?? title).focus();
  });
  return element;
}

function rowsOf(stepper: Stepper, line: Line): (HTMLElement | string)[] {
  const row = (label: string, ...items: (HTMLElement | string)[]) =>
    items.length > 0 ? h("p", {}, h("span", { class: "note" }, label), ...items) : "";
  const link = (id: number | undefined, prefix = "") => {
    const to = stepper.line(id);
    if (!to) return [];
    const server = to.server && to.server !== line.server ? ` on ${to.server}` : "";
    const site = stepper.site(to);
    const place = site.func === stepper.site(line).func ? `line ${site.line}` : placeText(site);
    return [button(`${prefix}${place}${server}`, () => stepper.go(id), { translate: "no" })];
  };
  const { asked } = stepper.position!;
  const { file, line: number, count: runs } = stepper.site(line);
  const times = button(ranText(stepper, runs), () => stepper.listTimes((other) => other === file, number));
  return [
    asked ? row("The origin of", h("code", {}, `${asked.name} = ${shorten(asked.value.text)}`)) : "",
    row("Later writes were skipped by", ...(asked?.value.skipped ?? []).flatMap((id) => link(id))),
    row("Select a value to ask why", ...valueElements(stepper, line.values ?? [])),
    row("This line", ...link(line.guard, "was allowed by "), ...link(line.caller, "was reached from "), times),
  ];
}

function ranText({ recording }: Stepper, runs: number): string {
  return `ran ${count(runs, "time")} in the first ${seconds(recording!.end ?? 0)}`;
}

function timesRow(stepper: Stepper): HTMLElement | string {
  if (!stepper.times) return "";
  const { number, lines, count: runs } = stepper.times;
  if (lines.length === 0) return h("p", { role: "status" }, `The recording has no execution of line ${number}.`);
  const option = (line: Line) =>
    h(
      "option",
      { value: line.id, selected: line === stepper.position?.line },
      [seconds(line.at), line.server, ...(line.values ?? []).map((value) => labelOf(stepper, value))].join(" · "),
    );
  const list = h("select", { size: 4, translate: "no" }, ...lines.map(option).reverse());
  list.addEventListener("change", () => stepper.go(Number(list.value)));
  const kept = lines.length < runs ? `; the recording has ${lines.length}` : "";
  return h("label", {}, `Line ${number} ${ranText(stepper, runs)}, counting all servers${kept}`, list);
}
