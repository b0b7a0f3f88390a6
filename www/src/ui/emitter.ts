// The parts of a model tell their listeners when they have changed.

export class Emitter<T = void> {
  #listeners: ((what: T) => void)[] = [];

  on(listener: (what: T) => void): void {
    this.#listeners.push(listener);
  }
  emit(what: T): void {
    for (const listener of this.#listeners) listener(what);
  }
}
