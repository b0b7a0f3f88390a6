// One server on the ring: its disc with the term, the arc of its election timeout, its name, its role and its
// newest commands.

import { onKey, say, set, svg } from "../ui/dom";
import { RingCommands, type ShownCommand } from "./ring-commands";
import { labelGap, lineHeight, type Spot } from "./ring-geometry";
import type { ServerNow, TimelineServer } from "./timeline";
import { fit, smallest } from "./text";
import { standing } from "./words";

/**
 * A server as the ring shows it. The optional fields are for real tabs, which have more to show than a simulated
 * server.
 */
export interface RingServer extends TimelineServer {
  /** Overrides the role label: the preferred text, followed by shorter alternatives. An empty list hides the label. */
  standing?: string[];
  /** A third line of the label, below the name and the role. */
  note?: string;
  /** Its newest commands, oldest first. They get the lines that the texts leave free. */
  commands?: readonly ShownCommand[];
  /** Set if it is cut off. Neighbors with the same number are drawn behind one line. */
  side?: number | undefined;
  /** True for an empty position on the ring. */
  vacant?: boolean;
  /** True for a running server whose role and term are not known. */
  unknown?: boolean;
  /** True if the note is a warning. */
  alarm?: boolean;
  /** A sentence about the server, for screen readers. */
  description?: string;
}

/** The font size of the word "term", as a fraction of the radius. */
const captionShare = 0.3;

export class RingNode {
  readonly element: SVGGElement;
  #spot: Spot = { x: 0, y: 0, side: "below", lines: 0, room: 0 };
  #radius = 0;
  #em = 16;
  #focus = svg("circle", { class: "focus" });
  #edge = svg("circle", { class: "edge" });
  #disc = svg("circle", { class: "disc" });
  #hatch = svg("circle", { class: "hatch" });
  #arc = svg("circle", { class: "arc", pathLength: 100, transform: "rotate(-90)" });
  #caption = svg("text", { class: "caption", "aria-hidden": "true" }, "term");
  #term = svg("text", { class: "term" });
  #texts = [svg("text", { class: "name" }), svg("text", { class: "standing" }), svg("text", { class: "note" })];
  readonly commands = new RingCommands();
  #written = "";

