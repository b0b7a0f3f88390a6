// The page's copies of the keys that it watches. The server's end is wasm/cmd/tab/watch.go, which sends changes in
// rounds of whole commands.

import { guarded } from "./store";

/** A part of a round. all means that a watch has no other keys than those in this round. */
export interface Changes {
  of: { id: number; all?: boolean; values: Record<string, string | null> }[];
  more?: boolean;
}

/** Gets all keys with a prefix, and those that have changed. At its first call, all count as changed. A deleted
 * key has the value null. The maps are valid during the call only. */
export type Listener = (values: ReadonlyMap<string, string>, changed: ReadonlyMap<string, string | null>) => void;

/** The keys with one prefix. All listeners of this prefix share them. */
interface Feed {
  id: number;
  prefix: string;
  values: Map<string, string>;
  /** The present server has sent all keys. */
  loaded: boolean;
  listeners: Set<{ listener: Listener; called: boolean }>;
}

export class Watches {
  #byPrefix = new Map<string, Feed>();
  #byID = new Map<number, Feed>();
  #lastID = 0;
  /** The round that is arriving. */
  #round = new Map<Feed, { all: boolean; changed: Map<string, string | null> }>();

  /** tell makes a call of the server. */
  constructor(private tell: (name: string, args: object) => void) {}

  /** Calls a listener as soon as the keys are known, but never before this returns, and after each change. */
  add(prefix: string, listener: Listener): () => void {
    const feed = this.#byPrefix.get(prefix) ?? this.#open(prefix),
      entry = { listener, called: false };
    feed.listeners.add(entry);
    if (feed.loaded) queueMicrotask(() => notify(feed, new Map()));
    return () => {
      if (!feed.listeners.delete(entry) || feed.listeners.size > 0) return;
      this.#byPrefix.delete(prefix);
      this.#byID.delete(feed.id);
      this.tell("unwatch", { watch: feed.id });
    };
  }

  #open(prefix: string): Feed {
    const feed: Feed = { id: ++this.#lastID, prefix, values: new Map(), loaded: false, listeners: new Set() };
    this.#byPrefix.set(prefix, feed);
    this.#byID.set(feed.id, feed);
    this.tell("watch", { watch: feed.id, prefix });
    return feed;
  }

  /** All keys are here, and no round is arriving. */
  get isSettled(): boolean {
    return this.#round.size === 0 && [...this.#byID.values()].every(({ loaded }) => loaded);
  }

  /** Asks a new server for all keys. Listeners hear only of those that differ. */
  reopen(): void {
    this.#round.clear();
    for (const feed of this.#byID.values()) {
      feed.loaded = false;
      this.tell("watch", { watch: feed.id, prefix: feed.prefix });
    }
  }

  hear({ of, more }: Changes): void {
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
    for (const [feed, { all, changed }] of round) apply(feed, all, changed);
    for (const [feed, { changed }] of round) notify(feed, changed);
  }
}

/** Applies a round to a feed. Afterwards changed has just the keys whose values differ. */
function apply(feed: Feed, all: boolean, changed: Map<string, string | null>): void {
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
  for (const entry of [...feed.listeners]) {
    const { listener, called } = entry;
    if (!feed.loaded || !feed.listeners.has(entry) || (called && changed.size === 0)) continue;
    entry.called = true;
    guarded(() => listener(feed.values, called ? changed : feed.values));
  }
}

/** Returns entries as an object with sorted keys. */
export function sorted<V>(entries: ReadonlyMap<string, V>): Record<string, V> {
  const all = Object.create(null) as Record<string, V>; // so that "__proto__" is an ordinary key
  for (const key of [...entries.keys()].sort()) all[key] = entries.get(key)!;
  return Object.setPrototypeOf(all, Object.prototype) as typeof all;
}
