// The debugger's view of one run: the trace with its toolbar, and the inspector's sections about the selected step.
// test-panel.ts puts them on the page.

import { button, h, say } from "../../ui/dom";
import { isOpen } from "../../membership/disclosure";
import { hasEntries, logTable } from "../../pictures/log-runs";
import type { Line } from "../../pictures/recording-json";
import { ShardBand } from "../../pictures/shard-band";
import { stateTable } from "../../pictures/state-table";
import { describeMessage, messageFields } from "../../pictures/step-text";
import { isNotable, stepAt, type Message, type Step } from "../../pictures/steps";
import { placeAt, seconds, type Timeline } from "../../pictures/timeline";
import { legend, Trace } from "../../pictures/trace";
import { sameStep } from "../../pictures/trace-rows";
import type { Model } from "../model";
import { delays, type Investigation } from "../run/investigation";
import { hasProblem, type Outcome } from "../../coursework/outcome";
import { keyButton, withArrowKeys } from "./controls";
import { analyze, appliedIndex, compare, type Analysis } from "../../coursework/evidence";
import { VariablesPane } from "./variables-pane";
import type { Position, Stepper } from "./stepper";
import { histories, type Histories, type LastWrite } from "./writes";

/** The number of log indexes that fit into the inspector. */
const logColumns = 6;
/** The "All steps" checkbox unfolds at most this many steps at the end of the run. */
const allStepsLimit = 1000;
/** Events within this many milliseconds have no wait between them. */
const sameMoment = 0.02;

