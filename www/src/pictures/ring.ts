// <cluster-ring> shows the servers in a ring: the leader, the terms, the links, and the time until
// each election timeout. Messages travel across the ring.
//
// A server's disc has the color of its term, and the leader's is solid. A line connects each server to its leader, or
// to the candidate that it voted for. The arc around a disc is the time left until its election timeout. A click on a
// server or a message dispatches a "pick" event.

import { drawOnce, h, set, svg } from "../ui/dom";
import { commandsKey, maxCommands } from "./ring-commands";
import { RingFlights } from "./ring-flights";
import { RingMessages } from "./ring-messages";
import { RingNode, type RingServer } from "./ring-node";
import { partitionPath } from "./ring-partition";
import { layOut, way, type Geometry, type Point } from "./ring-geometry";
import type { Moment, ServerNow } from "./timeline";

export type { RingServer } from "./ring-node";

/** What was clicked: a server, by its index, or a message, by its number. */
export type Pick = { server: number } | { message: number };

/** The width of a letter, in units of the text size. */
const letterWidth = 0.58;
/** The minimum label width, in characters, for a server whose label also shows its role. */
const minLabelWidth = 13;
/** The same for a server whose label also shows commands. */
const minCommandsWidth = 16;
/** A ring that is lower than this many em reserves no line for notes, because its messages need the space. */
const minNoteHeight = 24;
/** The height of the line that explains the commands' marks, in em. */
const keyHeight = 1.6;

declare global {
  interface HTMLElementTagNameMap {
    "cluster-ring": ClusterRing;
  }
}

export class ClusterRing extends HTMLElement {
  #picture = svg("svg", { role: "group", "aria-label": "Servers" });
  #ring = svg("ellipse", { class: "ring" });
  #lines = svg("g", { class: "lines" });
  #cuts = svg("path", { class: "cuts" });
  #partition = svg("path", { class: "partition" });
  #nodes = svg("g");
  #list: { node: RingNode; line: SVGLineElement }[] = [];
  #messages = new RingMessages((message) => this.#pick({ message }));
  #flights = new RingFlights();
  #key = h("p", { class: "key", translate: "yes" });
  #geometry: Geometry | undefined;
  #size = { width: 0, height: 0, em: 16 };
  #layoutKey = "";
  /** Repeats the latest call of `draw`, after a resize. */
  #redraw: (() => void) | undefined;
  #drawn: { geometry: Geometry; servers: readonly RingServer[]; now: readonly ServerNow[] } | undefined;

  connectedCallback(): void {
    if (this.childElementCount > 0) return;
    this.translate = false; // server names, terms and entries must not be translated
    this.#picture.append(
      svg(
        "defs",
        {},
        svg(
          "pattern",
          { id: "cut-off", width: 7, height: 7, patternUnits: "userSpaceOnUse", patternTransform: "rotate(45)" },
          svg("rect", { width: 2.5, height: 7 }),
        ),
      ),
      this.#ring,
      this.#lines,
      this.#cuts,
      this.#partition,
      this.#nodes,
      this.#messages.layer,
    );
    this.append(h("div", { class: "box" }, this.#picture, this.#flights.layer, this.#key));
    new ResizeObserver(() => {
      this.#size = {
        width: this.clientWidth,
        height: this.clientHeight,
        em: parseFloat(getComputedStyle(this).fontSize),
      };
      this.#redraw?.();
    }).observe(this);
  }

