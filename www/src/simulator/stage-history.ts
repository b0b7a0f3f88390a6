// <stage-history> shows the scenario as a trace, whose selected step follows the playhead. Selecting a step rewinds to
// it. <stage-scene> also puts the lesson's secondary picture (the ring or the logs) into this element.

import { stepsOf } from "../pictures/step-grouping";
import { stepAt, type Step } from "../pictures/steps";
import type { Timeline, TimelineEvent } from "../pictures/timeline";
import { Trace } from "../pictures/trace";
import type { Tag, Track } from "../pictures/trace-rows";
import { lessonIds } from "../ui/progress";
import { Highlights } from "./highlights";
import type { Player, Scene } from "./player";

/** The number of unfolded steps on each side of the playhead. It bounds the cost of drawing. */
const stepsAround = 30;

/** While the scenario plays, the trace is redrawn at most once in this many milliseconds. */
const redrawInterval = 200;

/** A lesson's setup commands run within this many virtual milliseconds. Their steps are folded. */
const setupTime = 1;

/** The first lesson is about elections only. The log is introduced in the next one. */
export const electionLesson = lessonIds["Leader election"];

export class StageHistory extends HTMLElement {
  #player!: Player;
  #trace = new Trace((step) => this.#seek(step));
  #highlights = new Highlights();
  #track: Track | undefined;
  #selected: Step | undefined;
  #variant = "";
  #outdated = true;
  #drawnAt = 0;

  start(player: Player): void {
    this.#player = player;
    this.append(this.#trace.element);
    player.watch((scene) => this.#draw(scene));
  }

  #seek(step: Step): void {
    if (step === this.#selected) return;
    this.#selected = step;
    this.#player.stage.pause();
    this.#player.stage.seek(step.at);
  }

  #draw({ timeline, at, playing, from }: Scene): void {
    const { lessonNumber } = this.#player.stage;
    const variant = `${lessonNumber} ${timeline.servers.map(({ name }) => name).join()}`;
    if (variant !== this.#variant || from < this.#highlights.length) {
      this.#variant = variant;
      this.#highlights = new Highlights(lessonNumber === electionLesson ? (one) => withoutLog(ownRow(one)) : ownRow);
      this.#outdated = true;
    }
    if (this.#highlights.add(timeline.events)) this.#outdated = true;
    if (playing && performance.now() - this.#drawnAt < redrawInterval) return;
    this.#drawnAt = performance.now();
    if (this.#outdated) this.#track = trackOf(timeline, this.#highlights);
    this.#follow(this.#track!, at);
    this.#outdated = false;
  }

  /** Selects the last step up to a time, and unfolds the steps around it if necessary. */
  #follow(track: Track, at: number): void {
    const { stage } = this.#player;
    const isSetup = (step: Step) => stage.lessonNumber > 0 && step.at < setupTime && step.at <= stage.begin;
    const index = Math.max(0, track.steps.filter((step) => step.at <= at).length - 1),
      latest = track.steps[index];
    const step = latest && !isSetup(latest) ? latest : undefined;
    if (!this.#outdated && step?.at === this.#selected?.at) return;
    this.#selected = step;
    if (this.#outdated || !step || !track.visible.has(step)) {
      const around = track.steps.slice(Math.max(0, index - stepsAround), index + stepsAround);
      track.visible = new Set([...around.filter((one) => !isSetup(one)), ...track.tags.keys()]);
      this.#trace.show([track], step);
    } else this.#trace.select(step);
  }
}

/** Returns a track of the events that `highlights` has selected. A violation and its evidence are tagged. */
function trackOf(whole: Timeline, highlights: Highlights): Track {
  const places = highlights.places(),
    events = places.map((place) => highlights.view(whole.events[place]!));
  const timeline = { ...whole, events },
    steps = stepsOf(timeline),
    tags = new Map<Step, Tag>();
  const broken = events.find((event) => event.kind === "broken");
  if (broken && steps.length > 0) {
    for (const proof of broken.proof ?? []) {
      const step = stepAt(steps, places.indexOf(proof));
      if (step) tags.set(step, { kind: "evidence", text: "Evidence" });
    }
    // The violation is not always the last step. For example, a second leader breaks the rule when it is elected, and
    // appends its no-op in a later step.
    const last = steps.at(-1)!;
    const fault = steps.filter((step) => tags.has(step) && step.at === last.at).at(-1) ?? last;
    tags.set(fault, { kind: "fault", text: "Violation", detail: broken.rule });
  }
  return { timeline, steps, tags, visible: new Set(), lanes: timeline.servers.map((_, i) => i) };
}

/** Gives the note about a user's action its own row, unless the next step already describes that action. */
function ownRow(event: TimelineEvent): TimelineEvent {
  if (event.kind !== "note" || event.by !== "person") return event;
  if (event.server !== null && /^client |(cut off|reconnected|restarted)$/.test(event.text))
    return noChange(event.at, event.server);
  return { ...event, server: null, text: event.text.replace(/^[a-z](?!=)/, (first) => first.toUpperCase()) };
}

/** Returns a copy of an event without its log details. */
function withoutLog(event: TimelineEvent): TimelineEvent {
  if (event.kind === "log") return noChange(event.at, event.server);
  if (event.kind === "sent") {
    const { index: _index, ...rest } = event;
    return { ...rest, entries: [] };
  }
  if (event.kind !== "server") return event;
  const { commitIndex: _commitIndex, lastApplied: _lastApplied, ...rest } = event;
  return rest;
}

/**
 * Returns an event that changes nothing. It stands in for an omitted event, so that all events keep their positions.
 */
function noChange(at: number, server: number): TimelineEvent {
  return { kind: "server", at, server };
}
