// cluster.machine(): an application-defined state machine on top of the Raft log.
//
//   dispatch -> outbox.ts -> Append -> Raft -> the watch of log.ts -> replica.ts -> rules.ts -> subscribers

import type { Definition, Machine } from "../api";
import { failure, callGuarded, type Update } from "../store";
import type { Listener } from "../watch";
import { encodeEntry, Log } from "./log";
import { Outbox } from "./outbox";
import { Replica } from "./replica";
import { checkDefinition } from "./rules";

/** The operations of the page's server that a state machine uses. */
export interface Host {
  id(): string;
  /** Resolves to the number of the new entry. */
  append(log: string, entry: string): Promise<number>;
  write(update: Update): Promise<unknown>;
  watch(prefix: string, listener: Listener): () => void;
  /** Calls `replaced` when a new server has replaced this one, and `ended` when it has stopped permanently. */
  onServerChange(replaced: () => void, ended: (why: Error) => void): () => void;
}

interface Subscriber<S> {
  changed(state: S): void;
  failed: ((error: Error) => void) | undefined;
  called: boolean;
}

/** Creates a replica. Its methods do not use `this`, so they work through a Proxy and when destructured. */
export function machine<S, A>(host: Host, name: string, definition: Definition<S, A>): Machine<S, A> {
  const rules = checkDefinition(name, definition),
    subscribers = new Set<Subscriber<S>>(),
    log = new Log(name);
  let state = rules.initial,
    isLoaded = false,
    error: Error | undefined;
  let loaded = (): void => {},
    notLoaded: (why: Error) => void = () => {};
  const ready = new Promise<void>((resolve, reject) => {
    [loaded, notLoaded] = [resolve, reject];
  });
  ready.catch(() => {}); // awaiting it is optional

  const append = (token: string, actions: string[]) =>
    host.append(log.key, encodeEntry({ version: rules.version, by: host.id(), token }, actions));
  let isClosed = false;
  const outbox = new Outbox<S>(append, () => {
    if (isClosed) release();
  });

  function notify(subscriber: Subscriber<S>): void {
    if (!subscribers.has(subscriber)) return;
    subscriber.called = true;
    callGuarded(() => subscriber.changed(state));
  }

  function publish(next: S): void {
    if (isLoaded && next === state) return;
    [state, isLoaded] = [next, true];
    loaded();
    for (const subscriber of [...subscribers]) notify(subscriber);
  }

  function fail(why: Error, isExpected = false): void {
    outbox.rejectAll(why);
    if (error) return;
    error = why;
    notLoaded(why);
    const handlers = [...subscribers].flatMap(({ failed }) => failed ?? []);
    if (handlers.length === 0 && !isExpected) console.error(why);
    for (const failed of handlers) callGuarded(() => failed(why));
  }

  /**
   * Starts a replica from the snapshot. This is repeated whenever a new server replaces the page's server, since its
   * log may differ.
   */
  function open(): () => void {
    const owner = { write: host.write, announce: () => append("", []), publish, fail };
    const replica = new Replica(name, rules, log, outbox, owner);
    const unwatch = host.watch(log.prefix, (values) => {
      log.values = values;
      replica.catchUp();
    });
    return () => {
      replica.close();
      unwatch();
    };
  }

  let end = open();
  const unfollow = host.onServerChange(
    () => {
      end();
      outbox.advanceTo(0);
      if (outbox.isStored) outbox.rejectUncertain();
      if (!error) end = open();
    },
    (why) => {
      fail(why, true);
      release();
    },
  );

  function release(): void {
    end();
    unfollow();
  }

  const closed = () => failure("stopped", `the machine "${name}" is closed`);
  return {
    get state() {
      return state;
    },
    get error() {
      return error;
    },
    ready,
    dispatch: (action) => (error || isClosed ? Promise.reject(error ?? closed()) : outbox.add(action)),
    subscribe(changed, failed) {
      if (typeof changed !== "function") throw failure("invalid", "subscribe() needs a function");
      const subscriber = { changed, failed, called: false },
        earlier = error;
      subscribers.add(subscriber);
      queueMicrotask(() => {
        if (isLoaded && !subscriber.called) notify(subscriber);
        if (earlier && subscribers.has(subscriber)) callGuarded(() => failed?.(earlier));
      });
      return () => void subscribers.delete(subscriber);
    },
    close() {
      isClosed = true;
      subscribers.clear();
      notLoaded(closed());
      if (outbox.isIdle) release();
    },
  };
}
