// <lab-seat> is one row in the list of servers. Opening it reveals the server's controls and statistics.

import { button, drawOnce, h, say, set } from "../../ui/dom";
import { count } from "../../ui/labels";
import { contents, status } from "./labels";
import type { RoomModel } from "./model";
import { isCut, raftOf } from "./quorum";

export class RoomSeat extends HTMLElement {
  #model!: RoomModel;
  #seat = 0;
  #otherSeats: number[] = [];
  #status = h("span", { class: "state" });
  #location = h("span", { class: "place" });
  #contents = h("bdi", { dir: "ltr" });
  #applied = h("span", { class: "applied", translate: "no" }, this.#contents);
  #crash = button("Crash", () => this.#model.local(this.#seat)?.crash(), {
    class: "danger",
    title: "The server loses its memory, and keeps what it has persisted",
  });
  #restart = button("Restart", () => this.#model.restart(this.#seat));
  #disconnect = button("", () => this.#model.disconnect(this.#seat, !this.#disconnected));
  #move = button("", () => this.#model.parts.openTab(this.#seat), { title: "Closing that tab crashes the server" });
  #links = h("div", { class: "links" });
  #statistics = h("p", { class: "facts", tabindex: 0, role: "group", "aria-label": "Statistics" });
  // Several rows can be open, because closing one would move the rows below it, also the one under the pointer.
  #details = h("details");

  begin(model: RoomModel, seat: number): void {
    [this.#model, this.#seat] = [model, seat];
    this.#otherSeats = [...model.seats.keys()].filter((other) => other !== seat);
    const link = (other: number) =>
      button(`S${other}`, () => model.toggleLink(seat, other), {
        "aria-label": `Cut the link between S${seat} and S${other}`,
      });
    this.#links.append(h("span", {}, "Cut one link:"), ...this.#otherSeats.map(link));
    this.#details.append(
      h("summary", {}, h("b", {}, `S${seat}`), this.#status, this.#location, this.#applied),
      h("div", { class: "actions" }, this.#crash, this.#restart, this.#disconnect, this.#move),
      this.#links,
      this.#statistics,
    );
    this.setAttribute("role", "listitem");
    this.append(this.#details);
  }

  open(): void {
    this.#details.open = true;
    this.#details.querySelector("summary")!.focus();
    this.scrollIntoView({ block: "nearest" });
  }

  get #disconnected(): boolean {
    return this.#otherSeats.every((other) => isCut(this.#model.state!, this.#seat, other));
  }

  draw(): void {
    const model = this.#model,
      state = model.state!,
      n = this.#seat,
      seat = model.seats[n]!,
      raft = raftOf(state, n),
      local = model.local(n);
    const group = model.sharding?.groups.find(({ seats }) => seats.includes(n))?.number;
    set(this, "data-tint", raft ? (group ?? raft.term) % 6 : false);
    const idle = ["starting", "not started"].includes(status(seat)) ? "starting" : "down";
    set(this, "data-role", !raft ? idle : raft.leader ? "leader" : "server");
    const cutOff = this.#otherSeats.length > 0 && this.#disconnected ? ", cut off" : "";
    say(this.#status, status(seat) + (raft ? `, term ${raft.term}` : "") + cutOff);
    say(this.#location, local ? "this tab" : seat.up ? "another tab" : "");
    say(this.#contents, raft && !group ? contents(raft) : "");
    set(this.#applied, "data-newest", model.hasDatabase ? "first" : "last");
    this.#crash.hidden = !local?.runs;
    this.#restart.hidden = !model.canRestart(n);
    say(this.#disconnect, this.#disconnected ? "Reconnect" : "Cut off");
    this.#move.hidden = n === state.me || (seat.up && !local);
    say(this.#move, local ? "Move to a new tab" : "Open in a new tab");
    this.#otherSeats.forEach((other, i) =>
      set(this.#links.children[i + 1]!, "aria-pressed", String(isCut(state, n, other))),
    );
    const facts =
      !raft || !this.#details.open
        ? []
        : [
            `Persisted ${count(raft.saves, "time")}: state ${raft.state} B, snapshot ${raft.snapshot} B`,
            ...(raft.state === 0 ? ["After a crash or a move it forgets everything. Persistence is part C."] : []),
            ...Object.entries(raft.rpcs ?? {}).map(
              ([name, { sent, answered, handled }]) =>
                `${name}: ${sent} sent, ${answered} answered, ${handled} received`,
            ),
          ];
    drawOnce(this.#statistics, facts, () => [facts.join("\n")]);
  }
}
