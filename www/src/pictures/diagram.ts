// <story-diagram> draws a story as a timeline. Time runs downward, and each server has a column in the color of its
// term. A thick edge marks a leader, hatching a partitioned server, and a gap a stopped one. Client operations are bars
// from call to return.
//
// Only the visible part is painted, on a canvas, so 40,000 events scroll smoothly. Clicks and arrow keys move the
// playhead; with Shift, arrow keys skip to the next event of one server. Each move dispatches a "seek" event.

import { h, onKey, set } from "../ui/dom";
import { lanesFor } from "./diagram-clients";
import { prefixLength, DiagramLayout } from "./diagram-layout";
import { paint } from "./diagram-paint";
import type { Lane, View } from "./diagram-view";
import type { Palette } from "./pen";
import { ShardBand } from "./shard-band";
import { placeAt, type Story } from "./story";
import { smallest } from "./text";
import { sentences } from "./words";

/** The detail of a "seek" event: the playhead's time, the number of events up to it, and the selected server. */
export interface Seek {
  at: number;
  place: number;
  server: number | null;
}

/** The playhead rests at this fraction of the height, or lower at the end of the story. */
const playheadRest = 0.65;
const playheadRestAtEnd = 0.92;
/** The number of sentences about the story for screen readers. */
const spokenSentences = 12;

declare global {
  interface HTMLElementTagNameMap {
    "story-diagram": StoryDiagram;
  }
}

