// Lays out a story's events for the diagram. Each instant with a visible event gets a row, and the distance between
// rows grows logarithmically with time. Heartbeats get no rows and are only counted.
//
// Layout is incremental, so a story can grow while it is displayed.

import type { Entry, Role, Story, StoryEvent } from "./story";
import { briefEntries, entryText, isHeartbeat } from "./words";

/** A vertical stretch of a server's column in which its state, and so the column's background, is constant. */
export interface Band {
  y: number;
  term: number;
  role: Role;
  up: boolean;
  cut: boolean;
}

/** A labeled event, at one server or spanning all columns. */
export interface Mark {
  y: number;
  place: number;
  server: number | null;
  kind: "state" | "entry" | "commit" | "note" | "broken";
  text: string;
  brief?: string;
  term: number;
}

/**
 * The arrow of a message. `end` is the row where the message arrived or was lost, or Infinity while it is in flight.
 */
export interface Arrow {
  place: number;
  from: number;
  to: number;
  y: number;
  end: number;
  fate: "under way" | "received" | "lost";
  at: number;
  due: number;
  term: number;
  reply: boolean;
  yes: boolean;
  entries: readonly number[];
}

/** A client's operation from call to return. While it is pending, end is Infinity and answer is null. */
export interface Bar {
  place: number;
  client: number;
  y: number;
  end: number;
  text: string;
  answer: string | null;
}

/** An interval in which servers sent only heartbeats. */
export interface Fold {
  y: number;
  beats: number;
  ms: number;
}

const firstRow = 18;
/** Events less than this many milliseconds apart are drawn at the same height. */
const simultaneous = 0.1;

/** The minimum distance between rows, in pixels. */
export const minRowGap = 9;

/** Returns the distance between two rows for a time in milliseconds. */
export function gap(ms: number): number {
  return minRowGap + 9 * Math.log2(1 + Math.max(0, ms));
}

export class DiagramLayout {
  /** Each row's time and position. */
  readonly rows: { at: number; y: number }[] = [{ at: 0, y: firstRow }];
  readonly bands: Band[][];
  readonly marks: Mark[] = [];
  readonly arrows: Arrow[] = [];
  readonly folds: Fold[] = [];
  readonly bars: Bar[] = [];
  #asked = new Map<number, Bar>();
  #flights = new Map<number, Arrow | null>();
  /** The entries of each server, by their index. */
  #logs: Entry[][];
  #beats = 0;
  /** The number of events that have been added. */
  place = 0;

  constructor(readonly servers: number) {
    this.bands = Array.from({ length: servers }, () => [{ y: 0, term: 0, role: "follower", up: true, cut: false }]);
    this.#logs = Array.from({ length: servers }, () => []);
  }

  /** Adds the events of the story that are new. */
  add(story: Story): void {
    for (; this.place < story.events.length; this.place++) this.#event(story.events[this.place]!, this.place);
  }

  /** Returns the position of a time. */
  yAt(at: number): number {
    const i = this.rowAt(at);
    const row = this.rows[i]!;
    const next = this.rows[i + 1];
    const y = at > row.at + simultaneous ? row.y + gap(at - row.at) : row.y;
    return next ? Math.min(y, next.y) : y;
  }

  /** Returns the index of the last row at or before a time. */
  rowAt(at: number): number {
    return Math.max(0, prefixLength(this.rows, (row) => row.at <= at) - 1);
  }

