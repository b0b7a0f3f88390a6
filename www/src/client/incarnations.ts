// Tells the tabs of a browser that another tab has ended, in any way. Each run of a server has a lock,
// which the browser takes from a tab that has ended. wasm/internal/mesh uses this. Pages from http have no locks.

const lockOf = (run: string) => `tabraft/run/${run}`;

/** Marks a run as living in this tab, until the returned function is called or the tab ends. */
export function live(run: string): () => void {
  let over = (): void => {};
  const lives = new Promise<void>((resolve) => {
    over = resolve;
  });
  navigator.locks?.request(lockOf(run), () => lives).catch(() => {});
  return over;
}

/** A tab makes itself known while the browser still thinks about its lock. So a free lock is looked at
 * again after a pause, each time twice as long, in milliseconds. Tabs with an older program have none. */
const firstPause = 100;
const lastPause = 10_000;

/** Calls over when a run has ended that was marked as living, unless the returned function is called
 * before. */
export function onOver(run: string, over: () => void): () => void {
  const stop = new AbortController();
  const look = (pause: number): void => {
    if (stop.signal.aborted) return;
    navigator.locks
      ?.request(lockOf(run), { mode: "shared", ifAvailable: true }, (free) => {
        if (free) {
          if (pause < lastPause) setTimeout(look, pause, 2 * pause);
          return;
        }
        navigator.locks.request(lockOf(run), { mode: "shared", signal: stop.signal }, over).catch(() => {});
      })
      .catch(() => {});
  };
  look(firstPause);
  return () => stop.abort();
}
