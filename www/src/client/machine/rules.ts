// Calls the application's reduce and migrate functions. This file is deterministic if those functions are.

import type { Definition } from "../api";
import { failure } from "../store";
import { frozenCopy } from "./json";
import type { Entry, Position } from "./log";

/** The outcome of an action: the resulting state, or the reason why it was rejected. */
export type Outcome<S> = { state: S } | { error: Error };

/** Checks the arguments of machine(), and returns the definition with its defaults. */
export function checkDefinition<S, A>(name: unknown, definition: Definition<S, A>): Required<Definition<S, A>> {
  if (typeof name !== "string" || !/^[^\0\p{Surrogate}]{1,100}$/u.test(name)) {
    throw failure("invalid", "the name of a machine is a text of 1 to 100 characters");
  }
  const { initial, reduce, version = 1, migrate = (state: S) => state } = definition ?? {};
  if (typeof reduce !== "function" || typeof migrate !== "function") {
    throw failure("invalid", "write machine(name, { initial, reduce }); reduce and migrate are functions");
  }
  if (!Number.isSafeInteger(version) || version < 0) {
    throw failure("invalid", "the version of a machine is a whole number, such as 1");
  }
  return { initial: frozenCopy("initial", initial), reduce, version, migrate };
}

/** Applies the actions of the entry that follows a position, appending each one's outcome to `outcomes`. */
export function applyEntry<S, A>(
  { reduce }: Definition<S, A>,
  seed: number,
  { at, seq, state }: Position<S>,
  { by, version, actions }: Entry,
  outcomes?: Outcome<S>[],
): Position<S> {
  for (const action of actions) {
    try {
      const next = reduce(state, action as A, { by, seq: seq + 1, version, random: randomOf(seed, seq + 1) });
      state = checkState("reduce", next, state);
      seq++;
      outcomes?.push({ state });
    } catch (error) {
      outcomes?.push({ error: toRejection(error) });
    }
  }
  return { at: at + 1, seq, state };
}

/** Validates and freezes the state that reduce or migrate has returned. `before` is the previous state. */
export function checkState<S>(call: "reduce" | "migrate", result: S, before?: S): S {
  if (result === undefined) throw failure("invalid", `${call} returned undefined: it must return the next state`);
  if (result instanceof Promise) {
    result.catch(() => {}); // otherwise every page would get an unhandled rejection, which terminates Node
    throw failure("invalid", `${call} returned a Promise: it must not be async`);
  }
  return frozenCopy("state", result, before);
}

/** Matches the messages of JavaScript engines about modifying a frozen object. */
const frozenObjectError = /read.?only|not extensible|non-configurable|(Cannot|Unable to) delete|non-writable/i;

/** Converts whatever a reducer has thrown to an Error with a code. */
function toRejection(thrown: unknown): Error {
  if (thrown instanceof TypeError && frozenObjectError.test(thrown.message)) {
    const advice = "reduce must not change the state: return a new one, such as { ...state, n: state.n + 1 }";
    return Object.assign(failure("invalid", `${advice} (${thrown.message})`), { cause: thrown });
  }
  if (thrown instanceof Error && ("code" in thrown || Reflect.set(thrown, "code", "rejected"))) return thrown;
  const { code = "rejected", message } = (thrown ?? {}) as { code?: string; message?: string };
  return Object.assign(failure(code, message ?? String(thrown)), { cause: thrown });
}

/** Returns an action's random generator: a hashed Weyl sequence. It must not change, since stored logs depend on it. */
function randomOf(seed: number, seq: number): () => number {
  let counter = mix(seed ^ mix(seq));
  return () => mix((counter = (counter + 0x9e3779b9) | 0)) / 2 ** 32;
}

/** The finalizer of MurmurHash3. */
function mix(n: number): number {
  n = Math.imul(n ^ (n >>> 16), 0x85ebca6b);
  n = Math.imul(n ^ (n >>> 13), 0xc2b2ae35);
  return (n ^ (n >>> 16)) >>> 0;
}
