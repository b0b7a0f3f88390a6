// Runs a student's program in an iframe with an opaque origin, where untrusted code has neither storage nor network
// (frame/index.html). The iframe is never unloaded, so tests keep working offline.

import { h } from "../../ui/dom";
import { sandboxAttributes } from "../../ui/offline";

export class Sandbox {
  #frame = h("iframe", {
    ...sandboxAttributes(),
    title: "The program under test",
    hidden: true,
  });
  #frameLoaded: Promise<unknown>;
  #ready: Promise<void> | undefined;
  #listeners = new Map<number, (news: unknown) => void>();
  #lastRunId = 0;

  /**
   * `scripts` is the source code that each Worker runs. `base` loads the precompiled module that programs are linked
   * against.
   */
  constructor(
    readonly scripts: Promise<string[]>,
    readonly base?: () => Promise<Blob>,
  ) {
    window.addEventListener("message", ({ source, data }: MessageEvent<{ id: number; news: unknown }>) => {
      if (source === this.#frame.contentWindow) this.#listeners.get(data.id)?.(data.news);
    });
    this.#frameLoaded = new Promise((resolve) => this.#frame.addEventListener("load", resolve, { once: true }));
    document.body.append(this.#frame);
  }

  /** Loads the base module ahead of time. Without this call, it is loaded with the first program. */
  prepare(): Promise<void> {
    return (this.#ready ??= Promise.all([this.scripts, this.base?.(), this.#frameLoaded]).then(([scripts, base]) =>
      this.#post({ scripts, base }),
    ));
  }

  /** Sets the program for later runs. */
  async load(program: ArrayBuffer): Promise<void> {
    await this.prepare();
    this.#post({ program });
  }

  /**
   * Switches to `program`, calls `begin` to start runs of it, and then switches back to the student's program, `own`.
   */
  async withProgram<T>(program: ArrayBuffer, own: ArrayBuffer, begin: () => T): Promise<T> {
    await this.prepare();
    this.#post({ program });
    const begun = begin();
    this.#post({ program: own });
    return begun;
  }

  /** Runs the program in a new Worker, which receives the port if there is one. onMessage receives the Worker's
   * messages, which are untrusted. The returned function terminates the Worker. */
  start(order: object, onMessage: (news: unknown) => void, port?: MessagePort): () => void {
    const id = ++this.#lastRunId;
    this.#listeners.set(id, onMessage);
    this.#post({ id, order }, port ? [port] : []);
    return () => {
      this.#listeners.delete(id);
      this.#post({ id });
    };
  }

  // The target must be "*", because the iframe's origin is opaque. No other site can receive the message: the content
  // security policy allows only this site's frames.
  #post(message: object, given: Transferable[] = []): void {
    this.#frame.contentWindow?.postMessage(message, "*", given);
  }
}
