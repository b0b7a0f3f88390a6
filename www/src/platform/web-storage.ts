// Wrappers for localStorage (per browser) and sessionStorage (per tab) that tolerate blocked storage.

// Values that could not be stored are kept here for the lifetime of the page.
const fallback = new Map<string, string>();

/** Returns the key that says where a value lies, once it has moved. */
const pointerTo = (name: string): string => `${name}.key`;
const keyOf = (name: string): string => localStorage.getItem(pointerTo(name)) ?? name;

/** Returns a value from localStorage. */
export function remembered(name: string): string | null {
  try {
    return fallback.get(name) ?? localStorage.getItem(keyOf(name));
  } catch {
    return null;
  }
}

/** Returns a JSON object from localStorage, or `otherwise` if it is missing or malformed. */
export function rememberedAs<T extends object>(name: string, otherwise: T): T {
  try {
    const found = JSON.parse(remembered(name) ?? "null") as unknown;
    return typeof found === "object" && found !== null ? (found as T) : otherwise;
  } catch {
    return otherwise;
  }
}

/** Stores a value in localStorage. */
export function remember(name: string, value: string): void {
  try {
    setItem(keyOf(name), value);
    fallback.delete(name);
  } catch {
    fallback.set(name, value);
  }
}

/** The name of the lab's spare copy of the work, which is emptied when any other value needs its space. */
export const spareCopyKey = "tabraft.spare-copy";

function setItem(name: string, value: string): void {
  try {
    localStorage.setItem(name, value);
  } catch (error) {
    if (!localStorage.getItem(spareCopyKey)) throw error;
    localStorage.setItem(spareCopyKey, "");
    localStorage.setItem(name, value);
  }
}

/** Deletes a value from localStorage. */
export function forget(name: string): void {
  fallback.delete(name);
  try {
    localStorage.removeItem(keyOf(name));
  } catch {
    // Storage is unavailable, so it has no such value.
  }
}

/**
 * Moves a value, or its absence, to a new key. A busy tab learns late of another tab's writes, and until then it writes
 * what follows from its old copies. Those writes go to the old key, which nobody reads any more. Call it
 * after the change that they must not undo, because a tab may learn of the move before a later change.
 */
export function fenceOffLateWrites(name: string): void {
  try {
    const oldKey = keyOf(name);
    const newKey = `${name}.${crypto.getRandomValues(new Uint32Array(1))[0]}`;
    const value = localStorage.getItem(oldKey);
    if (value !== null) setItem(newKey, value);
    setItem(pointerTo(name), newKey);
    localStorage.removeItem(oldKey);
  } catch {
    // Storage is unavailable, or has no space for a copy. The value stays where it is.
  }
}

const prefix = "tabraft/";

/** Returns our values in sessionStorage, which survive a reload. A duplicated tab starts with a copy. */
export function rememberedInTab(): Record<string, string> {
  try {
    return Object.fromEntries(
      Object.entries(sessionStorage).filter(([name]) => name.startsWith(prefix)) as [string, string][],
    );
  } catch {
    return {}; // storage is forbidden
  }
}

/** Stores a value in sessionStorage, or deletes it if it is empty. The name must start with tabraft/. */
export function rememberInTab(name: string, value: string): void {
  try {
    if (value) sessionStorage.setItem(name, value);
    else sessionStorage.removeItem(name);
  } catch {
    // Storage is unavailable, so the tab may run a different server after a reload.
  }
}
