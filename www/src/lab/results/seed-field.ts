// Shows the runs of a test as a grid with one square for each seed. Selecting a square repeats that run.

import { h, say, set } from "../../ui/dom";
import type { TestRuns } from "../run/test-runs";

export class SeedField {
  #count = h("strong", { class: "rate" });
  #squares = h("div", { class: "squares", role: "group", "aria-label": "The runs by seed" });
  readonly element = h(
    "section",
    { class: "seeds", "aria-label": "Many seeds" },
    h("p", {}, this.#count, " ", instructions),
    this.#squares,
  );

  constructor(
    readonly runs: TestRuns,
    again: (seed: number) => void,
  ) {
    this.#squares.addEventListener("click", ({ target }) => {
      const seed = Number((target as HTMLElement).dataset["seed"]);
      if (seed) again(seed);
    });
  }

  draw(): void {
    const { ended, passed, shown } = this.runs;
    this.element.hidden = ended.length < 2;
    const findings = ended.filter(({ course }) => course).length;
    const rate = `${passed + findings} of ${ended.length} passed${findings > 0 ? `, ${findings} with a finding` : ""}`;
    say(this.#count, ended.length < 2 ? "" : rate);
    if (ended.length < 2) return;
    while (this.#squares.childElementCount > ended.length) this.#squares.lastElementChild!.remove();
    while (this.#squares.childElementCount < ended.length)
      this.#squares.append(h("button", { type: "button", class: "square" }));
    ended.forEach(({ seed, passed, course }, i) => {
      const square = this.#squares.children[i] as HTMLButtonElement;
      say(square, passed ? "✓" : course ? "!" : "✗");
      set(square, "data-seed", seed);
      set(square, "data-state", passed ? "passed" : "failed");
      set(square, "data-finding", course !== undefined);
      const verdict = passed ? "passed" : course ? "passed, with a finding" : "failed";
      set(square, "title", seed > 0 ? `Seed ${seed} ${verdict}: run it again` : verdict);
      set(square, "aria-label", square.title);
    });
    const pressed = String(shown?.seed || "none");
    for (const square of this.#squares.children) {
      set(square, "aria-pressed", String((square as HTMLElement).dataset["seed"] === pressed));
    }
  }
}

const instructions = "Each square is one seed. Select it to see that run.";
