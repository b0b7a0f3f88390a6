// The page's handle on a program that runs in a Worker; server.worker.ts is the other end. The page creates the
// program's WebRTC connections, and forwards its messages.

import { ClaimResponder } from "./claims";
import { Connections } from "./peer-connection-host";
import { hasWebRTC } from "../platform/webrtc";
import { newWorker } from "../platform/program";
import type { StartMessage, WorkerEvent } from "./server.worker";

/**
 * The files needed to start a server: the URL of its Worker's script (loadScript), and the compiled program. The Worker
 * starts while the program is still loading.
 */
export interface ServerFiles {
  script: string;
  program: Promise<WebAssembly.Module> | WebAssembly.Module;
}

/** The likely reason if a Worker fails to start from a blob URL. */
const workerBlockedReason =
  "The browser did not start its Worker. " +
  "If the page has a Content-Security-Policy, this must allow worker-src blob:";

/** A Go program that runs in a Worker. Message is the type of the program's messages. */
export class Server<Message extends string | unknown[]> {
  #worker: Worker;
  #connections = new Connections((event, transfer) => this.#worker.postMessage(event, transfer));
  #claims = new ClaimResponder();

  /**
   * `page` is the program's configuration. `onMessage` is called with each message from the program, and `end` with the
   * reason why the program exited. The caller must handle a failure to load the program.
   */
  constructor(parts: ServerFiles, page: object, onMessage: (message: Message) => void, end: (details: string) => void) {
    this.#worker = newWorker(parts.script);
    const ended = (details: string) => {
      this.stop();
      end(details);
    };
    this.#worker.onerror = (event) => ended(event.message || workerBlockedReason);
    this.#worker.onmessage = ({ data }: MessageEvent<string | unknown[] | WorkerEvent>) => {
      if (typeof data === "string" || Array.isArray(data)) onMessage(data as Message);
      else if ("request" in data) this.#connections.handleRequest(data.request);
      else if ("claim" in data) this.#claims.set(data.claim);
      else ended(data.ended);
    };
    const connects = hasWebRTC();
    const begin = (program: WebAssembly.Module) =>
      this.#worker.postMessage({ program, page, connects } satisfies StartMessage);
    if (parts.program instanceof Promise) parts.program.then(begin, () => this.stop());
    else begin(parts.program);
  }

  /** Sends a message to the program, transferring the given objects to its Worker. */
  post(message: string | unknown[], transfer: Transferable[] = []): void {
    this.#worker.postMessage(message, transfer);
  }

  /** Tells the program that the page is closing, and that its main thread is about to block. */
  prepareToClose(): void {
    this.#connections.closeRelayed();
  }

  /** Ends the program. The other servers see its connections close at once. */
  stop(): void {
    this.#connections.close();
    this.#claims.set(null);
    this.#worker.terminate();
  }
}
