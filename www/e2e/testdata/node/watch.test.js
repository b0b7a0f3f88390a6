// watch() and join() from the package, in Node. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { join } from "tabraft";
import { createRoom } from "tabraft/testing";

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

test("a watch is not called by other watches, by equal values or by a restart", async (t) => {
  const room = await createRoom({ members: 1 }),
    [member] = room.members,
    calls = [];
  t.after(room.close);
  await member.put("a", "1");
  await member.put("a", "2");
  member.watch("a", (all) => calls.push(all));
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
  assert.deepEqual(calls, [{ a: "2" }, { a: "3" }]);
});
