// Optimistic updates, built on reads and conditional writes.

import type { Change, Failure, Result, Updated } from "./api";
import { sleep } from "../platform/sleep";

type Values = Record<string, string | null>;

/**
 * A transaction. The writes take effect if every key in `checks` has the given value. In `checks` and `writes`, null
 * stands for a key that does not exist.
 */
export interface Update {
  checks?: Values;
  writes: Values;
  whileOpen?: boolean;
}

/** The server calls that updates and locks need. */
export interface Server {
  get(key: string): Promise<Result>;
  /** Reads several keys at one moment. */
  getAll(keys: string[]): Promise<Updated>;
  write(update: Update): Promise<{ index: number; term: number }>;
  call(name: string, args?: object): Promise<unknown>;
  /** Aborts when the page begins to leave its room, or its server stops permanently. */
  left: AbortSignal;
}

/** The lock that fences an update. `key` is its entry in the lock's queue, and `signal` aborts if the lock is lost. */
interface Fence {
  key: string;
  signal: AbortSignal;
}

/** The maximum backoff after conflicting updates, in milliseconds. */
const maxBackoff = 200;

/** The delay before a failed call is retried, in milliseconds. */
export const retryDelay = 1000;

/** The codes of failures that persist until the user acts. */
export const needsUser = ["outdated", "refused"];

export function failure(code: Failure["code"], message: string): Error {
  return Object.assign(new Error(message), { code });
}

/** Converts a key or a value to a string. It throws unless the argument is a string, a number or a boolean. */
export function toText(v: unknown): string {
  if (typeof v !== "string" && typeof v !== "number" && typeof v !== "boolean") {
    throw failure("invalid", "keys and values are text");
  }
  const s = String(v);
  // A lone surrogate has no UTF-8 encoding.
  if (/\p{Surrogate}/u.test(s)) throw failure("invalid", "keys and values are text: this has half a character in it");
  return s;
}

/** Calls application code, and logs its exceptions instead of propagating them. */
export function callGuarded(call: () => void): void {
  try {
    call();
  } catch (error) {
    console.error(error);
  }
}

/**
 * Retries a call until it succeeds. Rejects with the last failure if that failure is permanent, or if isWanted returns
 * false. After an uncertain attempt it rejects with that failure instead, because the call may have been executed.
 */
export async function retry<T>(call: () => Promise<T>, isWanted: () => boolean): Promise<T> {
  let uncertain: unknown;
  for (let reported = ""; ;) {
    try {
      return await call();
    } catch (error) {
      const { code = "invalid", message } = error as Partial<Failure>;
      if (code === "uncertain") uncertain = error;
      if (code !== "invalid" && code !== "mismatch" && isWanted()) {
        if (needsUser.includes(code) && message !== reported) console.error(error);
        reported = message ?? "";
        await sleep(retryDelay);
        if (isWanted()) continue;
      }
      throw uncertain ?? error;
    }
  }
}

const lostLock = () => failure("lost", "this page has lost the lock; nothing was changed");

/** An update's turn ends with the values that it has written, if the next update may begin with those. */
type Turn = Promise<Updated | undefined>;

/** The last turn for each server and list of keys. */
const lastTurns = new WeakMap<Server, Map<string, Turn>>();

/** Queues an update behind the page's earlier ones of the same keys. `previous` is undefined if there are none. */
function takeTurn(server: Server, keys: string[]): { previous: Turn | undefined; end: (written?: Updated) => void } {
  const turns = lastTurns.get(server) ?? new Map<string, Turn>(),
    id = JSON.stringify(keys),
    previous = turns.get(id);
  let resolve!: (written: Updated | undefined) => void;
  const turn: Turn = new Promise((done) => (resolve = done));
  lastTurns.set(server, turns.set(id, turn));
  const end = (written?: Updated) => {
    if (turns.get(id) === turn) turns.delete(id);
    resolve(written);
  };
  return { previous, end };
}

/** Returns the changes that differ from the values before, as text. */
function writesOf(changes: Values | undefined | void, before: Values): Values {
  if (changes instanceof Map) throw failure("invalid", "return an object, such as Object.fromEntries(map)");
  return Object.fromEntries(
    Object.entries(changes ?? {})
      .map(([key, value]) => [toText(key), value === null ? null : toText(value)] as const)
      .filter(([key, value]) => !(key in before) || before[key] !== value),
  );
}

function isPromise<T>(value: T | PromiseLike<T>): value is PromiseLike<T> {
  return typeof (value as PromiseLike<T> | undefined)?.then === "function";
}

/**
 * Reads keys, passes their values to `fn`, and writes its result, retrying on conflicts. With `held`, it writes only
 * while the page holds that lock.
 *
 * A page's updates of the same keys would conflict with each other, so they take turns. Each begins with the values
 * that the previous one has written, which saves its read. Those values may be out of date, so only a write, which
 * checks them, can end the update. Otherwise it starts again with a read.
 */
export async function updateAll(
  server: Server,
  keys: string[],
  fn: (values: Values) => Change<Values>,
  held?: Fence,
): Promise<Updated> {
  const names = keys.map(toText),
    checked = held ? [...names, held.key] : names,
    turn = takeTurn(server, checked);
  try {
    let inherited = turn.previous && (await turn.previous);
    if (turn.previous && !inherited) turn.end(); // so that, in an outage, the updates do not time out one after another
    for (let attempt = 0; ; attempt++, inherited = undefined) {
      if (held?.signal.aborted) throw lostLock();
      const { values: found, index, term } = inherited ?? (await server.getAll(checked));
      if (held && found[held.key] === null) throw lostLock();
      const before = Object.fromEntries(names.map((key) => [key, found[key] ?? null]));
      let writes: Values = {};
      try {
        const changes = fn({ ...before });
        if (isPromise(changes)) turn.end(); // it may wait for anything, even for another update
        writes = writesOf(await changes, before);
      } catch (error) {
        if (!inherited) throw error;
      }
      const values = { ...before, ...writes };
      if (Object.keys(writes).length === 0) {
        if (inherited) continue;
        return { values, index, term };
      }
      try {
        const written = await server.write({ checks: found, writes });
        const after = Object.fromEntries(checked.map((key) => [key, key in writes ? writes[key]! : found[key]!]));
        turn.end({ values: after, ...written });
        return { values, ...written };
      } catch (error) {
        if ((error as { code?: string }).code !== "mismatch") throw error;
        await sleep(Math.random() * Math.min(maxBackoff, 2 ** attempt));
      }
    }
  } finally {
    turn.end();
  }
}

export async function update(
  server: Server,
  key: string,
  fn: (value: string | null) => Change<string | null>,
  held?: Fence,
): Promise<Result> {
  const asValues = (next: string | null | undefined | void) => (next === undefined ? undefined : { [key]: next });
  const change = (now: Values) => {
    const next = fn(now[key]!);
    return isPromise(next) ? Promise.resolve(next).then(asValues) : asValues(next);
  };
  const { values, index, term } = await updateAll(server, [key], change, held);
  return { value: values[key]!, index, term };
}
