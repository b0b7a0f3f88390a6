// The debugger's panes around the editor. The one above names the line to start at. The one below steps through
// the lines, and makes the current line's values available to the keyboard and to screen readers.

import { button, h, say } from "../../ui/dom";
import { count } from "../../ui/labels";
import { functionName, placeText } from "../../pictures/recording";
import type { Line, Remark, Value } from "../../pictures/recording-json";
import { seconds } from "../../pictures/timeline";
import type { Files } from "../editor/files";
import type { Model } from "../model";
import { keyButton, withLinks } from "./controls";
import type { Position, Stepper } from "./stepper";

/** Longer operands and values are shortened to this many characters. */
const maxLabel = 44;

function shorten(text: string): string {
  return text.length > maxLabel ? `${text.slice(0, maxLabel)}…` : text;
}

function labelOf({ recording }: Stepper, value: Value, isWhole = false): string {
  const { text, kind } = recording!.operands![value.operand]!;
  if (kind === "condition") return `→ ${value.text}`;
  const [name, shown] = isWhole ? [text, value.text] : [shorten(text), shorten(value.text)];
  return `${name} ${kind === "write" ? "←" : "="} ${shown}`;
}

/** Returns an element for each distinct value. It is a button if the value came from another line.
 * `isWhole` keeps long values from being shortened. */
export function valueElements(stepper: Stepper, values: readonly Value[], isWhole: boolean): HTMLElement[] {
  const telling = values.filter(({ operand }) => !/^\w+\.me$/.test(stepper.recording!.operands![operand]!.text));
  return [...new Map(telling.map((value) => [labelOf(stepper, value, isWhole), value]))].map(([label, value]) => {
    const { text, kind = "read" } = stepper.recording!.operands![value.operand]!;
    const attributes = { class: "value", "data-kind": kind, translate: "no" };
    return value.from
      ? button(label, () => stepper.why(value), { ...attributes, title: `Why is ${text} ${value.text}?` })
      : h("span", { ...attributes, title: value.text }, label);
  });
}

/** Returns the line to start at. It unfolds into all lines behind the diagnosis, and the goroutines that wait. */
export function chainPane(model: Model): HTMLElement {
  const { stepper } = model.debug;
  const element = h("section", { class: "chain", "aria-label": "What led to the failure" });
  const sentence = ({ text, code, line }: Pick<Remark, "text" | "code" | "line">, lead = "") => {
    const link = code && button(placeText(code), () => stepper.go(line, code), { class: "place", translate: "no" });
    return h("p", {}, lead && h("b", {}, lead), link ?? "", " ", ...withLinks(text, model));
  };
  const item = (remark: Remark) =>
    h(
      "li",
      {},
      h("span", { class: "note" }, remark.server && `${seconds(remark.at)}, ${remark.server}`),
      sentence(remark),
    );
  const list = (title: string, remarks: readonly Remark[] = []) =>
    remarks.length > 0 ? [h("h2", {}, title), h("ol", {}, ...remarks.map(item))] : [];
  let drawn = stepper.recording;
  stepper.changed.on(() => {
    if (drawn === stepper.recording) return;
    drawn = stepper.recording;
    const { chain = [], waiters, locks } = drawn ?? {},
      { code, line: start = 0 } = stepper.start;
    const here = chain.filter((remark) => remark.code?.file === code?.file && remark.code?.line === code?.line);
    const first = here.find(({ line }) => line === start) ?? here[0] ?? (code && { text: "", code, line: start });
    const more = [...chain, ...(waiters ?? []), ...(locks ?? [])].filter((remark) => remark !== first).length;
    const isOnlyWatched = !drawn?.code && chain.length > 0,
      title = isOnlyWatched ? "Places that the lab watched" : "What led to the failure";
    const all = h(
      "details",
      { open: isOnlyWatched },
      h("summary", {}, count(more, first ? "more line" : "line")),
      ...list(waiters ? "Who holds the lock" : title, chain),
      ...list("Who waits", waiters),
      ...list(waiters ? "Other locks" : "Locks", locks),
    );
    const noStart = isOnlyWatched ? h("p", {}, "Nothing singles out one of these lines, so all may be correct.") : "";
    element.replaceChildren(first ? sentence(first, "Start here: ") : noStart, more > 0 ? all : "");
  });
  return element;
}

/** Returns the pane about the current line. */
export function linePane({ debug: { stepper }, files }: Model): HTMLElement {
  const back = button("Back", () => stepper.back());
  const steps = [
    keyButton("Previous", "⇧F10", () => stepper.previous()),
    keyButton("Next", "F10", () => stepper.next()),
    keyButton("Into", "F11", () => stepper.next(true)),
  ];
  const [place, spoken] = [h("span"), h("span", { class: "offscreen" })];
  const title = h("h2", { tabindex: -1, "aria-live": "polite", "aria-atomic": "true", translate: "no" }, place, spoken);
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
    back.hidden = !stepper.canGoBack;
    for (const step of steps) step.disabled = !line;
    say(place, code ? `${line?.server ? `${line.server} in ` : ""}${functionName(code.func)}` : "No line");
    say(spoken, stepper.position ? spokenText(stepper.position, files) : "");
    say(note, stepper.note || (code && !line ? "The recording does not have this line's values." : ""));
    details.replaceChildren(timesRow(stepper), ...(line ? rowsOf(stepper, line) : []));
    if (focused && (!focused.isConnected || focused.matches(":disabled, [hidden]")))
      (details.querySelector("select") ?? title).focus();
  });
  return element;
}

/** Says what the editor shows of a position: the line's code and, after "why?", the value that came from there. */
function spokenText({ code, asked }: Position, files: Files): string {
  const file = files.resolve(code.file),
    source = files.list.find(({ name }) => name === file)?.text.split("\n")[code.line - 1];
  const line = `, line ${code.line}${source ? `: ${source.trim()}` : ""}`;
  return asked ? `${line}. This is why ${asked.name} is ${shorten(asked.value.text)}.` : line;
}

function rowsOf(stepper: Stepper, line: Line): (HTMLElement | string)[] {
  const row = (label: string, ...items: (HTMLElement | string)[]) =>
    items.length > 0 ? h("p", {}, h("span", { class: "note" }, label), ...items) : "";
  const link = (id: number | undefined) => {
    const to = stepper.line(id);
    if (!to) return [];
    const server = to.server && to.server !== line.server ? ` on ${to.server}` : "";
    const site = stepper.site(to);
    const place = site.func === stepper.site(line).func ? `line ${site.line}` : placeText(site);
    return [button(`${place}${server}`, () => stepper.go(id), { class: "place", translate: "no" })];
  };
  const { asked } = stepper.position!;
  const { file, line: number, count: runs } = stepper.site(line);
  const times = button(ranText(stepper, runs), () => stepper.listTimes((other) => other === file, number));
  return [
    asked ? row("The origin of", h("code", {}, `${asked.name} = ${shorten(asked.value.text)}`)) : "",
    row("Later writes were skipped by", ...(asked?.value.skipped ?? []).flatMap((id) => link(id))),
    row("Allowed by", ...link(line.guard)),
    row("Called from", ...link(line.caller)),
    // A mouse has these in the editor. They appear here when they get the focus.
    h(
      "div",
      { class: "offscreen" },
      row("Ask why", ...valueElements(stepper, line.values ?? [], true)),
      row("This line", times),
    ),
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
