// Runs a student's program in a frame with an origin of its own. A stranger's code finds no storage
// there, and no way out (frame/index.html). The frame stays as long as the page, so that the page
// also works after the network has gone.

import { h } from "../../ui/dom";
import { sandboxAttributes } from "../../ui/offline";

export class Sandbox {
  #frame = h("iframe", {
    ...sandboxAttributes(),
    title: "The program under test",
    hidden: true,
  });
  #framed: Promise<unknown>;
  #ready: Promise<void> | undefined;
  #runs = new Map<number, (news: unknown) => void>();
  #last = 0;

  /** scripts are the texts with which each Worker begins. With a base, each program is only what is added to it. */
  constructor(
    readonly scripts: Promise<string[]>,
    readonly base?: () => Promise<Blob>,
  ) {
    window.addEventListener("message", ({ source, data }: MessageEvent<{ id: number; news: unknown }>) => {
      if (source === this.#frame.contentWindow) this.#runs.get(data.id)?.(data.news);
    });
    this.#framed = new Promise((resolve) => this.#frame.addEventListener("load", resolve, { once: true }));
    document.body.append(this.#frame);
  }

  /** Loads the base. Without this call, it loads with the first program. */
  prepare(): Promise<void> {
    return (this.#ready ??= Promise.all([this.scripts, this.base?.(), this.#framed]).then(([scripts, base]) =>
      this.#post({ scripts, base }),
    ));
  }

  /** Sets the program for later runs. */
  async load(program: ArrayBuffer): Promise<void> {
    await this.prepare();
    this.#post({ program });
  }

  /** Calls begin, which starts runs of another program. Later runs are of the own one again. */
  async aside<T>(program: ArrayBuffer, own: ArrayBuffer, begin: () => T): Promise<T> {
    await this.prepare();
    this.#post({ program });
    const begun = begin();
    this.#post({ program: own });
    return begun;
  }

  /** Runs the program in a new Worker, which gets the port, if there is one. hear gets the Worker's
   * messages. They can be anything, since a stranger may have written the program. The function
   * that start returns ends the run. */
  start(order: object, hear: (news: unknown) => void, port?: MessagePort): () => void {
    const id = ++this.#last;
    this.#runs.set(id, hear);
    this.#post({ id, order }, port ? [port] : []);
    return () => {
      this.#runs.delete(id);
      this.#post({ id });
    };
  }

  // "*" is needed, since the frame's origin has no name. No other site can get the message: the
  // page's policy allows only frames of this site.
  #post(message: object, given: Transferable[] = []): void {
    this.#frame.contentWindow?.postMessage(message, "*", given);
  }
}
