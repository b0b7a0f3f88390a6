import type { Definition, Options, Tabraft } from "tabraft";

/** Gives a React component all keys that begin with `prefix`, and their values. `cluster` is there as soon as this
 * page has joined, and `error` if it cannot join. All components of a page share one server. */
export declare function useCluster(prefix: string, options?: Options):
  [entries: Record<string, string>, cluster: Tabraft | undefined, error: Error | undefined];

/** Gives a React component the state of a machine: see `machine()`. `state` is `definition.initial` until the room's
 * state has come. `dispatch` waits until this page has joined. `error` says why it cannot join, or why the machine
 * has stopped. */
export declare function useMachine<S, A>(name: string, definition: Definition<S, A>, options?: Options):
  [state: S, dispatch: (action: A) => Promise<S>, error: Error | undefined];
