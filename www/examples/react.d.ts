import type { ReactElement, ReactNode } from "react";
import type { Definition, MachineStatus, Options, Tabraft } from "tabraft";

/** The status of a machine. Until this page has joined, `cluster` is undefined and `device` is empty. */
export type Status = MachineStatus & { cluster: Tabraft | undefined };

/**
 * Joins a room while the provider is mounted, and passes `options` to the hooks below it. A hook's own options take
 * precedence. If `cluster` is given, such as a member of `createRoom()`, the hooks use that cluster instead, and never
 * leave it.
 */
export declare function RoomProvider(props: {
  options?: Options | undefined;
  cluster?: Tabraft | undefined;
  children?: ReactNode;
}): ReactElement;

/**
 * Gives a React component all keys that begin with `prefix`, and their values. `cluster` is set as soon as this page
 * has joined, and `error` is set if the page cannot join. All components of a page share one server.
 */
export declare function useCluster(
  prefix: string,
  options?: Options,
): [
  entries: Record<string, string>,
  cluster: Tabraft | undefined,
  error: Error | undefined,
  status: Omit<Status, "present">,
];

/** Gives a React component the state of a machine: see `machine()`. `state` is `definition.initial` until
 * `status.ready`. `dispatch` waits until this page has joined. `error` says why it cannot join, or why the machine
 * has stopped. Components with the same room, name and version share one machine. */
export declare function useMachine<S, A>(
  name: string,
  definition: Definition<S, A>,
  options?: Options,
): [state: S, dispatch: (action: A) => Promise<S>, error: Error | undefined, status: Status];
