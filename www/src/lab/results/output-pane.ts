// The inspector's section with what the student's code has printed, and its filter.

import { h, say } from "../../ui/dom";
import { formatThousands } from "../../ui/labels";
import { longOutput } from "../run/output";
import type { ProgramOutput } from "../../coursework/outcome";
import type { Outcome } from "../../coursework/outcome";

/** The lines are drawn in blocks of this size. The browser lays out only the blocks in view. */
const blockSize = 200;

export class OutputPane {
  #filter = h("input", { type: "search", placeholder: "Filter lines", "aria-label": "Filter the printed lines" });
  #status = h("p", { class: "note", role: "status" });
  #lines = h("pre", { tabindex: 0, role: "region", "aria-label": "Printed output" });
  readonly element = h(
    "details",
    { class: "output" },
    h("summary", {}, "Printed output"),
    this.#filter,
    this.#status,
    this.#lines,
  );
  #output: ProgramOutput = { text: "", dropped: 0 };
  /** Says why earlier lines are missing, if some are. */
  #whyDropped = "";
  /** What #lines shows, and the number of lines in it and in the whole output. */
  #drawn = { text: "", filter: "", matching: 0, total: 0 };

  /** `toggled` is called when the student unfolds or folds the section. */
  constructor(toggled: () => void) {
    this.element.addEventListener("toggle", toggled);
    this.#filter.addEventListener("input", () => this.#drawLines());
  }

  /** `isLoading` is true while the run is being repeated for more of its output. */
  draw({ output, hasLongOutput, seed }: Outcome, isLoading: boolean): void {
    this.#output = output;
    const [lines, characters] = [formatThousands(longOutput.lines), longOutput.characters / 1e6];
    if (hasLongOutput) this.#whyDropped = `The page keeps the last ${lines}, up to ${characters} million characters.`;
    else if (isLoading) this.#whyDropped = "Repeating the run to get them…";
    else this.#whyDropped = seed > 0 ? "Run the test again to get them." : ""; // a withheld seed cannot be repeated
    this.element.hidden = output.text === "";
    if (this.element.open) this.#drawLines();
  }

  #drawLines(): void {
    const { text, dropped } = this.#output,
      filter = this.#filter.value.toLowerCase();
    if (text !== this.#drawn.text || filter !== this.#drawn.filter) {
      const all = text.replace(/\n$/, "").split("\n");
      const matching = filter ? all.filter((line) => line.toLowerCase().includes(filter)) : all;
      this.#lines.replaceChildren(...blocksOf(matching));
      this.#lines.hidden = matching.length === 0;
      this.#drawn = { text, filter, matching: matching.length, total: all.length };
    }
    const { matching, total } = this.#drawn;
    const share = filter ? `${formatThousands(matching)} of ` : "";
    const omitted = dropped > 0 ? ` ${formatThousands(dropped)} earlier lines are omitted. ${this.#whyDropped}` : "";
    say(this.#status, `${share}${formatThousands(total)} ${total === 1 ? "line" : "lines"}.${omitted}`);
  }
}

function blocksOf(lines: readonly string[]): HTMLElement[] {
  const blocks: HTMLElement[] = [];
  for (let start = 0; start < lines.length; start += blockSize) {
    const own = lines.slice(start, start + blockSize),
      block = h("span");
    block.textContent = `${own.join("\n")}\n`;
    block.style.containIntrinsicHeight = `auto ${own.length}lh`;
    blocks.push(block);
  }
  return blocks;
}
