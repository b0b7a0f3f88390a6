// Tells namesakes apart: "Ann Lee", "Ann Lee 2". A label in an export must mean the same person in the next one. So the
// teacher's page records when each student took a name, under a key such as ".named Ann Lee", and numbers them in that
// order. A number stays taken after its student is renamed, merged or removed.

import { getValue, namedPrefix } from "./facts";
import { generatedName, normalizeName } from "./names";
import type { People } from "./state";
import type { Facts } from "../../membership/state";

/** How many names are recorded for one student. With a further name, the student comes after all namesakes. */
const maxNames = 20;

/** Returns the name that the board shows for a student, without a number. */
export function nameOf(id: string, facts: Facts): string {
  return normalizeName(getValue(facts, "name")) || generatedName(id);
}

/** Returns the fact that puts a student after all who have had the same name, or none if the student has it. */
export function claimName(people: People, id: string, name: string, now: number): Facts {
  const key = namedPrefix + name;
  const own = people[id] ?? {};
  if (own[key] || Object.keys(own).filter((one) => one.startsWith(namedPrefix)).length >= maxNames) return {};
  const last = Math.max(0, ...Object.values(people).map((facts) => facts[key]?.[0] ?? 0));
  return { [key]: [Math.max(now, last + 1), ""] };
}

/** Returns a function that labels a row, given its name and the ids that are merged into it. */
export function labeler(people: People): (name: string, ids: readonly string[]) => string {
  const holders = new Map<string, string[]>();
  for (const id of Object.keys(people).sort()) {
    for (const key of Object.keys(people[id]!)) {
      if (key.startsWith(namedPrefix)) holders.set(key, [...(holders.get(key) ?? []), id]);
    }
  }
  for (const [key, ids] of holders) ids.sort((a, b) => people[a]![key]![0] - people[b]![key]![0]);
  return (name, ids) => {
    const key = namedPrefix + name;
    const order = holders.get(key) ?? [];
    if (!order.some((id) => ids.includes(id))) holders.set(key, [...order, ids[0]!]);
    const number = 1 + holders.get(key)!.findIndex((id) => ids.includes(id));
    return number === 1 ? name : `${name} ${number}`;
  };
}
