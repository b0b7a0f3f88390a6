// A user's position in a lesson for real tabs.
//
// A step is complete when the cluster shows the event that it names, so it does not matter which button or tab the user
// acts in. If what a step relies on ends, the lesson goes back until it finds a step that can be taken.

import type { LogEntry, Member, State, Tabraft } from "../../client/api";
import { defaultTeaching } from "../../ui/labels";
import { isCutOff, isPartitioned, workingLeader } from "./cluster";

/** What a step's button can do. */
export interface Controls extends Pick<Tabraft, "state" | "put" | "get" | "teach" | "transfer" | "campaign"> {
  openTab(): void;
  sleep(ms: number): Promise<void>;
}

/** What is known when a step is judged. */
export interface Scene {
  now: State;
  /** The state when the step began. */
  then: State;
  /** The users' writes that were made since then, and have reached this tab's log. */
  writes: readonly LogEntry[];
  /** What has become of the last press of the step's button. */
  press: "none" | "waiting" | "answered" | "failed";
  /** True while a write from this tab's console has no answer. */
  isConsoleWaiting: boolean;
  /** True if the partition has cut off a leader, another has taken its place, and the first is still cut off. */
  hasReplacedLeader: boolean;
}

export interface Step {
  /** The instruction, often with a question. It says of this run only what `needs` and the earlier steps show. */
  text: string;
  /** A button that does the step from this tab. The page shows the result of `run`. */
  act?: { label: string; run: (controls: Controls, now: State) => Promise<unknown> };
  /** What the text and the button rely on. */
  needs: (scene: Scene) => boolean;
  done: (scene: Scene) => boolean;
}

/** The button that ends a partition. It also restores the rules that a lesson has turned off. */
export const healButton: NonNullable<Step["act"]> = {
  label: "Heal the partition",
  run: (controls, now) => controls.teach({ ...defaultTeaching, slow: now.teaching.slow, groups: [] }),
};

/** Takes the place of a lesson's first step while the room is partitioned. */
const healFirst: Step = {
  text: "The lesson begins with all servers connected. Heal the partition.",
  act: healButton,
  needs: () => true,
  done: () => false,
};

/** A step looks for writes in at most this many of the newest entries. */
const maxEntries = 100;

export class LessonProgress {
  /** The index of the current step, or the number of steps at the end. */
  at = 0;
  #now: State | undefined;
  /** The current stay at a step. An answer that comes after the lesson has moved changes only its own object. */
  #visit: Pick<Scene, "then" | "press"> | undefined;
  /** The last leader that could commit, and the one that it has replaced if that one is cut off. */
  #leader: Member | undefined;
  #replaced: Member | undefined;

  constructor(readonly steps: readonly Step[]) {}

  /** The step to show, or undefined at the end. */
  get step(): Step | undefined {
    return this.at === 0 && this.#now && isPartitioned(this.#now) ? healFirst : this.steps[this.at];
  }

  /** Presses the current step's button, and returns its result. */
  async press(controls: Controls): Promise<unknown> {
    const visit = this.#visit,
      act = this.step?.act;
    if (!visit || !act) return undefined;
    visit.press = "waiting";
    try {
      const result = await act.run(controls, controls.state());
      visit.press = "answered";
      return result;
    } catch (error) {
      visit.press = "failed";
      throw error;
    }
  }

  /** Moves to the step that fits a state. */
  async follow(now: State, server: Pick<Tabraft, "log">, isConsoleWaiting: boolean): Promise<void> {
    if (this.at === this.steps.length) return;
    this.#now = now;
    this.#noteLeader(now);
    const visit = (this.#visit ??= { then: now, press: "none" }),
      known = Math.max(visit.then.lastIndex, workingLeader(visit.then)?.lastIndex ?? 0),
      from = Math.max(known, now.lastIndex - maxEntries) + 1;
    const entries = from > now.lastIndex ? [] : await server.log(from, now.lastIndex).catch(() => []);
    if (now !== this.#now || visit !== this.#visit) return; // another call has overtaken this one
    const hasReplacedLeader = this.#replaced !== undefined,
      fresh: Scene = { now, then: now, writes: [], press: "none", isConsoleWaiting, hasReplacedLeader };
    const at = this.#fittingStep({ ...fresh, ...visit, writes: entries.filter(({ write }) => write) }, fresh);
    if (at === undefined) return;
    this.at = at;
    this.#visit = { then: now, press: "none" };
  }

  /** Returns the step to move to, if any. `fresh` is the scene for a step that begins now. */
  #fittingStep(current: Scene, fresh: Scene): number | undefined {
    const canPass = (at: number, scene: Scene) =>
      this.steps[at]?.done(scene) === true && (this.steps[at + 1]?.needs(fresh) ?? true);
    let { at } = this;
    if (this.step !== healFirst && canPass(at, current)) {
      do at++;
      while (canPass(at, fresh));
      return at;
    }
    if (at === 0 || this.steps[at]!.needs(current)) return undefined;
    do at--;
    while (at > 0 && !this.steps[at]!.needs(fresh));
    return at;
  }

  #noteLeader(now: State): void {
    const leader = workingLeader(now),
      previous = this.#leader;
    if (leader && previous && leader.term > previous.term && isCutOff(now, previous.id)) this.#replaced = previous;
    if (this.#replaced && !isCutOff(now, this.#replaced.id)) this.#replaced = undefined;
    this.#leader = leader ?? previous;
  }
}
