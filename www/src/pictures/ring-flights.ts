// Animates the messages between real tabs. Unlike a simulation, they never need to be paused, so each message is a
// compositor animation, and the page does not repaint while it travels.

import { h, set, svg } from "../ui/dom";
import { messageSize, messageShapes } from "./ring-messages";
import { way, type Geometry, type Point } from "./ring-geometry";
import type { Flight, Moment } from "./timeline";
import { isHeartbeat } from "./words";

/** The interval between animation steps, in milliseconds. All messages step in sync. */
const stepInterval = 50;
/** How long an animation holds at its destination, in milliseconds. The message is normally removed before that,
 * which saves the repaint at the animation's end. */
const holdDuration = 300;

export class RingFlights {
  readonly layer = h("div", { class: "flights", "aria-hidden": "true" });
  #drawn = new Map<number, { element: SVGElement; motion: Animation }>();
  #geometry: Geometry | undefined;

  draw({ flights, lost }: Moment, geometry: Geometry): void {
    const seen = new Set(
      geometry === this.#geometry ? [...flights.keys(), ...lost.map(({ flight }) => flight.message)] : [],
    );
    this.#geometry = geometry;
    for (const [message, { element, motion }] of this.#drawn) {
      if (seen.has(message)) continue;
      motion.cancel();
      element.remove();
      this.#drawn.delete(message);
    }
    for (const flight of flights.values()) if (!this.#drawn.has(flight.message)) this.#start(flight, geometry);
    for (const { flight, at } of lost) {
      const drawn = this.#drawn.get(flight.message);
      if (!drawn || drawn.element.hasAttribute("data-lost")) continue;
      set(drawn.element, "data-lost", true);
      drawn.motion.pause();
      drawn.motion.currentTime = at - flight.at;
    }
  }

  #start(flight: Flight, geometry: Geometry): void {
    const from = geometry.spots[flight.from],
      to = geometry.spots[flight.to];
    if (!from || !to) return;
    const size = messageSize(geometry),
      path = way(from, to, geometry.radius + size, size * 0.8),
      time = flight.due! - flight.at;
    const element = svg(
      "svg",
      { class: "message", "data-tint": flight.term % 6, "data-reply": flight.reply === true },
      ...messageShapes(flight, size, isHeartbeat(flight)),
    );
    this.layer.append(element);
    const at = ({ x, y }: Point): Keyframe => ({ transform: `translate(${x.toFixed(1)}px, ${y.toFixed(1)}px)` });
    const steps = Math.ceil(time / stepInterval),
      duration = steps * stepInterval + holdDuration;
    const motion = element.animate(
      [
        { ...at(path.from), easing: `steps(${steps})` },
        { ...at(path.to), offset: (steps * stepInterval) / duration },
        at(path.to),
      ],
      duration,
    );
    motion.startTime = Math.floor(flight.at / stepInterval) * stepInterval;
    this.#drawn.set(flight.message, { element, motion });
  }
}
