// The wait after found() and choose(), which may replace the page's server.

import type { State } from "./api";
import { failure, type Server } from "./store";
import { sleep } from "../platform/sleep";

/** How long to wait for a server that can commit, and how often to look, in milliseconds. */
const timeout = 30_000,
  interval = 50;

/**
 * Resolves when the page's server can commit, and has caught up. `previous` is a history that the page must have left
 * by then.
 */
export async function untilUsable(
  server: Pick<Server, "get" | "left">,
  state: () => State,
  previous: string | undefined,
): Promise<void> {
  for (const deadline = Date.now() + timeout; Date.now() < deadline; await sleep(interval)) {
    server.left.throwIfAborted();
    const { waiting, cluster } = state();
    if (waiting || (previous !== undefined && cluster === previous)) continue;
    try {
      await server.get("any key");
      return;
    } catch {
      // The state was the last one of the previous server.
    }
  }
  throw failure("uncertain", "the room has not continued yet. state().reason says what it waits for");
}
