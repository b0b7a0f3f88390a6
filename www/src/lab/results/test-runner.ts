// <lab-tests> is the right half of the lab page: the controls that run tests, and the selected test's result.

import { button, h, say, set } from "../../ui/dom";
import { onShortcut } from "../../ui/shortcuts";
import { count } from "../../ui/labels";
import { noted } from "../../ui/progress";
import { isOpen, openWords } from "../../membership/disclosure";
import { allPassed, hasWrittenRaft } from "./all-passed";
import { expected } from "../gaps/expected";
import { gapCases } from "../gaps/gap-cases";
import type { Step } from "../gaps/gaps";
import type { Model } from "../model";
import { type GuidedService, nextService } from "../../coursework/services";
import { raceNote } from "../races/race-note";
import { runLimit, silenceLimit } from "../run/program";
import { hasPassedPart, nextGap } from "./next-step";
import type { TestPanel } from "./test-panel";
import type { TestRuns } from "../run/test-runs";
import { testList } from "./test-list";

/** The maximum number of runs of each test for "Many seeds". */
const maxRepeats = 1000;
/** The refresh interval of a running test's clock, in milliseconds. */
const clockInterval = 500;

/** The largest number of tests that can run at once. */
export const cores = Math.max(1, Math.min(navigator.hardwareConcurrency || 1, 16));

function isTyping(): boolean {
  return document.activeElement?.closest("code-editor .code, input:not([type=checkbox]), select") != null;
}

