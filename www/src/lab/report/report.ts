// Shows what `tabraft lab grade` found: the grades of all people, or the tests of one person with a diagram of each
// failure. The command writes the data into the page, so that it needs no server.

import { h } from "../../ui/dom";
import { StoryDiagram } from "../../pictures/diagram";
import { causeIn, type Story } from "../../pictures/story";
import { count } from "../../ui/labels";
import type { Finding } from "../run/program";

/** grade.Report of raft/lab/tool/grade. */
interface Report {
  title: string;
  mistakes?: { rule: string; people: number }[];
  people: Marks[];
  pages?: string[];
  rows?: { remark: string; beyond: string }[];
  closed?: string;
  students?: string;
}
interface Marks {
  name: string;
  id?: string;
  why?: string;
  decide?: string;
  source?: string;
  note?: string;
  unused?: string[];
  points: number;
  of: number;
  ours?: number;
  tests: Test[] | null;
  lines?: Record<string, string>;
  link?: string;
}
interface Test {
  test: string;
  title: string;
  runs: number;
  passed: number;
  points: number;
  of: number;
  failure?: Run;
  beyond?: Run;
  blame?: { text: string };
}
interface Run {
  seed: number;
  failure?: Failure;
  beyond?: Failure;
  output?: string;
}
interface Failure {
  message: string;
  harm?: string;
  finding?: Finding;
  story?: Story;
  stacks?: string;
  code?: { file: string; line: number; func: string };
}

customElements.define("story-diagram", StoryDiagram);

const data = document.getElementById("data")?.textContent;
if (data) {
  const report = JSON.parse(data) as Report;
  document.title = report.title;
  const parts = report.pages ? everybody(report, report.pages) : person(report.people[0]!, report);
  document.querySelector("main")!.replaceChildren(...parts);
}

function everybody({ title, mistakes = [], people, rows = [] }: Report, pages: string[]): HTMLElement[] {
  const tested = people.filter(({ tests, decide }) => tests?.length && !decide);
  const open = people.filter(({ decide }) => decide).length,
    hasBeyond = rows.some(({ beyond }) => beyond);
  const mean = tested.reduce((sum, { points }) => sum + points, 0) / Math.max(1, tested.length);
  const runs = tested.flatMap(({ tests }) => tests!.map((test) => test.runs));
  const least = Math.min(...runs),
    most = Math.max(...runs);
  const often =
    most === 1
      ? "only once, so chance decides some grades"
      : least === most
        ? `${most} times`
        : `${least} to ${most} times`;
  const average = ` On average ${shown(mean)} of ${shown(people[0]?.of ?? 0)} points. Each test ran ${often}.`;
  return [
    h("h1", {}, title),
    h(
      "p",
      { class: "sum" },
      `${count(people.length, "submission")}, ${tested.length} tested.${runs.length ? average : ""}`,
    ),
    ...(open === 0 ? [] : [h("p", { class: "note" }, `${open} without a grade. Their notes say what decides it.`)]),
    ...(mistakes.length === 0
      ? []
      : [
          h("h2", {}, "What people got wrong"),
          h("p", { class: "sum" }, "One mistake can break several rules, so a person can be in several lines."),
          h(
            "ol",
            { class: "mistakes" },
            ...mistakes.map(({ rule, people: n }) =>
              h("li", {}, h("strong", {}, `${n} of ${tested.length}`), h("span", {}, `“${rule}”`)),
            ),
          ),
        ]),
    h("h2", {}, "Everybody"),
    h(
      "div",
      { class: "wide" },
      h(
        "table",
        { class: "everybody" },
        h(
          "thead",
          {},
          h(
            "tr",
            {},
            h("th", {}, "name"),
            h("th", { class: "number" }, "points"),
            h("th", {}, "tests"),
            ...(hasBeyond ? [h("th", {}, "beyond the course")] : []),
            h("th", {}, "note"),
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
                h("a", { href: address(pages[i]!) }, one.name),
                ...(one.id && !one.name.endsWith(one.id) ? [" ", h("small", {}, one.id)] : []),
              ),
              h("td", { class: "number" }, one.decide ? "none" : shown(one.points)),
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

function address(path: string): string {
  return path.split("/").map(encodeURIComponent).join("/");
}

/** A square for each test: all runs passed, some, or none. */
function squares(tests: Test[]): HTMLElement {
  const state = ({ passed, runs }: Test) => (passed === 0 ? "none" : passed === runs ? "all" : "some");
  const label = `${tests.filter((test) => state(test) === "all").length} of ${tests.length} tests passed always`;
  return h(
    "span",
    { class: "squares", role: "img", "aria-label": label },
    ...tests.map((test) =>
      h("i", { "data-state": state(test), title: `${test.title}: ${test.passed} of ${test.runs}` }),
    ),
  );
}

function person(marks: Marks, { closed, students }: Report): HTMLElement[] {
  const { name, why, decide, source, note, unused, ours } = marks,
    tests = marks.tests ?? [];
  const onOurs = ours && `On tabraft's own Raft, this service would have ${shown(ours)} points.`;
  const notes = [why, decide && `No grade yet: ${decide}`, onOurs, closed].filter((text) => text);
  const files = [source && source !== "." && `Graded: ${source}`, note, unused && `Not used: ${unused.join(", ")}`];
  const failures = reports(
    marks,
    tests.flatMap((test) => (test.failure?.failure ? [[test, test.failure, test.failure.failure]] : [])),
  );
  const beyond = reports(
    marks,
    tests.flatMap((test) => (test.beyond?.beyond ? [[test, test.beyond, test.beyond.beyond]] : [])),
  );
  ([...failures, ...beyond][0] ?? { open: false }).open = true;
  return [
    h("h1", {}, name),
    h("p", { class: "sum" }, decide ? "No grade" : `${shown(marks.points)} of ${shown(marks.of)} points`),
    ...(students
      ? [
          h(
            "p",
            { class: "sum" },
            "This page is yours: it has everything. ",
            h("a", { href: address(students) }, `What ${name} gets`),
          ),
        ]
      : []),
    ...notes.map((text) => h("p", { class: "note" }, String(text))),
    ...files.filter((text) => text).map((text) => h("p", { class: "files" }, String(text))),
    ...(failures.length === 0 ? [] : [h("h2", {}, "Tests with a failed run"), ...failures]),
    ...(beyond.length === 0 ? [] : [h("h2", {}, "Found beyond the course's tests"), ...beyond]),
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
                  h("th", {}, "test"),
                  h("th", { class: "number" }, "runs that passed"),
                  h("th", { class: "number" }, "points"),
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
                    h("td", { class: "number" }, `${shown(points)} of ${shown(of)}`),
                  ),
                ),
              ),
            ),
          ),
        ]),
  ];
}

