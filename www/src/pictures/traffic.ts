// Decides which messages between real tabs appear on the ring. The browser animates them (ring-flights.ts), so the ring
// is redrawn only when an animation starts or ends.

import type { Flight, Moment, Timer } from "./timeline";
import { isHeartbeat } from "./words";

/** The duration of a message's animation in milliseconds, and the maximum number of messages shown. */
const travelTime = 400;
const maxFlights = 28;
/**
 * A link is flooded if it carries more than this many messages with entries in the time of one animation. They are not
 * shown while that lasts, because a running animation takes CPU time from Raft in every frame.
 */
const flood = 10;
/** One round of heartbeats is drawn every pulseEvery milliseconds. A round lasts pulseWindow milliseconds. */
const pulseEvery = 5000;
const pulseWindow = 60;
/**
 * If an election timeout is shorter than shortTimeout milliseconds, its arc is drawn full until only the fraction
 * drainShare remains. Heartbeats reset such a timer so often that the arc would otherwise flicker.
 */
const shortTimeout = 1500;
const drainShare = 0.4;
/** Redraws wait this many milliseconds after an arrival, so that nearby arrivals share one redraw. */
const batchDelay = 50;
/**
 * While a timer's arc shrinks, it is redrawn each time the fraction arcStep of the timeout has passed, but at most once
 * every arcEvery milliseconds.
 */
const arcEvery = 60;
const arcStep = 0.015;

export class Traffic {
  /** The state that the ring draws. The caller fills in the servers. */
  readonly moment: Moment = { place: 0, servers: [], flights: new Map(), lost: [], broken: null, live: true };
  #lastId = 0;
  /** Numbers of the messages that will not arrive. */
  #lost = new Set<number>();
  #pulseStart = -pulseEvery;
  /** For each link: when a message was last shown, and the times of the last `flood` messages with entries. */
  #links = new Map<string, { shown: number; recent: number[] }>();
  /**
   * True if the tab is hidden or the user prefers reduced motion. The value is cached, because the media query forces a
   * style recalculation.
   */
  #isPaused = false;
  #timer = 0;
  #drawnAt = 0;
  /** True if a message was added since the last redraw. */
  #hasNewMessage = false;

  constructor(readonly draw: (at: number) => void) {
    const calm = window.matchMedia("(prefers-reduced-motion: reduce)");
    const changed = () => {
      this.#isPaused = document.hidden || calm.matches;
      this.moment.flights.clear();
      this.moment.lost = [];
      this.#scheduleRedraw();
    };
    document.addEventListener("visibilitychange", changed);
    calm.addEventListener("change", changed);
    changed();
  }

  /** Animates a message. Votes are rare and are always shown. Other messages are limited to one for each link at a
   * time, because drawing slows a busy leader. Heartbeats are sampled. */
  send(message: Omit<Flight, "message" | "at" | "due" | "text">, { lost = false, travelMs = 0 } = {}): void {
    const { flights } = this.moment;
    if (this.#isPaused || flights.size >= maxFlights) return;
    const at = performance.now();
    const flight: Flight = { ...message, message: ++this.#lastId, at, due: at + (travelMs || travelTime), text: "" };
    if (flight.type.startsWith("AppendEntries") && travelMs === 0) {
      if (isHeartbeat(flight) && at - this.#pulseStart >= pulseEvery) this.#pulseStart = at;
      const name = `${flight.from} ${flight.to} ${flight.reply}`,
        link = this.#links.get(name) ?? { shown: -Infinity, recent: [] };
      this.#links.set(name, link);
      const isSkipped = isHeartbeat(flight)
        ? at - this.#pulseStart > pulseWindow
        : link.recent.push(at) > flood && at - link.recent.shift()! < travelTime;
      if (isSkipped || at - link.shown < travelTime) return;
      link.shown = at;
    }
    flights.set(flight.message, flight);
    if (lost) this.#lost.add(flight.message);
    if (this.#hasNewMessage) return;
    this.#hasNewMessage = true;
    this.#scheduleRedraw();
  }

  /** Resets a server's election timer after a message from the leader. */
  leaderHeard(index: number): void {
    const server = this.moment.servers[index];
    if (!server?.timer) return;
    const from = performance.now();
    server.timer = { ...server.timer, from, to: from + server.timer.to - server.timer.from };
  }

  /** Draws now, and schedules a redraw for the next change. */
  show(): void {
    const at = (this.#drawnAt = performance.now());
    this.#hasNewMessage = false;
    const { flights, lost, servers } = this.moment;
    for (const [message, flight] of flights) {
      const end = this.#endOf(flight);
      if (end > at) continue;
      flights.delete(message);
      if (this.#lost.delete(message)) lost.push({ flight, at: end });
    }
    this.moment.lost = lost.filter((one) => crossEnd(one) > at);
    for (const { timer } of servers) if (timer) timer.full = drainStart(timer) > at;
    this.draw(at);
    this.#scheduleRedraw();
  }

  /** Returns the time at which a message's animation ends. A lost message stops halfway. */
  #endOf({ message, at, due }: Flight): number {
    return this.#lost.has(message) ? (at + due!) / 2 : due!;
  }

  /** Returns the time of the next change to the ring. */
  #nextChange(): number {
    const { flights, lost, servers } = this.moment;
    return Math.min(
      this.#hasNewMessage ? 0 : Infinity,
      ...[...flights.values()].map((flight) => this.#endOf(flight) + batchDelay),
      ...lost.map(crossEnd),
      ...servers.flatMap(({ timer }) =>
        timer?.kind === "election" && timer.to > this.#drawnAt
          ? [Math.max(drainStart(timer), this.#drawnAt + Math.max(arcEvery, arcStep * (timer.to - timer.from)))]
          : [],
      ),
    );
  }

  #scheduleRedraw(): void {
    clearTimeout(this.#timer);
    const next = this.#nextChange();
    if (next === Infinity || this.#isPaused) return;
    this.#timer = window.setTimeout(() => {
      if (this.#nextChange() <= performance.now()) this.show();
      else this.#scheduleRedraw(); // the timer was reset meanwhile
    }, next - performance.now());
  }
}

/** Returns the time at which the cross of a lost message disappears. */
function crossEnd({ flight, at }: Moment["lost"][number]): number {
  return at + flight.due! - flight.at;
}

/** Returns the time at which a timer's arc starts to shrink. */
function drainStart({ from, to }: Timer): number {
  return to - from < shortTimeout ? to - drainShare * (to - from) : from;
}
