// Messages that travel across the ring. The shape shows the kind: a heartbeat is a dot, entries are blocks in the
// colors of their terms, "?" asks for a vote and "✓" grants it. Replies are hollow. A lost message ends in a cross.
// While the ring has the attribute data-paused, an arrowhead shows each message's direction.

import { onKey, say, set, svg } from "../ui/dom";
import { clamp, way, type Geometry, type Point } from "./ring-geometry";
import { type Flight, hasTerm, type Moment } from "./timeline";
import { isHeartbeat, kindOf } from "./words";

/** The largest number of messages that are drawn at a time. */
const maxMessages = 80;
/** The latency of a message whose arrival time is unknown, in milliseconds. */
const defaultLatency = 10;
/** Phones need larger touch targets. */
const phone = matchMedia("(max-width: 60rem)");
/** The largest number of entries that are drawn for one message. */
const maxEntryBlocks = 4;
/** The share of its way that a message gets from a server that is cut off. So its cross is not beside a healthy one. */
const cutOffReach = 0.3;

export class RingMessages {
  readonly layer = svg("g", { class: "messages" });
  #drawn = new Map<number, SVGGElement>();
  #positions = new Map<number, Point>();
  #size = 0;

  constructor(private clicked: (message: number) => void) {}

  draw(moment: Moment, at: number | null, geometry: Geometry, picked: number | undefined): void {
    const size = messageSize(geometry),
      grip = Math.max(size * 1.7, phone.matches ? 22 : 0);
    const isResized = size !== this.#size; // as when a phone is rotated, or the page is zoomed
    this.#size = size;
    const seen = new Set<number>();
    const show = (flight: Flight, now: number | null, lost: boolean) => {
      const from = geometry.spots[flight.from];
      const to = geometry.spots[flight.to];
      if (!from || !to || seen.size >= maxMessages) return;
      seen.add(flight.message);
      const element = this.#drawn.get(flight.message) ?? this.#create(flight, size);
      const path = way(from, to, geometry.radius + size, size * 0.8);
      const reach = moment.servers[flight.from]?.cut && !moment.servers[flight.to]?.cut ? cutOffReach : 1;
      const { x, y } = between(path.from, path.to, reach * (now === null ? 0.5 : fractionTraveled(flight, now)));
      this.#positions.set(flight.message, { x, y });
      set(element, "transform", `translate(${x.toFixed(1)} ${y.toFixed(1)})`);
      set(element, "data-lost", lost);
      set(element, "data-picked", flight.message === picked);
      const [target, arrow] = element.children;
      set(target!, "r", grip);
      set(arrow!, "d", arrowhead(from, to, size, isHeartbeat(flight)));
      if (isResized) element.replaceChildren(target!, arrow!, ...messageShapes(flight, size, isHeartbeat(flight)));
    };
    for (const flight of moment.flights.values()) show(flight, at, false);
    for (const { flight, at: end } of moment.lost)
      if (at === null || at - end < (flight.due ?? flight.at + defaultLatency) - flight.at) show(flight, end, true);
    for (const [message, element] of this.#drawn) {
      if (seen.has(message)) continue;
      element.remove();
      this.#drawn.delete(message);
      this.#positions.delete(message);
    }
  }

  positionOf(message: number): Point {
    return this.#positions.get(message) ?? { x: 0, y: 0 };
  }

  #create(flight: Flight, size: number): SVGGElement {
    const heartbeat = isHeartbeat(flight);
    const element = svg(
      "g",
      {
        class: "message",
        role: "button",
        tabindex: heartbeat ? -1 : 0,
        "data-tint": flight.term % 6,
        "data-reply": flight.reply === true,
        "aria-label": `${kindOf(flight)}, ${hasTerm(flight) ? `term ${flight.term}, ` : ""}in flight`,
      },
      svg("circle", { class: "grip" }),
      svg("path", { class: "direction" }),
      ...messageShapes(flight, size, heartbeat),
    );
    const clicked = () => this.clicked(flight.message);
    element.addEventListener("click", clicked);
    onKey(element, (event) => {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      event.stopPropagation();
      clicked();
    });
    this.#drawn.set(flight.message, element);
    this.layer.append(element);
    return element;
  }
}

/** Returns half the height of a message. */
export function messageSize({ radius }: Geometry): number {
  return clamp(radius * 0.3, 7, 17);
}

/** Returns a message's shapes, centered on the origin. The last one is the cross, which is visible only if the
 * message is lost. */
export function messageShapes(flight: Flight, size: number, heartbeat: boolean): SVGElement[] {
  return [
    ...shape(flight, size, heartbeat),
    svg("path", { class: "cross", d: `M${-size} ${-size}L${size} ${size}M${size} ${-size}L${-size} ${size}` }),
  ];
}

function shape(flight: Flight, size: number, heartbeat: boolean): SVGElement[] {
  if (heartbeat) return [svg("circle", { class: "body", r: size * 0.42 })];
  if (flight.entries?.length) {
    const terms = flight.entries.slice(0, maxEntryBlocks);
    const wide = size * 1.15;
    return terms.map((term, i) =>
      svg("rect", {
        class: "block",
        "data-tint": term % 6,
        x: (i - terms.length / 2) * wide + 1,
        y: -size * 0.75,
        width: wide - 2,
        height: size * 1.5,
        rx: size * 0.25,
      }),
    );
  }
  const sign = svg("text", { dy: "0.36em" });
  sign.style.fontSize = `${(size * 1.35).toFixed(1)}px`;
  say(sign, signOf(flight));
  return [svg("circle", { class: "body", r: size }), sign];
}

/** Returns the path of an arrowhead just ahead of a message. */
function arrowhead(from: Point, to: Point, size: number, heartbeat: boolean): string {
  const angle = Math.atan2(to.y - from.y, to.x - from.x),
    base = size * (heartbeat ? 0.7 : 1.3);
  const corner = (ahead: number, aside: number) =>
    `${(ahead * Math.cos(angle) - aside * Math.sin(angle)).toFixed(1)} ` +
    `${(ahead * Math.sin(angle) + aside * Math.cos(angle)).toFixed(1)}`;
  return `M${corner(base, size * 0.35)}L${corner(base + size * 0.6, 0)}L${corner(base, -size * 0.35)}Z`;
}

function signOf(flight: Flight): string {
  if (flight.reply) return flight.yes === undefined ? "" : flight.yes ? "✓" : "✕";
  return flight.type.includes("Vote") ? "?" : flight.type === "TimeoutNow" ? "!" : "…";
}

/** Returns the fraction of its path that a message has traveled, from 0 to 1. */
function fractionTraveled(flight: Flight, at: number): number {
  return clamp((at - flight.at) / ((flight.due ?? flight.at + defaultLatency) - flight.at || 1), 0, 1);
}

function between(from: Point, to: Point, share: number): Point {
  return { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
}
