// <lab-groups> shows the servers of a room. With shards, each group has a ring of its own, and beside
// it the shards that it serves. A shard that moves flies from one group to the other.

import { button, h, say, set } from "../../ui/dom";
import { count } from "../../ui/labels";
import type { RoomState } from "./api";
import { RoomRing } from "./ring";
import type { Group, Shard, Sharding } from "./sharding";

/** How long a shard flies, and the time between the starts of two, in milliseconds. */
const flight = 900;
const apart = 90;

/** What people can do here. */
export interface Hands {
  /** Somebody has clicked on a server. */
  picked(seat: number): void;
  /** Carries out a command as if it was written in the console. */
  command(line: string): void;
}

export class RoomGroups extends HTMLElement {
  #hands: Hands | undefined;
  #rings: RoomRing[] = [];
  #views: GroupView[] = [];
  #squares: HTMLLIElement[] = [];
  #drawn = "";

  begin(hands: Hands): void {
    this.#hands = hands;
  }

  draw(state: RoomState, sharding: Sharding | undefined): void {
    const groups = JSON.stringify(sharding?.groups.map(({ seats }) => seats));
    if (groups !== this.#drawn || this.#rings.length === 0) {
      this.#drawn = groups;
      this.#make(sharding?.groups);
    }
    for (const ring of this.#rings) ring.draw(state);
    if (!sharding) return;
    sharding.groups.forEach((group, i) => this.#views[i]!.draw(group, sharding.shards));
    this.#place(sharding);
  }

  send(...frame: Parameters<RoomRing["send"]>): void {
    for (const ring of this.#rings) ring.send(...frame);
  }

  #make(groups: readonly Group[] | undefined): void {
    const picked = (seat: number) => this.#hands!.picked(seat);
    set(this, "data-groups", groups ? groups.length : false);
    this.#squares = [];
    if (!groups) {
      this.#views = [];
      this.#rings = [new RoomRing(h("story-ring"), picked)];
      this.replaceChildren(this.#rings[0]!.ring);
      return;
    }
    this.#rings = groups.map(({ seats }) => new RoomRing(h("story-ring"), picked, seats));
    this.#views = groups.map(({ number }, i) => new GroupView(number, this.#rings[i]!));
    this.replaceChildren(...this.#views.map(({ element }) => element));
  }

  /** Puts each shard beside the group that has it. */
  #place({ groups, shards }: Sharding): void {
    const flying: { square: HTMLElement; from: DOMRect }[] = [];
    for (const shard of shards) {
      const square = (this.#squares[shard.number] ??= this.#square(shard.number));
      const list = this.#views[shard.group - 1]?.list;
      drawSquare(square, shard, groups);
      if (!list || square.parentElement === list) continue;
      if (square.isConnected) flying.push({ square, from: square.getBoundingClientRect() });
      const focused = square.contains(document.activeElement);
      const next = [...list.children].find((other) => this.#squares.indexOf(other as HTMLLIElement) > shard.number);
      list.insertBefore(square, next ?? null);
      if (focused) square.querySelector("button")!.focus();
    }
    if (document.hidden || window.matchMedia("(prefers-reduced-motion: reduce)").matches) return;
    for (const [i, { square, from }] of flying.entries()) {
      const to = square.getBoundingClientRect();
      square.animate(
        [
          { translate: `${from.x - to.x}px ${from.y - to.y}px`, zIndex: 1 },
          { translate: "0 0", zIndex: 1 },
        ],
        { duration: flight, delay: i * apart, easing: "ease-in-out", fill: "backwards" },
      );
    }
  }

  #square(number: number): HTMLLIElement {
    return h(
      "li",
      {},
      button("", () => {
        const to = this.#squares[number]!.dataset["to"];
        if (to) this.#hands!.command(`move ${number} ${to}`);
      }),
    );
  }
}

/** Draws a shard. A click moves it to the next group that has joined. Its key and value come from other tabs. */
function drawSquare(
  square: HTMLLIElement,
  { number, group, to, waits, latest }: Shard,
  groups: readonly Group[],
): void {
  const press = square.querySelector("button")!,
    pair = latest ? `${latest.key}=${latest.value}` : "";
  const others = groups.filter((other) => other.joined && other.number !== group);
  const target = others.find((other) => other.number > group) ?? others[0];
  if (press.childElementCount === 0) press.replaceChildren(h("b", {}, String(number)), h("span", { translate: "no" }));
  say(press.lastElementChild!, pair);
  set(square, "data-state", waits ? "waits" : to ? "moves" : "served");
  set(square, "data-to", target ? target.number : false);
  const state = waits ? `waits: ${waits}` : to ? `moves to group ${to}` : `group ${group} serves it`;
  set(press, "title", `Shard ${number}: ${state}${target ? `. Press to move it to group ${target.number}` : ""}`);
  set(
    press,
    "aria-label",
    `Shard ${number}, ${state}${pair ? `, ${pair}` : ""}${target ? `. Move it to group ${target.number}` : ""}`,
  );
}

/** A group: its name, its ring and its shards. */
class GroupView {
  readonly list = h("ul", { class: "shards" });
  readonly element: HTMLElement;
  #state = h("span");

  constructor(
    readonly number: number,
    ring: RoomRing,
  ) {
    set(this.list, "aria-label", `Shards of group ${number}`);
    this.element = h(
      "section",
      { "aria-label": `Group ${number}`, "data-tint": number % 6 },
      h("h2", {}, `Group ${number} `, this.#state),
      ring.ring,
      this.list,
    );
  }

  draw({ seats, up, works, joined }: Group, shards: readonly Shard[]): void {
    const has = shards.filter(({ group }) => group === this.number).length;
    set(this.element, "data-state", !joined ? "apart" : works ? "works" : "waits");
    const serves = `${count(has, "shard")}${works || has === 0 ? "" : has === 1 ? " waits" : " wait"}`;
    say(this.#state, `${up} of ${seats.length} servers, ${joined ? serves : "has not joined"}`);
  }
}
