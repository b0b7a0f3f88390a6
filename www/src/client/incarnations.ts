// Lets the tabs of a browser detect that another tab has ended for any reason. Each incarnation of a server holds a
// Web Lock, which the browser releases when its tab ends. wasm/internal/mesh uses this. Insecure contexts have no
// locks.

const lockOf = (incarnation: string) => `tabraft/run/${incarnation}`;

/** Marks an incarnation as alive until the returned function is called or the tab ends. */
export function live(incarnation: string): () => void {
  let over = (): void => {};
  const lives = new Promise<void>((resolve) => {
    over = resolve;
  });
  navigator.locks?.request(lockOf(incarnation), () => lives).catch(() => {});
  return over;
}

/** Reports whether any incarnation of a server is alive. An incarnation's name begins with its server's ID. */
export async function isLive(server: string): Promise<boolean> {
  const { held = [] } = (await navigator.locks?.query()) ?? {};
  return held.some(({ name }) => name?.startsWith(lockOf(server)));
}

/**
 * A tab may announce itself before it has acquired its lock, so a free lock is rechecked with exponential backoff
 * between these bounds, in milliseconds. Rechecking stops at the upper bound, because a tab that has ended before the
 * first check never takes the lock.
 */
const firstBackoff = 100;
const maxBackoff = 10_000;

/** Calls `over` when an incarnation marked by live() ends. Returns a function that cancels the wait. */
export function onOver(incarnation: string, over: () => void): () => void {
  const stop = new AbortController();
  const check = (pause: number): void => {
    if (stop.signal.aborted) return;
    navigator.locks
      ?.request(lockOf(incarnation), { mode: "shared", ifAvailable: true }, (free) => {
        if (free) {
          if (pause < maxBackoff) setTimeout(check, pause, 2 * pause);
          return;
        }
        navigator.locks.request(lockOf(incarnation), { mode: "shared", signal: stop.signal }, over).catch(() => {});
      })
      .catch(() => {});
  };
  check(firstBackoff);
  return () => stop.abort();
}
