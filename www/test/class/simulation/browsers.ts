// Many browsers in one process, in virtual time. Only one page runs at a time, and the globals that the models use,
// such as localStorage and setTimeout, belong to that page.

import { setMaxListeners } from "node:events";
import { setImmediate as settle } from "node:timers/promises";
import { WorkStore, type Version } from "../../../src/lab/workspace/work-store";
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
    createElement: newElement,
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
    navigator: () => ({}),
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
    BroadcastChannel: class {
      postMessage() {}
      close() {}
    },
    SVGElement: class {},
    HTMLOptionElement: class {},
  });
  setMaxListeners(0); // browsers have no such limit
  Date.now = () => epoch + now + current.browser.skew;
  performance.now = () => now;
  Object.assign(WorkStore.prototype, storeInMemory);
}

const storeInMemory: Pick<WorkStore, "read" | "update" | "versions" | "addVersion"> = {
  read: async () => structuredClone(current.browser.work),
  update: async (change) => {
    const { browser } = current;
    browser.work = structuredClone(change(structuredClone(browser.work))?.work) ?? browser.work;
  },
  versions: async () => [...current.browser.versions],
  addVersion: async (version) => void current.browser.versions.unshift(version),
};

function newStorage(): Pick<Storage, "getItem" | "setItem" | "removeItem"> {
  const items = new Map<string, string>();
  const lengthWith = (key: string, value: string) =>
    [...new Map(items).set(key, value)].reduce((sum, item) => sum + item[0].length + item[1].length, 0);
  return {
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => {
      if (lengthWith(key, value) > storageQuota) throw new Error("the quota is exceeded");
      items.set(key, value);
    },
    removeItem: (key) => void items.delete(key),
  };
}

/** Returns an element that ignores what is done to it. The lab's workspace needs some for its notices. */
function newElement(): object {
  const methods = ["append", "replaceChildren", "addEventListener", "hasAttribute", "getAttribute", "setAttribute"];
  return Object.fromEntries(methods.map((name) => [name, () => undefined]));
}
