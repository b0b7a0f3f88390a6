// The results of the class's tests: a row for each person, and a column for each kind of question.

import { drawOnce, h, say } from "../ui/dom";
import type { Result } from "../lab/exam/paper";
import { rightOf } from "./board";
import type { Lead } from "./lead";
import { testTime } from "./results";

export class TestPanel {
  #title = h("h2", { role: "status" });
  #which = h("select", { "aria-label": "Test" });
  #table = h("table");
  readonly element = h(
    "section",
    { class: "results", "aria-label": "Results of the test", hidden: true },
    this.#title,
    this.#which,
    this.#table,
  );

  constructor(readonly lead: Lead) {
    this.#which.addEventListener("change", () => this.draw());
  }

  draw(): void {
    const { tests, timeLeft, room } = this.lead;
    this.element.hidden = tests.length === 0;
    this.#which.hidden = tests.length < 2;
    drawOnce(this.#which, tests, () =>
      tests.map((test, i) =>
        h("option", { value: test, selected: i === tests.length - 1 }, `Test ${i + 1}, ${testTime(test)}`),
      ),
    );
    const test = this.#which.value,
      running = timeLeft > 0 && test === tests.at(-1);
    const taken = room.people.flatMap(({ name, results }) => (results[test] ? [{ name, result: results[test] }] : []));
    const minutes = Math.ceil(timeLeft / 60_000),
      done = taken.filter(({ result }) => result.done).length;
    say(
      this.#title,
      `${running ? `Test: ${minutes === 1 ? "1 minute" : `${minutes} minutes`} left` : "Test"}. ` +
        `${done} of ${room.people.length} have handed in.`,
    );
    drawOnce(this.#table, [taken, running], () => (taken.length > 0 ? rows(taken, running) : []));
  }
}

function rows(taken: readonly { name: string; result: Result }[], running: boolean): HTMLElement[] {
  const kinds = [...new Set(taken.flatMap(({ result }) => Object.keys(result.right)))];
  const mark = ({ right, open }: Result, kind: string) => {
    const is = open?.includes(kind) ? undefined : right[kind];
    return h("td", { "data-right": is === undefined ? "" : String(is) }, is === undefined ? "–" : is ? "✓" : "✗");
  };
  const count = (kind: string) => taken.filter(({ result }) => result.right[kind]).length;
  return [
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        h("th", { scope: "col" }, "Name"),
        h("th", { scope: "col" }, "Right"),
        ...kinds.map((kind) => h("th", { scope: "col" }, kind)),
      ),
    ),
    h(
      "tbody",
      {},
      ...taken.map(({ name, result }) =>
        h(
          "tr",
          {},
          h("th", { scope: "row" }, name),
          h(
            "td",
            {},
            `${rightOf(result)} of ${Object.keys(result.right).length}${running && !result.done ? " so far" : ""}`,
          ),
          ...kinds.map((kind) => mark(result, kind)),
        ),
      ),
    ),
    h(
      "tfoot",
      {},
      h(
        "tr",
        {},
        h("th", { scope: "row" }, "Everybody"),
        h("td", {}),
        ...kinds.map((kind) => h("td", {}, `${count(kind)} of ${taken.length}`)),
      ),
    ),
  ];
}
