// What pages remember: for this browser, in its local storage, or for one tab, in its session storage.

// Values that cannot be stored last as long as the page.
const here = new Map<string, string>();

/** Returns what this browser remembers under a name. */
export function remembered(name: string): string | null {
  try {
    return here.get(name) ?? localStorage.getItem(name);
  } catch {
    return null;
  }
}

/** Returns what this browser remembers as JSON, or the other object if there is none or it is damaged. */
export function rememberedAs<T extends object>(name: string, otherwise: T): T {
  try {
    const found = JSON.parse(remembered(name) ?? "null") as unknown;
    return typeof found === "object" && found !== null ? (found as T) : otherwise;
  } catch {
    return otherwise;
  }
}

/** Remembers a value in this browser. */
export function remember(name: string, value: string): void {
  try {
    localStorage.setItem(name, value);
    here.delete(name);
  } catch {
    here.set(name, value);
  }
}

const prefix = "tabraft/";

/** Returns what this tab remembers over a reload. A duplicated tab begins with a copy of it. */
export function rememberedInTab(): Record<string, string> {
  try {
    return Object.fromEntries(
      Object.entries(sessionStorage).filter(([name]) => name.startsWith(prefix)) as [string, string][],
    );
  } catch {
    return {}; // storage is forbidden
  }
}

/** Remembers a value in this tab. The name begins with tabraft/. An empty value deletes it. */
export function rememberInTab(name: string, value: string): void {
  try {
    if (value) sessionStorage.setItem(name, value);
    else sessionStorage.removeItem(name);
  } catch {
    // The tab will be another server after a reload.
  }
}
