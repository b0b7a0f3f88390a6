// What follows from reading keys, and from writing several at once if others have not changed: updates,
// and locks. The server keeps the queue of each lock: see raft/kv/lock.go.

import type { Change, Failure, Held, Result, Updated } from "./api";

type Values = Record<string, string | null>;

/** Writes of several keys. They take effect if each key in checks has this value; null means that there is
 * no such key. A write of null removes the key. */
export interface Update {
  checks?: Values;
  writes: Values;
  whileOpen?: boolean;
}

/** The calls that this needs of a server. */
export interface Server {
  get(key: string): Promise<Result>;
  write(update: Update): Promise<{ index: number; term: number }>;
  call(name: string, args?: object): Promise<unknown>;
}

/** The lock under which an update is made, with its key in the lock's queue. */
interface Mine {
  key: string;
  signal: AbortSignal;
}

/** After some attempts of others were faster, an update pauses for up to this many milliseconds. */
const longestPause = 200;

/** How long a call that goes on asking waits after a failure, in milliseconds. */
const askPause = 1000;

/** After these failures people have to do something before the call can work. */
const forPeople = ["outdated", "refused"];

export function failure(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

/** Keys and values are text. Numbers and booleans are converted. */
export function text(v: unknown): string {
  if (typeof v !== "string" && typeof v !== "number" && typeof v !== "boolean") {
    throw failure("invalid", "keys and values are text");
  }
  const s = String(v);
  // Half a surrogate pair is not a character and has no bytes.
  if (/\p{Surrogate}/u.test(s)) throw failure("invalid", "keys and values are text: this has half a character in it");
  return s;
}

/** Calls foreign code. Its errors must not disturb ours. */
export function guarded(call: () => void): void {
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

/** Asks until that works, as lead() does. If it cannot work, or is not wanted any more, this rejects with the
 * last failure. */
export async function persist<T>(ask: () => Promise<T>, isWanted: () => boolean): Promise<T> {
  for (let reported = ""; ;) {
    try {
      return await ask();
    } catch (error) {
      const { code = "invalid", message } = error as Partial<Failure>;
      if (code !== "invalid" && code !== "mismatch" && isWanted()) {
        if (forPeople.includes(code) && message !== reported) console.error(error);
        reported = message ?? "";
        await sleep(askPause);
        if (isWanted()) continue;
      }
      throw error;
    }
  }
}

/** Reads keys, and writes what fn returns for them. If somebody else was faster, it begins again. It
 * writes only while the page has the lock held. */
export async function updateAll(
  server: Server,
  keys: string[],
  fn: (values: Values) => Change<Values>,
  held?: Mine,
): Promise<Updated> {
  for (let attempt = 0; ; attempt++) {
    if (held?.signal.aborted) throw failure("lost", "this page has lost the lock; nothing was changed");
    const found = await Promise.all(keys.map((key) => server.get(key)));
    const before = Object.fromEntries(keys.map((key, i) => [key, found[i]!.value]));
    const writes = Object.fromEntries(
      Object.entries((await fn({ ...before })) ?? {})
        .map(([key, value]) => [text(key), value === null ? null : text(value)] as const)
        .filter(([key, value]) => !(key in before) || before[key] !== value),
    );
    const values = { ...before, ...writes };
    const { index, term } = found.reduce((a, b) => (a.index > b.index ? a : b), { index: 0, term: 0 });
    if (Object.keys(writes).length === 0) return { values, index, term };
    try {
      return { values, ...(await server.write({ checks: held ? { ...before, [held.key]: "" } : before, writes })) };
    } catch (error) {
      if ((error as { code?: string }).code !== "mismatch") throw error;
      await sleep(Math.random() * Math.min(longestPause, 2 ** attempt));
    }
  }
}

export async function update(
  server: Server,
  key: string,
  fn: (value: string | null) => Change<string | null>,
  held?: Mine,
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

/** How long to wait for a lock: for some milliseconds, or until end is aborted. A leased lock ends if the page
 * is blocked for long: see wasm/tab/lock.go. */
interface Patience {
  waitMs?: number | undefined;
  end?: AbortSignal;
  leased?: boolean;
}

/** Gets a lock and calls fn with it. The lock is given back when what fn returns has settled. If it does not get
 * the lock in time, it rejects. */
export async function lock<T>(
  server: Server,
  name: string,
  fn: (held: Held) => T | Promise<T>,
  { waitMs, end, leased }: Patience = {},
): Promise<T> {
  const key = (await server.call("lock", { name, on: leased })) as string;
  if (leased) renew(server, key).catch(() => {});
  const unlock = () => server.call("unlock", { name: key }).catch(() => {}); // without a server it has ended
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

/** Calls fn each time this page gets a lock, which it keeps. If fn fails, the next page's turn comes. The
 * function that it returns ends this. */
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
        if (code === "invalid" && !begun) throw error; // no lock can have this name
        const { message } = error as Error;
        // An error of fn: another page may do better. Or people have to reload an old page first.
        if (code === undefined || code === "invalid" || (forPeople.includes(code) && message !== reported)) {
          console.error(error);
        }
        reported = message;
        await Promise.race([sleep(askPause), ended]);
      }
    }
  })();
  return () => end.abort();
}
