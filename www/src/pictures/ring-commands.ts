// A server's newest commands on the ring. Each is a box below the server's name, with a mark that says how far it has
// come at that server. If the label has no line left for them, the newest command's mark is a badge on the disc.

import { say, set, svg } from "../ui/dom";
import { lineHeight } from "./ring-geometry";
import { fit, fontOf } from "./text";

/** The largest number of commands beside a server. */
export const maxCommands = 3;

/** The sign of each mark, and its meaning for the key and for screen readers. */
const marks = {
  committed: ["✓", "committed"],
  stored: ["○", "stored"],
  waiting: ["…", "waiting"],
  missing: ["✕", "missing"],
} as const;

export type Mark = keyof typeof marks;

export interface ShownCommand {
  text: string;
  /** Undefined if it is not known whether the server has the command. Its line then stays empty. */
  mark: Mark | undefined;
}

/** The space for the commands, relative to the disc's center. */
interface Area {
  x: number;
  top: number;
  anchor: "start" | "middle" | "end";
  rows: number;
  room: number;
}

/** In em: the largest width of a box, its height, the padding at its sides, and the width of the sign. */
const widest = 11,
  boxHeight = 1.15,
  padding = 0.3,
  signWidth = 1.1;

export class RingCommands {
  readonly element = svg("g", { class: "commands" });
  /** The commands that are drawn, and whether the only one is a badge without its text. */
  shown: readonly ShownCommand[] = [];
  isBadge = false;
  #radius = 0;
  #em = 16;
  #font = "";
  #layout = "";

  resize(radius: number, em: number): void {
    this.#radius = radius;
    this.#em = em;
    this.#font = this.#layout = "";
  }

  draw(commands: readonly ShownCommand[], area: Area): void {
    const before = this.shown;
    this.isBadge = area.rows === 0;
    this.shown = commands.slice(-Math.max(1, area.rows));
    const layout = JSON.stringify([area, this.shown.length]);
    if (layout !== this.#layout)
      this.element.replaceChildren(
        ...this.shown.map((_, row) => (this.isBadge ? this.#badge() : this.#box(area, row))),
      );
    this.#layout = layout;
    this.shown.forEach(({ text, mark }, row) => {
      const element = this.element.children[row]!,
        [sign, words] = element.querySelectorAll("text");
      const wasMissing = before.some((old) => old.text === text && old.mark === "missing");
      if (wasMissing || before[row]?.text !== text) set(element, "data-arrived", wasMissing && mark !== "missing");
      set(element, "data-mark", mark ?? false);
      say(sign!, mark ? marks[mark][0] : "");
      if (!words) return;
      this.#font ||= fontOf(words);
      say(words, mark ? fit([text], this.#width(area) - (signWidth + 2 * padding) * this.#em, this.#font) : "");
    });
  }

  #width({ room }: Area): number {
    return Math.min(room, widest * this.#em);
  }

  #box(area: Area, row: number): SVGGElement {
    const em = this.#em,
      width = this.#width(area);
    const left = area.x - { start: 0, middle: width / 2, end: width }[area.anchor],
      top = area.top + ((row + 1) * lineHeight - boxHeight) * em;
    const baseline = 0.88 * em;
    return svg(
      "g",
      { class: "command", transform: `translate(${left.toFixed(1)} ${top.toFixed(1)})` },
      svg("rect", { width, height: boxHeight * em, rx: 0.25 * em }),
      svg("text", { x: padding * em, y: baseline }),
      " ",
      svg("text", { class: "text", x: (padding + signWidth) * em, y: baseline }),
      " ",
    );
  }

  #badge(): SVGGElement {
    const offset = (this.#radius * Math.SQRT1_2 + 0.3 * this.#em).toFixed(1);
    return svg(
      "g",
      { class: "command", transform: `translate(${offset} ${offset})` },
      svg("circle", { r: 0.55 * this.#em }),
      svg("text", { y: 0.3 * this.#em, "text-anchor": "middle" }),
    );
  }
}

/** Returns the key of the marks that are drawn. If any is a badge, the key begins with the command's text. */
export function commandsKey(servers: readonly RingCommands[]): { text: string; mark?: Mark }[] {
  const used = new Set(servers.flatMap(({ shown }) => shown.map(({ mark }) => mark)));
  const badge = servers.find(({ isBadge, shown }) => isBadge && shown[0]?.mark)?.shown[0];
  return [
    ...(badge ? [{ text: `${badge.text}:` }] : []),
    ...(Object.keys(marks) as Mark[])
      .filter((mark) => used.has(mark))
      .map((mark) => ({ text: marks[mark].join(" "), mark })),
  ];
}

/** Describes commands for screen readers, as the continuation of a sentence about their server. */
export function describeCommands(commands: readonly ShownCommand[]): string {
  return commands.map(({ text, mark }) => (mark ? `; ${text}: ${marks[mark][1]}` : "")).join("");
}