  constructor(clicked: () => void) {
    this.element = svg(
      "g",
      { class: "server", role: "button", tabindex: 0 },
      this.#focus,
      this.#edge,
      this.#disc,
      this.#hatch,
      this.#arc,
      ...[this.#caption, this.#term, ...this.#texts].flatMap((text) => [text, " "]),
      this.commands.element,
    );
    this.element.addEventListener("click", clicked);
    onKey(this.element, (event) => {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      event.stopPropagation();
      clicked();
    });
  }

  /** Moves the server to its spot. */
  move(spot: Spot, radius: number, em: number): void {
    this.#spot = spot;
    this.#radius = radius;
    this.#em = em;
    this.#written = "";
    this.commands.resize(radius, em);
    const ring = 0.34 * em; // distance from the disc to the arc
    set(this.element, "transform", `translate(${spot.x.toFixed(1)} ${spot.y.toFixed(1)})`);
    for (const circle of [this.#disc, this.#hatch]) set(circle, "r", radius);
    for (const circle of [this.#edge, this.#arc]) set(circle, "r", radius + ring);
    set(this.#focus, "r", radius + 2.2 * ring);
    // A large disc has the word "term" above the number.
    const captioned = radius >= 2.5 * smallest();
    const size = Math.max(0.8 * em, radius * (captioned ? 0.85 : 0.95));
    this.#term.style.fontSize = `${size.toFixed(1)}px`;
    set(this.#term, "y", ((captioned ? 0.52 : 0.36) * size).toFixed(1));
    this.#caption.style.fontSize = `${Math.max(smallest(), captionShare * radius).toFixed(1)}px`;
    set(this.#caption, "y", (-0.42 * radius).toFixed(1));
    set(this.#caption, "visibility", captioned ? "inherit" : "hidden");
  }

  /** Draws the server as it is at time `at`. */
  draw(server: RingServer, now: ServerNow, index: number, name: (index: number) => string, at: number | null): void {
    const does = server.standing ?? standing(now, index, name);
    const term = server.unknown ? "?" : now.term > 0 ? String(now.term) : "";
    set(this.element, "data-role", server.vacant ? "vacant" : server.unknown ? "unknown" : now.up ? now.role : "down");
    set(this.element, "data-cut", now.cut && now.up);
    set(this.element, "data-tint", now.term > 0 && now.term % 6);
    set(this.element, "data-alarm", server.alarm === true);
    say(this.#term, server.vacant ? "+" : term);
    say(this.#caption, term && "term");
    const role = does[0] ?? standing(now, index, name)[0]; // screen readers get it even if the label is hidden
    set(this.element, "aria-description", server.description ?? `${server.name}, ${role}, term ${now.term}`);
    const short = server.name.replace(/^.* (?=\D+$)/, ""); // "Swift Otter" becomes "Otter", but "Ann 2" stays whole
    this.#drawLabel([[server.name, short], does, [server.note ?? ""]], server.commands ?? []);
    // The accessible name contains the visible text, so that voice control can select the server by it.
    const visible = [...this.element.querySelectorAll("text")].map(({ textContent }) => textContent).filter(Boolean);
    set(this.element, "aria-label", [...visible, ...(this.#texts[0]!.textContent ? [] : [server.name])].join(" "));
    this.wait(now, at);
  }

  /** Writes as many label lines as fit, first the texts and then the commands. */
  #drawLabel(texts: string[][], commands: readonly ShownCommand[]): void {
    const { lines, room } = this.#spot;
    const textRows = Math.min(lines, texts.filter((text) => text[0]).length),
      rows = Math.min(lines, textRows + commands.length),
      { x, top, anchor } = this.#labelOrigin(rows);
    const below = top + textRows * lineHeight * this.#em;
    this.commands.draw(commands, { x, top: below, anchor, rows: rows - textRows, room });
    const written = `${texts.join("\n")} ${rows}`;
    if (written === this.#written) return;
    this.#written = written;
    let row = 0;
    this.#texts.forEach((element, i) => {
      const nameless = i > 0 && row === 0; // a role without a name would be confusing
      const text = fit(row < textRows && !nameless ? texts[i]! : [], room, element);
      say(element, text);
      if (text === "") return;
      set(element, "x", x);
      set(element, "y", (top + (row + 0.8) * lineHeight * this.#em).toFixed(1));
      set(element, "text-anchor", anchor);
      row++;
    });
  }

  /** Returns where a label with this number of lines begins, and how it is aligned. */
  #labelOrigin(rows: number): { x: number; top: number; anchor: "middle" | "end" | "start" } {
    const tall = rows * lineHeight * this.#em,
      away = this.#radius + labelGap * this.#em;
    switch (this.#spot.side) {
      case "above":
        return { x: 0, top: -away - tall, anchor: "middle" };
      case "below":
        return { x: 0, top: away, anchor: "middle" };
      case "left":
        return { x: -away, top: -tall / 2, anchor: "end" };
      case "right":
        return { x: away, top: -tall / 2, anchor: "start" };
    }
  }

  /** Draws the time that is left until the election timeout. */
  wait(now: ServerNow, at: number | null): void {
    const timer = now.up && now.role !== "leader" && now.timer?.kind === "election" ? now.timer : null;
    const left = timer
      ? timer.full
        ? 1
        : Math.max(0, Math.min(1, (timer.to - (at ?? timer.from)) / (timer.to - timer.from || 1)))
      : 0;
    set(this.#arc, "stroke-dasharray", `${(100 * left).toFixed(1)} 100`);
    set(this.#arc, "visibility", left > 0.005 ? "visible" : "hidden");
    set(this.#arc, "data-soon", left < 0.25);
  }
}
