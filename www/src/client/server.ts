// The page's end of a program that runs in a Worker. server.worker.ts is the Worker's end. The page
// makes the program's connections, and passes on its messages.

import { Connections, hasWebRTC } from "./peer-connection-host";
import { newWorker } from "./program";
import type { Begin, Said } from "./server.worker";

/** The parts of a server: the address of its Worker's script (loadScript), and the compiled
 * program. The Worker starts while the program loads. */
export interface Parts {
  script: string;
  program: Promise<WebAssembly.Module> | WebAssembly.Module;
}

/** Why a Worker does not load although its script is in memory. */
const blocked =
  "The browser did not start its Worker. " +
  "If the page has a Content-Security-Policy, this must allow worker-src blob:";

/** Message is the type of the program's messages. */
export class Server<Message extends string | unknown[]> {
  #worker: Worker;
  #connections = new Connections((news, hand) => this.#worker.postMessage(news, hand));

  /** page is what the program learns about its page. hear gets its messages, end the reason why it
   * ended. If the program does not load, the owner of the parts learns it. */
  constructor(parts: Parts, page: object, hear: (message: Message) => void, end: (details: string) => void) {
    this.#worker = newWorker(parts.script);
    const ended = (details: string) => {
      this.stop();
      end(details);
    };
    this.#worker.onerror = (event) => ended(event.message || blocked);
    this.#worker.onmessage = ({ data }: MessageEvent<string | unknown[] | Said>) => {
      if (typeof data === "string" || Array.isArray(data)) hear(data as Message);
      else if ("order" in data) this.#connections.obey(data.order);
      else ended(data.ended);
    };
    const connects = hasWebRTC();
    const begin = (program: WebAssembly.Module) =>
      this.#worker.postMessage({ program, page, connects } satisfies Begin);
    if (parts.program instanceof Promise) parts.program.then(begin, () => this.stop());
    else begin(parts.program);
  }

  /** Sends the program a message. The objects in hand move to its Worker. */
  tell(message: string | unknown[], hand: Transferable[] = []): void {
    this.#worker.postMessage(message, hand);
  }

  /** Prepares the program for a page that stands still until it closes. */
  standStill(): void {
    this.#connections.closeRelayed();
  }

  /** Ends the program. The other servers see its connections close at once. */
  stop(): void {
    this.#connections.close();
    this.#worker.terminate();
  }
}
