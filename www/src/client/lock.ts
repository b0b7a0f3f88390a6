// lock() and lead(). The server keeps each lock's queue: see raft/kv/lock.go.

import type { Failure, Held } from "./api";
import { failure, needsUser, retryDelay, update, updateAll, type Server } from "./store";
import { sleep } from "../platform/sleep";

/**
 * The wait for a lock ends after `waitMs`. When `end` aborts, the page leaves the queue or releases the lock. If
 * `leased` is set, the lock is released when the page's main thread is blocked for too long: see wasm/tab/lock.go.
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
  const lost = new AbortController(),
    { signal } = lost;
  const lose = () => lost.abort(end?.reason ?? failure("lost", "this page has lost the lock"));
  const unlock = () => {
    lose();
    return server.call("unlock", { name: key }).catch(() => {}); // a stopped server holds no locks
  };
  end?.addEventListener("abort", unlock);
  try {
    end?.throwIfAborted();
    const fence = (await server.call("held", { name: key, waitMs })) as number;
    server.call("lost", { name: key }).then(lose, lose);
    // The server grants the lock from its local copy, and the room may have deleted the entry since. An entry that was
    // first and still exists is still first. The page must make this read itself, because it may have been blocked
    // while the server's answer waited.
    if ((await server.get(key)).value === null) lose();
    server.left.throwIfAborted();
    signal.throwIfAborted();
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

const whenAborted = (signal: AbortSignal): Promise<void> =>
  new Promise((done) => {
    signal.addEventListener("abort", () => done());
  });

/**
 * Calls `fn` each time this page acquires a lock, and keeps the lock after `fn` returns. If `fn` throws, the lock
 * passes to the next page. Returns a function that resigns. A page also resigns when it leaves its room.
 */
export function lead(server: Server, name: string, fn: (held: Held) => unknown): () => void {
  const end = new AbortController(),
    running = leadsUntil(server.left);
  const resign = () => {
    running.delete(resign);
    end.abort();
  };
  running.add(resign);
  if (!server.left.aborted) void campaign(server, name, fn, end.signal);
  return resign;
}

const leads = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Returns the set of functions that resign when a page leaves. They share one listener, because Node warns of a leak
 * if a signal has more than ten.
 */
function leadsUntil(left: AbortSignal): Set<() => void> {
  const known = leads.get(left);
  if (known) return known;
  const running = new Set<() => void>();
  leads.set(left, running);
  left.addEventListener("abort", () => running.forEach((resign) => resign()));
  return running;
}

async function campaign(server: Server, name: string, fn: (held: Held) => unknown, end: AbortSignal): Promise<void> {
  const ended = whenAborted(end);
  let reported = "";
  while (!end.aborted) {
    try {
      const hasSucceeded = await lock(server, name, (held) => runLeader(fn, held), { end, leased: true });
      if (hasSucceeded) continue;
    } catch (error) {
      const { code, message } = error as Failure;
      if (code === "invalid") throw error; // the lock's name is invalid
      if (needsUser.includes(code) && message !== reported) console.error(error);
      reported = message;
    }
    if (!end.aborted) await Promise.race([sleep(retryDelay), ended]);
  }
}

/** Calls `fn`, and resolves to true when the lock is lost. If `fn` throws, it logs that and resolves to false. */
async function runLeader(fn: (held: Held) => unknown, held: Held): Promise<boolean> {
  const lost = whenAborted(held.signal);
  try {
    await fn(held);
  } catch (thrown) {
    if (!isEndOfLead(thrown, held.signal)) console.error(thrown);
    return false;
  }
  await lost;
  return true;
}

/** Reports whether a thrown value only says that the lock is gone, as the error of an aborted fetch() does. */
function isEndOfLead(thrown: unknown, signal: AbortSignal): boolean {
  try {
    const { code, name } = thrown as Error & Failure;
    return code === "lost" || (signal.aborted && (code === "stopped" || name === "AbortError"));
  } catch {
    return false; // any value can be thrown, including one whose properties cannot be read
  }
}
