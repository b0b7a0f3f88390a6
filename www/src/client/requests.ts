// Questions to another thread. Messages have no answers of their own, so each question gets a number,
// and its answer has the same one.

interface Waiting<Answer> {
  resolve(answer: Answer): void;
  reject(why: Error): void;
}

export class Questions<Answer> {
  #waiting = new Map<number, Waiting<Answer>>();
  #last = 0;

  /** Asks a question, and resolves to its answer. send gets the number of the question, from 1. */
  ask(send: (number: number) => void): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const number = ++this.#last;
      send(number);
      this.#waiting.set(number, { resolve, reject });
    });
  }

  /** Passes on an answer or, if the question failed, the reason. Without a question that waits for it,
   * nothing happens. */
  answer(number: number, answer: Answer | Error): void {
    const question = this.#waiting.get(number);
    this.#waiting.delete(number);
    if (answer instanceof Error) question?.reject(answer);
    else question?.resolve(answer);
  }

  /** Rejects all questions that wait for an answer. */
  drop(why: Error): void {
    for (const { reject } of this.#waiting.values()) reject(why);
    this.#waiting.clear();
  }
}
