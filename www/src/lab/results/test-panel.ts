// <lab-test> shows the result of one test. It is a summary, except in debug mode (debug-mode.ts), where it takes
// the whole column and adds the trace and the inspector (debugger.ts).

import { button, drawOnce, h, popover, renew, say, set } from "../../ui/dom";
import { isOpen } from "../../membership/disclosure";
import { functionName } from "../../pictures/recording";
import type { Gap } from "../gaps/gaps";
import type { Model } from "../model";
import type { NotYet } from "../../coursework/protocol";
import type { Investigation } from "../run/investigation";
import { hasProblem, isClean, type Outcome } from "../../coursework/outcome";
import type { TestRuns } from "../run/test-runs";
import { writeVariant } from "../run/variant";
import { keyButton, withLinks } from "./controls";
import { Debugger } from "./debugger";
import { changedMessage } from "../../coursework/evidence";
import { OutputPane } from "./output-pane";
import { RunDetails } from "./run-details";
import { SeedField } from "./seed-field";
import {
  failureVerdict,
  isAboutLock,
  passVerdict,
  resultsOf,
  whatIfVerdict,
  type Result,
  type Verdict,
} from "./verdict";

/** A stack with at most this many lines starts unfolded. */
const shortStack = 5;

export class TestPanel extends HTMLElement {
  #model!: Model;
  #test!: TestRuns;
  #investigation!: Investigation;
  #details!: RunDetails;
  #output = new OutputPane(() => this.draw());
  #seeds!: SeedField;
  /** Created when the test is first debugged. */
  #debugger: Debugger | undefined;
  /** The gap that the failure points to. */
  #gap: Gap | undefined;

