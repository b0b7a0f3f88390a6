// machine.expected: the state that a page has shown last, with its pending actions applied. It is computed only when
// somebody reads it, so other programs pay no further calls of their reducer.

import { asStored, type Entry, type Position } from "./log";
import { applyEntry, type Rules } from "./rules";

/** What an expected state is computed from. */
export interface Basis<S> {
  position: Position<S>;
  seed: number;
  /** The pending actions, as if they were the next entry. */
  entry: Entry;
}

export class Expectation<S, A> {
  /** The result so far. Its entry has the actions that were added since. */
  #known: Basis<S> | undefined;

  constructor(
    private rules: Rules<S, A>,
    private basis: () => Basis<S>,
  ) {}

  get state(): S {
    const known = (this.#known ??= this.basis());
    if (known.entry.actions.length > 0) {
      known.position = applyEntry(this.rules, known.seed, known.position, asStored(known.entry), {}).after;
      known.entry.actions = [];
    }
    return known.position.state;
  }

  /** Records a new action, which costs one call of the reducer however many are pending. */
  add(action: unknown): void {
    this.#known?.entry.actions.push(action);
  }

  /** Starts over, because the committed state has changed, or an action is no longer pending. */
  reset(): void {
    this.#known = undefined;
  }
}
