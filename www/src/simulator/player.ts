// The Player follows the simulator's playhead, computes the cluster's state at that moment, and passes both to all
// views. Stepping moves the playhead instantly, so short jumps are animated over a quarter of a second to show what
// happened.

import { linkFields } from "../ui/link";
import { personal } from "../membership/person";
import { rememberedInTab, rememberInTab } from "../platform/web-storage";
import { momentOf, placeAt, type Moment, type Timeline, type TimelineEvent } from "../pictures/timeline";
import type { Opened, Playhead, Snapshot, Stage } from "./stage";

export interface Scene {
  timeline: Timeline;
  moment: Moment;
  /** The time to show. */
  at: number;
  /** The time at which to draw messages in flight. Null if the user prefers reduced motion; they are then drawn
   * halfway. */
  moving: number | null;
  playing: boolean;
  /** The index of the first event added since the last scene, or Infinity if there is none. */
  from: number;
}

/** The duration of a step's animation in real milliseconds, and the longest jump that is animated, in virtual
 * milliseconds. */
export const stepTime = 260;
const longestStep = 400;

/**
 * The session that a hidden tab saves. A page is also hidden before a reload, and browsers discard hidden tabs under
 * memory pressure and reload them later.
 */
interface SavedSession {
  hash: string;
  snapshot?: Snapshot;
  /** Older versions saved the output of Stage.link instead of a snapshot. */
  link?: string;
  playing: boolean;
}
const sessionKey = personal("tabraft/story");

export class Player {
  #watchers: ((scene: Scene) => void)[] = [];
  #moment: Moment | undefined;
  #firstNewEvent = 0;
  #shown: Playhead = { at: -1, place: -1 };
  #playing = false;
  #animation: { from: number; to: number; began: number } | undefined;
  #frame = 0;
  /** The last error, until it is shown. */
  trouble = "";
  #reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