export class StoryDiagram extends HTMLElement {
  #band = new ShardBand();
  #names = h("div", { class: "names", "aria-hidden": "true" });
  #canvas = h("canvas");
  /** A spacer as tall as the whole story. The canvas sticks to its visible part. */
  #spacer = h("div", {}, this.#canvas);
  #scroller = h(
    "div",
    { class: "scroller", tabindex: 0, role: "application", "aria-label": "Diagram: arrow keys step through the story" },
    this.#spacer,
  );
  #text = h("ol", { class: "offscreen", "aria-label": "The story around this moment" });
  #probes = Array.from({ length: 6 }, (_, i) => h("i", { "data-tint": i }));
  #inks = h("div", { class: "inks", hidden: true }, ...this.#probes);
  #layout = new DiagramLayout(0);
  #story: Story = { servers: [], events: [], end: 0 };
  #at = 0;
  #column: number | null = null;
  #proof: ReadonlySet<number> = new Set();
  #frame = 0;

  connectedCallback(): void {
    if (this.childElementCount > 0) return;
    this.append(this.#band.element, this.#names, this.#scroller, this.#text, this.#inks);
    this.#scroller.addEventListener("scroll", () => this.#scheduleDraw(), { passive: true });
    onKey(this.#scroller, (event) => this.#key(event));
    this.#canvas.addEventListener("click", (event) => this.#click(event));
    new ResizeObserver(() => this.show(this.#at, true)).observe(this.#scroller);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.#scheduleDraw());
    new MutationObserver(() => this.#scheduleDraw()).observe(document.documentElement, {
      attributeFilter: ["data-theme", "data-hall"],
    });
  }

  /** Sets the story. from is the index of the first event that has changed since the last call. */
  setStory(story: Story, from = 0): void {
    if (from < this.#layout.place || this.#layout.servers !== story.servers.length) {
      this.#layout = new DiagramLayout(story.servers.length);
      this.#names.replaceChildren(...story.servers.map((server) => h("span", {}, server.name)));
      delete this.#names.dataset["lanes"];
    }
    this.#story = story;
    this.#layout.add(story);
    this.#scheduleDraw();
  }

  /** Moves the playhead. The view follows it if it was visible, or if reveal is true. */
  show(at: number, reveal = false): void {
    const before = this.#layout.yAt(this.#at);
    this.#at = at;
    const y = this.#layout.yAt(at);
    const { scrollTop, clientHeight } = this.#scroller;
    const inSight = before >= scrollTop - 4 && before <= scrollTop + clientHeight + 4;
    const low = at >= this.#story.end ? playheadRestAtEnd : playheadRest;
    const away = y > scrollTop + clientHeight * low || y < scrollTop + clientHeight * 0.12;
    this.#resizeSpacer();
    if ((inSight || reveal) && away)
      this.#scroller.scrollTop = Math.max(0, y - clientHeight * (y < scrollTop ? 0.3 : low));
    this.#scheduleDraw();
  }

  /** Highlights the events that prove a violation. */
  prove(places: readonly number[]): void {
    this.#proof = new Set(places);
    this.#scheduleDraw();
  }

  /** Describes the events before the playhead for screen readers. */
  read(): void {
    const { place } = this.#seek(this.#at);
    const lines = sentences(this.#story, Math.max(0, place - 200), place, () => true);
    this.#text.replaceChildren(...lines.slice(-spokenSentences).map((line) => h("li", {}, line)));
  }

  #scheduleDraw(): void {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.#draw();
    });
  }

  /** Sets the height of the scrolled content. */
  #resizeSpacer(): void {
    const height =
      this.#layout.yAt(Math.max(this.#story.end, this.#at)) + this.#scroller.clientHeight * (1 - playheadRest);
    this.#spacer.style.height = `${Math.ceil(height / 50) * 50}px`;
  }

  #draw(): void {
    this.#band.draw(this.#story.shards, this.#at);
    const width = this.#scroller.clientWidth;
    const height = this.#scroller.clientHeight;
    if (width === 0 || height === 0 || this.#layout.servers === 0) return;
    this.#resizeSpacer();
    const ratio = window.devicePixelRatio || 1;
    if (this.#canvas.width !== Math.round(width * ratio) || this.#canvas.height !== Math.round(height * ratio)) {
      this.#canvas.width = Math.round(width * ratio);
      this.#canvas.height = Math.round(height * ratio);
      this.#canvas.style.width = `${width}px`;
      this.#canvas.style.height = `${height}px`;
    }
    const context = this.#canvas.getContext("2d")!;
    context.setTransform(ratio, 0, 0, ratio, 0, 0);
    const columns = this.#columns();
    this.#drawClientNames(columns.lanes);
    const view: View = {
      ...columns,
      width,
      height,
      top: this.#scroller.scrollTop,
      playhead: this.#at,
      end: this.#story.end,
      proof: this.#proof,
    };
    paint(context, this.#layout, view, this.#palette());
  }

  /** Returns the positions of the client lanes and of the server columns, which line up with <story-logs>. */
  #columns(): { left: number; column: number; lanes: Lane[] } {
    const { paddingLeft, fontSize } = getComputedStyle(this.#names),
      from = parseFloat(paddingLeft);
    const lanes = lanesFor(this.#layout.bars, this.#proof, {
      from,
      to: this.#scroller.clientWidth,
      em: parseFloat(fontSize),
    });
    const last = lanes.at(-1),
      left = last ? last.x + last.width : from;
    return { left, column: (this.#scroller.clientWidth - left) / Math.max(1, this.#layout.servers), lanes };
  }

  /** Writes the clients' names above their columns. */
  #drawClientNames(lanes: readonly Lane[]): void {
    const names = lanes.map(({ client, wide }) => (wide ? `client ${client}` : "")),
      shape = lanes.map(({ width }) => Math.round(width)).join();
    if (this.#names.dataset["lanes"] === shape + names.join()) return;
    this.#names.dataset["lanes"] = shape + names.join();
    // <story-logs> indents by the same width.
    this.parentElement?.style.setProperty("--clients", `${lanes.reduce((sum, { width }) => sum + width, 0)}px`);
    this.#names.querySelectorAll(".client").forEach((name) => name.remove());
    this.#names.prepend(
      ...names.map((name, i) => {
        const head = h("span", { class: "client" }, name);
        head.style.width = `${lanes[i]!.width}px`; // the content security policy forbids style attributes
        return head;
      }),
    );
  }

  /** Reads the current theme's colors from the probe elements. */
  #palette(): Palette {
    const page = getComputedStyle(this);
    this.#inks.hidden = false;
    const terms = this.#probes.map((probe) => {
      const style = getComputedStyle(probe);
      return {
        solid: style.color,
        line: style.textDecorationColor,
        tint: style.backgroundColor,
        on: style.borderTopColor,
      };
    });
    const inks = getComputedStyle(this.#inks);
    this.#inks.hidden = true;
    return {
      terms,
      text: page.color,
      soft: inks.color,
      background: inks.backgroundColor,
      error: inks.borderTopColor,
      font: page.fontFamily,
      em: parseFloat(page.fontSize),
      smallest: smallest(),
    };
  }

  #click(event: MouseEvent): void {
    const { left, column } = this.#columns();
    this.#choose(Math.floor((event.offsetX - left) / column));
    const y = event.offsetY + this.#scroller.scrollTop;
    const rows = this.#layout.rows;
    const row = rows[Math.max(0, prefixLength(rows, (candidate) => candidate.y <= y + 4) - 1)]!;
    this.#go(row.at);
  }

  #choose(column: number): void {
    this.#column = column >= 0 && column < this.#layout.servers ? column : null;
    this.#names.querySelectorAll(":not(.client)").forEach((name, i) => set(name, "data-chosen", i === this.#column));
  }

  #key(event: KeyboardEvent): void {
    const by = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key];
    if (by === undefined || event.altKey || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    event.stopPropagation();
    if (event.shiftKey && this.#column === null) this.#choose(0);
    const at = event.shiftKey ? this.#nextOf(this.#column!, by) : this.#nextRow(by);
    if (at !== undefined) this.#go(at);
  }

  /** Returns the time of the next or previous row. */
  #nextRow(by: number): number | undefined {
    const { rows } = this.#layout;
    const row = this.#layout.rowAt(this.#at);
    const between = this.#at > rows[row]!.at;
    return rows[by > 0 ? row + 1 : between ? row : row - 1]?.at;
  }

  /** Returns the time of the next or previous event at one server. */
  #nextOf(server: number, by: number): number | undefined {
    const { arrows, marks, rows } = this.#layout;
    const now = this.#layout.yAt(this.#at);
    let best: number | undefined;
    const consider = (y: number) => {
      if (
        by > 0 ? y > now + 0.5 && (best === undefined || y < best) : y < now - 0.5 && (best === undefined || y > best)
      )
        best = y;
    };
    for (const mark of marks) if (mark.server === server) consider(mark.y);
    for (const arrow of arrows) {
      if (arrow.from === server) consider(arrow.y);
      if (arrow.to === server && arrow.fate === "received") consider(arrow.end);
    }
    return best === undefined ? undefined : rows[prefixLength(rows, (row) => row.y <= best! + 0.5) - 1]?.at;
  }

  #go(at: number): void {
    this.show(at, true);
    const detail = this.#seek(at);
    this.dispatchEvent(new CustomEvent<Seek>("seek", { detail, bubbles: true }));
  }

  #seek(at: number): Seek {
    return { at, place: placeAt(this.#story, at), server: this.#column };
  }
}
