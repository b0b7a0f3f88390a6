// Runs servers of closed tabs beside the page's own server, each in a Worker. The page's own server
// decides which ones: see wasm/tab/extras.go.

import type { Page, State } from "./api";
import { Server, type Parts } from "./server";

/** How many extras a page runs at most. With its own server, that is all that can vote. */
const most = 4;
const mostOnPhones = 2;

/** Reports whether the device may have little memory. Not all browsers tell how many GB it has. */
function isSmall(): boolean {
  const { deviceMemory } = navigator as Navigator & { deviceMemory?: number };
  return deviceMemory === undefined ? matchMedia("(pointer: coarse)").matches : deviceMemory <= 4;
}

export class Extras {
  #running = new Map<string, Server<string>>();
  #told = "";

  constructor(private parts: Parts) {}

  /** Runs servers, except those that run already. page is that of the page's own server. */
  run(ids: string[], page: Page): void {
    for (const id of ids) {
      if (this.#running.has(id) || this.#running.size >= (isSmall() ? mostOnPhones : most)) continue;
      const end = () => {
        this.#running.get(id)?.stop();
        this.#running.delete(id);
      };
      this.#running.set(
        id,
        new Server<string>(
          this.parts,
          { ...page, memory: {}, extra: id },
          (batch) => {
            const { events = [] } = JSON.parse(batch) as { events?: { kind: string; data: unknown }[] };
            for (const { kind, data } of events) {
              if (kind === "extras") this.run(data as string[], page);
              else if (kind === "over") end();
            }
          },
          end,
        ),
      );
    }
  }

  /** Calls all extras, as Client.tell calls the page's own server. */
  tell(name: string, args: object = {}): void {
    const call = JSON.stringify(["0", name, JSON.stringify(args), "", ""]);
    for (const server of this.#running.values()) server.tell(call);
  }

  /** Prepares the extras for a page that stands still until it closes. */
  standStill(): void {
    for (const server of this.#running.values()) server.standStill();
  }

  /** Tells the extras what has changed for the page's own server. */
  follow({ id, settings }: State): void {
    const now = JSON.stringify([id, settings]);
    if (now === this.#told) return;
    this.#told = now;
    this.tell("host", { id });
    this.tell("settings", { change: settings });
  }

  /** Ends the extras at once. After tell("leave") they end by themselves. */
  stop(): void {
    for (const server of this.#running.values()) server.stop();
    this.#running.clear();
  }
}
