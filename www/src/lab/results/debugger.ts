// The debugger's view of one run: the trace with its toolbar, and the inspector's sections about the selected step.
// test-panel.ts puts them on the page.

import { button, h, say, set } from "../../ui/dom";
import { isOpen } from "../../ui/disclosure";
import { placeText, type Code, type Remark } from "../../pictures/recording";
import { ShardBand } from "../../pictures/shard-band";
import { stateTable } from "../../pictures/state-table";
import { describeMessage, messageFields } from "../../pictures/step-text";
import { isNotable, stepAt, type Message, type Step } from "../../pictures/steps";
import { seconds, type Timeline } from "../../pictures/timeline";
import { legend, Trace } from "../../pictures/trace";
import { sameStep } from "../../pictures/trace-rows";
import type { Model } from "../model";
import { delays, type Investigation } from "../run/investigation";
import { hasProblem, type Outcome } from "../run/program";
import { CodePane, executionOf, ranIn, type Execution } from "./code-pane";
import { analyze, appliedIndex, compare, remarksOf, withoutOccasion, type Analysis } from "./evidence";
import { VariablesPane } from "./variables-pane";
import type { LastWrite } from "./writes";

/** The number of log indexes that fit into the inspector. */
const logColumns = 6;
/** The "All steps" checkbox unfolds at most this many steps at the end of the run. */
const allStepsLimit = 1000;

const ranTitle = "The lines that ran in this step (▸)";
const nothingRan: Execution = { lines: [], writes: [] };

