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

/**
 * Reads keys, passes their values to `fn`, and writes its result, retrying on conflicts. With `held`, it writes only
 * while the page holds that lock.
 */
export async function updateAll(
  server: Server,
  keys: string[],
  fn: (values: Values) => Change<Values>,
  held?: Fence,
): Promise<Updated> {
  const names = keys.map(toText);
  for (let attempt = 0; ; attempt++) {
    if (held?.signal.aborted) throw lostLock();
    const { values: found, index, term } = await server.getAll(held ? [...names, held.key] : names);
    if (held && found[held.key] === null) throw lostLock();
    const before = Object.fromEntries(names.map((key) => [key, found[key] ?? null]));
    const changes = (await fn({ ...before })) ?? {};
    if (changes instanceof Map) throw failure("invalid", "return an object, such as Object.fromEntries(map)");
    const writes = Object.fromEntries(
      Object.entries(changes)
        .map(([key, value]) => [toText(key), value === null ? null : toText(value)] as const)
        .filter(([key, value]) => !(key in before) || before[key] !== value),
    );
    const values = { ...before, ...writes };
    if (Object.keys(writes).length === 0) return { values, index, term };
    try {
      return { values, ...(await server.write({ checks: found, writes })) };
    } catch (error) {
      if ((error as { code?: string }).code !== "mismatch") throw error;
      await sleep(Math.random() * Math.min(maxBackoff, 2 ** attempt));
    }
  }
}

export async function update(
  server: Server,
  key: string,
  fn: (value: string | null) => Change<string | null>,
  held?: Fence,
): Promise<Result> {
  const { values, index, term } = await updateAll(
    server,
    [key],
    async (now) => {
      const next = await fn(now[key]!);
      return next === undefined ? undefined : { [key]: next };
    },
    held,
  );
  return { value: values[key]!, index, term };
}