  constructor(readonly stage: Stage) {
    stage.listen(({ from }) => {
      this.#firstNewEvent = Math.min(this.#firstNewEvent, from);
      if (this.#moment && from < this.#moment.place) this.#moment = undefined;
      this.#scheduleDraw();
    });
    stage.onmove = () => this.#scheduleDraw();
  }

  /** Calls fn for each scene that differs from the previous one. */
  watch(fn: (scene: Scene) => void): void {
    this.#watchers.push(fn);
    this.#firstNewEvent = 0;
    this.#shown = { at: -1, place: -1 };
    this.#scheduleDraw();
  }

  /**
   * Opens the scenario or lesson in a URL fragment, or lesson 1 if the link is damaged. Playback starts unless the link
   * names a moment. If `kept` returns the link to a saved session of the lesson, that session is resumed. A session
   * saved by saveWhileHidden takes precedence, and so does `run`, which opens paused.
   */
  async open(hash: string, kept?: (lesson: number) => string | undefined, run?: Snapshot): Promise<Opened> {
    const saved = JSON.parse(rememberedInTab()[sessionKey] ?? "null") as SavedSession | null;
    const returning: SavedSession | undefined = run && { hash, snapshot: run, playing: false };
    const left = saved?.hash === hash ? saved : returning;
    const session = (lesson: number) => left?.link ?? (linkFields(hash).has("s") ? undefined : kept?.(lesson));
    const opened = await this.stage.open(hash, session, left?.snapshot).catch(async (error: Error) => {
      const first = await this.stage.open("");
      this.trouble = error.message; // set only now, because opening ends the display of an error
      return first;
    });
    if (left?.playing ?? (!/[#&](at|part)=/.test(hash) || this.trouble)) this.stage.play();
    this.saveWhileHidden();
    return opened;
  }

  /** Saves the session if the tab is hidden, and otherwise deletes the saved session. */
  saveWhileHidden(): void {
    const { playing, opened } = this.stage;
    if (!document.hidden || !opened) return rememberInTab(sessionKey, "");
    // The URL may already name something else. A lesson has several URLs, so its snapshot identifies it.
    const hash = opened.lesson ? location.hash : opened.hash.replace(/^#?/, "#");
    const session: SavedSession = { hash, playing, snapshot: this.stage.snapshot() };
    rememberInTab(sessionKey, JSON.stringify(session));
  }

  /** Starts playback. If the lesson is waiting for an action, or the run has ended in a violation, it says so instead. */
  go(): void {
    if (this.stage.moment().broken) return void this.run("play 1ms"); // the simulator explains its refusal
    this.stage.play();
    if (this.stage.playing) return;
    this.trouble = this.stage.view.stands;
    this.redraw();
  }

  /** Starts over from the time at which the scenario was opened. The current history is kept as a branch. */
  async back(): Promise<void> {
    this.stage.pause();
    await this.stage.startOver().catch((error: Error) => (this.trouble = error.message));
    this.stage.play();
    this.redraw();
  }

  /**
   * Runs simulator commands, and records any error for display. If the simulator was playing or was paused at a
   * caption, playback then continues, unless the commands led to another caption.
   */
  async run(commands: string): Promise<void> {
    const resume = this.stage.playing || this.stage.caption !== "";
    this.stage.pause();
    const before = this.#violation;
    try {
      await this.stage.run(commands);
    } catch (error) {
      const hasCausedViolation = this.#violation !== undefined && this.#violation !== before;
      if (!hasCausedViolation) this.trouble = (error as Error).message; // a violation has its own box
    }
    if (resume && this.stage.caption === "") this.stage.play();
    this.redraw();
  }

  /** The violation at which the history has ended, if any. */
  get #violation(): TimelineEvent | undefined {
    const last = this.stage.timeline.events.at(-1);
    return last?.kind === "broken" ? last : undefined;
  }

  /** Does what the lesson's primary button says. */
  async takeStep(): Promise<void> {
    const { stage } = this,
      commands = stage.view.step.command;
    if (commands === "back") return this.back();
    if (commands) await this.run(commands);
    if (!commands || stage.caption === "") stage.play();
  }

  /** Draws the scene again, even if the playhead has not moved. */
  redraw(): void {
    this.#shown = { ...this.#shown, place: -1 };
    this.#scheduleDraw();
  }

  /** Draws in the next frame, and keeps drawing only while something moves, because requesting every frame costs CPU
   * even if nothing changes. */
  #scheduleDraw(): void {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.#draw();
      if (this.stage.playing || this.#animation) this.#scheduleDraw();
    });
  }

  #draw(): void {
    const { timeline, playing } = this.stage;
    const now = this.#interpolate(this.stage.now());
    if (
      now.at === this.#shown.at &&
      now.place === this.#shown.place &&
      this.#firstNewEvent === Infinity &&
      playing === this.#playing
    )
      return;
    this.#shown = now;
    this.#playing = playing;
    this.#moment = momentOf(timeline, now.place, this.#moment);
    const scene = {
      timeline,
      moment: this.#moment,
      at: now.at,
      moving: this.#reducedMotion.matches ? null : now.at,
      playing,
      from: this.#firstNewEvent,
    };
    this.#firstNewEvent = Infinity;
    for (const fn of this.#watchers) fn(scene);
  }

  /** Returns the interpolated playhead during a step's animation. */
  #interpolate(target: Playhead): Playhead {
    const now = performance.now();
    if (this.stage.playing || this.#reducedMotion.matches || this.#shown.at < 0) {
      this.#animation = undefined;
      return target;
    }
    if (this.#animation?.to !== target.at) {
      const far = Math.abs(target.at - this.#shown.at);
      this.#animation = far > 0 && far < longestStep ? { from: this.#shown.at, to: target.at, began: now } : undefined;
    }
    if (!this.#animation) return target;
    const share = (now - this.#animation.began) / stepTime;
    if (share >= 1) {
      this.#animation = undefined;
      return target;
    }
    const at = this.#animation.from + (this.#animation.to - this.#animation.from) * share;
    return { at, place: Math.min(placeAt(this.stage.timeline, at), this.stage.timeline.events.length) };
  }
}