/** Returns a report for each run. It says if an earlier one is about the same rule. */
function reports(marks: Marks, runs: [Test, Run, Failure][]): HTMLDetailsElement[] {
  return runs.map(([test, run, failure]) => {
    const [first] = runs.find(([, , other]) => other.finding && other.finding.rule === failure.finding?.rule) ?? [test];
    const same = first === test ? "" : `; apparently for the same reason as “${first.title}”`;
    const element = h(
      "details",
      {},
      h("summary", {}, `${test.title} `, h("small", {}, `${test.passed} of ${test.runs} runs passed${same}`)),
      ...explanation(marks, failure),
      ...(test.blame && run === test.failure ? [h("p", {}, test.blame.text)] : []),
      h(
        "p",
        {},
        marks.link
          ? h(
              "a",
              {
                href: marks.link.replace("#", `#test=${test.test}&seed=${run.seed}&`),
                target: "_blank",
                rel: "noopener",
              },
              `Run it again, with seed ${run.seed}`,
            )
          : `Seed ${run.seed} repeats this run.`,
      ),
    );
    if (failure.story) element.append(diagramIn(element, failure.story));
    if (failure.stacks) element.append(h("pre", {}, failure.stacks));
    if (run.output) element.append(h("p", {}, "Printed by the Raft:"), h("pre", {}, run.output));
    return element;
  });
}

/** The rule, what happened, the line of code and the hints, as far as the teacher has left them in. */
function explanation({ lines }: Marks, { message, harm, finding, code }: Failure): HTMLElement[] {
  const parts: HTMLElement[] = [];
  if (finding) {
    parts.push(
      h("p", { class: "rule" }, `${harm ? "Broken" : "Suspected"}: ${finding.sentence}`),
      h("p", {}, `${finding.text}. The rule: ${finding.where}.`),
    );
  }
  if (!finding || !message.includes(finding.text)) parts.push(h("p", {}, message));
  if (harm && !message.includes(harm)) parts.push(h("p", {}, `The harm: ${harm}`));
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
  const hints = finding?.hints ?? [];
  if (hints.length > 0) {
    parts.push(h("h3", {}, "Hints"), h("ol", { class: "hints" }, ...hints.map((hint) => h("li", {}, hint))));
  }
  return parts;
}

/** Returns a diagram that is drawn when its report opens, because a closed element has no size in which to draw. */
function diagramIn(report: HTMLDetailsElement, story: Story): HTMLElement {
  const diagram = document.createElement("story-diagram");
  report.addEventListener("toggle", () => {
    if (!report.open) return;
    const { proof, at } = causeIn(story);
    diagram.setStory(story);
    diagram.prove(proof);
    diagram.show(at, true);
  });
  return diagram;
}

function shown(points: number): string {
  return String(Math.round(points * 100) / 100);
}
