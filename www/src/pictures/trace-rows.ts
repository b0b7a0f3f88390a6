// Decides which rows a trace has. A trace shows one run, or two runs side by side on one time axis. Steps that are
// not of interest collapse into folds.

import { stepsOf } from "./step-grouping";
import { isNotable, type Lane, type Step } from "./steps";
import type { Timeline } from "./timeline";

/** A label on a step. */
export interface Tag {
  kind: "fault" | "evidence" | "changed" | "passed";
  text: string;
  /** A second line below the step's sentence. */
  detail?: string;
}

/** One run in a trace. */
export interface Track {
  /** The column heading, if there are two tracks. */
  title?: string;
  timeline: Timeline;
  steps: readonly Step[];
  /** The steps that are not folded. Opening a fold adds to it. */
  visible: Set<Step>;
  tags: Map<Step, Tag>;
  /** Lanes that are shown even if no visible step needs them, so that they do not shift while the timeline grows. */
  lanes?: readonly Lane[];
}

/** The steps of all tracks at one point of the time axis, indexed by track. */
export type Slot = readonly (Step | undefined)[];

/** A row of the trace: either a single slot, or a fold that hides several consecutive slots. */
export interface Row {
  folded: boolean;
  slots: Slot[];
}

/** Opening a fold reveals at most this many slots. */
const revealLimit = 25;

/** A track without a failure to focus on starts with at most this many steps unfolded. */
const plainLimit = 200;

/** Returns a track in which only routine steps are folded. */
export function plainTrack(timeline: Timeline): Track {
  const steps = stepsOf(timeline);
  const visible = new Set(steps.filter(isNotable).slice(0, plainLimit));
  return { timeline, steps, visible, tags: new Map() };
}

/** Merges the steps of one or two tracks by time. Identical steps share a slot. */
function merge(tracks: readonly Track[]): Slot[] {
  const [left = [], right] = tracks.map(({ steps }) => steps);
  if (!right) return left.map((step) => [step]);
  const slots: Slot[] = [];
  for (let i = 0, k = 0; i < left.length || k < right.length;) {
    const [a, b] = [left[i], right[k]];
    if (a && b && sameStep(a, b)) slots.push([left[i++], right[k++]]);
    else if (a && (!b || a.at <= b.at)) slots.push([left[i++], undefined]);
    else slots.push([undefined, right[k++]]);
  }
  return slots;
}

export function sameStep(a: Step, b: Step): boolean {
  return a.at === b.at && a.lane === b.lane && a.text === b.text;
}

export function rowsOf(tracks: readonly Track[]): Row[] {
  const rows: Row[] = [];
  for (const slot of merge(tracks)) {
    const folded = !slot.some((step, i) => step && tracks[i]!.visible.has(step));
    if (folded && rows.at(-1)?.folded) rows.at(-1)!.slots.push(slot);
    else rows.push({ folded, slots: [slot] });
  }
  return rows;
}

/**
 * Reveals the last steps of a fold, or its first steps if the fold ends the trace. Heartbeats stay folded until a fold
 * contains nothing else. Returns the revealed slots.
 */
export function unfold(tracks: readonly Track[], { slots }: Row, isLast: boolean): Slot[] {
  const notable = slots.filter((slot) => !isRoutine(slot));
  const candidates = notable.length > 0 ? notable : slots;
  const revealed = isLast ? candidates.slice(0, revealLimit) : candidates.slice(-revealLimit);
  for (const slot of revealed) slot.forEach((step, i) => step && tracks[i]!.visible.add(step));
  return revealed;
}

function isRoutine(slot: Slot): boolean {
  return slot.every((step) => !step || !isNotable(step));
}

/**
 * Returns the lanes that the visible steps need: the lanes of the acting servers and clients, and of the senders of the
 * messages that they receive.
 */
export function lanesOf(rows: readonly Row[], fixed: readonly Lane[] = []): Lane[] {
  const steps = rows.filter(({ folded }) => !folded).flatMap(({ slots }) => slots[0]!);
  const lanes = steps.flatMap((step) => [step?.lane ?? null, step?.received?.from ?? null]);
  return [...new Set([...fixed, ...lanes.filter((lane) => lane !== null)])].sort((a, b) => a - b);
}
