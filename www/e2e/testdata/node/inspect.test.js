// What a developer can see of a room. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { counter, list, roomOf, snapshotAfter } from "./helpers.js";

const idsOf = (servers) => servers.map(({ id }) => id);

test("inspect() shows the machines, whether or not the page runs them", async (t) => {
  const room = await roomOf(t, 2),
    [author, looker] = room.members,
    items = author.machine("items", { ...list, version: 3 });
  await author.put("color", "green");
  await author.machine("deleted", counter).ready;
  await author.deleteMachine("deleted");
  await items.dispatch("a");
  await snapshotAfter(looker, 1, "items");
  const last = items.dispatch("b");
  items.close();
  await last;
  await room.settled();
  const { entries, machines } = await looker.inspect();
  assert.deepEqual(entries, { color: "green" });
  assert.deepEqual(machines, { items: { version: 3, state: ["a"], unapplied: ["b"] } });

  await looker.machine("items", { ...list, version: 3 }).ready;
  assert.deepEqual((await looker.inspect()).machines, { items: { version: 3, state: ["a", "b"], unapplied: [] } });
});

test("inspect() shows who holds a lock and who waits, in their order", async (t) => {
  const room = await roomOf(t);
  for (const order of [room.members, [...room.members].reverse()]) {
    const resigns = [];
    for (const member of order) {
      resigns.push(member.lead("news", () => {}));
      await room.settled();
    }
    const { holder, waiting } = (await order[0].inspect()).locks.news;
    assert.deepEqual(idsOf([holder, ...waiting]), idsOf(order.map((member) => member.state())));
    assert.deepEqual([holder.self, holder.name], [true, order[0].state().name]);
    for (const resign of resigns) resign();
    await room.settled();
    assert.deepEqual((await order[0].inspect()).locks, {});
  }
});

test("inspect() shows the voters, writes nothing, and needs no quorum", async (t) => {
  const room = await roomOf(t, 2, "host"),
    [host, guest] = room.members;
  await room.settled();
  const { lastIndex } = await host.fresh();
  await host.inspect();
  assert.equal((await host.fresh()).lastIndex, lastIndex);
  await room.stop(host);
  assert.deepEqual(idsOf((await guest.inspect()).voters), [host.state().id]);
});

test("a message that advises deleteMachine() comes with the cluster", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    logs = ["warn", "error"].map((level) => t.mock.method(console, level, () => {}));
  await member.machine("m", { ...counter, version: 2 }).ready;
  await member.machine("m", { ...counter, version: 2, initial: { n: 0, names: [] } }).ready;
  await assert.rejects(member.machine("m", counter).ready, { code: "outdated" });
  for (const { mock } of logs) {
    assert.match(String(mock.calls[0].arguments[0]), /cluster\.deleteMachine\("m"\)/);
    assert.equal(mock.calls[0].arguments.at(-1), member);
  }
});
