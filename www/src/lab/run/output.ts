// Keeps the end of what a program prints.

import type { ProgramOutput } from "../../coursework/outcome";

export interface OutputLimit {
  lines: number;
  characters: number;
}

/** The limit for every run. There can be thousands of them, and most are never opened. */
export const briefOutput: OutputLimit = { lines: 50_000, characters: 64 * 1024 };
/** The limit for the run that the student has opened. */
export const longOutput: OutputLimit = { lines: 50_000, characters: 50_000_000 };

/** This many characters from the start of a panic message are kept, however much output follows. */
const crashKept = 16 * 1024;

export class Output {
  #text = "";
  #dropped = 0;
  /** The length at which the text is cut next. Cutting takes time in proportion to the length, so it must be rare. */
  #cutAt = 2 * briefOutput.characters;

  constructor(readonly limit: OutputLimit) {}

  add(text: string): void {
    this.#text += text;
    if (this.#text.length > this.#cutAt) this.cut();
  }

  /** Drops the lines that exceed the limit. Until the next call, the output may grow to about twice the limit. */
  cut(): this {
    const cut = firstKept(this.#text, this.limit);
    const old = this.#text.slice(0, cut),
      crash = old.search(/^(panic|fatal error): /m),
      kept = crash < 0 ? "" : old.slice(crash, old.lastIndexOf("\n", crash + crashKept) + 1);
    this.#dropped += old.split("\n").length - kept.split("\n").length;
    this.#text = kept + this.#text.slice(cut);
    this.#cutAt = 2 * Math.max(this.#text.length, briefOutput.characters);
    return this;
  }

  all(): ProgramOutput {
    return { text: this.#text, dropped: this.#dropped };
  }
}

/** Returns the position from which a text is within a limit. That is the start of a line, unless one is too long. */
function firstKept(text: string, { lines, characters }: OutputLimit): number {
  const earliest = Math.max(0, text.length - characters);
  let start = text.length;
  for (let count = 0; count < lines && start > 0; count++) {
    const previous = start > 1 ? text.lastIndexOf("\n", start - 2) + 1 : 0;
    if (previous < earliest) return count > 0 ? start : earliest;
    start = previous;
  }
  return start;
}
