// React hooks for a room. The npm package has this file as tabraft/react, and react.d.ts describes it.
//
//	<RoomProvider options={{ signal, room, key }}> ... </RoomProvider>
//	const [items, cluster, error, status] = useCluster("item/");
//	const [state, dispatch, error, status] = useMachine("auction", { initial, reduce });
//
// Components share one server for each room, and one machine for each room, name and version.

"use client";

import { createContext, createElement, useContext, useEffect, useMemo, useSyncExternalStore } from "react";
import { join } from "tabraft";

const nothing = Object.freeze({});
const joining = { ready: false, waiting: { missing: [], helps: true }, reason: "", device: "" };
const stopped = ({ message }) => ({ waiting: { missing: [], helps: false }, reason: message });

// A source describes a room, a watch or a machine. Sources with the same key share a reference-counted resource, whose
// `view` is the data that components render. open(show, resource) returns a function that closes the resource.
// defer(fn) delays the closing, because React often releases a source and acquires it again in one commit.
const resources = new Map();

// Acquires the resource of a source. Components pass the callback `changed`; pending actions pass none.
function hold(source, changed) {
  const { key } = source,
    holder = { changed };
  let resource = resources.get(key);
  if (changed && resource?.view.error && resource.holders.size === 0) {
    resource.close(); // retry after an error, once all of its components have remounted
    resource = undefined;
  }
  if (!resource) {
    resource = { source, view: nothing, holders: new Set() };
    const show = (news) => {
      resource.view = { ...resource.view, ...news };
      for (const { changed } of [...resource.holders]) changed?.();
    };
    resource.close = source.open(show, resource);
    resources.set(key, resource);
  }
  if (changed) resource.source = source;
  resource.holders.add(holder);
  const release = () => {
    resource.holders.delete(holder);
    source.defer(() => {
      if (resource.holders.size > 0 || resources.get(key) !== resource) return;
      resources.delete(key);
      resource.close();
    });
  };
  return { resource, release };
}

// Returns the view of a source, which may be undefined. Rendering opens nothing, so it also works on a server.
function useView(source) {
  const subscribe = useMemo(() => (changed) => (source ? hold(source, changed).release : () => {}), [source]);
  return useSyncExternalStore(
    subscribe,
    () => resources.get(source?.key)?.view ?? nothing,
    () => nothing,
  );
}

const clusterIDs = new WeakMap();
let lastClusterID = 0;

function idOf(cluster) {
  if (!clusterIDs.has(cluster)) clusterIDs.set(cluster, ++lastClusterID);
  return clusterIDs.get(cluster);
}

const roomSource = (key, options, given) => ({
  key,
  // Leave within this task, so that a join() in the same task can pass other options for the room.
  defer: (close) => queueMicrotask(close),
  open(show, resource) {
    let ends = [];
    const follow = (cluster) => {
      const update = () => {
        const { waiting, reason, device } = cluster.state();
        const status = { waiting, reason: waiting ? reason : "", device };
        if (JSON.stringify(status) !== JSON.stringify(resource.view.status)) show({ cluster, status });
      };
      const end = (why) => show({ status: { ...resource.view.status, ...stopped(why) } });
      ends = [cluster.on("state", update), cluster.on("end", end)];
      update();
    };
    resource.joined = given ? Promise.resolve(given) : join(options);
    resource.joined.then(follow, (error) => show({ error, status: stopped(error) }));
    return () =>
      resource.joined
        .then((cluster) => {
          for (const end of ends) end();
          return given ? undefined : cluster.leave();
        })
        .catch(() => {});
  },
});

const watchSource = (cluster, prefix) => ({
  key: JSON.stringify(["watch", idOf(cluster), prefix]),
  defer: (close) => queueMicrotask(close),
  open: (show) => cluster.watch(prefix, (items) => show({ items })),
});

