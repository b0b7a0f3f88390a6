// <tabraft-machine> demonstrates state machine replication: every tab applies the same log to its own calculator and
// reports the result. The machine is created in the room on the first button press.

import type { Machine, State, Tabraft } from "../../client/api";
import { button, h, renew, say, set } from "../../ui/dom";
import { initial, name, reduce, resultKeyPrefix, resultsOf, resultText } from "../calculator";
import type { Calculator, Operation } from "../calculator";
import { live } from "../live";
import { Log } from "../../client/machine/log";

/** Reads the calculator of another history. */
export const readCalculator = (id: string): Promise<Calculator> => live.api!.read(id, name, { initial, reduce });

export class MachinePanel extends HTMLElement {
  #machine: Machine<Calculator, Operation> | undefined;
  #resultKeys: Record<string, string> = {};
  /** The name of the server under which this tab has last reported its result. */
  #publishedAs = "";
  #value = h("output", { "aria-label": "Value" }, String(initial.value));
  #steps = h("p", { role: "status", class: "history" });
  #body = h("tbody");
  #table = h(
    "table",
    { hidden: true },
    h("caption", { class: "offscreen" }, "The result that each tab has computed"),
    h("thead", {}, h("tr", {}, ...["Tab", "Actions", "Value"].map((text) => h("th", { scope: "col" }, text)))),
    this.#body,
  );

  connectedCallback(): void {
    const labels: Record<Operation, string> = { "+1": "Add 1", "×2": "Double", "=0": "Reset" };
    const buttons = Object.entries(labels).map(([operation, label]) =>
      button(label, () => {
        if (live.api)
          this.#open(live.api)
            .dispatch(operation as Operation)
            .catch(this.#report);
      }),
    );
    this.append(
      h(
        "div",
        { class: "scroller", tabindex: 0, role: "region", "aria-label": "A state machine" },
        h("p", {}, "Every tab applies the same log, and so computes the same value."),
        h("p", { class: "actions" }, ...buttons, this.#value),
        this.#steps,
        this.#table,
      ),
    );
    window.addEventListener(
      "tabraft",
      () => {
        const api = live.api!,
          end = api.watch(`${new Log(name).prefix}snapshot`, (found: object) => {
            if (Object.keys(found).length === 0) return;
            this.#open(api);
            end();
          });
      },
      { once: true },
    );
  }

  #report = ({ message }: Error): void => say(this.#steps, message);

  #open(api: Tabraft): Machine<Calculator, Operation> {
    if (this.#machine) return this.#machine;
    this.#machine = api.machine(name, { initial, reduce });
    this.#machine.subscribe((calculator) => {
      const { value, seq, steps } = calculator;
      say(this.#value, String(value));
      say(this.#steps, (seq > steps.length ? "…, " : "") + steps.join(", "));
      this.#publish(api, calculator);
    }, this.#report);
    api.watch(resultKeyPrefix, (keys) => {
      this.#resultKeys = keys;
      live.redraw();
    });
    api.on("state", (state) => {
      const hasNewName = this.#publishedAs !== "" && state.name !== this.#publishedAs;
      if (hasNewName && state.leader !== "") this.#publish(api, this.#machine!.state);
    });
    live.watch((state) => this.#drawResults(state));
    return this.#machine;
  }

  /** Reports this tab's result. A failed write is harmless, because the next result replaces it. */
  #publish(api: Tabraft, calculator: Calculator): void {
    const former = this.#publishedAs;
    this.#publishedAs = api.state().name;
    api.putWhileOpen(resultKeyPrefix + this.#publishedAs, resultText(calculator)).catch(() => {});
    // A page keeps its keys when a new server replaces its own, as in a forced cluster.
    if (former !== "" && former !== this.#publishedAs) api.update(resultKeyPrefix + former, () => null).catch(() => {});
  }

  #drawResults(state: State): void {
    const results = state.role === "stopped" ? [] : resultsOf(this.#resultKeys, state);
    set(this.#table, "hidden", results.length === 0);
    renew(
      this.#body,
      ...results.map(({ name, seq, value }) =>
        h("tr", {}, h("th", { scope: "row", translate: "no" }, name), h("td", {}, seq), h("td", {}, value)),
      ),
    );
  }
}
