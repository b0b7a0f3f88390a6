// The band above the diagram of a service with shards: a square for each shard, with the number and the colour of the
// group that serves it. A shard that travels is grey. Two groups in one square are a mistake.

import { h, renew, set } from "../ui/dom";
import type { ShardChange } from "./story";

/** Returns the groups that serve each shard at a time. */
export function servedAt(changes: readonly ShardChange[], at: number): readonly (readonly number[])[] {
  const groups: (readonly number[])[] = [];
  for (const change of changes) if (change.at <= at) groups[change.shard] = change.groups;
  return groups;
}

/** Says the same in words, with the mistakes first: "Shard 3 in groups 1 and 2. Group 1: shards 0, 1". */
export function servedInWords(groups: readonly (readonly number[])[]): string {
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

/** The colours of terms also tell groups apart. */
const tints = 6;

export class ShardBand {
  readonly #squares = h("div", { class: "squares", "aria-hidden": "true" });
  readonly #words = h("span", { class: "offscreen" });
  readonly element = h(
    "div",
    { class: "shards", hidden: true },
    h("span", { "aria-hidden": "true" }, "Shards"),
    this.#squares,
    this.#words,
  );
  #drawn = "";

  draw(changes: readonly ShardChange[] | undefined, at: number): void {
    this.element.hidden = !changes?.length;
    const groups = servedAt(changes ?? [], at),
      words = servedInWords(groups);
    if (words === this.#drawn) return;
    this.#drawn = words;
    this.#words.textContent = `Shards: ${words}.`;
    renew(
      this.#squares,
      ...groups.map((its, shard) => {
        const parts = its.map((group) => {
          const part = h("b", {}, String(group));
          set(part, "data-tint", String(group % tints));
          return part;
        });
        const title = `Shard ${shard}: ${its.length > 0 ? `group ${its.join(" and ")}` : "it travels"}`;
        const square = h("span", { title }, ...(parts.length > 0 ? parts : ["–"]));
        set(square, "data-twice", its.length > 1);
        return square;
      }),
    );
  }
}
