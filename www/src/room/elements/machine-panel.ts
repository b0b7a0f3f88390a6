// <tabraft-machine> demonstrates state machine replication: every tab applies the same log to its own calculator and
// reports the result. The machine is created in the room on the first button press.

import type { Machine, State, Tabraft } from "../../client/api";
import { button, h, renew, say, set } from "../../ui/dom";
import { initial, name, reduce, resultKeyPrefix, resultsOf, resultText, withoutResult } from "../calculator";
import type { Calculator, Operation } from "../calculator";
import { live } from "../live";
import { ActionAnswer } from "./action-answer";
import { Log } from "../../client/machine/log";

/** Reads the calculator of another history. */
export const readCalculator = (id: string): Promise<Calculator> => live.api!.read(id, name, { initial, reduce });

const labels: Record<Operation, string> = { "+1": "Add 1", "×2": "Double", "=0": "Reset" };

export class MachinePanel extends HTMLElement {
  #machine: Machine<Calculator, Operation> | undefined;
  #resultKeys: Record<string, string> = {};
  /** The names under which this tab has reported a result, the latest last. A forced cluster changes the name. */
  #names: string[] = [];
  #about = h("p");
  #value = h("output", { "aria-label": "Value" }, String(initial.value));
  #actions = h(
    "p",
    { class: "actions" },
    ...Object.entries(labels).map(([operation, label]) => button(label, () => this.#dispatch(operation as Operation))),
    this.#value,
  );
  #steps = h("p", { role: "status", class: "history" });
  #answer = new ActionAnswer();
  #body = h("tbody");
  #table = h(
    "table",
    { hidden: true },
    h("caption", { class: "offscreen" }, "The result that each tab has reported"),
    h("thead", {}, h("tr", {}, ...["Tab", "Actions", "Value"].map((text) => h("th", { scope: "col" }, text)))),
    this.#body,
  );

  connectedCallback(): void {
    this.append(
      h(
        "div",
        { class: "scroller", tabindex: 0, role: "region", "aria-label": "A state machine" },
        this.#about,
        this.#actions,
        this.#answer.element,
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
    live.watch((state) => this.#draw(state));
  }

  #report = ({ message }: Error): void => this.#answer.show(message);

  #dispatch(operation: Operation): void {
    this.#answer.show("");
    if (live.api) this.#open(live.api).dispatch(operation).catch(this.#report);
  }

  #open(api: Tabraft): Machine<Calculator, Operation> {
    if (this.#machine) return this.#machine;
    const machine = (this.#machine = api.machine(name, { initial, reduce }));
    machine.subscribe((calculator) => {
      const { value, seq, steps } = calculator;
      say(this.#value, String(value));
      say(this.#steps, (seq > steps.length ? "…, " : "") + steps.join(", "));
      this.#answer.show("");
      this.#publish(api, calculator);
    }, this.#report);
    api.watch(resultKeyPrefix, (keys) => {
      this.#resultKeys = keys;
      this.#deleteFormerResults(api);
      live.redraw();
    });
    api.on("state", (state) => {
      const hasNewName = this.#names.length > 0 && state.name !== this.#names.at(-1);
      if (hasNewName && state.leader !== "") this.#publish(api, machine.state);
    });
    return machine;
  }

  /** Reports this tab's result. A failed write is harmless, because the next result replaces it. */
  #publish(api: Tabraft, calculator: Calculator): void {
    const { name } = api.state();
    if (name !== this.#names.at(-1)) this.#names.push(name);
    api.putWhileOpen(resultKeyPrefix + name, resultText(calculator)).catch(() => {});
  }

  /** A page keeps its keys, and even restores them, when a new server replaces its own. */
  #deleteFormerResults(api: Tabraft): void {
    const { members } = api.state();
    for (const former of this.#names.slice(0, -1)) {
      const key = resultKeyPrefix + former,
        isInUse = members.some(({ name }) => name === former);
      if (key in this.#resultKeys && !isInUse) api.update(key, withoutResult).catch(() => {});
    }
  }

  #draw(state: State): void {
    if (this.hidden) return;
    const isStopped = state.role === "stopped",
      results = isStopped ? [] : resultsOf(this.#resultKeys, state);
    say(
      this.#about,
      isStopped
        ? "This server has stopped, so it computes nothing."
        : "Every tab applies the same log, and so computes the same value.",
    );
    for (const part of [this.#actions, this.#steps]) set(part, "hidden", isStopped);
    set(this.#table, "hidden", results.length === 0);
    renew(
      this.#body,
      ...results.map(({ name, seq, value }) =>
        h("tr", {}, h("th", { scope: "row", translate: "no" }, name), h("td", {}, seq), h("td", {}, value)),
      ),
    );
  }
}
