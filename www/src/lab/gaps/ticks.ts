// The solved gaps. A tick belongs to the code that has passed the gap's cases, so an edit removes it until the next
// check, and undoing the edit brings it back.

import type { Gap } from "../../coursework/gap-list";

/** The code that has passed, by gap number. */
export interface KeptTicks {
  /** Gap.text, which outlasts an answer to another gap in the same function. */
  right: Record<number, string>;
  /** The code of the gap's function, which outlasts the comments. Absent in the data of older versions. */
  functions?: Record<number, string>;
}

export class Ticks {
  #right: Record<number, string>;
  #functions: Record<number, string>;

  constructor({ right, functions }: KeptTicks = { right: {} }) {
    [this.#right, this.#functions] = [{ ...right }, { ...functions }];
  }

  get kept(): KeptTicks {
    return { right: this.#right, functions: this.#functions };
  }

  has({ number, text, commentedText, within }: Gap): boolean {
    const right = this.#right[number];
    return right === text || right === commentedText || this.#functions[number] === within.code;
  }

  /** Ticks a gap. `starter` is that gap in the starter files, whose text says nothing about an answer above it. */
  add(gap: Gap, starter: Gap): void {
    this.remove(gap);
    this.#functions[gap.number] = gap.within.code;
    if (gap.text !== starter.text) this.#right[gap.number] = gap.text;
  }

  remove({ number }: Gap): void {
    delete this.#right[number];
    delete this.#functions[number];
  }
}
