// A minimal event emitter, with which parts of a model notify listeners of changes.

export class Emitter<T = void> {
  #listeners: ((what: T) => void)[] = [];

  on(listener: (what: T) => void): void {
    this.#listeners.push(listener);
  }
  emit(what: T): void {
    for (const listener of this.#listeners) listener(what);
  }
}
