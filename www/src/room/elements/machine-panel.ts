// <tabraft-machine> demonstrates state machine replication: every tab applies the same log to its own calculator and
// reports the result. The machine is created in the room on the first button press.

import type { ActionContext, Machine, Tabraft } from "../../client/api";
import { button, h, renew, say, set } from "../../ui/dom";
import { live } from "../live";
import { Log } from "../../client/machine/log";

const name = "calculator";
/** The prefix of the keys in which tabs report their results. */
const resultKeyPrefix = `${name}/`;

const operations = { "+1": (n: number) => n + 1, "×2": (n: number) => n * 2, "=0": () => 0 };
type Operation = keyof typeof operations;

/** The state of the replicated calculator. `steps` holds the most recent operations, each with its result. */
interface Calculator {
  value: number;
  seq: number;
  steps: string[];
}

const initial: Calculator = { value: 0, seq: 0, steps: [] };

function reduce({ value, steps }: Calculator, operation: Operation, { seq }: ActionContext): Calculator {
  value = operations[operation](value);
  if (value > 1e6) throw new Error("Every tab has rejected this action, because the value would exceed a million.");
  return { value, seq, steps: [...steps.slice(-3), `${operation} → ${value}`] };
}

/** Reads the calculator of another history. */
export const readCalculator = (id: string): Promise<Calculator> => live.api!.read(id, name, { initial, reduce });

export class MachinePanel extends HTMLElement {
  #machine: Machine<Calculator, Operation> | undefined;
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
    this.#machine.subscribe(({ value, seq, steps }) => {
      say(this.#value, String(value));
      say(this.#steps, (seq > steps.length ? "…, " : "") + steps.join(", "));
      // A failed write is harmless, because the next result replaces it.
      api.putWhileOpen(resultKeyPrefix + api.state().name, `${value} after ${seq}`).catch(() => {});
    }, this.#report);
    api.watch(resultKeyPrefix, (all) => {
      set(this.#table, "hidden", false);
      renew(
        this.#body,
        ...Object.entries(all).map(([key, result]) => {
          const [value = "", seq = ""] = result.split(" after ");
          return h(
            "tr",
            {},
            h("th", { scope: "row", translate: "no" }, key.slice(resultKeyPrefix.length)),
            h("td", {}, seq),
            h("td", {}, value),
          );
        }),
      );
    });
    return this.#machine;
  }
}
