// Suppresses short-lived status texts, such as one about an entry in flight. They vanish too quickly to be read, and
// each change costs a repaint.

/** How long a condition must last before its text is shown, in milliseconds. */
const minDuration = 250;

export class TextDebouncer {
  #since = new Map<string, { at: number; mark: number }>();

  /**
   * Debounces the status text identified by `about`. Returns `now` if the text has differed from `usual` for
   * minDuration, and `usual` otherwise. A change of `mark` restarts the wait.
   */
  text(about: string, now: string, usual: string, mark = 0): string {
    if (now === usual) {
      this.#since.delete(about);
      return usual;
    }
    const at = performance.now(),
      before = this.#since.get(about),
      since = before?.mark === mark ? before : { at, mark };
    this.#since.set(about, since);
    return at - since.at < minDuration ? usual : now;
  }
}
