// <lab-seat> shows one server of the room, from the latest report of its tab.

import { button, h, say, set } from "../../ui/dom";
import type { RoomState } from "./api";
import { holds, isCut, standing } from "./labels";

export class RoomSeat extends HTMLElement {
  #name = h("h3");
  #state = h("span", { class: "state" });
  #facts = h("summary");
  #applied = h("p", { class: "applied", translate: "no" });
  #links = h("div", { class: "links" });
  #rpcs = h("tbody");

  connectedCallback(): void {
    this.setAttribute("role", "listitem");
    this.append(
      h("div", { class: "head" }, this.#name, this.#state, this.#links),
      this.#applied,
      h(
        "details",
        {},
        this.#facts,
        h(
          "table",
          { class: "calls" },
          h(
            "thead",
            {},
            h("tr", {}, ...["RPC", "sent", "answered", "handled"].map((t) => h("th", { scope: "col" }, t))),
          ),
          this.#rpcs,
        ),
      ),
    );
  }

  /** Draws server n. toggle cuts or mends the link to another server. */
  draw(state: RoomState, n: number, toggle: (other: number) => void): void {
    const seat = state.seats![n]!,
      raft = seat.digest?.raft;
    const group = (raft?.database?.shards?.groups ?? []).findIndex((seats) => seats.includes(n)) + 1;
    set(this, "data-tint", seat.up && raft ? (group || raft.term) % 6 : false);
    set(this, "data-role", !seat.up || !raft ? "gone" : raft.leader ? "leader" : "server");
    say(this.#name, `S${n}${n === state.me ? ", this tab" : ""}`);
    say(this.#state, standing(seat));
    this.#facts.parentElement!.hidden = !raft;
    const place = group ? `group ${group}, ` : "";
    const applied = !raft || raft.database ? "" : `applied ${raft.index}, `;
    say(
      this.#facts,
      raft
        ? `${place}term ${raft.term}, ${applied}${raft.state} bytes saved in ${raft.saves} saves` +
            (raft.snapshot > 0 ? `, snapshot of ${raft.snapshot} bytes` : "")
        : "",
    );
    say(this.#applied, raft ? holds(raft) : "");
    this.#drawLinks(state, n, toggle);
    rows(
      this.#rpcs,
      Object.entries(raft?.rpcs ?? {}).map(([name, c]) => [name, c.sent, c.answered, c.handled].map(String)),
    );
  }

  #drawLinks(state: RoomState, n: number, toggle: (other: number) => void): void {
    const others = state.seats!.map((_, other) => other).filter((other) => other !== n);
    if (this.#links.childElementCount === 0) {
      this.#links.append(
        h("span", {}, "Cut link to"),
        ...others.map((other) =>
          button(String(other), () => toggle(other), {
            "data-to": other,
            "aria-label": `Cut the link between S${n} and S${other}`,
          }),
        ),
      );
    }
    for (const other of others) {
      set(this.#links.querySelector(`[data-to="${other}"]`)!, "aria-pressed", String(isCut(state, n, other)));
    }
  }
}

/** Fills a table. Its texts come from other tabs. */
function rows(body: HTMLTableSectionElement, texts: string[][]): void {
  while (body.rows.length > texts.length) body.deleteRow(-1);
  for (const [i, cells] of texts.entries()) {
    const row = body.rows[i] ?? body.insertRow();
    for (const [k, text] of cells.entries()) say(row.cells[k] ?? row.insertCell(), String(text));
  }
}
