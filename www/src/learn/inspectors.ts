// Outside the lessons, the inspectors show the server and the message that were clicked last. They follow the playhead.

import { button, drawOnce, h, say, set } from "../ui/dom";
import type { Pick } from "../pictures/ring";
import { serverTable } from "../pictures/state-table";
import { describeMessage, messageFields } from "../pictures/step-text";
import type { Flight, Timer } from "../pictures/timeline";
import type { Player, Scene } from "../simulator/player";

export class Inspectors {
  #table = h("div", { class: "state-table", tabindex: 0, role: "group", "aria-label": "State of the server" });
  #timer = h("p", { class: "timer" });
  #description = h("span");
  #fields = h("code", { translate: "no" });
  #serverPart = this.#part("server", h("div", {}, this.#table, this.#timer), () => (this.#server = undefined));
  #messagePart = this.#part(
    "message",
    h("p", {}, this.#description, " ", this.#fields),
    () => (this.#sent = undefined),
  );
  readonly element = h("section", { class: "inspectors", hidden: true }, this.#messagePart, this.#serverPart);
  /** The index of the server, and that of the event in which the message was sent. */
  #server: number | undefined;
  #sent: number | undefined;

  constructor(readonly player: Player) {
    document.addEventListener("picked", (event) => this.#inspect((event as CustomEvent<Pick>).detail));
    player.watch((scene) => this.#draw(scene));
  }

  #part(name: string, content: HTMLElement, forget: () => void): HTMLElement {
    const close = () => {
      forget();
      document.querySelector<HTMLElement>("cluster-logs button")?.focus({ preventScroll: true });
      this.player.redraw();
    };
    const closeButton = button("✕", close, { class: "quiet", "aria-label": `Close the ${name}'s details` });
    return h("div", { class: `of-${name}` }, content, closeButton);
  }

  #inspect(what: Pick): void {
    const { events } = this.player.stage.timeline;
    if ("server" in what) this.#server = what.server;
    else this.#sent = events.findIndex((event) => event.kind === "sent" && event.message === what.message);
  }

  #draw({ timeline, moment, at, from }: Scene): void {
    const { lessonNumber, view } = this.player.stage;
    if (lessonNumber > 0) this.#server = undefined;
    if (lessonNumber > 0 || from <= (this.#sent ?? -1)) this.#sent = undefined; // the history was replaced
    const index = this.#server ?? -1,
      server = index < view.servers ? moment.servers[index] : undefined,
      message = timeline.events[this.#sent ?? -1];
    set(this.#serverPart, "hidden", !server);
    set(this.#messagePart, "hidden", !message);
    set(this.element, "hidden", !server && !message);
    if (server) {
      const shown = { ...server, log: [], timer: null };
      drawOnce(this.#table, [index, shown], () => [serverTable(timeline, index, server)]);
      say(this.#timer, server.up && server.timer ? timerText(server.timer, at) : "");
    }
    if (message?.kind !== "sent") return;
    const flight = moment.flights.get(message.message),
      past = moment.place > this.#sent! ? "no longer in flight" : "not sent yet";
    say(this.#description, `${describeMessage(timeline, message)}, ${flight ? flightText(flight, at) : past}:`);
    say(this.#fields, messageFields(message));
  }
}

function timerText({ kind, from, to }: Timer, at: number): string {
  const left = `${Math.round(Math.max(0, to - at))} ms`;
  return kind === "heartbeat" ? `Next heartbeat in ${left}` : `Times out in ${left} of ${Math.round(to - from)}`;
}

function flightText(flight: Flight, at: number): string {
  const ms = (duration: number) => `${Math.max(0, duration).toFixed(1)} ms`;
  return `sent ${ms(at - flight.at)} ago, due in ${ms((flight.due ?? at) - at)}`;
}
