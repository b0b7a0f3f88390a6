// What the lab tells the student above the editor, as data. notice-lines.ts shows it.

import { Emitter } from "../../ui/emitter";

/** A button, or a link that opens in a new tab. */
export type Action = { label: string; run(): unknown } | { label: string; href: string };

export interface Notice {
  words: string;
  /** What follows the words. */
  more: readonly (Action | string)[];
  /** Whether it disappears after a few seconds. */
  passing: boolean;
  failed: boolean;
}

/** What has become of the student's files after the browser has deleted the stored work. */
export type Loss = "restored" | "open" | "gone";

/** A notice that only confirms an action disappears after this many milliseconds. */
const noticeDuration = 8000;

export class Notices {
  readonly changed = new Emitter();
  /** The latest notice. Those about a link and about a loss have lines of their own, so that none replaces them. */
  current: Notice | undefined;
  link: Notice | undefined;
  loss: Loss | undefined;
  /** While the work cannot be stored, each notice is marked as a failure. */
  isStorageFailing = false;
  readonly dismiss: Action = { label: "Dismiss", run: () => this.say("") };
  #timer: ReturnType<typeof setTimeout> | undefined;

  /** Shows a notice. Empty words, with nothing after them, remove the notice. */
  say(words: string, passing = false, ...more: (Action | string)[]): void {
    const isEmpty = words === "" && more.length === 0;
    this.#show(isEmpty ? undefined : { words, more, passing, failed: this.isStorageFailing });
  }

  /** Shows a notice that the student needs time to read. Empty words remove the notice. */
  sayUntilDismissed(words: string): void {
    this.say(words, false, ...(words ? [this.dismiss] : []));
  }

  sayFailure(words: string): void {
    this.#show({ words, more: [], passing: false, failed: true });
  }

  #show(notice: Notice | undefined): void {
    clearTimeout(this.#timer);
    if (notice?.passing) this.#timer = setTimeout(() => this.say(""), noticeDuration);
    this.current = notice;
    this.changed.emit();
  }

  /** Empty words remove the notice. */
  sayOfLink(words: string, ...more: Action[]): void {
    this.link = words ? { words, more, passing: false, failed: false } : undefined;
    this.changed.emit();
  }

  setLoss(loss: Loss | undefined): void {
    this.loss = loss;
    this.changed.emit();
  }
}
