// Finds the last write of a recorded variable, or of one of its elements. A recording has only the text of each value,
// as raft/lab/harness/record/text.go formats it, so elements are compared by their text.

import type { Write } from "../../pictures/recording-json";
import type { Timeline } from "../../pictures/timeline";

/** A write, and the index of the timeline event that contains it, if any. */
export interface LastWrite {
  write: Write;
  place?: number;
  /** True if the last write may actually be an earlier one that the recording omits. */
  orEarlier?: boolean;
}

/** The writes of each variable, by its index in the recording. */
export type Histories = Map<number, LastWrite[]>;

/** A slice, an array, a map or a struct. */
export interface Collection {
  isList: boolean;
  /** The number of elements that are left out at the start of a list. */
  omitted: number;
  /** The text of each element, by its index, key or field name. */
  elements: Map<string, string>;
}

/**
 * Returns each variable's writes, oldest first, up to a point in the timeline. That point is given both as a number of
 * events (`place`) and as a time (`at`). Writes after the execution `line` are left out, too.
 */
export function histories({ events, recording }: Timeline, place: number, at: number, line = Infinity): Histories {
  const all = new Map<number, LastWrite[]>();
  const add = (one: LastWrite) => all.get(one.write.variable)?.push(one) ?? all.set(one.write.variable, [one]);
  for (const write of recording?.writes ?? []) if (write.at <= at) add({ write });
  for (const [i, event] of events.slice(0, place).entries())
    if (event.kind === "ran") for (const write of event.writes ?? []) if (write.line <= line) add({ write, place: i });
  return all;
}

/** Matches a quoted string, a number with its unit, or else one character. */
const token = /"(?:\\.|[^"\\])*"|\d (?:s|bytes|keys|more)\b|./gsu;

/** Splits a text at the separators that are outside brackets and strings. */
function split(text: string, separator: string): string[] {
  const parts = [""];
  let depth = 0;
  for (const [piece] of text.matchAll(token)) {
    if (piece === "[" || piece === "{") depth++;
    else if (piece === "]" || piece === "}") depth--;
    if (piece === separator && depth === 0) parts.push("");
    else parts[parts.length - 1] += piece;
  }
  return parts;
}

/** Returns the elements of a value, or undefined if it is not a collection with known keys. */
export function parse(value: string): Collection | undefined {
  if (!/^[[{]/.test(value)) return undefined;
  const parts = value.length > 2 ? split(value.slice(1, -1), " ") : [];
  if (value.startsWith("[")) {
    const omitted = /^\d+ more$/.test(parts[0] ?? "") ? parseInt(parts.shift()!) : 0;
    return { isList: true, omitted, elements: new Map(parts.map((text, i) => [String(omitted + i), text])) };
  }
  const entries = parts.map((part) => split(part, ":") as [string, string]);
  const elements = new Map(entries.filter(({ length }) => length === 2));
  // Give up if a part has no key, as in a nested struct, or if two keys are equal because they were truncated.
  return elements.size === parts.length ? { isList: false, omitted: 0, elements } : undefined;
}

/** Returns the write that gave an element its present value. */
export function lastChange(history: readonly LastWrite[], key: string): LastWrite {
  const now = parse(history.at(-1)!.write.value)?.elements.get(key);
  let i = history.length - 1;
  for (; i > 0; i--) {
    const { value } = history[i - 1]!.write;
    const before = parse(value);
    const isHidden = before ? Number(key) < before.omitted : /^\d+ keys$/.test(value);
    if (isHidden) return { write: history[i]!.write, orEarlier: true };
    if (before?.elements.get(key) !== now) return history[i]!;
  }
  return history[0]!.write.cut ? { write: history[0]!.write, orEarlier: true } : history[0]!;
}
