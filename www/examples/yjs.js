// Collaborative text and locks in one room. Yjs merges concurrent edits, and tabraft stores them and provides mutual
// exclusion. The text needs no server of its own, and persists when all pages are closed:
//
//	import { join } from "tabraft";
//	const cluster = await join({ storage: "text" }), doc = new Y.Doc();
//	keepInRoom(doc, cluster, "text/");                 // give doc.getText() to an editor, as with y-codemirror.next
//	await cluster.lock("turn", speak, { waitMs: 0 });  // one at a time, or it fails with "taken"
//
// Users can keep typing while offline. Their changes reach the others once a majority is reachable again.

import * as Y from "yjs";

const encode = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
const decode = (text) => Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
const pause = (ms) =>
  new Promise((done) => {
    setTimeout(done, ms);
  });

/** Stores a Yjs document in the keys that begin with prefix, and keeps it in sync. Returns a function that stops
 * this. */
export function keepInRoom(doc, cluster, prefix) {
  const newKey = () => `${prefix}${Date.now()}-${crypto.getRandomValues(new Uint32Array(2)).join("-")}`;
  let all = {},
    waiting = [],
    sends = false;

  const endWatch = cluster.watch(prefix, (now) => {
    const fresh = Object.keys(now).filter((key) => !(key in all));
    all = now;
    if (fresh.length > 0) Y.applyUpdate(doc, Y.mergeUpdates(fresh.map((key) => decode(now[key]))), cluster);
  });

  // Edits made while a change is being stored are batched into the next change.
  async function send(change, origin) {
    if (origin === cluster) return;
    waiting.push(change);
    if (sends) return;
    for (sends = true; waiting.length > 0;) {
      let room = 40_000; // a value holds 64 KB, and base64 adds a third to the size
      const full = waiting.findIndex(({ length }) => (room -= length) < 0);
      const part = waiting.splice(0, full < 0 ? waiting.length : Math.max(1, full));
      await store(newKey(), encode(Y.mergeUpdates(part)));
    }
    sends = false;
  }
  async function store(key, value) {
    try {
      await cluster.put(key, value);
    } catch (error) {
      if (error.code === "invalid") return console.error("One change can have 40 KB. Paste less at once.", error);
      await pause(1000);
      await store(key, value);
    }
  }
  doc.on("update", send);

  // One elected page merges small changes, so that the number of keys stays bounded.
  const endLead = cluster.lead(`${prefix}joins`, async ({ signal, updateAll }) => {
    for (; !signal.aborted; await pause(5000)) {
      let room = 48_000;
      const small = Object.keys(all).filter((key) => all[key].length < 8000 && (room -= all[key].length) > 0);
      if (small.length < 50) continue;
      await updateAll(small, (now) => {
        const joined = Y.mergeUpdates(Object.values(now).filter(Boolean).map(decode));
        return { ...Object.fromEntries(small.map((key) => [key, null])), [newKey()]: encode(joined) };
      });
    }
  });

  return () => {
    doc.off("update", send);
    endWatch();
    endLead();
  };
}
