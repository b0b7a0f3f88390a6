// Describes how versions of a room differ, in a few short lines.

export type Entries = Record<string, string>;

/** How many differing keys a version shows, and how many characters of each key and value. */
const maxKeys = 6,
  maxLength = 40;

const valueOf = (entries: Entries, key: string) => (Object.hasOwn(entries, key) ? entries[key] : undefined);

/** Shortens a text to the part in which it differs from the most similar of the others. */
function excerpt(text: string, others: string[]): string {
  const characters = Array.from(text);
  if (characters.length <= maxLength) return text;
  const firstDifference = (other: string) => {
    const theirs = Array.from(other),
      at = characters.findIndex((character, i) => character !== theirs[i]);
    return at < 0 ? characters.length : at;
  };
  const at = Math.max(0, ...others.filter((other) => other !== text).map(firstDifference)),
    start = at < maxLength - 10 ? 0 : at - maxLength / 2,
    end = start + maxLength;
  return `${start > 0 ? "…" : ""}${characters.slice(start, end).join("")}${end < characters.length ? "…" : ""}`;
}

/** Returns a line for each key that is not the same in all versions, with its value in `version`. */
export function differences(version: Entries, all: Entries[]): string[] {
  const differing = [...new Set(all.flatMap(Object.keys))]
    .filter((key) => all.some((entries) => valueOf(entries, key) !== valueOf(version, key)))
    .sort();
  const shown = differing.slice(0, maxKeys);
  const lines = shown.map((key) => {
    const value = valueOf(version, key),
      values = all.map((entries) => valueOf(entries, key) ?? "");
    return value === undefined ? `no ${excerpt(key, shown)}` : `${excerpt(key, shown)} = ${excerpt(value, values)}`;
  });
  return differing.length > maxKeys ? [...lines, `and ${differing.length - maxKeys} more`] : lines;
}
