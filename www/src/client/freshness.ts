// Tracks whether a page's copy of the store has caught up with its room. Only a linearizable read shows that: a new
// server has no keys yet, and a returning one has old keys, although both may know their leader.

import type { Failure, State } from "./api";

/** The calls of the page's server that Freshness needs. */
interface Server {
  /** Returns undefined until the server has reported its first state. */
  state(): State | undefined;
  fresh(): Promise<State>;
  get(key: string): Promise<unknown>;
}

const isMember = (state: State | undefined) => state !== undefined && !["joining", "stopped"].includes(state.role);

export class Freshness {
  /** True from a successful read until the server loses its leader. */
  isCurrent = false;
  /** True if the running server has had a successful read, or has waited in vain for a leader's answer. */
  #hasWaited = false;
  #isConfirming = false;

  /** `onCurrent` is called when a read has made isCurrent true. */
  constructor(
    private server: Server,
    private onCurrent: () => void,
  ) {}

  /** Follows the server's state. Without one, the page has a new server. */
  update(state?: State): void {
    if (!state || state.waiting) this.isCurrent = false;
    if (!isMember(state)) this.#hasWaited = false;
  }

  /** Starts a read if that can make the copy current. After a failure, the next call tries again. */
  confirm(): void {
    if (this.isCurrent || this.#isConfirming || this.server.state()?.waiting) return;
    this.#isConfirming = true;
    this.#read()
      .catch(() => {})
      .finally(() => (this.#isConfirming = false));
  }

  /**
   * Resolves once the server's copy has caught up for the first time. The server keeps the read waiting while its data
   * arrives. If no leader answers, a member's stored copy has to do. A server that is no member has no copy, so the
   * call rejects.
   */
  async catchUp(): Promise<void> {
    if (this.#hasWaited || this.#isPaused) return;
    try {
      await this.#read();
    } catch (error) {
      if ((error as Failure).code !== "no-leader" || !isMember(await this.server.fresh())) throw error;
      this.#hasWaited = true;
    }
  }

  get #isPaused(): boolean {
    const state = this.server.state();
    return isMember(state) && state?.waiting?.helps === false;
  }

  async #read(): Promise<void> {
    await this.server.get("any key");
    this.#hasWaited = true;
    if (this.isCurrent || this.server.state()?.waiting) return;
    this.isCurrent = true;
    this.onCurrent();
  }
}
