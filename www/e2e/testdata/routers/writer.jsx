// A page that writes in all the ways that a navigation could misdirect. router_guide_test.go drives it as window.writer.

"use client";

import { useEffect, useRef } from "react";
import { useCluster, useMachine } from "tabraft/react";

const rules = { version: 1, initial: [], reduce: (items, item) => [...items, item] };
const writes = [];

/** Returns the name of the room in the address, or "". */
const roomInAddress = () => /(?:\/lists\/|#room=)([\w-]+)/.exec(location.href)?.[1] ?? "";

/** Writes a unique text that ends in the address's room. A cleanup passes the text that its effect wrote. */
function write(kind, send, effect) {
  const text = effect ? `cleanup of ${effect}` : `${kind} ${crypto.randomUUID().slice(0, 8)} at ${roomInAddress()}`;
  writes.push(
    send(text).then(
      () => ({ text, error: "" }),
      ({ message }) => ({ text, error: message }),
    ),
  );
  return text;
}

export function Writer() {
  const [, dispatch, , machine] = useMachine("items", rules),
    [, cluster, , keys] = useCluster("item/"),
    put = (text) => cluster.put(`item/${text}`, ""),
    room = cluster?.state().room.name,
    hasPut = useRef(false);

  useEffect(() => {
    const text = write("effect", dispatch);
    return () => write("cleanup", dispatch, text);
  }, [dispatch]);
  useEffect(() => {
    if (keys.ready && !hasPut.current) write("effect's put", put);
    hasPut.current ||= keys.ready;
  });
  useEffect(() => {
    window.writer = {
      room: machine.ready && keys.ready && !machine.stale ? room : "",
      cluster,
      write: (kind) => [write(kind, dispatch), write(`${kind} put`, put)],
      takeWrites: () => Promise.all(writes.splice(0)),
      async content() {
        const items = await dispatch("");
        await cluster.get("any key"); // the local copy now has all earlier writes
        const stored = Object.keys(await cluster.entries()).filter((key) => key.startsWith("item/"));
        return [...items.filter(Boolean), ...stored.map((key) => key.slice("item/".length))];
      },
    };
    return () => delete window.writer;
  });
  return null;
}
