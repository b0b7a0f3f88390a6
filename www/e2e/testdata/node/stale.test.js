// Tests of pages whose copy is out of date, and of callbacks that throw odd values.

import assert from "node:assert/strict";
import { test } from "node:test";
import { failureOf, hostAndGuest, list, roomOf, snapshotAfter, stored } from "./helpers.js";

/** Delays the messages from a member's server, as a blocked page does. Returns a function that delivers them. */
function block(member) {
  const { receive } = member,
    messages = [];
  member.receive = (message) => messages.push(message);
  return async () => {
    while (messages.length > 0) {
      receive(messages.shift());
      await new Promise(setImmediate);
    }
    member.receive = receive;
  };
}

test("updateAll() reads after the earlier writes of its page, and checks its keys", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  const calls = [
    member.put("b", "1"),
    member.updateAll(["a", "b", "__proto__"], () => {}),
    member.updateAll(["a", ""], () => {}).catch(({ code }) => code),
  ];
  const [written, read, refused] = await Promise.all(calls);
  assert.deepEqual(Object.entries(read.values).join(" "), "a, b,1 __proto__,");
  assert.deepEqual([read.index >= written.index, refused], [true, "invalid"]);
});

test("a page that passes through a device's past absence reports no departure", async (t) => {
  const [room, host, guest] = await hostAndGuest(t);
  const rules = { ...list, onDepart: (all) => [...all, "departure"] };
  const [first, theirs] = [host.machine("m", rules), guest.machine("m", rules)];
  await first.dispatch("a");
  await theirs.dispatch("b");
  const unblock = block(guest);
  first.close();
  await stored(host, "m", (keys) => Object.keys(keys).filter((key) => key.startsWith("present/")).length === 1);
  // The guest's server sends its page that state before it executes the write.
  void guest.get("seen");
  void guest.put("seen", "yes");
  await new Promise((resolve) => void host.watch("seen", ({ seen }) => seen && resolve()));
  await host.machine("m", rules).dispatch("c");
  await unblock();
  await room.settled();
  assert.deepEqual(await theirs.dispatch("d"), ["a", "b", "c", "d"]);
});

for (const [what, version, isRecreated] of [
  ["deleted", 1, false],
  ["deleted and created again", 1, true],
  ["deleted in a higher version", 2, true],
]) {
  test(`a guest whose stored machine was ${what} gets a new one`, async (t) => {
    const [room, host, guest] = await hostAndGuest(t);
    const old = host.machine("m", { ...list, version });
    await old.dispatch("old");
    await snapshotAfter(guest, 1);
    old.close();
    await room.cutOff(guest);
    await host.deleteMachine("m");
    if (isRecreated) await host.machine("m", list).dispatch("host");
    const opened = guest.machine("m", list),
      dispatched = opened.dispatch("guest");
    await snapshotAfter(guest, 1); // the machine has got the stale copy
    await room.heal();
    assert.deepEqual(await dispatched, isRecreated ? ["host", "guest"] : ["guest"]);
  });
}

test("a page without the room reports that its stored machine has a higher version", async (t) => {
  const [room, host, guest] = await hostAndGuest(t);
  await host.machine("m", { ...list, version: 2 }).ready;
  await room.settled();
  await room.cutOff(guest);
  assert.equal((await failureOf(guest.machine("m", list))).code, "outdated");
});

/**
 * Makes a member's next reads of a machine's keys fail with a code. A read times out with "no-leader" while its server
 * catches up, although the leader has answered.
 */
function failReads(member, code, count) {
  const { receive } = member;
  member.receive = (message) => {
    const batch = JSON.parse(message);
    for (const answer of batch.answers ?? []) {
      if (answer.result?.values && count-- > 0) Object.assign(answer, { code, message: "the read has failed" });
    }
    receive(JSON.stringify(batch));
  };
}

for (const code of ["no-leader", "overloaded"]) {
  test(`actions wait for a machine whose first reads end with ${code} in a room with a leader`, async (t) => {
    const [room, host, guest] = await hostAndGuest(t);
    await host.machine("m", list).dispatch("a");
    await room.settled();
    failReads(guest, code, 3);
    const returned = guest.machine("m", list);
    assert.deepEqual(await Promise.all(["b", "c"].map(returned.dispatch)), [
      ["a", "b"],
      ["a", "b", "c"],
    ]);
  });

  test(`actions do not fail when the read before a departure ends with ${code}`, async (t) => {
    const [room, host, guest] = await hostAndGuest(t);
    const rules = { ...list, onDepart: (all) => [...all, "departure"] };
    const [leaving, staying] = [host.machine("m", rules), guest.machine("m", rules)];
    await leaving.dispatch("a");
    await room.settled();
    failReads(guest, code, 2);
    const dispatched = new Promise((resolve) => {
      const stop = staying.onStatus(({ present }) => present.length === 1 && (stop(), resolve(staying.dispatch("b"))));
    });
    leaving.close();
    assert.deepEqual(await dispatched, ["a", "b"]);
    await room.settled();
    assert.deepEqual(staying.state, ["a", "b", "departure"]);
  });
}

test("a page that catches up does not report the version of a machine that was deleted", async (t) => {
  const [room, host, guest] = await hostAndGuest(t);
  await host.machine("m", { ...list, version: 2 }).ready;
  await room.settled();
  failReads(guest, "no-leader", Infinity);
  const opened = guest.machine("m", list);
  await room.settled();
  assert.equal(opened.error, undefined);
});

test("an action waits for a real catch-up that takes longer than a read may", async (t) => {
  const [room, host, guest] = await hostAndGuest(t);
  await host.machine("m", list).dispatch("a");
  await room.settled();
  await room.cutOff(guest);
  for (let i = 0; i < 120; i++) await host.put(`picture ${i}`, "x".repeat(60_000));
  await host.link(guest.state().id, { delayMs: 400 });
  const returned = guest.machine("m", list);
  await returned.ready;
  await room.heal();
  await room.leader();
  assert.deepEqual(await returned.dispatch("b"), ["a", "b"]);
});

test("no thrown value stops a machine, or leaves it loading", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const values = [Object.create(null), { message: Symbol() }, Object.assign(TypeError(), { message: Symbol() }), proxy];
  const reduce = (_, i) => {
    if (i in values) throw values[i];
    return i;
  };
  const machine = member.machine("m", { initial: 0, reduce });
  await machine.ready;
  for (const i of values.keys()) {
    const upgraded = member.machine("m", { initial: 0, reduce, version: 2, migrate: () => reduce(0, i) });
    assert.equal((await failureOf(upgraded)).code, "failed");
  }
  for (const i of values.keys()) await assert.rejects(machine.dispatch(i), { code: "rejected" });
  assert.equal(await machine.dispatch(9), 9);
});