  #event(event: StoryEvent, place: number): void {
    switch (event.kind) {
      case "sent":
        if (isHeartbeat(event)) {
          this.#beats += event.reply ? 0 : 1;
          this.#flights.set(event.message, null);
          return;
        }
        this.#flights.set(event.message, this.#send(event, place));
        return;
      case "received":
      case "lost": {
        const arrow = this.#flights.get(event.message);
        this.#flights.delete(event.message);
        if (!arrow) return;
        arrow.end = this.#row(event.at);
        arrow.fate = event.kind;
        if (event.kind === "lost") arrow.due = Math.max(arrow.due, event.at);
        return;
      }
      case "server":
        return this.#change(event, place);
      case "log": {
        const text = event.entries.map(entryText).join(", ");
        const log = this.#logs[event.server]!;
        log.length = event.from;
        log.push(...event.entries);
        if (text !== "" && event.at > (event.from === 1 ? simultaneous : 0))
          this.#mark(
            event.at,
            place,
            event.server,
            "entry",
            text,
            event.entries.at(-1)!.term,
            briefEntries(event.entries),
          );
        return;
      }
      case "asked": {
        const y = this.#row(event.at),
          bar = { place, client: event.client, y, end: Infinity, text: event.text, answer: null };
        // A new call by the same client abandons its pending one.
        for (const old of this.#asked.values()) if (old.client === bar.client) old.end = Math.min(old.end, y);
        this.#asked.set(event.operation, bar);
        this.bars.push(bar);
        return;
      }
      case "answered": {
        const bar = this.#asked.get(event.operation);
        this.#asked.delete(event.operation);
        if (bar) Object.assign(bar, { end: this.#row(event.at), answer: event.text });
        return;
      }
      case "note":
        return this.#mark(event.at, place, event.server, "note", event.text, 0);
      case "broken":
        return this.#mark(event.at, place, event.server, "broken", event.rule, 0);
    }
  }

  #send(event: StoryEvent & { kind: "sent" }, place: number): Arrow {
    const y = this.#row(event.at);
    const arrow: Arrow = {
      place,
      from: event.from,
      to: event.to,
      y,
      end: Infinity,
      fate: "under way",
      at: event.at,
      due: event.due ?? event.at + 10,
      term: event.term,
      reply: event.reply === true,
      yes: event.yes === true,
      entries: event.entries ?? [],
    };
    this.arrows.push(arrow);
    return arrow;
  }

  #change(event: StoryEvent & { kind: "server" }, place: number): void {
    const bands = this.bands[event.server];
    const was = bands?.at(-1);
    if (!bands || !was) return;
    const at = was.term === 0 && event.at < simultaneous ? 0 : event.at;
    const is = {
      term: event.term ?? was.term,
      role: event.role ?? was.role,
      up: event.up ?? was.up,
      cut: event.cut ?? was.cut,
    };
    if (is.term !== was.term || is.role !== was.role || is.up !== was.up || is.cut !== was.cut) {
      const y = at === 0 ? 0 : this.#row(at);
      if (was.y === y) bands.pop();
      bands.push({ y, ...is });
      this.#mark(at, place, event.server, "state", stateText(was, is), is.term);
    }
    if (event.commitIndex && at > 0) this.#commit(event, event.commitIndex, place, is.term);
  }

  /** Labels the latest entry that a server knows to be committed, unless it is a no-op. */
  #commit({ at, server }: StoryEvent & { kind: "server" }, index: number, place: number, term: number): void {
    const entry = this.#logs[server]![index];
    if (entry?.kind !== "noop")
      this.#mark(
        at,
        place,
        server,
        "commit",
        `✓ ${entry ? entryText(entry) : index}`,
        term,
        `✓ ${entry ? briefEntries([entry]) : index}`,
      );
  }

  #mark(
    at: number,
    place: number,
    server: number | null,
    kind: Mark["kind"],
    text: string,
    term: number,
    brief?: string,
  ): void {
    if (text !== "")
      this.marks.push({ y: this.#row(at), place, server, kind, text, term, ...(brief === undefined ? {} : { brief }) });
  }

  /** Returns the position of the row for a time. If there is no such row yet, it adds one. */
  #row(at: number): number {
    const last = this.rows.at(-1)!;
    if (at <= last.at) return last.y;
    const y = last.y + gap(at - last.at);
    if (this.#beats > 0) this.folds.push({ y: last.y, beats: this.#beats, ms: at - last.at });
    this.#beats = 0;
    this.rows.push({ at, y });
    return y;
  }

  /** The number of heartbeats since the last row. */
  get beats(): number {
    return this.#beats;
  }
}

function stateText(was: Omit<Band, "y">, is: Omit<Band, "y">): string {
  if (is.up !== was.up) return is.up ? "back" : "stopped";
  if (is.cut !== was.cut) return is.cut ? "cut off" : "connected";
  if (is.role === "leader" && was.role !== "leader") return "leads";
  if (is.role === "candidate" && (was.role !== "candidate" || was.term !== is.term)) return "candidate";
  return is.term !== was.term ? `term ${is.term}` : "";
}

/** Returns the length of the prefix of a sorted list for which the predicate holds. */
export function prefixLength<T>(list: readonly T[], before: (item: T) => boolean): number {
  let low = 0;
  let high = list.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (before(list[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
