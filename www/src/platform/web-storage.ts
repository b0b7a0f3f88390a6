// Wrappers for localStorage (per browser) and sessionStorage (per tab) that tolerate blocked storage.

// Values that could not be stored are kept here for the lifetime of the page.
const fallback = new Map<string, string>();

/** Earlier releases moved some values to other keys. This returns the key that says where such a value lies. */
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

/** Returns the keys in localStorage that begin with a prefix. */
export function storedKeys(prefix = ""): string[] {
  try {
    return Object.keys(localStorage).filter((key) => key.startsWith(prefix));
  } catch {
    return []; // storage is forbidden
  }
}

/** Stores a value in localStorage. Returns false if only this page has it. */
export function remember(name: string, value: string): boolean {
  try {
    setItem(keyOf(name), value);
    fallback.delete(name);
    return true;
  } catch {
    fallback.set(name, value);
    return false;
  }
}

/** How the keys of the lab's spare copies of the work end. They are emptied when any other value needs their space. */
export const spareCopyKey = "tabraft.spare-copy";

function setItem(name: string, value: string): void {
  try {
    localStorage.setItem(name, value);
  } catch (error) {
    const copy = storedKeys().find((key) => key.endsWith(spareCopyKey) && localStorage.getItem(key));
    if (!copy) throw error;
    localStorage.setItem(copy, "");
    setItem(name, value);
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
