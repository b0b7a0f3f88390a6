// A checklist of the rules in the paper's Figure 2: which ones the student's Raft obeys, which it breaks, and which no
// run has exercised yet.

import { button, h, say, set } from "../../ui/dom";
import { isOpen } from "../../membership/disclosure";
import type { Runs } from "../run/runs";
import type { BrokenRule } from "../../coursework/gap-list";
import type { Statement } from "../../coursework/protocol";

/**
 * The state of one statement of Figure 2. It is "kept" once passing runs have covered every situation in which the
 * statement applies.
 */
export type RuleState = "kept" | "broken" | "not tried";

const signs: Record<RuleState, string> = { kept: "✓", broken: "✗", "not tried": "○" };

export class Figure2Checklist {
  #title = h("summary", { title: "Which rules of the paper's Figure 2 your latest runs obey or break" });
  #list = h("div", { class: "statements" });
  readonly element = h("details", { class: "figure" }, this.#title, this.#list);
  #statements: readonly Statement[] = [];
  #lines: HTMLElement[] = [];

  constructor(readonly runs: Runs) {}

  init(statements: readonly Statement[]): void {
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
      state: this.#violation(statement) ? "broken" : untried(statement, seen).length > 0 ? "not tried" : "kept",
    }));
  }

  /** If `only` names a part, the list has only the rules that its tests exercise or that a run has broken. */
  draw(only = ""): void {
    const { part, raft } = this.runs,
      testsRaft = part === "" || raft.some(({ test }) => test.part === part);
    this.element.hidden = !isOpen("rule") || !testsRaft;
    const lines = this.states(),
      seen = this.runs.trials;
    const applies = ({ trials }: Statement) => trials.some(({ test }) => this.runs.find(test)?.test.part === only);
    const listed = lines.filter(({ state }, i) => !only || state === "broken" || applies(this.#statements[i]!));
    const kept = listed.filter(({ state }) => state === "kept").length;
    say(this.#title, `Figure 2 checklist${kept > 0 ? `: ${kept} of ${listed.length} rules confirmed` : ""}`);
    lines.forEach(({ text, state }, i) => {
      const line = this.#lines[i]!,
        left = untried(this.#statements[i]!, seen);
      line.hidden = !listed.includes(lines[i]!);
      set(line, "data-state", state);
      say(line.firstElementChild as HTMLElement, `${signs[state]} ${text}`);
      const situations = left.map(({ trial, test }) => `${trial} (${test})`).join("\n");
      line.title = state === "not tried" ? `Not exercised by any run yet:\n${situations}` : "";
    });
  }

  #violation({ rules }: Statement): BrokenRule | undefined {
    return this.runs.brokenRules.find(({ rule }) => rules.includes(rule));
  }

  /** Selects the test that broke a statement, or else a test that exercises it. */
  #open(statement: Statement): void {
    const [next] = [...untried(statement, this.runs.trials), ...statement.trials];
    const test = this.runs.find(this.#violation(statement)?.test ?? next!.test);
    if (test) this.runs.reveal(test);
  }
}

/** Returns the situations of a statement that no run has exercised. */
function untried({ trials }: Statement, seen: ReadonlySet<string>): Statement["trials"] {
  return trials.filter(({ trial }) => !seen.has(trial));
}
