// watch() and join() from the package, in Node. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { join } from "tabraft";
import { createRoom } from "tabraft/testing";
import { cutOffSeenBy, hostAndGuest, roomOf } from "./helpers.js";

test("join() says that it needs a page", async () => {
  await assert.rejects(join(), /needs a browser page.*tabraft\/testing/);
});

test("a watch never shows a part of an updateAll(), and the changes add up to the same", async (t) => {
  const room = await createRoom();
  t.after(room.close);
  const keys = ["k/a", "k/b", "k/c", "k/d"],
    letters = (all) => keys.map((key) => all[key]?.[0] ?? "-").join("");
  const seen = room.members.flatMap((member) => {
    const whole = [],
      changed = [],
      sum = {};
    member.watch("k/", (all) => whole.push(letters(all)));
    member.watch("k", (changes) => changed.push(letters(Object.assign(sum, changes))), { changes: true });
    return [whole, changed];
  });
  const write = (value) => room.members[0].updateAll([], () => Object.fromEntries(keys.map((key) => [key, value])));
  await Promise.all([..."vwxyz"].map((letter) => write(letter.repeat(45_000))));
  await room.settled();
  for (const calls of seen) assert.equal(calls.at(-1), "zzzz");
  await write(null);
  await room.settled();
  for (const calls of seen) {
    assert.deepEqual(
      calls.filter((call) => !/^(.)\1{3}$/.test(call)),
      [],
    );
    assert.equal(calls.at(-1), "----");
  }
});

test("a current watch is not called by other watches, by equal values or by a restart", async (t) => {
  const room = await createRoom({ members: 1 }),
    [member] = room.members,
    calls = [];
  t.after(room.close);
  await member.put("a", "1");
  await member.put("a", "2");
  member.watch("a", (all, _, stale) => stale || calls.push(all));
  await room.settled();
  for (const prefix of ["a", "", "b"]) {
    const stop = member.watch(prefix, () => {});
    await room.settled();
    stop();
  }
  await member.put("a", "2");
  await room.stop(member);
  await room.start(member);
  await member.put("a", "3");
  await room.settled();
  assert.deepEqual(calls, [{ a: "2" }, { a: "3" }]);
});

/** Resolves to a room whose guest has just restarted, without a connection and without the host's last write. */
async function withOldCopy(t) {
  const [room, host, guest] = await hostAndGuest(t);
  await host.put("list", "old");
  await room.settled();
  await host.delete("other"); // a server stores its commit index only with the next entry
  await room.settled();
  await room.cutOff(guest);
  await room.stop(guest);
  await host.put("list", "new");
  await room.start(guest);
  return [room, host, guest];
}

test("the first entries() waits until the copy has caught up", async (t) => {
  const [room, , guest] = await withOldCopy(t);
  const entries = guest.entries();
  await room.heal();
  assert.deepEqual(await entries, { list: "new" });
});

test("entries() gives the stored copy in a paused room, and rejects at a stopped server", async (t) => {
  const [room, , guest] = await withOldCopy(t);
  assert.deepEqual(await guest.entries(), { list: "old" });
  await room.stop(guest);
  await assert.rejects(guest.entries(), { code: "stopped" });
});

test("a watch says that its copy may be stale, and is called again when it has caught up", async (t) => {
  const [room, host, guest] = await hostAndGuest(t);
  await host.put("same", "1");
  await host.put("changed", "1");
  await room.settled();
  await Promise.all([cutOffSeenBy(guest), room.cutOff(guest)]);
  await host.put("changed", "2");
  const calls = { same: [], changed: [] };
  const caughtUp = Object.keys(calls).map(
    (key) =>
      new Promise((resolve) => {
        guest.watch(key, (all, _, stale) => {
          calls[key].push(`${all[key]} ${stale ? "stale" : "current"}`);
          if (!stale) resolve();
        });
      }),
  );
  await guest.fresh();
  await room.heal();
  await Promise.all(caughtUp);
  assert.deepEqual(calls.same, ["1 stale", "1 current"]);
  assert.deepEqual([calls.changed[0], calls.changed.at(-1)], ["1 stale", "2 current"]);
});

test("log() gives the latest entries by default", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  for (let i = 0; i < 11; i++) await Promise.all(Array.from({ length: 1000 }, () => member.put("k", "v")));
  const { index } = await member.put("k", "last");
  assert.equal((await member.log()).at(-1).index, index);
});