export class TestRunner extends HTMLElement {
  #model!: Model;
  #run = button("", () => void this.#model.runs.runPart(), {
    class: "primary run",
    title: "Ctrl-Enter",
    "aria-keyshortcuts": "Control+Enter",
  });
  #runAll = button("", () => void this.#model.runs.runAll(1, this.#model.runs.complete));
  #stop = button("Stop", () => this.#model.runs.stop(), { class: "danger" });
  #summary = h("p", { class: "summary" });
  /** Announces only the final summary. Orca would drop a change that a region has had while it was busy. */
  #announcement = h("p", { class: "offscreen", role: "status" });
  #next = button("", () => this.#goToNext(), { class: "next" });
  #nextGap: Step | undefined;
  /** While a gap shows its picture, this button stands for the parts, the tests, the seeds and the checklist. */
  #showTests = button("Show the tests", () => this.#unfold(), { class: "quiet" });
  #wantsTests = false;
  /** Says which details the teacher withholds. */
  #withheld = h("p", { class: "closed" });
  /** The settings for "Many seeds". */
  #seeds!: HTMLElement;
  #repeatPart = button("", () => void this.#model.runs.many());
  #repeatTest = button("", () => void this.#model.runs.many([this.#model.runs.selected!]));
  #bar = h("progress", { max: 1, value: 0, "aria-label": "Runs done" });

  init(model: Model): void {
    this.#model = model;
    const { runs, files, debug } = model;
    const panels = new Map<TestRuns, TestPanel>();
    const tests = h(
      "div",
      { class: "tests" },
      raceNote(model),
      allPassed(model, {
        runInTabs: () => this.dispatchEvent(new CustomEvent("runintabs")),
        share: () => this.dispatchEvent(new CustomEvent("copylink", { detail: "" })),
      }),
      gapCases(model),
      expected(model),
    );
    /** Creates and removes panels to match the current tests, which depend on the active service. */
    const syncPanels = () => {
      for (const [test, panel] of panels) {
        if (runs.all.includes(test)) continue;
        panel.remove();
        panels.delete(test);
      }
      for (const test of runs.all) {
        if (panels.has(test)) continue;
        const panel = document.createElement("lab-test") as TestPanel;
        panel.init(model, test);
        panels.set(test, panel);
        tests.append(panel);
      }
    };
    let shown: readonly TestRuns[] = [];
    let debugged: object | undefined;
    this.#seeds = this.#buildSeedSettings();
    const list = testList(model);
    // The list must not vanish under the hands of a student who uses it.
    list.addEventListener("click", () => (this.#wantsTests = true), { capture: true });
    this.append(
      h(
        "section",
        { class: "controls", "aria-label": "Runs" },
        h(
          "div",
          { class: "start" },
          h("div", { class: "actions" }, this.#run, this.#stop, this.#runAll, this.#showTests),
          this.#summary,
          this.#announcement,
          this.#withheld,
          this.#bar,
          this.#next,
          this.#seeds,
        ),
        list,
      ),
      tests,
    );
    const draw = () => {
      if (runs.all !== shown) syncPanels();
      shown = runs.all;
      const current = runs.selected && panels.get(runs.selected);
      // Hide a passed test while a gap fails its cases, because the two verdicts would seem to contradict each other.
      const contradicts = model.gaps.wrong && runs.selected?.state === "passed" && !debug.active;
      const previous = [...panels.values()].find(({ hidden }) => !hidden);
      for (const panel of panels.values()) panel.hidden = panel !== current || Boolean(contradicts);
      if (previous !== current) previous?.draw(); // redrawing the hidden panel stops its background runs
      current?.draw();
      const run = debug.active ? (runs.selected?.shown?.story ?? runs.selected) : undefined;
      const isNew = run !== undefined && run !== debugged;
      const wasDebugging = debugged !== undefined;
      debugged = run; // set before calling revealCode, which triggers another draw
      if (isNew && !(wasDebugging && isTyping())) {
        current?.revealCode();
        current?.focus();
      }
      this.#draw();
    };
    setInterval(() => {
      if (runs.selected?.state === "running") draw();
    }, clockInterval);
    runs.changed.on(draw);
    // In a narrow window, Stop and the verdict are below the editor.
    runs.started.on(() => this.querySelector(".start")!.scrollIntoView({ block: "nearest" }));
    for (const event of [noted, "storage"]) addEventListener(event, draw); // the teacher may have disclosed more
    model.gaps.changed.on(draw);
    onShortcut((event) => {
      const isForEditor = isTyping() && !/^F\d+$/.test(event.key);
      if (!debug.active || isForEditor || event.ctrlKey || event.metaKey || event.altKey) return;
      const key = event.key.length === 1 ? event.key.toLowerCase() : event.key;
      if (panels.get(runs.selected!)?.shortcut(key, event.shiftKey)) event.preventDefault();
    });
    runs.revealed.on(() => panels.get(runs.selected!)!.focus());
    files.settled.on(() => runs.changed.emit()); // the results are now outdated
    draw();
  }

  #unfold(): void {
    this.#wantsTests = true;
    this.#draw();
    this.querySelector<HTMLElement>(".test-names button:not([hidden])")?.focus();
  }

  #buildSeedSettings(): HTMLElement {
    const { runs } = this.#model;
    const times = h("input", {
      type: "number",
      min: 1,
      max: maxRepeats,
      value: runs.repeats,
      "aria-label": "Runs of each test for Many seeds",
    });
    const width = h("input", { type: "number", min: 1, max: cores, value: runs.workers, "aria-label": "Workers" });
    const seed = h("input", {
      type: "number",
      min: 1,
      max: Number.MAX_SAFE_INTEGER,
      placeholder: "any",
      "aria-label": "First seed",
    });
    const title = h("summary", {}, "Many seeds");
    const bounded = (input: HTMLInputElement, most: number) =>
      Math.max(1, Math.min(Math.floor(input.valueAsNumber) || 1, most));
    times.addEventListener("input", () => {
      runs.repeats = bounded(times, maxRepeats);
    });
    width.addEventListener("input", () => {
      runs.workers = bounded(width, cores);
    });
    seed.addEventListener("input", () => {
      const typed = seed.valueAsNumber;
      runs.seed = Number.isSafeInteger(typed) && typed >= 1 ? typed : undefined;
      say(title, runs.seed ? `Many seeds, from ${runs.seed} on` : "Many seeds");
    });
    return h(
      "details",
      { class: "many" },
      title,
      h(
        "p",
        {},
        "A seed determines every delay, loss and timeout of a run. Repeating tests with many seeds finds rare bugs.",
      ),
      h(
        "div",
        { class: "actions" },
        h("label", {}, times, " runs of each test"),
        h("label", {}, "from seed ", seed),
        h("label", {}, "with ", width, ` of ${count(cores, "worker")}`),
      ),
      h("div", { class: "actions" }, this.#repeatPart, this.#repeatTest),
      h(
        "p",
        {},
        `A run is stopped if it hangs for ${silenceLimit / 1000} s or takes more than ${runLimit / 1000} s. `,
        "After a part or a failure, a few tests run again to look for data races.",
      ),
    );
  }

  #draw(): void {
    const { runs } = this.#model,
      { part, idle, planned, done, compiling, complete } = runs,
      refused = !compiling && this.#model.builds.notRunReason;
    const gap = this.#model.gaps.inProgress,
      isFolded = gap !== undefined && runs.selected === undefined && idle && !this.#wantsTests;
    set(this, "data-folded", isFolded);
    this.#showTests.hidden = !isFolded;
    if (gap) say(this.#run, `Check gap ${gap.number}`);
    else say(this.#run, part === "" ? "Run all parts" : `Run part ${part}`);
    say(this.#repeatPart, part === "" ? "Repeat all parts" : `Repeat part ${part}`);
    say(this.#repeatTest, `Repeat ${runs.selected?.test.name}`);
    this.#repeatTest.hidden = !runs.selected;
    say(this.#runAll, complete ? `All ${complete.length}` : "");
    this.#runAll.hidden = part === "" || !idle || !complete || isFolded;
    if (idle && document.activeElement === this.#stop) this.#run.focus({ preventScroll: true });
    this.#stop.hidden = idle;
    let text = isFolded ? "" : this.#summaryText(); // the tests of earlier gaps say nothing about this one
    const { wrong } = this.#model.gaps;
    set(this, "data-wrong-gap", wrong !== undefined);
    if (wrong && idle) text = this.#model.gaps.verdict;
    if (refused) text = `Not run: ${refused}`;
    if (compiling) text = "Compiling your code…";
    say(this.#summary, text);
    // The heading of the current gap's cases has the same text.
    const repeats = wrong?.number === this.#model.gaps.current()?.number && text === this.#model.gaps.verdict;
    this.#summary.classList.toggle("offscreen", repeats);
    say(this.#withheld, openWords());
    this.#withheld.hidden = this.#withheld.textContent === "";
    this.#seeds.hidden = !isOpen("seed");
    set(this.#summary, "data-state", refused ? "failed" : "good");
    set(this.#summary, "aria-busy", String(!idle));
    this.#bar.max = Math.max(1, planned);
    this.#bar.value = idle ? this.#bar.max : done;
    this.#bar.hidden = idle;
    this.#drawNext();
    const next = this.#next.hidden ? "" : ` ${this.#next.textContent}`;
    say(this.#announcement, idle && !compiling ? text + next : "");
    // Only one button is primary: the button in the "You have written Raft." banner, or else Next, or else Run.
    const finished = hasWrittenRaft(this.#model);
    this.#next.classList.toggle("primary", !finished);
    this.#run.classList.toggle("primary", !finished && this.#next.hidden);
  }

  /** Offers what comes after the chosen part: the next gap, the next part, all parts, a service, or many
   * seeds. */
  #drawNext(): void {
    const { runs, gaps } = this.#model,
      passed = hasPassedPart(this.#model);
    this.#nextGap = nextGap(this.#model);
    const all = runs.all.every((test) => test.passedEveryTime);
    const here = this.#nextGap !== undefined && this.#nextGap.number === gaps.current()?.number;
    const service = this.#nextService;
    this.#next.hidden = !passed || here || (all && !service && runs.all.some((test) => test.runs > 1));
    say(
      this.#next,
      this.#nextGap
        ? `Next: gap ${this.#nextGap.number} (${this.#nextGap.title})`
        : all
          ? `Next: ${service?.name ?? "many seeds"}`
          : runs.next
            ? `Next: part ${runs.next}`
            : "Next: run all parts",
    );
  }

  get #nextService(): GuidedService | undefined {
    const {
      files: { service, readOnly },
      gaps,
    } = this.#model;
    return readOnly ? undefined : nextService(gaps.lab.services, service);
  }

  #goToNext(): void {
    const { runs, gaps } = this.#model;
    if (this.#nextGap) gaps.go(this.#nextGap.number);
    else if (runs.all.every((test) => test.passedEveryTime)) {
      if (this.#nextService) this.dispatchEvent(new CustomEvent("addservice"));
      else void runs.many(runs.all);
    } else if (runs.next) runs.choose(runs.next);
    else void runs.runAll(1);
  }

  #summaryText(): string {
    const { runs: all } = this.#model,
      { chosen, idle, pending, looped } = all,
      later = chosen.length - all.due(chosen).length;
    const ended = chosen.filter(({ runs }) => runs > 0),
      current = ended.filter(({ filesChanged }) => !filesChanged),
      ran = current.length > 0 ? current : ended,
      failed = ran.filter((test) => test.failed && !test.onlyFindings),
      findings = ran.filter((test) => test.onlyFindings).length;
    const runs = ran.reduce((n, test) => n + test.runs, 0),
      passed = ran.reduce((n, test) => n + test.ended.filter((run) => run.passed || run.course).length, 0);
    if (runs === 0) return "";
    let text = `${ran.length - failed.length} of ${count(ran.length, "test")} passed`;
    if (current.length === 0) text += " before your last change";
    if (findings > 0) text += `, ${findings} with a finding`;
    if (runs > ran.length) text += `, ${passed} of ${runs} runs (${((100 * passed) / runs).toFixed(1)}%)`;
    if (!idle) return `${text}; ${pending} to go`;
    if (ran.length < ended.length) text += `. ${ended.length - ran.length} more ran only before your last change`;
    if (looped) return `${text}. Stopped: 2 runs in a row ended in a busy loop.`;
    return later > 0 ? `${text}. ${later} more ${later === 1 ? "comes" : "come"} with later gaps.` : `${text}.`;
  }
}
