// <lab-operations> lists the latest operations of all clients, with the server that replied and the latency.

import { h, say, set } from "../../ui/dom";
import { duration } from "../../ui/labels";
import type { ClientOperation } from "./pending";
import { formatOperation } from "./labels";

/** An operation is highlighted once it has been pending for this many milliseconds. */
const slowAfter = 1000;

export class RoomOperations extends HTMLElement {
  #rows = h("tbody");

  connectedCallback(): void {
    this.append(
      h(
        "table",
        {},
        h("caption", {}, "Latest operations"),
        h(
          "thead",
          {},
          h("tr", {}, ...["Client", "Operation", "Server", "Latency"].map((text) => h("th", { scope: "col" }, text))),
        ),
        this.#rows,
      ),
    );
  }

  /** Draws the operations in the given order. Their texts are untrusted. */
  draw(operations: readonly ClientOperation[]): void {
    const { rows } = this.#rows;
    while (rows.length > operations.length) this.#rows.deleteRow(-1);
    for (const [i, op] of operations.entries()) {
      const row = rows[i] ?? this.#rows.insertRow();
      set(row, "data-state", op.failed ? "failed" : op.done || op.waitedMs < slowAfter ? "normal" : "waiting");
      const texts = [
        `S${op.client}`,
        formatOperation(op),
        op.failed ?? (op.done ? (op.by < 0 ? "" : `S${op.by}`) : "pending"),
        op.done ? duration(op.waitedMs) : `${Math.round(op.waitedMs / 1000)} s`,
      ];
      for (const [k, text] of texts.entries()) say(row.cells[k] ?? row.insertCell(), text);
    }
  }
}
