// Renders the results of `tabraft lab grade`: the overview of all grades, or one student's tests with a diagram of each
// failure. The command embeds the data in the page, so it needs no server.

import { h } from "../../ui/dom";
import type { Timeline } from "../../pictures/timeline";
import { Trace } from "../../pictures/trace";
import { count } from "../../ui/labels";
import { analyze } from "../../coursework/evidence";
import { sentences } from "../results/verdict";
import type { Failure, Finding } from "../../coursework/protocol";
import type { Report, Run, Scorecard, Test } from "./report-json";

const data = document.getElementById("data")?.textContent;
if (data) {
  const report = JSON.parse(data) as Report;
  document.title = report.title;
  const parts = report.pages ? overview(report, report.pages) : studentPage(report.people[0]!, report);
  document.querySelector("main")!.replaceChildren(...parts);
}

function overview({ title, mistakes = [], people, rows = [] }: Report, pages: string[]): HTMLElement[] {
  const tested = people.filter(({ tests, decide }) => tests?.length && !decide);
  // The counts of common mistakes cover every submission whose tests ran, even if it has no grade yet.
  const ran = people.filter(({ tests }) => tests?.length).length;
  const open = people.filter(({ decide }) => decide).length,
    hasBeyond = rows.some(({ beyond }) => beyond);
  const mean = tested.reduce((sum, { points }) => sum + points, 0) / Math.max(1, tested.length);
  const runs = tested.flatMap(({ tests }) => tests!.map((test) => test.runs));
  const least = Math.min(...runs),
    most = Math.max(...runs);
  const often =
    most === 1
      ? "only once, so a flaky Raft may be graded by luck"
      : least === most
        ? `${most} times`
        : `${least} to ${most} times`;
  const average = ` On average ${formatPoints(mean)} of ${formatPoints(people[0]?.of ?? 0)} points. Each test ran ${often}.`;
  return [
    h("h1", {}, title),
    h(
      "p",
      { class: "sum" },
      `${count(people.length, "submission")}, ${tested.length} tested.${runs.length ? average : ""}`,
    ),
    ...(open === 0
      ? []
      : [h("p", { class: "note" }, `${open} without a grade. The note column says how to resolve each.`)]),
    ...(mistakes.length === 0
      ? []
      : [
          h("h2", {}, "Common mistakes"),
          h("p", { class: "sum" }, "One bug can violate several rules, so a student may be counted in several lines."),
          h(
            "ol",
            { class: "mistakes" },
            ...mistakes.map(({ rule, people: n }) =>
              h("li", {}, h("strong", {}, `${n} of ${ran}`), h("span", {}, `“${rule}”`)),
            ),
          ),
        ]),
    h("h2", {}, "All students"),
    h(
      "div",
      { class: "wide" },
      h(
        "table",
        { class: "overview" },
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            h("th", {}, "Name"),
            h("th", { class: "number" }, "Points"),
            h("th", {}, "Tests"),
            ...(hasBeyond ? [h("th", {}, "Beyond the course")] : []),
            h("th", {}, "Note"),
          ),
        ),
        h(
          "tbody",
          {},
          ...people.map((one, i) =>
            h(
              "tr",
              {},
              h(
                "td",
                {},
                h("a", { href: encodePath(pages[i]!) }, one.name),
                ...(one.id && !one.name.endsWith(one.id) ? [" ", h("small", {}, one.id)] : []),
              ),
              h("td", { class: "number" }, one.decide ? "none" : formatPoints(one.points)),
              h("td", {}, squares(one.tests ?? [])),
              ...(hasBeyond ? [h("td", {}, h("small", {}, rows[i]?.beyond ?? ""))] : []),
              h("td", {}, h("small", {}, rows[i]?.remark ?? "")),
            ),
          ),
        ),
      ),
    ),
  ];
}

function encodePath(path: string): string {
  return path.split("/").map(encodeURIComponent).join("/");
}

/** Returns a square per test, colored by whether all, some or none of its runs passed. A race that counts fails all. */
function squares(tests: Test[]): HTMLElement {
  const state = ({ passed, runs, raceCheck }: Test) =>
    passed === 0 || raceCheck?.counts ? "none" : passed === runs ? "all" : "some";
  const label = `${tests.filter((test) => state(test) === "all").length} of ${tests.length} tests passed every run`;
  return h(
    "span",
    { class: "squares", role: "img", "aria-label": label },
    ...tests.map((test) =>
      h("i", { "data-state": state(test), title: `${test.title}: ${test.passed} of ${test.runs}` }),
    ),
  );
}

