// Wrappers for localStorage (per browser) and sessionStorage (per tab) that tolerate blocked storage.

// Values that could not be stored are kept here for the lifetime of the page.
const fallback = new Map<string, string>();

/** Returns a value from localStorage. */
export function remembered(name: string): string | null {
  try {
    return fallback.get(name) ?? localStorage.getItem(name);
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

/** Stores a value in localStorage. Returns false if it only lasts as long as the page. */
export function remember(name: string, value: string): boolean {
  try {
    setItem(name, value);
    fallback.delete(name);
    return true;
  } catch {
    fallback.set(name, value);
    return false;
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
    localStorage.removeItem(name);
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
