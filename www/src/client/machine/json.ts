// States and actions must be JSON values. A page that loads a snapshot must get exactly the state that the other pages
// have computed, so a value that would not survive a JSON round trip is an error.

import { failure } from "../store";

type Fields = Record<string, unknown>;

/** Values nested deeper than this are assumed to be circular. */
const maxDepth = 256;

/** The objects that frozenCopy() has returned. */
const frozenObjects = new WeakSet<object>();

/**
 * Returns a deeply frozen copy of a JSON value, or throws an error that names the invalid part. Parts that are
 * already such copies are shared, so only the changes in a new state are copied; `before`, the previous state, speeds
 * this up. Undefined properties are omitted, as in JSON.
 */
export function frozenCopy<T>(name: string, value: T, before?: unknown): T {
  const path: (string | number)[] = [];
  const refuse = (what: string) => {
    const where = path
      .slice(0, 8)
      .map((key) => (typeof key === "number" ? `[${key}]` : `.${key}`))
      .join("");
    return failure("invalid", `${name}${where} is ${what}, which is not JSON; nothing was changed`);
  };
  const child = (key: string | number, value: unknown, before: unknown): unknown => {
    path.push(key);
    const result = copy(value, before);
    path.pop();
    return result;
  };
  const copy = (value: unknown, before: unknown): unknown => {
    if (value === null || typeof value === "string" || typeof value === "boolean") return value;
    if (typeof value === "number" && Number.isFinite(value)) return value + 0; // JSON has no -0
    if (typeof value === "number" || value === undefined) throw refuse(String(value));
    if (typeof value !== "object") throw refuse(`a ${typeof value}`);
    if (frozenObjects.has(value)) return value;
    if (path.length > maxDepth) throw refuse(`circular, or more than ${maxDepth} levels deep`);
    let result: object;
    if (Array.isArray(value)) {
      // Copying is much faster than reading a frozen array item by item.
      const items = [...value] as unknown[],
        old = Array.isArray(before) ? ([...before] as unknown[]) : [];
      for (let i = sharedLength(items, old); i < items.length; i++) {
        if (i >= old.length || !Object.is(items[i], old[i])) items[i] = child(i, items[i], old[i]);
      }
      result = items;
    } else if (isPlain(value)) {
      const fields: Fields = { ...value },
        old = (before ?? {}) as Fields;
      for (const key of Object.keys(fields)) {
        const item = fields[key],
          was = Object.hasOwn(old, key) ? old[key] : undefined;
        if (item === undefined) delete fields[key];
        else if (!Object.is(item, was)) fields[key] = child(key, item, was);
      }
      result = fields;
    } else {
      throw refuse(`an instance of ${value.constructor?.name || "a class"}`);
    }
    frozenObjects.add(Object.freeze(result));
    return result;
  };
  return copy(value, before) as T;
}

/** Returns the length of the common prefix of two arrays. */
function sharedLength(a: unknown[], b: unknown[]): number {
  const most = Math.min(a.length, b.length);
  let n = 0;
  while (n < most && Object.is(a[n], b[n])) n++;
  return n;
}

/** Reports whether an object is a plain object, possibly from another frame. */
function isPlain(value: object): boolean {
  const prototype = Object.getPrototypeOf(value) as object | null;
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
