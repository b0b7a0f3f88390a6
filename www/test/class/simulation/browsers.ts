// Many browsers in one process, in virtual time. Only one page runs at a time, and the globals that the models use,
// such as localStorage and setTimeout, belong to that page.

import { setMaxListeners } from "node:events";
import { setImmediate as settle } from "node:timers/promises";
import type { Store, Version } from "../../../src/lab/workspace/work-store";
import type { Stored } from "../../../src/lab/workspace/stored-work";

/** The characters that Chromium lets a site keep in localStorage. */
const storageQuota = 5 << 20;

/** What a browser keeps when its page closes. */
export class Browser {
  readonly localStorage = newStorage();
  readonly sessionStorage = newStorage();
  work: Stored | undefined;
  versions: Version[] = [];

  /** `skew` is the error of the computer's clock, in milliseconds. */
  constructor(public skew = 0) {}
}

/** One load of a page. It is also that page's `window`. */
export class Page extends EventTarget {
  readonly document = Object.assign(new EventTarget(), {
    hidden: false,
    // The models look up only the address of the signaling server.
    querySelectorAll: () => [{ content: "signal" }],
  });
  readonly setTimeout = setTimeout;
  isOpen = true;

  constructor(readonly browser: Browser) {
    super();
  }

  close(): void {
    this.dispatchEvent(new Event("pagehide"));
    this.isOpen = false;
  }
}

interface Task {
  at: number;
  page: Page;
  run: (() => unknown) | undefined;
}

/** The date at which virtual time begins. */
const epoch = 1.8e12;
/** The virtual time in milliseconds, and the tasks that are due, the earliest last. */
export let now = 0;
let due: Task[] = [];
let current = new Page(new Browser());

/** Runs a function in a page after a delay, unless the page has closed by then. */
export function later(page: Page, delay: number, run: () => unknown): Task {
  const task = { at: now + delay, page, run };
  const index = due.findIndex(({ at }) => at <= task.at);
  due.splice(index < 0 ? due.length : index, 0, task);
  return task;
}

/** Runs a function in a page at once. */
export function inPage<T>(page: Page, run: () => T): T {
  const outer = current;
  current = page;
  try {
    return run();
  } finally {
    current = outer;
  }
}

/** Advances the time. Each task's promises settle before the next task begins, so that they see their own page. */
export async function runUntil(end: number): Promise<void> {
  while (due.length > 0 && due.at(-1)!.at <= end) {
    const { at, page, run } = due.pop()!;
    if (!page.isOpen || !run) continue;
    [now, current] = [at, page];
    await Promise.all([settle(), void run()]);
  }
  now = end;
}

/** Replaces the globals of this process for good, and starts at time 0. */
export function startBrowsers(): void {
  [now, due] = [0, []];
  const ofPage = {
    window: () => current,
    document: () => current.document,
    localStorage: () => current.browser.localStorage,
    sessionStorage: () => current.browser.sessionStorage,
  };
  for (const [name, get] of Object.entries(ofPage))
    Object.defineProperty(globalThis, name, { get, configurable: true });
  Object.assign(globalThis, {
    setTimeout: (run: () => void, delay = 0) => later(current, delay, run),
    clearTimeout: (task?: Task) => task && (task.run = undefined),
    // No simulation needs an interval. A real one would outlive a page that closes, and keep Node running.
    setInterval: () => undefined,
    location: { search: "", href: "http://localhost/" },
    addEventListener: (type: string, listener: EventListener) => current.addEventListener(type, listener),
  });
  setMaxListeners(0); // browsers have no such limit
  Date.now = () => epoch + now + current.browser.skew;
  performance.now = () => now;
}

/** The lab's database in the browser of the page that is running. */
export const storeInMemory: Store = {
  read: async () => structuredClone(current.browser.work),
  update: async (change) => {
    const { browser } = current;
    const changed = structuredClone(change(structuredClone(browser.work)));
    browser.work = changed?.work ?? browser.work;
    browser.versions.unshift(...(changed?.versions ?? []));
  },
  versions: async () => [...current.browser.versions],
  addVersion: async (version) => void current.browser.versions.unshift(version),
};

/** As in a real Storage, the items are the object's own properties. */
function newStorage(): Pick<Storage, "getItem" | "setItem" | "removeItem"> {
  const lengthWith = (key: string, value: string) =>
    Object.entries({ ...items, [key]: value }).reduce((sum, item) => sum + item[0].length + item[1].length, 0);
  const methods = {
    getItem: (key: string) => items[key] ?? null,
    setItem: (key: string, value: string) => {
      if (lengthWith(key, value) > storageQuota) throw new Error("the quota is exceeded");
      items[key] = value;
    },
    removeItem: (key: string) => void delete items[key],
  };
  const items: Record<string, string> = Object.create(methods) as Record<string, string>;
  return items as unknown as Storage;
}
