// The newest state, and the parts of the page that draw it.
//
// The server sends its state soon after a change, twelve times a second at most. The page draws it at
// once. So each part must change only what is new: then a drawing costs a few milliseconds.
// A hidden tab draws only after the server's role has changed. It takes its time for that, since nobody
// sees it, and an election needs the processor.

import type { MessageEvent, State } from "../client/api";
import type { Client } from "../client/client";
import { keepNames } from "../ui/dom";

/** Nobody can read more new entries than this in one picture. While so many come, the next picture waits
 * for floodGap, in milliseconds, and the commands have the processor. */
const flood = 4;
const floodGap = 400;

/** How long a hidden tab waits before it draws, in milliseconds. */
const hiddenGap = 1000;

/** Draws a state. Some watchers first ask the server for more data. */
type Watcher = (state: State, at: number) => void | Promise<void>;

class Live {
  /** The server's calls; undefined until it is up. */
  api: Client | undefined;
  /** The newest state, and its time of arrival by performance.now(). */
  state: State | undefined;
  at = 0;

  #watchers = new Set<Watcher>();
  #messageWatchers = new Set<(message: MessageEvent) => void>();
  #deaf: (() => void) | undefined;
  #timer = 0;
  #hiddenTimer = 0;
  #drawing = false;
  #stale = false;
  #notBefore = 0;
  #drawn: State | undefined;
  #halted = false;
  /** The names of the room and its servers, one a line. */
  #names = "";

  /** Calls fn with the present state, if there is one, and with each newer one. */
  watch(fn: Watcher): () => void {
    this.#watchers.add(fn);
    if (this.state) void fn(this.state, this.at);
    return () => this.#watchers.delete(fn);
  }

  /** Calls fn at each message while the tab is visible. */
  watchMessages(fn: (message: MessageEvent) => void): void {
    this.#messageWatchers.add(fn);
  }

  /** Starts when the server is up. */
  start(api: Client): void {
    this.api = api;
    api.on("state", (state) => this.#take(state));
    document.addEventListener("visibilitychange", () => this.#shown());
    this.#take(api.state());
    this.#shown();
  }

  /** Stops drawing, since the program has ended. */
  halt(): void {
    this.#halted = true;
  }

  /** Draws the state again at once, since time has passed or the user has done something. */
  stale(): void {
    this.#notBefore = 0;
    this.#drawLater();
  }

  #drawLater(): void {
    this.#stale = true;
    if (this.#drawing || document.hidden || this.#halted) return;
    clearTimeout(this.#timer);
    // At the earliest after the answers in the server's message.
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

  #take(state: State): void {
    this.state = state;
    const names = [state.name, state.room.name, ...state.members.map((member) => member.name)].join("\n");
    if (names !== this.#names) keepNames((this.#names = names).split("\n"));
    this.at = performance.now();
    if (!document.hidden) this.#drawLater();
    else if (!this.#drawn) void this.#draw();
    else if (state.role !== this.#drawn.role)
      this.#hiddenTimer ||= window.setTimeout(() => {
        this.#hiddenTimer = 0;
        void this.#draw();
      }, hiddenGap);
  }

  /** Listens to messages only while the tab is visible. */
  #shown(): void {
    this.#deaf?.();
    this.#deaf = document.hidden
      ? undefined
      : this.api!.on("message", (message) => {
          for (const fn of this.#messageWatchers) fn(message);
        });
    this.stale();
    if (!document.hidden) this.#drawNow(); // the tab may show an old state, and people click at once
  }

  /** Draws the state. */
  async #draw(): Promise<void> {
    const { state, at } = this;
    if (!state || this.#halted) return;
    const before = this.#drawn?.lastIndex ?? state.lastIndex;
    this.#drawn = state;
    await Promise.all([...this.#watchers].map((fn) => fn(state, at)));
    this.#notBefore = state.lastIndex - before > flood ? performance.now() + floodGap : 0;
  }
}

export const live = new Live();