function studentPage(card: Scorecard, { closed, students }: Report): HTMLElement[] {
  const { name, why, decide, source, note, unused, ours } = card,
    tests = card.tests ?? [];
  const onOurs = ours && `On tabraft's own Raft, this service would have ${formatPoints(ours)} points.`;
  const notes = [why, decide && `No grade yet: ${decide}`, onOurs, card.races, closed].filter((text) => text);
  const files = [source && source !== "." && `Graded: ${source}`, note, unused && `Not used: ${unused.join(", ")}`];
  const failures = reports(
    card,
    tests.flatMap((test) => (test.failure?.failure ? [[test, test.failure, test.failure.failure]] : [])),
  );
  const beyond = reports(
    card,
    tests.flatMap((test) => (test.beyond?.beyond ? [[test, test.beyond, test.beyond.beyond]] : [])),
  );
  ([...failures, ...beyond][0] ?? { open: false }).open = true;
  return [
    h("h1", {}, name),
    h("p", { class: "sum" }, decide ? "No grade" : `${formatPoints(card.points)} of ${formatPoints(card.of)} points`),
    ...(students
      ? [
          h(
            "p",
            { class: "sum" },
            "This is the teacher's page, with all details. ",
            h("a", { href: encodePath(students) }, `See ${name}'s version`),
          ),
        ]
      : []),
    ...notes.map((text) => h("p", { class: "note" }, String(text))),
    ...files.filter((text) => text).map((text) => h("p", { class: "files" }, String(text))),
    ...(failures.length === 0 ? [] : [h("h2", {}, "Failed tests"), ...failures]),
    ...(beyond.length === 0 ? [] : [h("h2", {}, "Findings beyond the course's tests"), ...beyond]),
    ...(tests.length === 0
      ? []
      : [
          h("h2", {}, "All tests"),
          h(
            "div",
            { class: "wide" },
            h(
              "table",
              {},
              h(
                "thead",
                {},
                h(
                  "tr",
                  {},
                  h("th", {}, "Test"),
                  h("th", { class: "number" }, "Passed runs"),
                  h("th", { class: "number" }, "Points"),
                ),
              ),
              h(
                "tbody",
                {},
                ...tests.map(({ title, passed, runs, points, of }) =>
                  h(
                    "tr",
                    {},
                    h("td", {}, title),
                    h("td", { class: "number" }, `${passed} of ${runs}`),
                    h("td", { class: "number" }, `${formatPoints(points)} of ${formatPoints(of)}`),
                  ),
                ),
              ),
            ),
          ),
        ]),
  ];
}

/** Returns a collapsible report for each failed run, with a note if an earlier run violates the same rule. */
function reports(card: Scorecard, runs: [Test, Run, Failure][]): HTMLDetailsElement[] {
  return runs.map(([test, run, failure]) => {
    const [first] = runs.find(([, , other]) => other.finding && other.finding.rule === failure.finding?.rule) ?? [test];
    const same = first === test ? "" : `; apparently for the same reason as “${first.title}”`;
    const element = h(
      "details",
      {},
      h("summary", {}, `${test.title} `, h("small", {}, `${test.passed} of ${test.runs} runs passed${same}`)),
      ...explanation(card, failure),
      ...(test.withoutDelays?.note && run === test.failure ? [h("p", {}, test.withoutDelays.note)] : []),
      ...(test.blame && run === test.failure ? [h("p", {}, test.blame.text)] : []),
      h(
        "p",
        {},
        card.link
          ? h(
              "a",
              {
                href: card.link.replace("#", `#test=${test.test}&seed=${run.seed}&`),
                target: "_blank",
                rel: "noopener",
              },
              `Reproduce it in the lab, with seed ${run.seed}`,
            )
          : `Seed ${run.seed} reproduces this run.`,
      ),
    );
    if (failure.story) element.append(traceIn(element, failure.story, failure.finding));
    if (failure.stacks) element.append(h("pre", {}, failure.stacks));
    if (run.output) element.append(h("p", {}, "Output of the Raft:"), h("pre", {}, run.output));
    return element;
  });
}

/** Returns the diagnosis, the failure, the source line and the hints, as far as the teacher discloses them. */
function explanation({ lines }: Scorecard, { message, harm, code, ...failure }: Failure): HTMLElement[] {
  const parts: HTMLElement[] = [];
  // The saved results of earlier releases have no diagnosis.
  const finding = failure.diagnosis ?? (failure.finding?.certain ? failure.finding : undefined);
  if (finding) {
    const label = finding.label ?? (harm && finding.certain ? "Broken" : "Suspected");
    parts.push(h("p", { class: "rule" }, `${label}: ${finding.text}.`));
    if (finding.rule) parts.push(h("p", {}, `${finding.sentence} See ${finding.where}.`));
  }
  if (!finding || !message.includes(finding.text)) parts.push(h("p", {}, message));
  if (harm && !message.includes(harm)) parts.push(h("p", {}, `Consequence: ${harm}`));
  if (code) {
    const text = lines?.[`${code.file}:${code.line}`];
    parts.push(
      h(
        "p",
        {},
        "In your code: ",
        h("code", {}, `${code.file.split("/").at(-1)}:${code.line}`),
        ", in ",
        h("code", {}, code.func),
      ),
      ...(text ? [h("pre", {}, text)] : []),
    );
  }
  for (const note of [failure.notYet?.text, failure.unread, failure.delays])
    if (note) parts.push(h("p", {}, sentences(note)));
  const hints = finding?.hints ?? [];
  if (hints.length > 0) {
    parts.push(h("h3", {}, "Hints"), h("ol", { class: "hints" }, ...hints.map((hint) => h("li", {}, hint))));
  }
  return parts;
}

/**
 * Returns the trace of a failed run. The trace is drawn only when its report is first opened, because a page can have
 * dozens of traces.
 */
function traceIn(report: HTMLDetailsElement, timeline: Timeline, finding?: Finding): HTMLElement {
  const trace = new Trace();
  const draw = () => {
    const track = analyze({ story: timeline, verdict: "failed", ...(finding && { finding }) });
    trace.show([track], track.fault);
  };
  report.addEventListener("toggle", draw, { once: true });
  return trace.element;
}

function formatPoints(points: number): string {
  return String(Math.round(points * 100) / 100);
}
