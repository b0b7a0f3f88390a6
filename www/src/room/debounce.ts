// Keeps back words about what will be over in a moment, such as an entry that is under way. Nobody could read
// them, and each change of a text makes the browser draw more.

/** How long something must last before it has words, in milliseconds. */
const patience = 250;

export class Lasting {
  #since = new Map<string, { at: number; mark: number }>();

  /** Returns the words about something if they have differed from the usual ones for long enough, and the usual
   * ones otherwise. With another mark it is something else, and has just begun. */
  words(about: string, now: string, usual: string, mark = 0): string {
    if (now === usual) {
      this.#since.delete(about);
      return usual;
    }
    const at = performance.now(),
      before = this.#since.get(about),
      since = before?.mark === mark ? before : { at, mark };
    this.#since.set(about, since);
    return at - since.at < patience ? usual : now;
  }
}
