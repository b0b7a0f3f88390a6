// tabraft/react. Components share one server for each room, and one machine for each room, name and version.
// `make format` writes this file's declarations to generated.d.ts, which the package ships.

"use client";

import { createContext, createElement, useContext, useEffect, useMemo, useSyncExternalStore } from "react";
import type { ReactElement, ReactNode } from "react";
import { join, type Definition, type MachineStatus, type Options, type Tabraft } from "tabraft";
import { roomStatus } from "../status";
import { failure } from "../store";
import { Address, addressOf } from "./address";
import { nothing, useView } from "./resources";
import { dispatcher, idOf, machineSource, roomSource, watchSource, type RoomSource } from "./sources";
import { tabRoom } from "./tab-room";

/** The status of a machine. Until this page has joined, `cluster` is undefined and `device` is empty. */
export type Status = MachineStatus & { cluster: Tabraft | undefined };

interface Provision {
  options?: Options | undefined;
  cluster?: Tabraft | undefined;
  address?: Address | undefined;
}

const Provided = createContext<Provision>(nothing);
const joining = { ...roomStatus(undefined), ready: false };
const noAddress = { subscribe: () => () => {}, wanted: () => "" };

function useRoomSource(own: Options | undefined, { options: provided, cluster }: Provision): RoomSource {
  const entries = [provided, own].flatMap((options) => Object.entries(options ?? {}));
  const options = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  const key = JSON.stringify(["room", cluster ? idOf(cluster) : Object.entries(options).sort()]);
  return useMemo(() => roomSource(key, options, cluster), [key]);
}

/** Joins a room while the provider is mounted. */
export function RoomProvider(props: {
  /** The options of join() for the hooks below. A hook's own options take precedence. */
  options?: Options | undefined;
  /** Joins the room in the page's address, writes the invitation there, and follows Back and other invitations. */
  invitation?: boolean | undefined;
  /** A cluster to use instead, such as a member of `createRoom()`. The hooks never leave it. */
  cluster?: Tabraft | undefined;
  children?: ReactNode;
}): ReactElement {
  const { cluster, invitation } = props,
    { room, storage } = props.options ?? {};
  const address = useMemo(
    () => (invitation && !cluster ? new Address(tabRoom(storage), room === undefined) : undefined),
    [invitation, cluster],
  );
  const store = address ?? noAddress,
    wanted = useSyncExternalStore(store.subscribe, store.wanted, store.wanted);
  const options = { ...props.options, ...Object.fromEntries(new URLSearchParams(wanted)) };
  const source = useRoomSource(undefined, { options, cluster });
  const joined = useView(source).cluster; // the page stays in the room while its components come and go
  useEffect(() => {
    if (!address || !joined) return undefined;
    const update = () => address.joined(wanted, joined.state().room.link);
    update();
    return joined.on("state", update); // a router changes the address without an event
  }, [address, wanted, joined]);
  const value = useMemo(() => ({ options, cluster, address }), [source, address]);
  return createElement(Provided.Provider, { value }, props.children);
}

async function openNewRoom({ address, options }: Provision): Promise<void> {
  if (!address) throw failure("invalid", "newRoom() needs <RoomProvider invitation>");
  const cluster = await join({ ...options, room: "new", key: "" });
  address.open(cluster.state().room.link);
  await cluster.leave(); // the provider joins for itself
}

/** Gives a React component the status of the provider's room. */
export function useRoom(): Omit<Status, "ready" | "present"> & {
  /** The invitation, or "" until this page has joined. Below `<RoomProvider invitation>` it has the page's query. */
  link: string;
  /** Creates a room and goes there. It needs `<RoomProvider invitation>`. */
  newRoom: () => Promise<void>;
} {
  const provision = useContext(Provided),
    { status = joining, cluster, link = "" } = useView(useRoomSource(undefined, provision));
  const newRoom = useMemo(() => () => openNewRoom(provision), [provision]);
  return { ...status, cluster, link: link && provision.address ? addressOf(link) : link, newRoom };
}

/**
 * Gives a React component all keys that begin with `prefix`, and their values. `cluster` is set as soon as this page
 * has joined, and `error` is set if the page cannot join. All components of a page share one server.
 */
export function useCluster(
  prefix: string,
  options?: Options,
): [
  entries: Record<string, string>,
  cluster: Tabraft | undefined,
  error: Error | undefined,
  status: Omit<Status, "present">,
] {
  const room = useView(useRoomSource(options, useContext(Provided))),
    { cluster, error } = room;
  const { items } = useView(useMemo(() => cluster && watchSource(cluster, prefix), [cluster, prefix]));
  const ready = items !== undefined;
  const status = useMemo(() => ({ ...joining, ...room.status, ready, cluster }), [room, ready]);
  return [items ?? nothing, cluster, error, status];
}

/**
 * Gives a React component the state of a machine: see `machine()`. `state` is `definition.initial` until
 * `status.ready`. `dispatch` waits until this page has joined. `error` says why it cannot join, or why the machine has
 * stopped. Components with the same room, name and version share one machine.
 */
export function useMachine<S, A>(
  name: string,
  definition: Definition<S, A>,
  options?: Options,
): [state: S, dispatch: (action: A) => Promise<S>, error: Error | undefined, status: Status] {
  const source = useRoomSource(options, useContext(Provided)),
    room = useView(source),
    { cluster } = room;
  const sender = useMemo(() => dispatcher(source, name, definition), [source, name, definition.version]);
  useEffect(() => {
    sender.isUnmounted = false;
    return () => void (sender.isUnmounted = true);
  }, [sender]);
  const view = useView(useMemo(() => cluster && machineSource(cluster, name, sender.definition), [cluster, sender]));
  const status = useMemo(
    () => ({ ...joining, present: [], ...room.status, ...view.status, cluster }),
    [room, view.status],
  );
  const state = status.ready ? (view.state as S) : sender.definition.initial;
  return [state, sender.dispatch, room.error ?? view.error, status];
}