export class Debugger {
  #trace = new Trace((step) => this.#inspect(step));
  #toFault = keyButton("Go to fault", "F", () => this.goToFault());
  #allSteps = h("input", { type: "checkbox" });
  #allStepsLabel = h("label", {}, this.#allSteps, " All steps");
  #original = button("", () => this.#switchRun(false));
  #shorter = button("", () => this.#switchRun(true));
  #runSwitch = h("div", { class: "runs", role: "group", "aria-label": "Run to show" }, this.#original, this.#shorter);
  #closeWhatIf = keyButton("Back to the original run", "Esc", () => this.investigation.closeWhatIf());
  #longer = keyButton("Even later", "W", () => this.askWhatIf(false));
  #never = button("Never", () => this.askWhatIf(true), { title: "What if it had never come?" });
  readonly timeline = h(
    "section",
    { class: "timeline", "aria-label": "Trace" },
    h(
      "div",
      { class: "toolbar" },
      button("↑", () => this.#trace.move(-1), { "aria-label": "Previous step", title: "Previous step" }),
      button("↓", () => this.#trace.move(1), { "aria-label": "Next step", title: "Next step" }),
      this.#toFault,
      this.#closeWhatIf,
      this.#longer,
      this.#never,
      this.#allStepsLabel,
      this.#runSwitch,
    ),
    this.#trace.element,
    legend(),
  );

  #messageTitle = h("h4");
  #messageText = h("p");
  #messageFields = h("code");
  #askLate = keyButton("What if it had come later?", "W", () => this.askWhatIf(false));
  #askLost = button("Or never?", () => this.askWhatIf(true), { "aria-label": "What if it had never come?" });
  #whatIfNote = h("p", { class: "note", role: "status" });
  #whatIf = h("div", { class: "actions" }, this.#askLate, this.#askLost);
  #messageSection = h(
    "section",
    { class: "message" },
    this.#messageTitle,
    this.#messageText,
    this.#messageFields,
    this.#whatIf,
    this.#whatIfNote,
  );
  #stateTitle = h("h4");
  #replayNote = h("p", { class: "note", role: "status" });
  #variables = new VariablesPane((last, name) => this.#goToWrite(last, name));
  #state = h("div");
  #shards = new ShardBand();
  #shardsNote = h("p", { class: "note" }, "The group that serves each shard, inferred from replies.");
  #chain = h("section", { class: "chain" });
  #code: CodePane;
  readonly inspector = h(
    "div",
    { class: "step" },
    this.#chain,
    this.#messageSection,
    h(
      "section",
      {},
      this.#stateTitle,
      this.#replayNote,
      this.#shards.element,
      this.#shardsNote,
      this.#variables.element,
      this.#state,
    ),
  );

  /** The outcomes on display: the current run, and its "what if" run if there is one. */
  #drawn: (Outcome | undefined)[] = [];
  /** The timeline on display. An outcome gets a new timeline when the replay that records variables finishes. */
  #timeline: Timeline | undefined;
  #selected: Step | undefined;
  /** The analysis of the current run, and the tracks on display: the run alone, or the run beside its "what if" run. */
  #analysis: Analysis | undefined;
  #tracks: Analysis[] = [];
  /** The message that a "what if" run would delay or drop. */
  #message: Message | undefined;

  constructor(
    readonly investigation: Investigation,
    readonly model: Pick<Model, "files" | "debug">,
  ) {
    this.#code = new CodePane(model.files);
    this.timeline.append(this.#code.element);
    this.#allSteps.addEventListener("change", () => this.#showRun());
  }

  /** The analysis of the current run. It is undefined until `draw` has shown a run. */
  get analysis(): Analysis | undefined {
    return this.#analysis;
  }

  focus(): void {
    this.#trace.focus();
  }

  draw(): void {
    const { current, whatIf, shorter, showsShorter, offersWhatIf, test } = this.investigation;
    const outcome = current?.outcome.story ? current.outcome : undefined;
    const other = whatIf?.outcome?.story ? whatIf.outcome : undefined;
    this.timeline.hidden = this.inspector.hidden = !outcome;
    const hadFocus = [this.inspector, this.#closeWhatIf, this.#longer, this.#never].some((element) =>
      element.contains(document.activeElement),
    );
    const late = other && isOpen("seed") && !test.filesChanged ? whatIf?.variant.changes.at(-1)?.late : undefined;
    this.#closeWhatIf.hidden = !other;
    this.#never.hidden = !late;
    this.#longer.hidden = !late || !delays.some((delay) => delay > late);
    this.#allStepsLabel.hidden = !hasProblem(outcome) || other !== undefined;
    this.#runSwitch.hidden = !shorter || other !== undefined;
    if (shorter) {
      say(this.#original, `This run: ${duration(test.shown!)}`);
      say(this.#shorter, `Shortest failing run: ${duration(shorter.outcome)}`);
      set(this.#original, "aria-pressed", String(!showsShorter));
      set(this.#shorter, "aria-pressed", String(showsShorter));
    }
    this.#whatIf.hidden = !offersWhatIf;
    this.#askLate.disabled = this.#askLost.disabled = test.filesChanged;
    const running = whatIf && !whatIf.outcome ? "Running the test again with that change…" : "";
    say(
      this.#whatIfNote,
      test.filesChanged && offersWhatIf ? "The code has changed. Run the test again first." : running,
    );
    say(this.#replayNote, this.investigation.recording ? "Recording your variables…" : (outcome?.replay ?? ""));
    // The recorded line numbers are valid only for the files as they were in the run.
    this.#code.element.hidden = test.filesChanged || other !== undefined;
    const isSameRun = outcome === this.#drawn[0] && other === this.#drawn[1];
    if (!outcome || (isSameRun && outcome.story === this.#timeline)) return;
    const moved = isSameRun && !other && this.#selected !== this.#analysis?.fault ? this.#selected : undefined;
    [this.#drawn, this.#timeline] = [[outcome, other], outcome.story];
    this.#showRun();
    const same = moved && this.#analysis!.steps.find((step) => sameStep(step, moved));
    if (same) this.#trace.select(same); // keep the student's selection when the recording arrives
    if (hadFocus) this.focus();
  }

  #showRun(): void {
    const [outcome, other] = this.#drawn;
    const analysis = (this.#analysis = analyze(outcome!));
    if (this.#allSteps.checked)
      for (const step of analysis.steps.filter(isNotable).slice(-allStepsLimit)) analysis.visible.add(step);
    this.#drawChain(analysis.timeline, outcome!);
    const change = this.investigation.whatIf?.variant.changes.at(-1);
    this.#tracks = other && change ? compare(outcome!, other, change) : [analysis];
    this.#toFault.hidden = !this.#tracks.some(({ fault }) => fault);
    this.#trace.show(this.#tracks);
    const ending = [...(this.#tracks[1]?.tags ?? [])].find(([, { kind }]) => kind === "fault" || kind === "passed");
    if (ending) this.#trace.select(ending[0]); // scrolls far enough to show how the "what if" run ends
    this.goToFault();
  }

  goToFault(): void {
    const step = this.#tracks.find(({ fault }) => fault)?.fault ?? [...(this.#tracks[0]?.visible ?? [])][0];
    if (step) this.#trace.select(step);
  }

  /**
   * Delays or drops the selected message. While two runs are compared, it acts instead on the message that the "what
   * if" run has already changed.
   */
  askWhatIf(lost: boolean): void {
    const change = this.investigation.whatIf?.variant.changes.at(-1);
    if (this.#tracks.length > 1 && change) {
      if ((lost ? this.#never : this.#longer).hidden) return;
      const longer = delays.find((delay) => delay > change.late!);
      void this.investigation.ask(2 * change.call + (change.reply ? 1 : 0), lost, longer);
    } else if (this.#message && !this.#askLate.disabled) void this.investigation.ask(this.#message.message, lost);
  }

  #switchRun(shorter: boolean): void {
    this.investigation.showShorter(shorter);
    this.focus();
  }

  #inspect(step: Step): void {
    if (this.#tracks.length > 1) return;
    const { timeline, fault, decisive } = this.#analysis!;
    this.#selected = step;
    const delivered = step.sent.find(({ receivedIn }) => receivedIn);
    const message = (step === fault ? decisive : undefined) ?? step.received ?? delivered;
    this.#message = isOpen("seed") ? message : undefined;
    this.#messageSection.hidden = !this.#message;
    if (message) {
      say(this.#messageTitle, message === decisive ? "The decisive message" : "Message");
      say(this.#messageText, describeMessage(timeline, message));
      say(this.#messageFields, messageFields(message));
    }
    const request = message?.reply ? message.sentIn.received : message;
    const named = request?.type === "AppendEntries" ? request.index : undefined;
    const index = appliedIndex(timeline.events, step) ?? named;
    const { finding, kind, code } = this.#drawn[0]!;
    say(this.#stateTitle, `${timeline.recording ? "Your variables" : "Servers"} at ${seconds(step.at)}`);
    this.#shards.draw(timeline.shards, step.at);
    this.#shardsNote.hidden = this.#shards.element.hidden;
    this.#variables.draw(timeline, step, kind === undefined);
    const inferred = stateTable(timeline, step.end, { columns: logColumns, index, server: step.lane });
    this.#state.replaceChildren(inferred.querySelector("table")!.hidden ? "" : inferred);
    if (!timeline.recording) return this.#showCode(code ? "The line that revealed the failure" : "", nothingRan, code);

    const ran = ranIn(timeline, step);
    const execution = executionOf(ran);
    const remarks = ran.flatMap(({ remarks = [] }) =>
      remarks.flatMap((i) => remarksOf(timeline, finding?.rule)[i]?.code ?? []),
    );
    const focus =
      remarks.find(({ file, line }) => file === code?.file && line === code.line) ??
      remarks[0] ??
      timeline.recording.sites?.[execution.writes[0]?.stack[0] ?? execution.lines[0] ?? -1];
    this.#showCode(ran.length > 0 ? ranTitle : "None of your code was recorded in this step", execution, focus);
  }

  #showCode(title: string, execution: Execution, focus: Code | undefined, callers: Code[] = []): void {
    const { files, debug } = this.model;
    this.#code.draw(title, this.#timeline?.recording, execution, focus, callers);
    const isEditing = this.investigation.test.filesChanged || document.activeElement?.closest("code-editor");
    if (focus && debug.showsCode && !isEditing) files.show({ ...focus, quiet: true });
  }

  /** Selects the step that contains the event with index `place`, and shows the line `code` in the code pane. */
  #goTo(place: number, code: Code | undefined, title = ranTitle, callers: Code[] = []): void {
    const step = stepAt(this.#analysis!.steps, place)!;
    this.#trace.select(step);
    this.#showCode(title, executionOf(step.ran), code, callers);
    this.focus();
  }

  #goToWrite({ write, place, orEarlier }: LastWrite, name: string): void {
    const [code, ...callers] = write.stack.flatMap((site) => this.#timeline!.recording!.sites?.[site] ?? []);
    const when = seconds(write.at);
    if (place !== undefined) this.#goTo(place, code, `The last change of ${name}`, callers);
    else if (orEarlier) this.#showCode(`The last change of ${name} was at ${when} or earlier`, nothingRan, undefined);
    else {
      const title = `The last change of ${name}, at ${when}, outside this trace`;
      this.#showCode(title, { lines: write.stack, writes: [write] }, code, callers);
    }
    // On a phone, the code pane is far above the variables.
    this.#code.element.scrollIntoView({ block: "nearest" });
  }

  /** Lists the recorded chain of writes, and the goroutines that wait for a lock. */
  #drawChain(timeline: Timeline, { finding }: Outcome): void {
    const chain = remarksOf(timeline, finding?.rule);
    const { summary, waiters, locks } = timeline.recording ?? {};
    const when = (remark?: Remark) => remark?.server && `${seconds(remark.at)}, ${remark.server}`;
    const item = (remark: Remark, i: number, all: readonly Remark[]) => {
      const { server, text, code } = remark;
      const place = timeline.events.findIndex((e) => e.kind === "ran" && e.remarks?.includes(chain.indexOf(remark)));
      const go = () => (place >= 0 ? this.#goTo(place, code) : this.#showCode(`${server} ${text}`, nothingRan, code));
      const time = h("span", { class: "note" }, when(remark) === when(all[i - 1]) ? "" : (when(remark) ?? ""));
      // The label includes the function's name only for a deadlock. Otherwise the name in the code pane is enough.
      const label = code && (summary ? placeText(code) : `${code.file}:${code.line}`);
      const link = label ? button(label, go, { title: placeText(code!) }) : "";
      return h("li", {}, time, h("span", {}, link, ` ${withoutOccasion(text)}`));
    };
    const list = (title: string, remarks: readonly Remark[] = []) =>
      remarks.length > 0 ? [h("h4", {}, title), h("ol", {}, ...remarks.map(item))] : [];
    this.#chain.replaceChildren(
      ...list(summary ? "Who holds the lock" : "What led to the failure", chain),
      ...list("Who waits", waiters),
      ...list(summary ? "Other locks" : "Locks", locks),
    );
  }
}

/** Returns a button that shows its keyboard shortcut. test-panel.ts handles the keys. */
export function keyButton(label: string, key: string, action: () => void): HTMLButtonElement {
  const element = button(label, action, { "aria-keyshortcuts": key === "Esc" ? "Escape" : key });
  element.append(h("kbd", { "aria-hidden": "true" }, key));
  return element;
}

function duration({ story: timeline }: Outcome): string {
  return `${(timeline!.end / 1000).toFixed(1)} s`;
}
