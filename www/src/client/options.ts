// Checks the options of the library's calls. An option that was ignored could open another room than the caller means.

import type { Options } from "./api";
import { failure } from "./store";

/** Throws unless `given` is an object that has only the properties in `names`. */
export function checkNames(what: string, given: unknown, names: readonly string[]): void {
  // An array, a Map, a URL and an AbortSignal have other tags.
  if (Object.prototype.toString.call(given) !== "[object Object]") {
    throw failure("invalid", `${what} must be an object with some of these: ${names.join(", ")}`);
  }
  const unknown = Object.keys(given as object).find((name) => !names.includes(name));
  if (unknown === undefined) return;
  const others = names.length > 1 ? ` The known ones are ${names.join(", ")}.` : "";
  throw failure("invalid", `"${unknown}" is unknown in ${what}. Did you mean "${nearest(unknown, names)}"?${others}`);
}

function nearest(word: string, names: readonly string[]): string {
  const distances = names.map((name) => editDistance(word.toLowerCase(), name.toLowerCase()));
  return names[distances.indexOf(Math.min(...distances))]!;
}

/** The Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let above = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 0; i < a.length; i++) {
    const row = [i + 1];
    for (let j = 0; j < b.length; j++) {
      const replaced = above[j]! + (a[i] === b[j] ? 0 : 1);
      row.push(Math.min(replaced, above[j + 1]! + 1, row[j]! + 1));
    }
    above = row;
  }
  return above[b.length]!;
}

export const joinOptions = ["room", "storage", "key", "signal", "quorum", "program"] satisfies (keyof Options)[];

/** Throws unless the argument is a value of Options.quorum. */
export function checkQuorum(quorum: string | undefined): void {
  if (quorum !== undefined && !["fixed", "dynamic", "host"].includes(quorum)) {
    throw failure("invalid", `quorum must be "fixed", "dynamic" or "host", not ${JSON.stringify(quorum)}`);
  }
}

/** Throws unless the argument is a value of Options.storage. */
export function checkStorage(call: string, storage: unknown): void {
  if (typeof storage === "string" && storage !== "") return;
  throw failure(
    "invalid",
    `${call} needs the option storage, which is your application's name: { storage: "my-app" }. ` +
      `An application that has run without it passes storage: "tabraft" to keep its users' rooms. ` +
      "Only one application per origin can have that name.",
  );
}
