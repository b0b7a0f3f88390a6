// Shows Figure 2 of the paper below the code: which of its statements the student's Raft keeps,
// which it breaks, and which were not tested yet.

import { button, h, say, set } from "../../ui/dom";
import { isOpen } from "../../ui/disclosure";
import type { Statement } from "../compile/compiler";
import type { Breach, Runs } from "../run/runs";

/** A statement is kept if passed runs have put it to the test in every way that the lab knows. */
export type RuleState = "kept" | "broken" | "not tried";

const signs: Record<RuleState, string> = { kept: "✓", broken: "✗", "not tried": "○" };

export class Figure {
  #title = h("summary", { title: "The rules of the paper's Figure 2 that your last runs have kept and broken" });
  #list = h("div", { class: "statements" });
  readonly element = h("details", { class: "figure" }, this.#title, this.#list);
  #statements: readonly Statement[] = [];
  #lines: HTMLElement[] = [];

  constructor(readonly runs: Runs) {}

  begin(statements: readonly Statement[]): void {
    this.#statements = statements;
    this.#lines = statements.map((statement) =>
      h(
        "li",
        {},
        button("", () => this.#open(statement), { class: "quiet" }),
      ),
    );
    const parts = [...new Set(statements.map(({ part }) => part))];
    this.#list.replaceChildren(
      ...parts.map((part) =>
        h("section", {}, h("h3", {}, part), h("ul", {}, ...this.#lines.filter((_, i) => statements[i]!.part === part))),
      ),
    );
    this.draw();
  }

  states(): { text: string; state: RuleState }[] {
    const seen = this.runs.trials;
    return this.#statements.map((statement) => ({
      text: statement.text,
      state: this.#breach(statement) ? "broken" : untried(statement, seen).length > 0 ? "not tried" : "kept",
    }));
  }

  draw(): void {
    this.element.hidden = !isOpen("rule");
    const lines = this.states(),
      seen = this.runs.trials;
    const kept = lines.filter(({ state }) => state === "kept").length;
    say(this.#title, `Figure 2 checklist${kept > 0 ? `: ${kept} of ${lines.length} rules confirmed` : ""}`);
    lines.forEach(({ text, state }, i) => {
      const line = this.#lines[i]!,
        left = untried(this.#statements[i]!, seen);
      set(line, "data-state", state);
      say(line.firstElementChild as HTMLElement, `${signs[state]} ${text}`);
      line.title =
        state === "not tried"
          ? `No run has shown yet what your Raft does here:\n${left.map(({ trial, test }) => `${trial} (${test})`).join("\n")}`
          : "";
    });
  }

  #breach({ rules }: Statement): Breach | undefined {
    return this.runs.breaches.find(({ rule }) => rules.includes(rule));
  }

  /** Shows the failure that broke a statement, or a test that puts it to the test. */
  #open(statement: Statement): void {
    const [next] = [...untried(statement, this.runs.trials), ...statement.trials];
    const test = this.runs.find(this.#breach(statement)?.test ?? next!.test);
    if (test) this.runs.reveal(test);
  }
}

/** Returns the trials of a statement that no run has seen. */
function untried({ trials }: Statement, seen: ReadonlySet<string>): Statement["trials"] {
  return trials.filter(({ trial }) => !seen.has(trial));
}