export class Debugger {
  #trace = new Trace((step) => this.#inspect(step), "as seen in messages");
  #toFault = button("Go to fault", () => this.goToFault());
  #allSteps = h("input", { type: "checkbox" });
  #allStepsLabel = h("label", {}, this.#allSteps, " All steps");
  #otherRun = button("", () => this.#switchRun());
  /** The items for the panel's menu. */
  readonly menuItems = [this.#toFault, this.#allStepsLabel, this.#otherRun];
  #closeWhatIf = keyButton("Back to the original run", "Esc", () => this.investigation.closeWhatIf());
  #longer = button("Even later", () => this.askWhatIf(false));
  #never = button("Never", () => this.askWhatIf(true), { title: "What if it had never come?" });
  readonly timeline = h(
    "section",
    { class: "timeline", "aria-label": "Trace" },
    h("div", { class: "toolbar" }, this.#closeWhatIf, this.#longer, this.#never),
    this.#trace.element,
    legend(),
  );

  #messageTitle = h("summary");
  #messageText = h("p");
  #messageFields = h("code");
  #askLate = button("What if it had come later?", () => this.askWhatIf(false));
  #askLost = button("Or never?", () => this.askWhatIf(true), { "aria-label": "What if it had never come?" });
  #whatIfNote = h("p", { class: "note", role: "status" });
  #whatIf = h("div", { class: "actions" }, this.#askLate, this.#askLost);
  #messageSection = h(
    "details",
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
  #state = h("div", { class: "logs" });
  #shards = new ShardBand();
  #shardsNote = h("p", { class: "note" }, "The group that serves each shard, inferred from replies.");
  readonly inspector = h(
    "div",
    { class: "step" },
    h(
      "section",
      {},
      this.#stateTitle,
      this.#replayNote,
      this.#shards.element,
      this.#shardsNote,
      this.#state,
      this.#variables.element,
    ),
    this.#messageSection,
  );

  #stepper: Stepper;
  /** True while the trace follows the stepper, or the stepper the trace. */
  #syncing = false;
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
    this.#stepper = model.debug.stepper;
    this.#stepper.moved.on((position) => this.#follow(position));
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
    this.#otherRun.hidden = !shorter || other !== undefined;
    if (shorter)
      say(this.#otherRun, showsShorter ? "Original run" : `Other run: fault at ${duration(shorter.outcome)}`);
    this.#whatIf.hidden = !offersWhatIf;
    this.#askLate.disabled = this.#askLost.disabled = test.filesChanged;
    const running = whatIf && !whatIf.outcome ? "Running the test again with that change…" : "";
    say(
      this.#whatIfNote,
      test.filesChanged && offersWhatIf ? "The code has changed. Run the test again first." : running,
    );
    const whyUnrecorded = outcome?.story?.recording ? "" : (outcome?.replay ?? "");
    say(this.#replayNote, this.investigation.recording ? "Recording your variables…" : whyUnrecorded);
    // The recorded line numbers are valid only for the files as they were in the run.
    const recording = test.filesChanged ? undefined : outcome?.story?.recording;
    const isLoaded = recording === this.#stepper.recording;
    this.#stepper.load(recording);
    const isSameRun = outcome === this.#drawn[0] && other === this.#drawn[1];
    if (!outcome || (isSameRun && outcome.story === this.#timeline && (isLoaded || !recording))) return;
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
    const change = this.investigation.whatIf?.variant.changes.at(-1);
    this.#tracks = other && change ? compare(outcome!, other, change) : [analysis];
    this.#toFault.hidden = !this.#tracks.some(({ fault, tags }) => fault && tags.get(fault)?.kind === "fault");
    this.#trace.show(this.#tracks);
    const ending = [...(this.#tracks[1]?.tags ?? [])].find(([, { kind }]) => kind === "fault" || kind === "passed");
    if (ending) this.#trace.select(ending[0]); // scrolls far enough to show how the "what if" run ends
    this.#syncing = this.#stepper.chain.length > 0;
    this.goToFault();
    this.#syncing = false;
    if (!other && !this.#stepper.position) this.#goToStart();
    if (!other && analysis.fault) this.#trace.reveal(analysis.fault); // the line to start at can be far from it
  }

  /** Shows the line to look at first, and reports whether the recording has one. */
  #goToStart(): boolean {
    const { start, chain } = this.#stepper;
    if (chain.length === 0 || !start.code) return false;
    this.#stepper.go(start.line, start.code);
    return true;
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

  #switchRun(): void {
    this.investigation.showShorter(!this.investigation.showsShorter);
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
    const index = appliedIndex(timeline.events, step) ?? request?.index;
    if (!this.#syncing && this.#stepper.recording) {
      this.#syncing = true;
      this.#enter(step);
      this.#syncing = false;
    }
    const { line, code } = this.#stepper.position ?? {};
    const now = step.ran.some((ran) => ran.step === line?.step) ? line : undefined;
    const where = now ? `, line ${code!.line}` : "";
    say(this.#stateTitle, `${timeline.recording ? "Your variables" : "Servers"} at ${seconds(step.at)}${where}`);
    this.#shards.draw(timeline.shards, step.at);
    this.#shardsNote.hidden = this.#shards.element.hidden;
    // A service's test shows the Raft's state only beside the Raft's code.
    const withRaft = !this.investigation.test.service || this.model.files.folder === "";
    const written = histories(timeline, step.end, step.at, now?.id);
    this.#variables.draw(timeline, step, written, this.#linesConcerned(withRaft), withRaft);
    this.#state.replaceChildren(withRaft || !timeline.recording ? this.#logs(timeline, step, written, index) : "");
    const hasState = [this.#state, this.#variables.element].some(({ textContent }) => textContent);
    this.#stateTitle.hidden = !hasState && this.#shards.element.hidden;
  }

  /** Returns the lines whose variables matter now, the most important first. Stepping does not change their order. */
  #linesConcerned(withRaft: boolean): Line[] {
    const stepper = this.#stepper;
    const now = stepper.position?.line;
    const chain = [stepper.start.line, ...stepper.chain.map(({ line }) => line)].flatMap(
      (id) => stepper.line(id) ?? [],
    );
    if (!now) return chain;
    // A service's step can apply many unrelated operations.
    const rest = withRaft ? stepper.linesOf(now.step) : stepper.callOf(now);
    return [...chain.filter(({ step }) => step === now.step), ...rest, ...chain];
  }

  /** Draws the recorded logs or, if there are none, the state that the messages imply. */
  #logs(
    timeline: Timeline,
    { end, lane: server }: Step,
    written: Histories,
    index: number | undefined,
  ): HTMLElement | string {
    const logs = new Map(
      [...written].flatMap(([i, history]) => {
        const { role, server } = timeline.recording!.variables![i]!;
        return role === "log" ? [[server, history.map(({ write }) => write)] as const] : [];
      }),
    );
    if (!timeline.recording) return stateTable(timeline, end, { columns: logColumns, index, server });
    if (![...logs.values()].flat().some(hasEntries)) return "";
    const onSelect = (write: LastWrite["write"], entry?: number) =>
      this.#goToWrite({ write, orEarlier: entry !== undefined && write.cut === true }, `entry ${entry}`);
    return withArrowKeys(logTable(timeline, end, { logs, index, server, onSelect }));
  }

  /** Moves the stepper to a step's line in the chain, to its last write, or else to its first line. */
  #enter(step: Step): void {
    const stepper = this.#stepper;
    const ran = codeOf(step, this.#timeline!);
    const lines = ran.flatMap(({ step }) => stepper.linesOf(step)).map(({ id }) => id);
    const writes = ran.flatMap(({ writes = [] }) => writes).reverse();
    const notable = [stepper.start.line, ...[...stepper.chain, ...writes].map(({ line }) => line), lines[0]];
    const id = notable.find((id) => lines.includes(id!));
    if (id) stepper.go(id);
    else if (step !== this.#analysis!.fault || !this.#goToStart())
      stepper.tell("The recording has no lines for this step.", true);
  }

  /** Shows the stepper's position in the editor, and selects its step in the trace. */
  #follow({ line, code }: Position): void {
    if (!this.#timeline || this.#timeline.recording !== this.#stepper.recording) return; // another test is shown
    this.model.files.show({ ...code, quiet: true });
    if (this.#syncing || !line || this.#tracks.length > 1) return;
    const { events, end } = this.#timeline;
    const place = events.findIndex((event) => event.kind === "ran" && event.step === line.step);
    const step = stepAt(this.#analysis!.steps, place >= 0 ? place : placeAt(this.#timeline, line.at) - 1);
    if (!step || (place < 0 && line.at > end)) return this.#stepper.tell("This line ran outside the trace's time.");
    this.#syncing = true;
    this.#trace.select(step);
    this.#syncing = false;
  }

  #goToWrite({ write, orEarlier }: LastWrite, name: string): void {
    if (orEarlier) this.#stepper.tell(`The last change of ${name} was at ${seconds(write.at)} or earlier.`);
    else this.#stepper.go(write.line, this.#stepper.recording?.sites?.[write.site]);
    this.focus();
    // On a phone, the code is above the variables.
    document.querySelector(".current-line")?.scrollIntoView({ block: "nearest" });
  }
}

/** Returns a step's code. The tester notes a client's call, its result and evidence apart from the code that ran. */
function codeOf(step: Step, { events }: Timeline): Step["ran"] {
  if (step.ran.length > 0 || step.received || step.sent.length > 0) return step.ran;
  const near = events.flatMap((event) =>
    event.kind === "ran" && event.server === step.lane && Math.abs(event.at - step.at) < sameMoment ? [event] : [],
  );
  // A result and the next call are simultaneous, so the result gets the first code and the call the last.
  return step.call ? near.slice(0, 1) : near.slice(-1);
}

function duration({ story: timeline }: Outcome): string {
  return `${(timeline!.end / 1000).toFixed(1)} s`;
}
