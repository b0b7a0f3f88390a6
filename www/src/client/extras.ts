// Runs the servers of closed tabs as extra servers, each in a Worker. The page's own server decides which servers to
// run: see wasm/tab/extras.go.

import type { Page, State } from "./api";
import { Server, type ServerFiles } from "./server";

/** The maximum number of extras. Together with the page's own server, that covers all five voters. */
const maxExtras = 4;
const maxExtrasOnPhones = 2;

/** Reports whether the device may have little memory. Not all browsers expose deviceMemory. */
function hasLittleMemory(): boolean {
  const { deviceMemory } = navigator as Navigator & { deviceMemory?: number };
  return deviceMemory === undefined ? matchMedia("(pointer: coarse)").matches : deviceMemory <= 4;
}

export class Extras {
  #running = new Map<string, Server<string>>();
  #lastSent = "";

  constructor(private parts: ServerFiles) {}

  /**
   * Starts the given servers as extras, skipping any that already run. `page` is the configuration of the page's own
   * server.
   */
  run(ids: string[], page: Page): void {
    for (const id of ids) {
      if (this.#running.has(id) || this.#running.size >= (hasLittleMemory() ? maxExtrasOnPhones : maxExtras)) continue;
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

  /** Notifies all extras, as Client.notify does for the page's own server. */
  notify(name: string, args: object = {}): void {
    const call = JSON.stringify(["0", name, JSON.stringify(args), "", ""]);
    for (const server of this.#running.values()) server.post(call);
  }

  /** Tells the extras that the page is closing, and that its main thread is about to block. */
  prepareToClose(): void {
    for (const server of this.#running.values()) server.prepareToClose();
  }

  /** Sends the ID and the settings of the page's own server to the extras, if either has changed. */
  update({ id, settings }: State): void {
    const now = JSON.stringify([id, settings]);
    if (now === this.#lastSent) return;
    this.#lastSent = now;
    this.notify("host", { id });
    this.notify("settings", { change: settings });
  }

  /** Terminates the extras immediately. For a graceful stop, use notify("leave") instead. */
  stop(): void {
    for (const server of this.#running.values()) server.stop();
    this.#running.clear();
  }
}