  #back = keyButton("← All tests", "Esc", () => this.#model.debug.close());
  #name = h("h2", { tabindex: -1 });
  #state = h("span", { class: "state" });
  #time = h("span", { class: "time" });
  #nextFailure = button("", () => this.#showNextFailure(), { class: "quiet" });
  #rerunSeed = h("span");
  #rerun = button("Run again", () => this.#runAgain(), {
    class: "again",
    title: "The same code and seed give the same run",
  });
  #link = button("Copy link", () => this.#copyLink(), {
    title: "A link that opens your code at this run",
  });
  #menu = popover("More", this.#link);
  #headline = h("h3", { tabindex: -1, "aria-live": "polite" });
  #reason = h("p");
  #rule = h("p", { class: "rule" });
  #stacks = h("div", { class: "stacks" });
  #results = h("div", { class: "course" });
  #blameText = h("p", { role: "status" });
  #explanation = h("div", { class: "rest" }, this.#reason, this.#stacks, this.#results, this.#blameText, this.#rule);
  #debug = button("", () => void this.#model.debug.inspect(this.#test));
  #goToCode = button("", () => this.#goToFault(), { translate: "no" });
  #hint = button("Hint", () => this.#test.hint());
  #blame = button("Service or Raft?", () => void this.#model.runs.blame(this.#test), {
    title: "Runs the test on the textbook Raft, which is correct",
  });
  #note = h("span", { class: "note", role: "status" });
  #actions = h("div", { class: "actions" }, this.#goToCode, this.#debug, this.#hint, this.#blame, this.#note);
  #hints = h("ol", { class: "hints", "aria-label": "Hints", "aria-live": "polite" });
  #inspector = h("aside", { class: "inspector", "aria-label": "Inspector" });

  init(model: Model, test: TestRuns): void {
    [this.#model, this.#test] = [model, test];
    this.#investigation = model.runs.investigation(test);
    this.#details = new RunDetails(this.#output.element);
    this.#seeds = new SeedField(test, (seed) => void model.runs.repeat(test, seed));
    const { id, name, part, title } = test.test;
    this.#name.title = title;
    this.#rerun.append(this.#rerunSeed);
    this.id = `test-${id}`;
    this.setAttribute("role", "region");
    this.setAttribute("aria-label", `${name} ${part}`);
    const run = button("Run", () => void model.runs.run(test), { class: "run", "aria-label": `Run ${name} ${part}` });
    this.#inspector.append(this.#details.findings, this.#details.element);
    this.append(
      h(
        "header",
        {},
        this.#back,
        this.#name,
        this.#state,
        this.#time,
        this.#nextFailure,
        h("div", { class: "actions" }, run, this.#rerun, this.#menu),
      ),
      this.#seeds.element,
      h("div", { class: "verdict" }, this.#headline, this.#explanation, this.#hints),
      this.#actions,
      this.#inspector,
    );
    for (const emitter of [test.changed, this.#investigation.changed]) emitter.on(() => this.draw());
    this.draw();
  }

  override focus(): void {
    if (this.#debugging && this.#test.shown?.story) this.#debugger!.focus();
    else (this.#headline.offsetParent ? this.#headline : this.#name).focus();
  }

  /** Handles a keyboard shortcut of debug mode, and reports whether the key is such a shortcut. */
  shortcut(key: string, shift: boolean): boolean {
    if (key === "Escape" && this.#investigation.whatIf) this.#investigation.closeWhatIf();
    else if (key === "Escape") this.#model.debug.close();
    else if (key === "p" || (key === "F10" && shift)) this.#model.debug.stepper.previous();
    else if (key === "n" || key === "F10") this.#model.debug.stepper.next();
    else if (key === "i" || key === "F11") this.#model.debug.stepper.next(true);
    else if (key === "b") this.#model.debug.stepper.back();
    else if (key === "w") this.#debugger?.askWhatIf(false);
    else if (key === "f") this.#debugger?.goToFault();
    else return false;
    return true;
  }

  get #debugging(): boolean {
    return this.#model.debug.active && this.#model.runs.selected === this.#test;
  }

  /** This test and the others that fail with the current code. */
  get #failures(): TestRuns[] {
    return this.#model.runs.all.filter((test) => test === this.#test || (test.failed && !test.filesChanged));
  }

  draw(): void {
    const { state, shown, filesChanged, onlyFindings } = this.#test;
    const debugging = this.#debugging;
    set(this, "data-state", state);
    set(this, "data-unproven", this.#test.passedOnlyFailedSeed || this.#test.passedLinkedRun);
    set(this, "data-finding", onlyFindings);
    set(this, "data-earlier", shown !== undefined && filesChanged);
    set(this, "data-digest", shown?.digest ?? false);
    set(this, "data-comparing", debugging && this.#investigation.whatIf?.outcome?.story !== undefined);
    this.#gap = state === "failed" ? this.#model.gaps.blamed(this.#test) : undefined;
    const outcome = debugging ? this.#investigation.current?.outcome : shown;
    this.#drawHeader(debugging);
    this.#inspector.hidden = !outcome;
    if (outcome) this.#details.draw(outcome);
    if (debugging && !this.#debugger) {
      this.#debugger = new Debugger(this.#investigation, this.#model);
      this.#link.before(...this.#debugger.menuItems);
      this.#inspector.before(this.#debugger.timeline);
      this.#details.findings.before(this.#debugger.inspector);
    }
    // The text comes first, because its height decides how far the trace must scroll.
    this.#drawVerdict(outcome, debugging);
    this.#drawActions(debugging);
    if (debugging) this.#debugger!.draw();
    if (!this.hidden) this.#seeds.draw(); // there can be a thousand squares
    this.#investigate(debugging);
    if (outcome) this.#output.draw(outcome, this.#investigation.loadsOutput || this.#investigation.recording);
  }

  /**
   * Starts the background runs that investigate a failure, if the student is looking at the failure and no test is
   * queued.
   */
  #investigate(debugging: boolean): void {
    const { runs } = this.#model;
    const test = this.#test;
    const free = runs.selected === test && runs.idle && !runs.compiling && !test.filesChanged;
    const investigation = this.#investigation;
    // A stored result has an empty report and no timeline. Its run is repeated only when the student opens it.
    const needsLine = hasProblem(test.shown) && test.shown?.report !== "" && !this.#gap;
    if (!free) investigation.stopRecording();
    else if (isOpen("everything") && (debugging ? test.shown?.story : needsLine)) void investigation.record();
    if (free && this.#output.element.open) void investigation.loadOutput();
    if (!free || !debugging) investigation.stopSearch();
    else if (test.searching || investigation.recording) return;
    else if (investigation.timingMatters === undefined)
      void investigation.tryTiming(this.#debugger?.analysis?.decisive?.message);
    else if (isOpen("everything")) void investigation.findShorter();
  }

  #drawHeader(debugging: boolean): void {
    const { state, shown, startedAt, filesChanged, stateText, sign } = this.#test;
    say(this.#state, state === "passed" || state === "failed" ? `${sign} ${stateText}` : stateText);
    const running = `${((performance.now() - startedAt) / 1000).toFixed(0)} s`;
    const seed = shown?.seed ?? 0; // 0 if the teacher withholds the seed
    const took = shown ? `${shown.took.toFixed(1)} s${seed > 0 ? `, seed ${seed}` : ""}` : "";
    say(this.#time, state === "running" ? running : took);
    const failures = this.#failures;
    say(this.#nextFailure, `${failures.indexOf(this.#test) + 1} of ${failures.length}: next →`);
    set(this.#nextFailure, "title", "The next test with a failure or a finding");
    this.#nextFailure.hidden = !debugging || failures.length < 2 || !this.#test.failed;
    this.#back.hidden = !debugging;
    const other = debugging && this.#investigation.showsShorter ? this.#investigation.shorter?.variant : undefined;
    const { id, name } = this.#test.test;
    say(this.#name, other ? `${other.test === id ? name : "A short scenario"}, seed ${other.seed}` : name);
    say(this.#rerunSeed, ` with seed ${seed}`);
    this.#rerun.hidden = seed === 0;
    this.#link.hidden = seed === 0 || filesChanged; // the changed files would give another run
    this.#menu.hidden = this.#link.hidden && !debugging;
  }

  #drawVerdict(outcome: Outcome | undefined, debugging: boolean): void {
    const { whatIf } = this.#investigation;
    const change = whatIf?.variant.changes.at(-1);
    const answer = debugging && change && outcome?.story ? whatIf?.outcome : undefined;
    const analysis = this.#debugger?.analysis;
    const [headline, reason] = answer
      ? whatIfVerdict(outcome!, answer, change!, analysis && changedMessage(analysis, change!))
      : this.#verdict(outcome, debugging);
    drawOnce(this.#headline, headline, () => withLinks(headline, this.#model));
    set(this.#headline, "data-answer", hasProblem(answer) ? "failed" : (answer?.verdict ?? false));
    drawOnce(this.#reason, reason, () => withLinks(reason, this.#model));
    this.#drawExplanation(hasProblem(outcome) && !answer ? outcome : undefined);
  }

  /** Draws what follows a failure's message: its stack, its cause, and the rule. */
  #drawExplanation(failure: Outcome | undefined): void {
    const { diagnosis, finding, kind, blame = "" } = failure ?? {};
    // A recorded deadlock lists the same goroutines in the inspector.
    const stacks = failure && isAboutLock(failure) ? "" : (failure?.stacks?.trim() ?? "");
    drawOnce(this.#stacks, stacks, () => (stacks ? [stackSection(stacks, this.#model)] : []));
    // The cases of a gap say more than what has not happened yet.
    const results = (failure ? resultsOf(failure, this.#test.shown) : []).filter(({ notYet }) => !notYet || !this.#gap);
    drawOnce(this.#results, results, () => results.map((result) => resultLine(result, this.#model)));
    const isRaft = this.#test.service && finding?.certain && !finding.service;
    say(this.#blameText, isRaft ? "The fault is in your Raft, not in the service." : blame);
    // For a service, the rule of the gap at fault is more informative than the rule of an uncertain finding.
    const gapRule = failure && this.#gap && this.#model.gaps.ruleOf(this.#gap);
    const cited = this.#gap ? finding : diagnosis;
    const rule = kind && !cited?.certain ? (gapRule ?? cited?.sentence) : (cited?.sentence ?? gapRule);
    say(this.#rule, rule ? `The rule: ${rule}` : "");
    this.#rule.title = cited?.where ?? "";
  }

  #verdict(outcome: Outcome | undefined, debugging: boolean): Verdict {
    const { test } = this.#test;
    if (!outcome)
      return debugging ? ["Reproducing the run…", this.#model.builds.status] : [`This test checks: ${test.title}.`, ""];
    if (isClean(outcome)) return passVerdict(this.#test, outcome);
    return hasProblem(outcome) ? failureVerdict(outcome) : ["Skipped.", outcome.line];
  }

  #drawActions(debugging: boolean): void {
    const { shown, hints, allHints, searching, filesChanged } = this.#test;
    const gap = this.#gap;
    const passed = isClean(shown);
    this.#actions.hidden = !passed && !hasProblem(shown);
    // The debugger opens at the line, and links to it above the editor.
    const isLinked = debugging && !filesChanged && shown?.story?.recording?.code !== undefined;
    this.#goToCode.hidden = passed || (!gap && (isLinked || !shown?.code));
    if (gap) say(this.#goToCode, `Go to gap ${gap.number}${debugging ? "" : `: ${gap.title}`}`);
    else if (shown?.code) say(this.#goToCode, `Go to ${functionName(shown.code.func)}, line ${shown.code.line}`);
    say(this.#debug, passed ? "What happened?" : "Debug this run");
    // The debugger needs a timeline, which the run either has already or gets by being repeated. Repeating does not
    // help for a failure that left a report but no events, such as a crash of the program.
    const recordable = shown?.story !== undefined || passed || (shown?.report === "" && shown.seed !== 0);
    this.#debug.hidden = debugging || !isOpen("diagram") || !recordable;
    set(this, "data-debuggable", !this.#debug.hidden);
    this.#hint.hidden = hints >= allHints.length || gap !== undefined; // a gap has its own hints
    renew(this.#hints, ...allHints.slice(0, hints).map((hint) => h("li", {}, hint)));
    this.#hints.hidden = gap !== undefined;
    this.#rule.hidden = debugging && hints === 0 && this.#rule.textContent !== ""; // it comes with the first hint
    if (this.#rule.hidden) this.#hint.hidden = false;
    const undecided = this.#test.service && hasProblem(shown) && !shown?.finding?.certain && shown?.blame === undefined;
    const unfilled = gap !== undefined && this.#model.gaps.isOpen(gap);
    this.#blame.hidden = !undecided || unfilled || searching || filesChanged || !isOpen("everything");
    say(this.#note, searching ? (passed ? "Repeating the run…" : "Testing on the textbook Raft…") : "");
  }

  #runAgain(): void {
    const { seed } = this.#test.shown!;
    if (this.#debugging) void this.#model.debug.reproduce(this.#test, seed);
    else void this.#model.runs.run(this.#test, seed);
  }

  #showNextFailure(): void {
    const failures = this.#failures;
    void this.#model.debug.inspect(failures[(failures.indexOf(this.#test) + 1) % failures.length]!);
  }

  /** Moves the cursor to the line that caused the failure, unless the debugger shows a recorded line. */
  revealCode(): void {
    const { debug, files } = this.#model;
    const place = this.#gap ?? this.#test.shown?.code;
    if (!debug.stepper.position && place && !this.#test.filesChanged) files.show({ ...place, quiet: true });
  }

  #goToFault(): void {
    const { gaps, files, debug } = this.#model;
    if (!this.#gap) return files.show(this.#test.shown!.code!);
    const { number } = this.#gap;
    debug.close(); // the gap's cases take the debugger's place
    gaps.go(number);
  }

  /** Asks the page to copy a link that reproduces the displayed run. */
  #copyLink(): void {
    const { whatIf, showsShorter, shorter } = this.#investigation;
    const variant = this.#debugging ? (showsShorter ? shorter : whatIf)?.variant : undefined;
    const what = variant ? `what=${writeVariant(variant)}&` : "";
    const detail = `test=${this.#test.test.id}&seed=${this.#test.shown!.seed}&${what}`;
    this.dispatchEvent(new CustomEvent("copylink", { bubbles: true, detail }));
  }
}

function stackSection(stacks: string, model: Model): HTMLElement {
  return h(
    "details",
    { open: stacks.split("\n").length <= shortStack },
    h("summary", {}, "Stack"),
    h("pre", { tabindex: 0, role: "region", "aria-label": "Stack", translate: "no" }, ...withLinks(stacks, model)),
  );
}

function resultLine({ source, label, headline, detail, notYet }: Result, model: Model): HTMLElement {
  const text = [headline && h("strong", {}, ...withLinks(headline, model), " "), ...withLinks(detail, model)];
  if (notYet) text.push(...linkToSteps(notYet, model));
  return h("p", {}, source ? h("strong", {}, source, " ") : "", h("b", { "data-result": label }, label), " ", ...text);
}

/** Returns a sentence that links to the steps of the task, if the student follows those. */
function linkToSteps({ part, steps }: NotYet, { files, gaps, stepsWanted }: Model): (HTMLElement | string)[] {
  const mayBeCheckout = files.readOnly;
  if (!part || !steps || mayBeCheckout || gaps.stepsIn("").length > 0) return [];
  const label = `${steps.length > 1 ? "steps" : "step"} ${steps.join(" and ")} of part ${part}`;
  return [" See ", button(label, () => stepsWanted.emit({ part, steps }), { class: "place" }), "."];
}
