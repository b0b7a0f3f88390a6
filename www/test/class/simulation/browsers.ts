// Many browsers in one process, in virtual time. Only one page runs at a time, and the globals that the models use,
// such as localStorage and setTimeout, belong to that page.

import { setMaxListeners } from "node:events";
import { setImmediate as settle } from "node:timers/promises";
import type { Version } from "../../../src/coursework/work-database";
import { personal } from "../../../src/membership/person";
import type { Store } from "../../../src/lab/workspace/work-store";
import type { Stored } from "../../../src/lab/workspace/stored-work";

/** The characters that Chromium lets a site keep in localStorage. */
const storageQuota = 5 << 20;

/** A change of localStorage. A value of null deletes the key. */
type Write = [key: string, value: string | null];

/** A person's database in the lab. */
interface LabDatabase {
  work?: Stored | undefined;
  versions: Version[];
}

/** What a browser keeps when its page closes. */
export class Browser {
  readonly localStorage = newStorage((write) => this.#latePages.forEach((unseen) => unseen.push(write)));
  readonly sessionStorage = newStorage();
  readonly databases = new Map<string, LabDatabase>();
  /** The writes that each late page has yet to see. */
  #latePages = new Map<Page, Write[]>();

  /** `skew` is the error of the computer's clock, in milliseconds. */
  constructor(public skew = 0) {}

  /** Returns a database, by default that of the first person. */
  database(name = "tabraft-work"): LabDatabase {
    if (!this.databases.has(name)) this.databases.set(name, { versions: [] });
    return this.databases.get(name)!;
  }

  /**
   * Gives a page its own copy of localStorage, as Chromium does. The page's writes are stored at once, and the other
   * pages' writes reach it only in catchUp.
   */
  makeLate(page: Page): void {
    if (this.#latePages.has(page)) return;
    const copy = newStorage((write) => {
      apply(this.localStorage, write);
      // The page's own write has replaced the earlier ones of that key.
      this.#latePages.set(
        page,
        this.#latePages.get(page)!.filter(([key]) => key !== write[0]),
      );
    });
    page.localStorage = Object.assign(copy, this.localStorage);
    this.#latePages.set(page, []);
  }

  /** Lets a late page see a share of the writes that it has missed. After all of them, it is no longer late. */
  catchUp(page: Page, share = 1): void {
    const unseen = this.#latePages.get(page) ?? [];
    for (const [key, value] of unseen.splice(0, Math.floor(share * unseen.length))) {
      if (value === null) delete page.localStorage[key];
      else page.localStorage[key] = value;
    }
    if (share < 1) return;
    this.#latePages.delete(page);
    page.localStorage = this.localStorage;
  }
}

function apply(storage: Storage, [key, value]: Write): void {
  if (value === null) storage.removeItem(key);
  else storage.setItem(key, value);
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
  localStorage: Storage;

  constructor(
    readonly browser: Browser,
    readonly sessionStorage = browser.sessionStorage,
  ) {
    super();
    this.localStorage = browser.localStorage;
  }

  close(): void {
    this.dispatchEvent(new Event("pagehide"));
    this.isOpen = false;
    this.browser.catchUp(this);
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
    localStorage: () => current.localStorage,
    sessionStorage: () => current.sessionStorage,
    indexedDB: () => ({ deleteDatabase: (name: string) => (current.browser.databases.delete(name), {}) }),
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

const ownDatabase = () => current.browser.database(personal("tabraft-work"));

/** The lab's database of the person whose page is running. */
export const storeInMemory: Store = {
  read: async () => structuredClone(ownDatabase().work),
  update: async (change) => {
    const database = ownDatabase();
    const changed = structuredClone(change(structuredClone(database.work)));
    database.work = changed?.work ?? database.work;
    database.versions.unshift(...(changed?.versions ?? []));
  },
  versions: async () => [...ownDatabase().versions],
  addVersion: async (version) => {
    const { versions } = ownDatabase();
    versions.unshift({ ...version, at: Math.max(version.at, (versions[0]?.at ?? 0) + 1) });
  },
};

/** As in a real Storage, the items are the object's own properties. */
export function newStorage(written = (_: Write): void => undefined): Storage {
  const lengthWith = (key: string, value: string) =>
    Object.entries({ ...items, [key]: value }).reduce((sum, item) => sum + item[0].length + item[1].length, 0);
  const methods = {
    getItem: (key: string) => items[key] ?? null,
    setItem: (key: string, value: string) => {
      if (lengthWith(key, value) > storageQuota) throw new Error("the quota is exceeded");
      items[key] = value;
      written([key, value]);
    },
    removeItem: (key: string) => {
      if (!Object.hasOwn(items, key)) return;
      delete items[key];
      written([key, null]);
    },
  };
  const items: Record<string, string> = Object.create(methods) as Record<string, string>;
  return items as unknown as Storage;
}
