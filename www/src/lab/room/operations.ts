// <lab-operations> lists the last operations of all clients: who asked what, which server answered, and
// how long the client waited.

import { h, say, set } from "../../ui/dom";
import { duration } from "../../ui/labels";
import type { ClientOperation } from "./model";
import { operationWords } from "./labels";

export class RoomOperations extends HTMLElement {
  #rows = h("tbody");

  connectedCallback(): void {
    this.append(
      h(
        "table",
        {},
        h("caption", {}, "The last operations"),
        h(
          "thead",
          {},
          h("tr", {}, ...["client", "asked", "answered by", "waited"].map((text) => h("th", { scope: "col" }, text))),
        ),
        this.#rows,
      ),
    );
  }

  /** Draws the operations, the newest first. Their texts come from other tabs. */
  draw(operations: readonly ClientOperation[]): void {
    const { rows } = this.#rows;
    while (rows.length > operations.length) this.#rows.deleteRow(-1);
    for (const [i, op] of operations.entries()) {
      const row = rows[i] ?? this.#rows.insertRow();
      set(row, "data-state", op.failed ? "failed" : op.done ? "done" : "waiting");
      const texts = [
        `S${op.client}`,
        operationWords(op),
        op.failed ?? (op.done ? (op.by < 0 ? "" : `S${op.by}`) : "nobody yet"),
        op.done ? duration(op.waitedMs) : `${Math.round(op.waitedMs / 1000)} s`,
      ];
      for (const [k, text] of texts.entries()) say(row.cells[k] ?? row.insertCell(), text);
    }
  }
}
