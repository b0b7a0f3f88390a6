// A queue of runs that wait for a Worker.

/** Starts tasks in order, at most `concurrency` at a time. */
export class Queue {
  #waiting: (() => Promise<void>)[] = [];
  #running = 0;
  #stop = new AbortController();

  constructor(
    public concurrency: number,
    readonly changed: () => void,
  ) {}

  /** The signal that stop() aborts. Running tasks must then end. */
  get signal(): AbortSignal {
    return this.#stop.signal;
  }
  get idle(): boolean {
    return this.#running === 0 && this.#waiting.length === 0;
  }
  get pending(): number {
    return this.#running + this.#waiting.length;
  }

  add(task: () => Promise<void>): void {
    this.#waiting.push(task);
    this.#next();
  }

  /** Ends the running tasks and removes the waiting ones. */
  stop(): void {
    this.#waiting = [];
    this.#stop.abort();
    this.#stop = new AbortController();
    this.changed();
  }

  #next(): void {
    while (this.#running < this.concurrency && this.#waiting.length > 0) {
      const task = this.#waiting.shift()!;
      this.#running++;
      void task()
        .catch(() => undefined)
        .finally(() => {
          this.#running--;
          this.#next();
          this.changed();
        });
    }
    this.changed();
  }
}