  /** Draws the cluster at one moment. `at` is the time, which positions the messages; if it is null, they are drawn
   * halfway. */
  draw(servers: readonly RingServer[], moment: Moment, at: number | null, picked?: Pick): void {
    this.#redraw = () => this.draw(servers, moment, at, picked);
    const hasCommands = servers.some(({ commands }) => commands),
      noteLines = servers.some(({ note }) => note) && this.#size.height >= minNoteHeight * this.#size.em ? 1 : 0,
      textLines = servers.some(({ standing }) => standing?.length !== 0) ? 2 : 1;
    const widths = servers.map(({ name, standing }) => Math.max(name.length, standing?.length ? minLabelWidth : 0));
    const geometry = hasCommands
      ? this.#layOut(servers.length, Math.max(minCommandsWidth, ...widths), textLines + maxCommands, keyHeight)
      : this.#layOut(servers.length, Math.max(...widths), textLines + noteLines, 0);
    if (!geometry) return;
    const name = (index: number) => servers[index]?.name ?? "?";
    // With real tabs, most redraws only add or remove messages, so the servers are not redrawn.
    const same =
      moment.live &&
      geometry === this.#drawn?.geometry &&
      servers === this.#drawn.servers &&
      moment.servers === this.#drawn.now;
    this.#drawn = { geometry, servers, now: moment.servers };
    if (same) this.#list.forEach(({ node }, i) => node.wait(moment.servers[i]!, at));
    else
      servers.forEach((server, i) => {
        const { node, line } = this.#list[i]!;
        node.draw(server, moment.servers[i]!, i, name, at);
        set(node.element, "aria-pressed", String(picked !== undefined && "server" in picked && picked.server === i));
        this.#connect(line, i, moment);
      });
    if (!same) this.#drawKey();
    set(
      this.#cuts,
      "d",
      (moment.cuts ?? []).map(([a, b]) => cross(geometry.spots[a]!, geometry.spots[b]!, geometry.radius)).join(""),
    );
    const sides = servers.map(({ side }) => side);
    set(this.#partition, "d", partitionPath(sides, geometry));
    if (moment.live) this.#flights.draw(moment, geometry);
    else this.#messages.draw(moment, at, geometry, picked && "message" in picked ? picked.message : undefined);
  }

  /** Returns the position and radius of a server or a message. */
  positionOf(what: Pick): Point & { radius: number } {
    if ("message" in what) return { ...this.#messages.positionOf(what.message), radius: 12 };
    const { x, y } = this.#geometry?.spots[what.server] ?? { x: 0, y: 0 };
    return { x, y, radius: this.#geometry?.radius ?? 0 };
  }

  focusOn(what: Pick): void {
    if ("server" in what) this.#list[what.server]?.node.element.focus({ preventScroll: true });
  }

  #drawKey(): void {
    const parts = commandsKey(this.#list.map(({ node }) => node.commands));
    drawOnce(this.#key, parts, () => parts.map(({ text, mark }) => h("span", { "data-mark": mark ?? false }, text)));
  }

  #pick(what: Pick): void {
    this.dispatchEvent(new CustomEvent<Pick>("pick", { detail: what, bubbles: true }));
  }

  /**
   * Recomputes the layout if the number of servers, the longest name or the ring's size has changed. `footer` em stay
   * free at the bottom.
   */
  #layOut(n: number, longest: number, lines: number, footer: number): Geometry | undefined {
    const { width, height, em } = this.#size;
    if (width === 0 || height === 0 || n === 0) return undefined;
    const now = `${n} ${longest} ${width} ${height} ${em} ${lines}`;
    if (now === this.#layoutKey) return this.#geometry;
    this.#layoutKey = now;
    const geometry = (this.#geometry = layOut(n, width, height - footer * em, em, longest * letterWidth, lines));
    set(this.#picture, "viewBox", `0 0 ${width} ${height}`);
    for (const [key, value] of Object.entries({
      cx: geometry.center.x,
      cy: geometry.center.y,
      rx: geometry.rx,
      ry: geometry.ry,
    })) {
      set(this.#ring, key, value.toFixed(1));
    }
    while (this.#list.length < n) this.#addServer(this.#list.length);
    for (const { node, line } of this.#list.splice(n)) {
      node.element.remove();
      line.remove();
    }
    this.#list.forEach(({ node }, i) => node.move(geometry.spots[i]!, geometry.radius, em));
    return geometry;
  }

  #addServer(index: number): void {
    const node = new RingNode(() => this.#pick({ server: index }));
    const line = svg("line");
    this.#list.push({ node, line });
    this.#nodes.append(node.element);
    this.#lines.append(line);
  }

  /** Draws the line from a server to its leader or, if it knows no leader, to the candidate that it has voted for. */
  #connect(line: SVGLineElement, index: number, { servers, cuts }: Moment): void {
    const server = servers[index]!;
    const target = server.leader ?? server.votedFor;
    const other = target === null ? undefined : servers[target];
    const vote = server.leader === null;
    // A cut link is drawn instead of this line.
    const isCut = cuts?.some((link) => link.includes(index) && link.includes(target!)) ?? false;
    const shown =
      !isCut &&
      server.up &&
      other !== undefined &&
      target !== index &&
      !(vote && (!other.up || other.term !== server.term));
    set(line, "visibility", shown ? "visible" : "hidden");
    if (!shown) return;
    const { spots, radius } = this.#geometry!;
    const { from, to } = way(spots[index]!, spots[target!]!, radius + 0.55 * this.#size.em, 0);
    for (const [key, value] of Object.entries({ x1: from.x, y1: from.y, x2: to.x, y2: to.y }))
      set(line, key, value.toFixed(1));
    set(line, "data-tint", server.term % 6);
    const heard =
      other!.up &&
      (cuts !== undefined || (!other!.cut && !server.cut)) &&
      other!.role === "leader" &&
      other!.term === server.term;
    set(line, "data-kind", vote ? "vote" : heard ? "follows" : "believes");
  }
}

/** Returns the path of a cut link: a line between two servers, with a cross in its middle. */
function cross(a: Point, b: Point, radius: number): string {
  const { from, to } = way(a, b, radius * 1.3, 0);
  const x = (a.x + b.x) / 2,
    y = (a.y + b.y) / 2,
    arm = radius * 0.3;
  return (
    `M${from.x} ${from.y}L${to.x} ${to.y}M${x - arm} ${y - arm}l${2 * arm} ${2 * arm}m0 ` +
    `${-2 * arm}l${-2 * arm} ${2 * arm}`
  );
}
