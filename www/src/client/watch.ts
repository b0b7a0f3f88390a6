// The page's copies of the keys that it watches. The server's end is wasm/cmd/tab/watch.go, which sends changes in
// rounds. A round holds the changes of one or more complete commands, and may span several messages.

import type { Kept } from "./api";
import { callGuarded } from "./store";

/**
 * The key changes in one message from the server. `more` means that the round continues in the next message. `all`
 * means that the round contains all of a watch's keys, not only the changed ones.
 */
export interface Changes {
  of: { id: number; all?: boolean; values: Record<string, string | null> }[];
  more?: boolean;
}

/**
 * A callback that receives all keys with a prefix, and the changed keys, with null for a deleted key. In the first call
 * all keys count as changed. The maps are valid only during the call. `replaced` is set in the first call after another
 * history has replaced the page's.
 */
export type Listener = (
  values: ReadonlyMap<string, string>,
  changed: ReadonlyMap<string, string | null>,
  replaced?: Kept,
) => void;

/** The keys that start with one prefix. All listeners of that prefix share one Feed. */
interface Feed {
  id: number;
  prefix: string;
  values: Map<string, string>;
  /** True once the current server has sent all keys. */
  loaded: boolean;
  replaced?: Kept | undefined;
  listeners: Set<{ listener: Listener; called: boolean; isDue?: boolean }>;
}

export class Watches {
  #byPrefix = new Map<string, Feed>();
  #byID = new Map<number, Feed>();
  #lastID = 0;
  /** The round being received. */
  #round = new Map<Feed, { all: boolean; changed: Map<string, string | null> }>();

  /** `send` makes a call to the server. */
  constructor(private send: (name: string, args: object) => void) {}

  /** Calls a listener once the keys are known, and again after each change. The first call is always asynchronous. */
  add(prefix: string, listener: Listener): () => void {
    const feed = this.#byPrefix.get(prefix) ?? this.#open(prefix),
      entry = { listener, called: false };
    feed.listeners.add(entry);
    if (feed.loaded) queueMicrotask(() => notify(feed, new Map()));
    return () => {
      if (!feed.listeners.delete(entry) || feed.listeners.size > 0) return;
      this.#byPrefix.delete(prefix);
      this.#byID.delete(feed.id);
      this.send("unwatch", { watch: feed.id });
    };
  }

  #open(prefix: string): Feed {
    const feed: Feed = { id: ++this.#lastID, prefix, values: new Map(), loaded: false, listeners: new Set() };
    this.#byPrefix.set(prefix, feed);
    this.#byID.set(feed.id, feed);
    this.send("watch", { watch: feed.id, prefix });
    return feed;
  }

  /** True if all keys are loaded and no round is incomplete. */
  get isSettled(): boolean {
    return this.#round.size === 0 && [...this.#byID.values()].every(({ loaded }) => loaded);
  }

  /** Requests all keys from a new server. Listeners are notified only of differences. */
  reopen(): void {
    this.#round.clear();
    for (const feed of this.#byID.values()) {
      feed.loaded = false;
      this.send("watch", { watch: feed.id, prefix: feed.prefix });
    }
  }

  /** Tells the listeners that their history was replaced, along with the new one's keys. */
  replace(previous: Kept): void {
    for (const feed of [...this.#byID.values()]) {
      feed.replaced = previous;
      notify(feed, new Map());
    }
  }

  /** Calls these listeners again, although no key has changed. */
  repeat(listeners: ReadonlySet<Listener>): void {
    for (const feed of [...this.#byID.values()]) {
      for (const entry of feed.listeners) entry.isDue = listeners.has(entry.listener);
      notify(feed, new Map());
    }
  }

  receive({ of, more }: Changes): void {
    for (const { id, all = false, values } of of) {
      const feed = this.#byID.get(id);
      if (!feed) continue;
      if (!this.#round.has(feed)) this.#round.set(feed, { all, changed: new Map() });
      const { changed } = this.#round.get(feed)!;
      for (const key of Object.keys(values)) changed.set(key, values[key]!);
    }
    if (more) return;
    const round = this.#round;
    this.#round = new Map();
    for (const [feed, { all, changed }] of round) applyRound(feed, all, changed);
    for (const [feed, { changed }] of round) notify(feed, changed);
  }
}

/** Applies a round of changes to a feed. Afterwards `changed` holds only the keys whose values really differ. */
function applyRound(feed: Feed, all: boolean, changed: Map<string, string | null>): void {
  const { values } = feed;
  if (all) for (const key of values.keys()) if (!changed.has(key)) changed.set(key, null);
  for (const [key, value] of changed) {
    if (value === (values.get(key) ?? null)) changed.delete(key);
    else if (value === null) values.delete(key);
    else values.set(key, value);
  }
  feed.loaded = true;
}

function notify(feed: Feed, changed: ReadonlyMap<string, string | null>): void {
  const { replaced } = feed;
  if (feed.loaded) feed.replaced = undefined;
  for (const entry of [...feed.listeners]) {
    const { listener, called, isDue } = entry,
      hasNews = !called || isDue || changed.size > 0 || replaced !== undefined;
    if (!feed.loaded || !feed.listeners.has(entry) || !hasNews) continue;
    entry.called = true;
    entry.isDue = false;
    callGuarded(() => listener(feed.values, called ? changed : feed.values, replaced));
  }
}

/** Returns entries as an object with sorted keys. */
export function toSortedObject<V>(entries: ReadonlyMap<string, V>): Record<string, V> {
  const all = Object.create(null) as Record<string, V>; // so that "__proto__" is an ordinary key
  for (const key of [...entries.keys()].sort()) all[key] = entries.get(key)!;
  return Object.setPrototypeOf(all, Object.prototype) as typeof all;
}
