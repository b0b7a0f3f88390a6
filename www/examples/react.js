// React hooks for a room. The npm package has this file as tabraft/react.
//
//	const [items, cluster] = useCluster("item/");
//	const [state, dispatch] = useMachine("auction", { initial, reduce });
//
// The last argument of both is the options of join(). The third value is an error, if there is one. Components
// that are there at the same time share one server.

import { useEffect, useMemo, useState } from "react";
import { join } from "tabraft";

const nothing = Object.freeze({});

// Calls follow(show) in an effect, and again when the key changes. Returns what it has shown for the present key,
// so a component never sees the data of its earlier arguments.
function useFollowed(key, follow) {
  const [shown, setShown] = useState(nothing);
  useEffect(() => {
    let isCurrent = true, all = { key };
    const end = follow((news) => isCurrent && setShown(all = { ...all, ...news }));
    return () => {
      isCurrent = false;
      setShown(nothing);
      end?.();
    };
  }, key);
  return shown.key?.every((part, i) => part === key[i]) ? shown : nothing;
}

// items has all keys that begin with prefix. cluster is there as soon as this page has joined.
export function useCluster(prefix, options) {
  const { cluster, error } = useFollowed([JSON.stringify(options)], (show) => {
    const joined = join(options);
    joined.then((cluster) => show({ cluster }), (error) => show({ error }));
    return () => joined.then((cluster) => cluster.leave()).catch(() => {});
  });
  const { items = nothing } = useFollowed([cluster, prefix], (show) => cluster?.watch(prefix, (items) => show({ items })));
  return [items, cluster, error];
}

// state is definition.initial until the room's state has come. The definition is read again only when the name,
// the version or the options change, so it may be written in place.
export function useMachine(name, definition, options) {
  const use = useMemo(() => {
    const use = { initial: definition.initial, pending: new Set() };
    use.machine = new Promise((resolve) => { use.begin = resolve; }); // effects of children run before ours
    use.machine.catch(() => {});
    use.dispatch = (action) => {
      const done = use.machine.then((machine) => machine.dispatch(action)), forget = () => use.pending.delete(done);
      use.pending.add(done);
      return done.finally(forget);
    };
    return use;
  }, [JSON.stringify([name, definition.version, options])]);

  const { state = use.initial, error } = useFollowed([use], (show) => {
    const joined = join(options), opened = joined.then((cluster) => cluster.machine(name, definition));
    const fail = (error) => show({ error });
    opened.then((machine) => machine.subscribe((state) => show({ state }), fail), fail);
    use.begin(use.machine = opened);
    return async () => {
      await Promise.allSettled(use.pending); // the page leaves the room only after its actions
      opened.then((machine) => machine.close(), () => {});
      joined.then((cluster) => cluster.leave()).catch(() => {});
    };
  });
  return [state, use.dispatch, error];
}
