// Selects the events of a growing timeline that are worth a row in the trace. Most events are heartbeats and timer
// resets that change nothing, so they are left out. That keeps the trace short, and most frames need not redraw it.

import type { TimelineEvent } from "../pictures/timeline";
import { isHeartbeat } from "../pictures/words";

/** The events that one input to one server causes, as the range of indexes from start up to, but not including, end. */
interface Instant {
  start: number;
  end: number;
  /** If the input is a message, the instant at which that message was sent. */
  cause?: Instant;
}

export class Highlights {
  /** The number of timeline events that `add` has processed so far. */
  length = 0;
  #kept = new Set<Instant>();
  #instants: Instant[] = [];
  #flights = new Map<number, { sentIn: Instant; heartbeat: boolean }>();

  /** `view` returns an event as the trace shows it. */
  constructor(readonly view: (event: TimelineEvent) => TimelineEvent = (event) => event) {}

  /** Reads the events that are new, and reports whether any of them was selected. */
  add(events: readonly TimelineEvent[]): boolean {
    let changed = false;
    for (; this.length < events.length; this.length++) {
      const place = this.length,
        event = this.view(events[place]!);
      const now = events[place - 1]?.at === event.at ? this.#instants[place - 1]! : { start: place, end: place };
      now.end = place + 1;
      this.#instants.push(now);
      if (this.#isNotable(event, now)) this.#keep(now);
      if (event.kind === "broken") for (const proof of event.proof ?? []) this.#keep(this.#instants[proof]!);
      changed ||= this.#kept.has(now);
    }
    return changed;
  }

  /** Returns the indexes of the selected events, in order. */
  places(): number[] {
    return [...this.#kept]
      .sort((a, b) => a.start - b.start)
      .flatMap(({ start, end }) => Array.from({ length: end - start }, (_, i) => start + i));
  }

  #keep(instant: Instant): void {
    this.#kept.add(instant);
    if (instant.cause && !this.#kept.has(instant.cause)) this.#keep(instant.cause);
  }

  /** Updates the messages in flight, and reports whether the event deserves a row of its own. */
  #isNotable(event: TimelineEvent, now: Instant): boolean {
    switch (event.kind) {
      case "sent":
        this.#flights.set(event.message, { sentIn: now, heartbeat: isHeartbeat(event) });
        return false; // a message is selected when it arrives
      case "received":
      case "lost": {
        const flight = this.#flights.get(event.message);
        this.#flights.delete(event.message);
        if (!flight || event.kind === "lost") return false;
        now.cause = flight.sentIn;
        return !flight.heartbeat;
      }
      case "server":
        return Object.keys(event).some((key) => !["at", "kind", "server", "timer", "progress"].includes(key));
      default:
        return true;
    }
  }
}
