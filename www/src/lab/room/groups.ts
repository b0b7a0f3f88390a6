// <lab-groups> draws the servers of a room. With shards, each group has its own ring, with its shards below it. A shard
// that moves is animated from one group to the other.

import type { ShownCommand } from "../../pictures/ring-commands";
import { button, h, say, set } from "../../ui/dom";
import { count } from "../../ui/labels";
import type { RoomState } from "./state-json";
import { RoomRing } from "./ring";
import type { Shard, ShardGroup, Sharding } from "./sharding";

/** The duration of a shard's animation, and the delay between the animations of two shards, in milliseconds. */
const shardMoveDuration = 900;
const stagger = 90;

/** The seats of each group. */
export type Layout = readonly (readonly number[])[];

/** The callbacks for clicks in the picture. */
export interface Actions {
  /** Selects a server. */
  select(seat: number): void;
  /** Runs a line as if it had been typed in the console. */
  enter(line: string): void;
}

export class RoomGroups extends HTMLElement {
  #actions: Actions | undefined;
  #expected: Layout | undefined;
  #rings: RoomRing[] = [];
  #views: GroupView[] = [];
  #squares: HTMLLIElement[] = [];
  #drawn = "";

  /** `expected` lists the seats of each group, if they are known before any server has reported them. */
  begin(actions: Actions, expected?: Layout): void {
    this.#actions = actions;
    this.#expected = expected;
  }

  draw(state: RoomState, sharding: Sharding | undefined, commands: readonly (readonly ShownCommand[])[]): void {
    const expected = this.#expected?.flat().length === state.seats?.length ? this.#expected : undefined,
      layout = sharding?.groups.map(({ seats }) => seats) ?? expected,
      groups = JSON.stringify(layout);
    if (groups !== this.#drawn || this.#rings.length === 0) {
      this.#drawn = groups;
      this.#buildRings(layout);
    }
    for (const ring of this.#rings) ring.draw(state, layout ? undefined : commands);
    if (!sharding) return;
    sharding.groups.forEach((group, i) => this.#views[i]!.draw(group, sharding.shards));
    this.#placeShards(sharding);
  }

  send(...frame: Parameters<RoomRing["send"]>): void {
    for (const ring of this.#rings) ring.send(...frame);
  }

  #buildRings(groups: Layout | undefined): void {
    const picked = (seat: number) => this.#actions!.select(seat);
    set(this, "data-groups", groups ? groups.length : false);
    this.#squares = [];
    if (!groups) {
      this.#views = [];
      this.#rings = [new RoomRing(h("cluster-ring"), picked)];
      this.replaceChildren(this.#rings[0]!.ring);
      return;
    }
    this.#rings = groups.map((seats) => new RoomRing(h("cluster-ring"), picked, seats));
    this.#views = this.#rings.map((ring, i) => new GroupView(i + 1, ring));
    this.replaceChildren(...this.#views.map(({ element }) => element));
  }

  /** Puts each shard into the group that owns it. */
  #placeShards({ groups, shards }: Sharding): void {
    const flying: { square: HTMLElement; from: DOMRect }[] = [];
    for (const shard of shards) {
      const square = (this.#squares[shard.number] ??= this.#createSquare(shard.number));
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
        { duration: shardMoveDuration, delay: i * stagger, easing: "ease-in-out", fill: "backwards" },
      );
    }
  }

  #createSquare(number: number): HTMLLIElement {
    return h(
      "li",
      {},
      button("", () => {
        const to = this.#squares[number]!.dataset["to"];
        if (to) this.#actions!.enter(`move ${number} ${to}`);
      }),
    );
  }
}

/** Draws a shard. A click moves it to the next joined group. Its key and value are untrusted. */
function drawSquare(
  square: HTMLLIElement,
  { number, group, to, blockedBy, latest }: Shard,
  groups: readonly ShardGroup[],
): void {
  const press = square.querySelector("button")!,
    pair = latest ? `${latest.key}=${latest.value}` : "";
  const others = groups.filter((other) => other.joined && other.number !== group);
  const target = others.find((other) => other.number > group) ?? others[0];
  if (press.childElementCount === 0) press.replaceChildren(h("b", {}, String(number)), h("span", { translate: "no" }));
  say(press.lastElementChild!, pair);
  set(square, "data-state", blockedBy ? "waits" : to ? "moves" : "served");
  set(square, "data-to", target ? target.number : false);
  const state = blockedBy
    ? `unavailable, group ${blockedBy} has no majority`
    : to
      ? `moving to group ${to}`
      : `served by group ${group}`;
  set(press, "title", `Shard ${number}: ${state}${target ? `. Click to move it to group ${target.number}` : ""}`);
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

  draw({ available, joined }: ShardGroup, shards: readonly Shard[]): void {
    const owned = count(shards.filter(({ group }) => group === this.number).length, "shard");
    set(this.element, "data-state", !joined ? "apart" : available ? "works" : "waits");
    say(this.#state, !joined ? "not joined" : available ? `serves ${owned}` : `no majority: ${owned} unavailable`);
  }
}