const machineSource = (cluster, name, definition) => ({
  key: JSON.stringify(["machine", idOf(cluster), name, definition.version ?? 1]),
  definition,
  // A timer leaves time for an action that the last component dispatched in its effect cleanup.
  defer: (close) => setTimeout(close),
  open(show, resource) {
    const { initial, version, migrate } = definition,
      current = { initial, version, migrate };
    // The machine calls the functions of the component that mounted last, so that a hot reload takes effect.
    for (const call of ["reduce", "onArrive", "onDepart"]) {
      const first = definition[call],
        latest = (...args) => (resource.source.definition[call] ?? first)(...args);
      current[call] = typeof first === "function" ? latest : first;
    }
    try {
      const machine = (resource.machine = cluster.machine(name, current));
      // The status may report `ready` before the subscriber gets the first state, so the state is passed along with it.
      machine.onStatus((status) => show(status.ready ? { status, state: machine.state } : { status }));
      machine.subscribe(
        (state) => show({ state }),
        (error) => show({ error }),
      );
      return machine.close;
    } catch (error) {
      show({ error, status: stopped(error) });
      return () => {};
    }
  },
});

const Provided = createContext(nothing);

function useRoomSource(own, provided) {
  const entries = [provided.options, own].flatMap((options) => Object.entries(options ?? {}));
  const options = Object.fromEntries(entries.filter(([, value]) => value !== undefined)),
    { cluster } = provided;
  const key = JSON.stringify(["room", cluster ? idOf(cluster) : Object.entries(options).sort()]);
  return useMemo(() => roomSource(key, options, cluster), [key]);
}

export function RoomProvider({ options, cluster, children }) {
  const room = useRoomSource(undefined, { options, cluster });
  useEffect(() => hold(room, () => {}).release, [room]); // the page stays in the room while its components come and go
  const value = useMemo(() => ({ options, cluster }), [room]);
  return createElement(Provided.Provider, { value }, children);
}

export function useCluster(prefix, options) {
  const room = useView(useRoomSource(options, useContext(Provided))),
    { cluster, error } = room;
  const { items } = useView(useMemo(() => cluster && watchSource(cluster, prefix), [cluster, prefix]));
  const ready = items !== undefined;
  const status = useMemo(() => ({ ...joining, ...room.status, ready, cluster }), [room, ready]);
  return [items ?? nothing, cluster, error, status];
}

// For each machine's name: resolves when all actions so far have reached their machines. Hooks whose options differ
// may join one room at different times, and their actions must still keep their order.
const queues = new Map();

function dispatcher(room, name, definition) {
  const sender = { initial: definition.initial, definition, isUnmounted: false };
  sender.dispatch = async (action) => {
    const held = [],
      take = (source) => held[held.push(hold(source)) - 1].resource;
    // An action dispatched after unmounting must not rejoin a room that the page has left. A missing room alone does
    // not show that, because the effects of child components run before this hook has joined.
    const isLate = () => sender.isUnmounted && !resources.has(room.key);
    let joined = isLate() ? undefined : take(room).joined;
    const sent = Promise.resolve(queues.get(name)).then(async () => {
      if (!joined && isLate()) throw Object.assign(new Error("this page has left the room"), { code: "stopped" });
      const { machine, view } = take(machineSource(await (joined ??= take(room).joined), name, definition));
      return { done: machine ? machine.dispatch(action) : Promise.reject(view.error) };
    });
    queues.set(
      name,
      sent.then(
        () => {},
        () => {},
      ),
    );
    try {
      return await (
        await sent
      ).done;
    } finally {
      for (const { release } of held) release(); // the page leaves the room only after its actions
    }
  };
  return sender;
}

export function useMachine(name, definition, options) {
  const source = useRoomSource(options, useContext(Provided)),
    room = useView(source),
    { cluster } = room;
  const sender = useMemo(() => dispatcher(source, name, definition), [source, name, definition.version]);
  useEffect(() => {
    sender.isUnmounted = false;
    return () => {
      sender.isUnmounted = true;
    };
  }, [sender]);
  const view = useView(useMemo(() => cluster && machineSource(cluster, name, sender.definition), [cluster, sender]));
  const status = useMemo(
    () => ({ ...joining, present: [], ...room.status, ...view.status, cluster }),
    [room, view.status],
  );
  return ["state" in view ? view.state : sender.initial, sender.dispatch, room.error ?? view.error, status];
}
