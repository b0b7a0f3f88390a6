// Shared helpers for the tests of machine().

import { createRoom } from "tabraft/testing";

export const counter = { initial: { n: 0 }, reduce: ({ n }, by) => ({ n: n + by }) };
export const list = { initial: [], reduce: (all, item) => [...all, item] };

export async function roomOf(t, members = 3, quorum = "fixed") {
  const room = await createRoom({ members, quorum });
  t.after(room.close);
  return room;
}

/** Resolves to a room whose first member is the only voter, so that the second can be away at any time. */
export async function hostAndGuest(t) {
  const room = await roomOf(t, 2, "host");
  return [room, ...room.members];
}

/** Resolves when a member knows that it has lost its room. */
export const cutOffSeenBy = (member) =>
  new Promise((resolve) => {
    const stop = member.on("state", ({ waiting }) => waiting && (stop(), resolve()));
  });

export const failureOf = (machine) =>
  new Promise((resolve) => {
    machine.subscribe(() => {}, resolve);
  });

/** Resolves when the keys of a machine, without their common prefix, satisfy a condition. */
export const stored = (member, name, holds) =>
  new Promise((resolve) => {
    const prefix = `\0machine/${name}\0`,
      stop = member.watch(prefix, (all) => {
        if (!holds(Object.fromEntries(Object.entries(all).map(([key, text]) => [key.slice(prefix.length), text]))))
          return;
        stop();
        resolve();
      });
  });

/** Resolves when a member has a snapshot of a machine that includes the action with the number seq. */
export const snapshotAfter = (member, seq, name = "m") =>
  stored(member, name, ({ snapshot }) => snapshot && JSON.parse(snapshot).seq >= seq);

/** Resolves when a member has a snapshot with the action seq, and no entries. */
export const trimmedAfter = (member, seq) =>
  stored(member, "m", (keys) => {
    const hasEntries = Object.keys(keys).some((key) => /^log\/\d/.test(key));
    return keys.snapshot && JSON.parse(keys.snapshot).seq >= seq && !hasEntries;
  });
