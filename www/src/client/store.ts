// Optimistic updates and locks, built on reads and conditional writes. The server keeps each lock's queue: see
// raft/kv/lock.go.

import type { Change, Failure, Held, Result, Updated } from "./api";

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

/** The server calls that this file needs. */
export interface Server {
  get(key: string): Promise<Result>;
  write(update: Update): Promise<{ index: number; term: number }>;
  call(name: string, args?: object): Promise<unknown>;
}

/** The lock that fences an update. `key` is its entry in the lock's queue, and `signal` aborts if the lock is lost. */
interface Fence {
  key: string;
  signal: AbortSignal;
}

/** The maximum backoff after conflicting updates, in milliseconds. */
const maxBackoff = 200;

/** The delay before a failed call is retried, in milliseconds. */
const retryDelay = 1000;

/** The codes of failures that persist until the user acts. */
const needsUser = ["outdated", "refused"];

export function failure(code: string, message: string): Error {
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

export const sleep = (ms: number): Promise<void> =>
  new Promise((done) => {
    setTimeout(done, ms);
  });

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
  for (let attempt = 0; ; attempt++) {
    if (held?.signal.aborted) throw failure("lost", "this page has lost the lock; nothing was changed");
    const found = await Promise.all(keys.map((key) => server.get(key)));
    const before = Object.fromEntries(keys.map((key, i) => [key, found[i]!.value]));
    const writes = Object.fromEntries(
      Object.entries((await fn({ ...before })) ?? {})
        .map(([key, value]) => [toText(key), value === null ? null : toText(value)] as const)
        .filter(([key, value]) => !(key in before) || before[key] !== value),
    );
    const values = { ...before, ...writes };
    const { index, term } = found.reduce((a, b) => (a.index > b.index ? a : b), { index: 0, term: 0 });
    if (Object.keys(writes).length === 0) return { values, index, term };
    try {
      return { values, ...(await server.write({ checks: held ? { ...before, [held.key]: "" } : before, writes })) };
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

/**
 * The wait for a lock ends after `waitMs`, or when `end` is aborted. If `leased` is set, the lock is released when the
 * page's main thread is blocked for too long: see wasm/tab/lock.go.
 */
interface LockOptions {
  waitMs?: number | undefined;
  end?: AbortSignal;
  leased?: boolean;
}

/** Acquires a lock, calls `fn`, and releases the lock when the result of `fn` has settled. Rejects on a timeout. */
export async function lock<T>(
  server: Server,
  name: string,
  fn: (held: Held) => T | Promise<T>,
  { waitMs, end, leased }: LockOptions = {},
): Promise<T> {
  const key = (await server.call("lock", { name, on: leased })) as string;
  if (leased) renew(server, key).catch(() => {});
  const unlock = () => server.call("unlock", { name: key }).catch(() => {}); // a stopped server holds no locks
  end?.addEventListener("abort", unlock);
  if (end?.aborted) await unlock();
  try {
    const fence = (await server.call("held", { name: key, waitMs })) as number;
    const lost = new AbortController();
    const { signal } = lost;
    const abort = () => lost.abort(failure("lost", "this page has lost the lock"));
    server.call("lost", { name: key }).then(abort, abort);
    const mine = { key, signal };
    return await fn({
      fence,
      signal,
      update: (of, change) => update(server, of, change, mine),
      updateAll: (of, change) => updateAll(server, of, change, mine),
    });
  } finally {
    end?.removeEventListener("abort", unlock);
    await unlock();
  }
}

async function renew(server: Server, key: string): Promise<void> {
  while (await server.call("renew", { name: key }));
}

/**
 * Calls `fn` each time this page acquires a lock, and keeps the lock after `fn` returns. If `fn` throws, the lock
 * passes to the next page. Returns a function that resigns.
 */
export function lead(server: Server, name: string, fn: (held: Held) => unknown): () => void {
  const end = new AbortController();
  const ended = new Promise<void>((done) => {
    end.signal.addEventListener("abort", () => done());
  });
  let begun = false;
  const keep = async (held: Held) => {
    const signal = AbortSignal.any([held.signal, end.signal]);
    const over = new Promise<void>((done) => {
      signal.addEventListener("abort", () => done());
    });
    begun = true;
    await fn({ ...held, signal });
    await over;
  };
  void (async () => {
    let reported = "";
    while (!end.signal.aborted) {
      begun = false;
      try {
        await lock(server, name, keep, { end: end.signal, leased: true });
      } catch (error) {
        const code = (error as { code?: string }).code;
        if (code === "invalid" && !begun) throw error; // the lock's name is invalid
        const { message } = error as Error;
        // Log errors of fn, and failures that need the user, such as an old page that must be reloaded.
        if (code === undefined || code === "invalid" || (needsUser.includes(code) && message !== reported)) {
          console.error(error);
        }
        reported = message;
        await Promise.race([sleep(retryDelay), ended]);
      }
    }
  })();
  return () => end.abort();
}
