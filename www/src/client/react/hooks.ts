// tabraft/react. Components share one server for each room, and one machine for each room, name and version.
// `make format` writes this file's declarations to generated.d.ts, which the package ships.

"use client";

import { createContext, createElement, Fragment, startTransition } from "react";
import { useContext, useEffect, useMemo, useReducer, useSyncExternalStore } from "react";
import type { ReactElement, ReactNode } from "react";
import { join, type Definition, type Failure, type MachineStatus, type Options, type Tabraft } from "tabraft";
import { roomStatus } from "../status";
import { failure } from "../store";
import { Address, addressOf } from "./address";
import { RoomChanges, useBinding, useCommitEffect, type Routing } from "./binding";
import { boundCluster } from "./bound-cluster";
import { dispatcher } from "./dispatch";
import { nothing, useView } from "./resources";
import { idOf, machineSource, roomSource, watchSource, type RoomSource } from "./sources";
import { tabRoom } from "./tab-room";

/** The status of a machine. Until this page has joined, `cluster` is undefined and `device` is empty. */
export type Status = MachineStatus & { cluster: Tabraft | undefined };

interface Provision {
  options?: Options | undefined;
  cluster?: Tabraft | undefined;
  routing?: Routing | undefined;
}

const Provided = createContext<Provision>(nothing);
const joining = { ...roomStatus(undefined), ready: false };
const noAddress = { subscribe: () => () => {}, wanted: () => "" };

/** Returns the room for the provider's options, an invitation and a hook's own options. The later ones override. */
function sourceOf({ options: provided, cluster }: Provision, invitation: string, own?: Options): RoomSource {
  const entries = [...Object.entries(provided ?? {}), ...new URLSearchParams(invitation), ...Object.entries(own ?? {})];
  const options = Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  // Without the property, join() would look the key up.
  if ("room" in options && entries.some(([name]) => name === "key")) options.key ??= "";
  const key = JSON.stringify(["room", cluster ? idOf(cluster) : Object.entries(options).sort()]);
  return roomSource(key, options, cluster);
}

/** Returns a room's view, and `isObsolete` for useView(). The address may change between a render and its effects. */
function useRoomView(source: RoomSource, address: Address | undefined, wanted: string) {
  const isObsolete = () => address !== undefined && address.wanted() !== wanted,
    stable = useMemo(() => source, [source.key]);
  return { room: useView(stable, isObsolete), isObsolete };
}

/** Gives a hook its room. It reads the address itself, because a router may render it without the provider. */
function useHookRoom(own?: Options) {
  const provision = useContext(Provided),
    wanted = provision.routing?.address.wanted() ?? "",
    routing = own?.room === undefined ? provision.routing : undefined,
    source = sourceOf(provision, wanted, own),
    { room, isObsolete } = useRoomView(source, routing?.address, wanted),
    binding = useBinding(routing, wanted, (invitation) => sourceOf(provision, invitation, own));
  const cluster = useMemo(
    () => (routing && room.cluster ? boundCluster(room.cluster, source.key, binding) : room.cluster),
    [room.cluster, binding],
  );
  return { room, cluster, binding, isObsolete };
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
    { room } = props.options ?? {};
  const [renders, render] = useReducer((count: number) => count + 1, 0);
  const routing = useMemo(() => {
    if (!invitation || cluster) return undefined;
    const address = new Address(tabRoom(props.options), room === undefined, () => startTransition(render));
    return { address, commit: {} };
  }, [invitation, cluster]);
  const address = routing?.address,
    store = address ?? noAddress,
    wanted = useSyncExternalStore(store.subscribe, store.wanted, store.wanted);
  const provision = { options: props.options, cluster, routing },
    source = sourceOf(provision, wanted),
    view = useRoomView(source, address, wanted), // the page stays in the room while its components come and go
    joined = view.room.cluster;
  useCommitEffect(() => {
    if (view.isObsolete()) render();
  });
  useEffect(() => {
    if (!address || !joined) return undefined;
    const update = () => address.joined(wanted, joined.state().room.link);
    update();
    return joined.on("state", update); // newLink() changes the invitation
  }, [address, wanted, joined]);
  const value = useMemo(() => provision, [source.key, routing, renders]);
  return createElement(
    Provided.Provider,
    { value },
    routing && createElement(RoomChanges, { commit: routing.commit, wanted }),
    createElement(Fragment, null, props.children), // so that React also removes them only after RoomChanges has run
  );
}

async function openNewRoom({ routing, options }: Provision): Promise<void> {
  if (!routing) throw failure("invalid", "newRoom() needs <RoomProvider invitation>");
  const cluster = await join({ ...options, room: "new", key: "" });
  routing.address.open(cluster.state().room.link);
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
    { room, cluster } = useHookRoom(),
    { status = joining, link = "" } = room;
  const newRoom = useMemo(() => () => openNewRoom(provision), [provision]);
  return { ...status, cluster, link: link && provision.routing ? addressOf(link) : link, newRoom };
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
  error: (Error & Partial<Failure>) | undefined,
  status: Omit<Status, "present">,
] {
  const { room, cluster, isObsolete } = useHookRoom(options),
    source = useMemo(() => room.cluster && watchSource(room.cluster, prefix), [room.cluster, prefix]),
    { items } = useView(source, isObsolete);
  const ready = items !== undefined;
  const status = useMemo(() => ({ ...joining, ...room.status, ready, cluster }), [room, ready, cluster]);
  return [items ?? nothing, cluster, room.error, status];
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
): [state: S, dispatch: (action: A) => Promise<S>, error: (Error & Partial<Failure>) | undefined, status: Status] {
  const { room, cluster, binding, isObsolete } = useHookRoom(options),
    rules = useMemo(() => definition, [binding, name, definition.version]),
    dispatch = useMemo(() => dispatcher(binding, name, rules), [binding, name, rules]),
    source = useMemo(() => room.cluster && machineSource(room.cluster, name, rules), [room.cluster, dispatch]),
    view = useView(source, isObsolete);
  const status = useMemo(
    () => ({ ...joining, present: [], ...room.status, ...view.status, cluster }),
    [room, view.status, cluster],
  );
  const state = status.ready ? (view.state as S) : rules.initial;
  return [state, dispatch, room.error ?? view.error, status];
}
