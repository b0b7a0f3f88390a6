// Shows the messages between real tabs on a ring. The browser moves them (ring-flights.ts), so the ring is
// drawn only when something begins or ends.

import type { Flight, Moment, Timer } from "./story";
import { isHeartbeat } from "./words";

/** How long a message is visible on its way, in milliseconds, and the largest number of visible
 * messages. */
const travel = 400;
const most = 28;
/** If more than so many messages come on a way while one is shown there, nobody can follow them. Then the next one is
 * shown after floodGap, in milliseconds, and the commands have the processor. */
const flood = 10;
const floodGap = 2000;
/** Heartbeats are drawn once every pulseEvery milliseconds, all those of one moment together. */
const pulseEvery = 5000;
const moment = 60;
/** Election timeouts below this time, in milliseconds, have a full arc until this share of them is left. With
 * each message of the leader they begin again, and nobody can see the difference. */
const shortTimeout = 1500;
const calmShare = 0.4;
/** The ring is drawn so many milliseconds after a message has arrived, together with the end of others. */
const together = 50;
/** The time between two pictures of an arc that becomes empty: at least so many milliseconds, and this share of
 * its timeout. */
const arcEvery = 60;
const arcStep = 0.015;

export class Traffic {
  /** What the ring draws. The owner of this object sets the servers. */
  readonly moment: Moment = { place: 0, servers: [], flights: new Map(), lost: [], broken: null, live: true };
  #message = 0;
  /** Numbers of the messages that will not arrive. */
  #lost = new Set<number>();
  #pulse = -pulseEvery;
  /** When a message was last shown on each way, and how many came while it was shown. */
  #ways = new Map<string, { shown: number; during: number }>();
  /** True if nothing moves: the tab is hidden, or the user prefers reduced motion. It is noted here, since each
   * question would make the browser calculate the styles of all that moves. */
  #still = false;
  #timer = 0;
  #drawnAt = 0;
  /** True if a message was sent since the last picture. */
  #isNew = false;

  constructor(readonly draw: (at: number) => void) {
    const calm = window.matchMedia("(prefers-reduced-motion: reduce)");
    const changed = () => {
      this.#still = document.hidden || calm.matches;
      this.moment.flights.clear();
      this.moment.lost = [];
      this.#wait();
    };
    document.addEventListener("visibilitychange", changed);
    calm.addEventListener("change", changed);
    changed();
  }

  /** Shows a message that travels. Votes are rare, so all of them are shown. On each way, only one other
   * message is shown at a time, and fewer while many come: drawing slows the commits of a busy leader. Of the
   * heartbeats only a sample is shown. */
  send(message: Omit<Flight, "message" | "at" | "due" | "text">, { lost = false, travelMs = 0 } = {}): void {
    const { flights } = this.moment;
    if (this.#still || flights.size >= most) return;
    const at = performance.now();
    const flight: Flight = { ...message, message: ++this.#message, at, due: at + (travelMs || travel), text: "" };
    if (flight.type.startsWith("AppendEntries") && travelMs === 0) {
      if (isHeartbeat(flight) && at - this.#pulse >= pulseEvery) this.#pulse = at;
      const way = `${flight.from} ${flight.to} ${flight.reply}`,
        { shown, during } = this.#ways.get(way) ?? { shown: -Infinity, during: 0 };
      const isBusy = at - shown < travel;
      const isHidden =
        isBusy || (during > flood && at - shown < floodGap) || (isHeartbeat(flight) && at - this.#pulse > moment);
      this.#ways.set(way, isHidden ? { shown, during: during + Number(isBusy) } : { shown: at, during: 0 });
      if (isHidden) return;
    }
    flights.set(flight.message, flight);
    if (lost) this.#lost.add(flight.message);
    if (this.#isNew) return;
    this.#isNew = true;
    this.#wait();
  }

  /** Starts the election timer of a server again, since it has heard the leader. */
  leaderHeard(index: number): void {
    const server = this.moment.servers[index];
    if (!server?.timer) return;
    const from = performance.now();
    server.timer = { ...server.timer, from, to: from + server.timer.to - server.timer.from };
  }

  /** Draws now, and then when a message begins or ends its way, or an arc becomes empty. Nothing moves in a hidden
   * tab, or if the user prefers reduced motion. */
  show(): void {
    const at = (this.#drawnAt = performance.now());
    this.#isNew = false;
    const { flights, lost, servers } = this.moment;
    for (const [message, flight] of flights) {
      const end = this.#endOf(flight);
      if (end > at) continue;
      flights.delete(message);
      if (this.#lost.delete(message)) lost.push({ flight, at: end });
    }
    this.moment.lost = lost.filter((one) => crossEnd(one) > at);
    for (const { timer } of servers) if (timer) timer.full = emptyFrom(timer) > at;
    this.draw(at);
    this.#wait();
  }

  /** Returns when a message arrives. A lost one travels half way. */
  #endOf({ message, at, due }: Flight): number {
    return this.#lost.has(message) ? (at + due!) / 2 : due!;
  }

  /** Returns when the ring changes by itself. */
  #next(): number {
    const { flights, lost, servers } = this.moment;
    return Math.min(
      this.#isNew ? 0 : Infinity,
      ...[...flights.values()].map((flight) => this.#endOf(flight) + together),
      ...lost.map(crossEnd),
      ...servers.flatMap(({ timer }) =>
        timer?.kind === "election" && timer.to > this.#drawnAt
          ? [Math.max(emptyFrom(timer), this.#drawnAt + Math.max(arcEvery, arcStep * (timer.to - timer.from)))]
          : [],
      ),
    );
  }

  #wait(): void {
    clearTimeout(this.#timer);
    const next = this.#next();
    if (next === Infinity || this.#still) return;
    this.#timer = window.setTimeout(() => {
      if (this.#next() <= performance.now()) this.show();
      else this.#wait(); // the leader was heard
    }, next - performance.now());
  }
}

/** Returns when the cross of a lost message ends. */
function crossEnd({ flight, at }: Moment["lost"][number]): number {
  return at + flight.due! - flight.at;
}

/** Returns from when on the arc of a timer is not full. */
function emptyFrom({ from, to }: Timer): number {
  return to - from < shortTimeout ? to - calmShare * (to - from) : from;
}
