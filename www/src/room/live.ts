// Distributes the server's latest state to the elements that draw it.
//
// The server sends at most twelve states a second, and each is drawn at once, so elements must update only what has
// changed. A hidden tab redraws only after a role change, and with a delay, so that drawing does not slow down the
// election.

import type { MessageEvent, State } from "../client/api";
import type { Client } from "../client/client";
import { registerServerNames } from "../ui/dom";

/**
 * If more than floodEntries entries arrive between two frames, the next frame waits floodGap milliseconds, so that
 * drawing does not slow down the commands.
 */
const floodEntries = 4;
const floodGap = 400;

/** How long a hidden tab waits before it draws, in milliseconds. */
const hiddenGap = 1000;

/** A callback that draws a state. It may be asynchronous, because some watchers first ask the server for more data. */
type Watcher = (state: State, at: number) => void | Promise<void>;

class Live {
  /** The server's API; undefined until the server is up. */
  api: Client | undefined;
  /** The newest state, and the value of performance.now() when it arrived. */
  state: State | undefined;
  at = 0;

  #watchers = new Set<Watcher>();
  #messageWatchers = new Set<(message: MessageEvent) => void>();
  #stopListening: (() => void) | undefined;
  #timer = 0;
  #hiddenTimer = 0;
  #drawing = false;
  #stale = false;
  #notBefore = 0;
  #isFlooded = false;
  #drawn: State | undefined;
  #halted = false;
  /** The names of the room and its servers, one per line. */
  #names = "";

  /** Calls fn with the current state, if there is one, and with each newer one. */
  watch(fn: Watcher): () => void {
    this.#watchers.add(fn);
    if (this.state) void fn(this.state, this.at);
    return () => this.#watchers.delete(fn);
  }

  /** Calls fn at each message that the page can show. */
  watchMessages(fn: (message: MessageEvent) => void): void {
    this.#messageWatchers.add(fn);
  }

  /** Starts distributing the server's states. Call it when the server is up. */
  start(api: Client): void {
    this.api = api;
    api.on("state", (state) => this.#receive(state));
    document.addEventListener("visibilitychange", () => this.#visibilityChanged());
    this.#receive(api.state());
    this.#visibilityChanged();
  }

  /** Stops drawing, since the program has ended. */
  halt(): void {
    this.#halted = true;
  }

  /** Requests an immediate redraw, because time has passed or the user has acted. */
  redraw(): void {
    this.#notBefore = 0;
    this.#drawLater();
  }

  #drawLater(): void {
    this.#stale = true;
    if (this.#drawing || document.hidden || this.#halted) return;
    clearTimeout(this.#timer);
    // Even with no delay, the timer lets the replies in the same Worker message be handled first.
    this.#timer = window.setTimeout(() => this.#drawNow(), this.#notBefore - performance.now());
  }

  #drawNow(): void {
    if (this.#drawing || !this.#stale) return;
    this.#stale = false;
    this.#drawing = true;
    void this.#draw().finally(() => {
      this.#drawing = false;
      if (this.#stale) this.#drawLater();
    });
  }

  #receive(state: State): void {
    this.state = state;
    const names = [state.name, state.room.name, ...state.members.map((member) => member.name)].join("\n");
    if (names !== this.#names) registerServerNames((this.#names = names).split("\n"));
    this.at = performance.now();
    if (!document.hidden) this.#drawLater();
    else if (!this.#drawn) void this.#draw();
    else if (state.role !== this.#drawn.role)
      this.#hiddenTimer ||= window.setTimeout(() => {
        this.#hiddenTimer = 0;
        void this.#draw();
      }, hiddenGap);
  }

  /**
   * Listens to messages only while they can be shown, because reporting them slows down the server. A flood is not
   * animated, but a follower still needs its messages, which reset the election timer on the ring.
   */
  #followMessages(): void {
    if (document.hidden || (this.#isFlooded && this.state?.role === "leader")) {
      this.#stopListening?.();
      this.#stopListening = undefined;
      return;
    }
    this.#stopListening ??= this.api!.on("message", (message) => {
      for (const fn of this.#messageWatchers) fn(message);
    });
  }

  #visibilityChanged(): void {
    this.#followMessages();
    this.redraw();
    if (!document.hidden) this.#drawNow(); // draw at once, so that the user cannot click stale content
  }

  /** Passes the newest state to all watchers, and delays the next frame if the log is growing fast. */
  async #draw(): Promise<void> {
    const { state, at } = this;
    if (!state || this.#halted) return;
    const before = this.#drawn?.lastIndex ?? state.lastIndex;
    this.#drawn = state;
    this.#isFlooded = state.lastIndex - before > floodEntries;
    this.#followMessages();
    await Promise.all([...this.#watchers].map((fn) => fn(state, at)));
    this.#notBefore = this.#isFlooded ? performance.now() + floodGap : 0;
  }
}

export const live = new Live();
