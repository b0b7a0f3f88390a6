// The shard map of a sharded service: a square for each shard, with the name and color of the group that serves it. A
// shard in transit is gray. Two groups in one square indicate a bug.

import { h, renew, set } from "../ui/dom";
import type { ShardChange } from "./timeline";

/** Returns the groups that serve each shard at a time. */
export function servedAt(changes: readonly ShardChange[], at: number): readonly (readonly number[])[] {
  const groups: (readonly number[])[] = [];
  for (const change of changes) if (change.at <= at) groups[change.shard] = change.groups;
  return groups;
}

/** Describes the shard map for screen readers, conflicts first. */
export function describeShards(groups: readonly (readonly number[])[]): string {
  const twice = groups.flatMap((its, shard) =>
    its.length > 1 ? [`shard ${shard} is in groups ${its.join(" and ")}`] : [],
  );
  const travel = groups.flatMap((its, shard) => (its.length === 0 ? [shard] : []));
  const all = [...new Set(groups.flat())]
    .sort((a, b) => a - b)
    .map(
      (group) =>
        `group ${group} serves ${groups.flatMap((its, shard) => (its.includes(group) ? [shard] : [])).join(", ")}`,
    );
  return [...twice, ...all, ...(travel.length > 0 ? [`no group serves ${travel.join(", ")}`] : [])].join("; ");
}

/** Groups reuse the colors of terms. */
const tints = 6;

export class ShardBand {
  readonly #squares = h("div", { class: "squares", "aria-hidden": "true" });
  readonly #words = h("span", { class: "offscreen" });
  readonly element = h(
    "div",
    { class: "shards", hidden: true },
    h("span", { "aria-hidden": "true" }, "Shard"),
    this.#squares,
    this.#words,
  );
  #drawn = "";

  draw(changes: readonly ShardChange[] | undefined, at: number): void {
    this.element.hidden = !changes?.length;
    const groups = servedAt(changes ?? [], at),
      words = describeShards(groups);
    if (words === this.#drawn) return;
    this.#drawn = words;
    this.#words.textContent = `Shards: ${words}.`;
    renew(
      this.#squares,
      ...groups.map((its, shard) => {
        const parts = its.map((group) => {
          const part = h("b", {}, `G${group}`);
          set(part, "data-tint", String(group % tints));
          return part;
        });
        const title = `Shard ${shard}: ${its.length > 0 ? `group ${its.join(" and ")}` : "in transit"}`;
        const square = h("span", { title }, ...(parts.length > 0 ? parts : ["–"]));
        set(square, "data-twice", its.length > 1);
        return h("div", {}, String(shard), square);
      }),
    );
  }
}
