// Request and response over postMessage: each request gets a number, which its response repeats.

interface Waiting<Answer> {
  resolve(answer: Answer): void;
  reject(why: Error): void;
}

export class Requests<Answer> {
  #waiting = new Map<number, Waiting<Answer>>();
  #last = 0;

  /** The number of requests so far. */
  get count(): number {
    return this.#last;
  }

  /** Sends a request and resolves to its response. `send` is called with the request's number, which starts at 1. */
  ask(send: (number: number) => void): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const number = ++this.#last;
      send(number);
      this.#waiting.set(number, { resolve, reject });
    });
  }

  /** Resolves a pending request, or rejects it if the answer is an Error. Unknown numbers are ignored. */
  answer(number: number, answer: Answer | Error): void {
    const request = this.#waiting.get(number);
    this.#waiting.delete(number);
    if (answer instanceof Error) request?.reject(answer);
    else request?.resolve(answer);
  }

  /** Rejects all pending requests. */
  drop(why: Error): void {
    for (const { reject } of this.#waiting.values()) reject(why);
    this.#waiting.clear();
  }
}
