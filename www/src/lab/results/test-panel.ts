// <lab-test> shows the result of one test: what went wrong in one sentence, the picture of it, and the
// way to the code.

import { button, h, say, set } from "../../ui/dom";
import { isOpen } from "../../ui/disclosure";
import { type Beside, writeVariant } from "../run/what-if";
import { BesidePanel } from "./what-if-panel";
import { evidenceIn, headline } from "./evidence";
import type { Gap } from "../gaps/gaps";
import type { Model } from "../model";
import type { Outcome } from "../run/program";
import { RunPicture } from "./run-picture";
import { SeedField } from "./seed-field";
import type { TestRuns, TestState } from "../run/test-runs";

const signs: Partial<Record<TestState, string>> = { passed: "✓ ", failed: "✗ " };

export class TestPanel extends HTMLElement {
  #model!: Model;
  #runs!: TestRuns;
  #state = h("span", { class: "state" });
  #time = h("span", { class: "time" });
  /** It gets the focus when somebody asks for this result. */
  #headline = h("h3", { tabindex: -1 });
  #rest = h("p", { class: "rest" });
  #votes = h("span", { class: "votes", role: "img" });
  #code = button("", () => this.#go(), { class: "primary" });
  #hint = button("Hint", () => this.#runs.hint());
  #what = button("What happened?", () => void this.#model.runs.search(this.#runs));
  #blame = button("Service or Raft?", () => void this.#model.runs.blame(this.#runs), {
    title: "Runs the test on a Raft that is known to be right",
  });
  #course = h("p", { class: "rest course", role: "status" });
  #judge = button("Would the course fail it?", () => void this.#askCourse(), {
    title: "Runs the course's own steps to their end, without the lab's rules",
  });
  #actions = h("div", { class: "actions" }, this.#code, this.#hint, this.#what, this.#blame, this.#judge);
  #hints = h("ol", { class: "hints", "aria-live": "polite" });
  #picture = new RunPicture((message, never) => void this.#beside.ask(message, never, this.#runs.shown!));
  #beside!: Beside;
  #note = h("p", { class: "moment", role: "status" });
  #seeds!: SeedField;
  #rule = h("p", { class: "rule" });
  #line = h("pre", { class: "line", tabindex: 0 });
  #again = button("", () => this.#run(this.#runs.shown!.seed), { title: "The same seed gives the same run" });
  #shorter = button("Find a shorter failing run", () => void this.#shorten());
  #link = button("Copy link", () => this.#copy(), { title: "The link holds your files, this test and its seed" });
  #report = block("report", "Report and trace");
  #output = block("output", "Printed by the Raft");
  #details = h(
    "details",
    { class: "more" },
    h("summary", {}, "Details"),
    this.#rule,
    this.#line,
    h("div", { class: "actions" }, this.#again, this.#shorter, this.#link),
    this.#picture.variables,
    this.#report.element,
    this.#output.element,
  );
  #gap: Gap | undefined;
  #judging = false;
  /** The run that #beside belongs to. */
  #besides: Outcome | undefined;

  begin(model: Model, runs: TestRuns): void {
    [this.#model, this.#runs] = [model, runs];
    this.#beside = model.runs.beside(runs);
    const other = new BesidePanel(this.#beside, () => this.#copy(`&what=${writeVariant(this.#beside.variant!)}`));
    const { test } = runs,
      name = `${test.name} ${test.part}`;
    this.id = `test-${test.id}`;
    this.setAttribute("role", "region");
    this.setAttribute("aria-label", name);
    this.#seeds = new SeedField(runs, (seed) => void model.runs.repeat(runs, seed));
    this.append(
      h(
        "header",
        {},
        h("h2", { title: test.title }, test.name),
        this.#state,
        this.#time,
        h(
          "div",
          { class: "actions" },
          button("Run", () => this.#run(), { "aria-label": `Run ${name}` }),
          button("Many seeds", () => void model.runs.many([runs]), {
            "aria-label": `Run ${name} with many seeds`,
            title:
              "Runs the test again and again, each time with other random delays and losses, and so finds rare bugs",
          }),
        ),
      ),
      this.#seeds.element,
      h("div", { class: "verdict" }, this.#headline, this.#votes),
      this.#rest,
      this.#course,
      this.#actions,
      this.#hints,
      h("div", { class: "runs" }, this.#picture.element, other.element),
      this.#note,
      this.#details,
    );
    runs.changed.on(() => this.draw());
    this.draw();
  }

  override focus(): void {
    this.#headline.focus();
  }

  draw(): void {
    const { state, shown, begun, earlier } = this.#runs;
    set(this, "data-state", state);
    set(this, "data-earlier", shown !== undefined && earlier);
    say(this.#state, (signs[state] ?? "") + this.#runs.words);
    say(
      this.#time,
      state === "running"
        ? `${((performance.now() - begun) / 1000).toFixed(0)} s`
        : shown
          ? `${shown.took.toFixed(1)} s`
          : "",
    );
    if (!this.hidden) this.#seeds.draw(); // there can be a thousand squares
    if (shown !== this.#besides || earlier) this.#beside.clear();
    this.#besides = shown;
    this.#details.hidden = !shown;
    this.#actions.hidden = !shown || shown.verdict === "skipped";
    this.#gap = state === "failed" ? this.#model.gaps.blamed(this.#runs) : undefined;
    // Answers that contradict one another are certain, also if their reason is not.
    const last = shown?.story?.events.at(-1),
      contradiction = shown?.kind && last?.kind === "broken" && last.text !== shown.finding?.text;
    if (!this.hidden)
      this.#picture.draw(shown?.story, shown?.verdict === "failed", contradiction ? true : shown?.finding?.certain);
    this.#drawHeadline(shown);
    this.#drawWay(shown);
    this.#drawCourse(shown?.verdict === "failed" && !this.#gap ? shown : undefined);
    if (shown) this.#drawDetails(shown);
    else say(this.#note, "");
  }

  /** Says in one sentence what happened. */
  #drawHeadline(shown: Outcome | undefined): void {
    const { test, service } = this.#runs,
      failed = shown?.verdict === "failed",
      { wrong } = this.#model.gaps;
    // A gap in a service says more than a guess.
    const finding = shown?.kind && !shown.finding?.certain && this.#gap ? undefined : shown?.finding;
    const [head, rest] = !shown
      ? [`The test: ${test.title}.`, ""]
      : !failed && wrong
        ? [`This test passes, but gap ${wrong.number} is not right yet.`, "See the cases above."]
        : shown.verdict === "passed" && this.#runs.outdated
          ? ["This test passed before your last change.", ""]
          : !failed
            ? [
                shown.verdict === "passed"
                  ? `Your ${service ? "service" : "Raft"} passes${this.#runs.runs > 1 ? ` with seed ${shown.seed}` : ""}.`
                  : "Skipped.",
                shown.line,
              ]
            : finding && !finding.certain
              ? [headline(shown.line)[0], `Perhaps this is why: ${headline(finding.text)[0]}`]
              : headline(finding?.text ?? shown.line);
    say(this.#headline, head);
    const votes = failed && shown.story ? evidenceIn(shown.story).votes : undefined;
    this.#votes.hidden = !votes;
    if (votes) {
      set(this.#votes, "aria-label", `${votes.yes} of ${votes.of} votes`);
      this.#votes.replaceChildren(...Array.from({ length: votes.of }, (_, i) => h("i", { "data-yes": i < votes.yes })));
    }
    const rule = finding?.sentence ?? (failed && this.#gap ? this.#model.gaps.ruleOf(this.#gap) : "");
    say(
      this.#rest,
      [
        service && finding?.certain && !finding.service ? "It is your Raft, not the service on it." : shown?.blame,
        rest,
        rule && `The rule: ${rule}`,
      ]
        .filter((text) => text)
        .join(" "),
    );
  }

  /** Keeps the course's verdict apart from what the lab has found beyond it. */
  #drawCourse(failed: Outcome | undefined): void {
    const { searching, earlier } = this.#runs,
      course = failed?.course;
    const found = failed?.harm ? `Broken: ${failed.harm}` : "No harm was observed, so this is a suspicion.";
    say(
      this.#course,
      course === "failed"
        ? "The course's own steps fail."
        : course === "passed"
          ? `The course's own steps pass; the lab found this beyond them. ${found}`
          : "",
    );
    this.#course.hidden = !course;
    this.#judge.hidden = !failed?.finding || course !== undefined || failed.seed === 0 || searching || earlier;
  }

  /** Shows the way to the code, and the hints so far. */
  #drawWay(shown: Outcome | undefined): void {
    const { hints, searching } = this.#runs,
      finding = shown?.finding,
      passed = shown?.verdict === "passed";
    this.#code.hidden = passed || searching || (!this.#gap && !shown?.code);
    if (this.#gap) say(this.#code, `Go to gap ${this.#gap.number}: ${this.#gap.title}`);
    else if (shown?.code) say(this.#code, `Go to ${shown.code.func.replace(/^.*\./, "")}, line ${shown.code.line}`);
    const all = finding?.hints ?? [];
    this.#hint.hidden = hints >= all.length || this.#gap !== undefined; // the gap has hints of its own
    while (this.#hints.childElementCount > hints) this.#hints.lastElementChild!.remove();
    this.#hints.append(...all.slice(this.#hints.childElementCount, hints).map((hint) => h("li", {}, hint)));
    this.#what.hidden = !passed || !isOpen("diagram") || shown.story !== undefined || searching || this.#runs.earlier;
    // While a gap is open, it is the service.
    this.#blame.hidden =
      !shown?.kind ||
      !isOpen("everything") ||
      finding?.certain ||
      shown.blame !== undefined ||
      searching ||
      this.#runs.earlier ||
      (this.#gap !== undefined && this.#model.gaps.isOpen(this.#gap));
    if (this.#judging) say(this.#note, "The course's own steps run to their end…");
    else if (searching && shown?.kind)
      say(this.#note, "The test runs on a Raft that is known to be right, and then again on yours…");
    else if (searching)
      say(
        this.#note,
        passed
          ? "The test runs once more, with the same seed, to record what happens…"
          : "Looking for the line that broke the rule…",
      );
    else if (finding && !shown?.story) say(this.#note, "Run the test again to see what happened.");
    else say(this.#note, "");
    // The search repeats the run. So it begins when somebody looks, and no test waits.
    const { runs } = this.#model;
    if (finding && !this.#gap && runs.selected === this.#runs && runs.idle) void runs.search(this.#runs);
  }

  #drawDetails(shown: Outcome): void {
    const { finding, code, verdict } = shown,
      failed = verdict === "failed";
    set(this, "data-digest", shown.digest);
    const where = finding ? `The rule: ${finding.where}. Seen at ${(finding.at / 1e9).toFixed(3)} s.` : "";
    const unknown =
      finding && shown.located && !code && !this.#gap && !this.#runs.searching
        ? " Which line did it cannot be seen from outside."
        : "";
    say(this.#rule, [where + unknown, this.#runs.shorter].filter((text) => text).join(" "));
    say(this.#line, shown.line);
    this.#shorter.hidden = !failed || !isOpen("everything");
    this.#again.hidden = shown.seed === 0; // the teacher keeps it
    say(this.#again, `Run again with seed ${shown.seed}`);
    this.#link.hidden = this.#runs.earlier || shown.seed === 0; // other files would give another run
    set(this.#link, "aria-label", `Copy a link to ${this.#runs.test.name} with seed ${shown.seed}`);
    this.#report.show(failed ? shown.report : "");
    this.#output.show(
      shown.output.text === ""
        ? ""
        : (shown.output.dropped > 0 ? `(${shown.output.dropped} lines before these are left out)\n` : "") +
            shown.output.text,
    );
  }

  /** Asks for a link that repeats the shown run elsewhere. */
  #copy(more = ""): void {
    const detail = `test=${this.#runs.test.id}&seed=${this.#runs.shown!.seed}${more}&`;
    this.dispatchEvent(new CustomEvent("copylink", { bubbles: true, detail }));
  }

  async #askCourse(): Promise<void> {
    this.#judging = true;
    await this.#model.runs.judge(this.#runs);
    this.#judging = false;
    this.draw();
    this.#headline.focus(); // the button is gone
  }

  async #shorten(): Promise<void> {
    if (!(await this.#beside.shorten())) await this.#model.runs.shorten(this.#runs);
  }

  #run(seed?: number): void {
    void this.#model.runs.run(this.#runs, seed);
  }

  #go(): void {
    const { gaps, files } = this.#model;
    if (this.#gap) gaps.go(this.#gap.number);
    else files.show(this.#runs.shown!.code!);
  }
}

/** Returns a text that people can open. */
function block(name: string, title: string) {
  const pre = h("pre", { tabindex: 0, role: "region", "aria-label": title });
  const element = h("details", { class: name }, h("summary", {}, title), pre);
  return {
    element,
    show(text: string): void {
      element.hidden = text === "";
      say(pre, text);
    },
  };
}
