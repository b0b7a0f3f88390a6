// dispatch() through outages. TestPackageInNode runs this. The tests wait for real timeouts, so they run together.

import assert from "node:assert/strict";
import { suite, test } from "node:test";
import { cutOffSeenBy, hostAndGuest, list, stored, trimmedAfter } from "./helpers.js";

const rules = {
  initial: [],
  reduce(all, item) {
    if (item === "bad") throw new Error("This is not allowed.");
    return item.padding ? all : [...all, item];
  },
};

async function withMachines(t, definition = rules) {
  const [room, host, guest] = await hostAndGuest(t);
  const [hosts, guests] = [host.machine("m", definition), guest.machine("m", definition)];
  await guests.dispatch("first");
  await room.settled();
  return { room, host, guest, hosts, guests, signal: new AbortController().signal };
}

/** Makes the guest's messages reach the host, or the opposite, while the other direction drops everything. */
const blockWay = (guest, host, way) => guest.link(host.state().id, { block: true, way });
const unblock = (guest, host) => guest.link(host.state().id, { block: false });

/** Resolves after the 5 s in which a call without a signal fails. */
const timeoutAt = (guest) => assert.rejects(guest.get("any"), { code: "no-leader" });

suite("outages", { concurrency: true }, () => {
  test("actions with a signal wait and keep their order, and the others fail as before", async (t) => {
    const { room, guest, hosts, guests, signal } = await withMachines(t);
    await Promise.all([cutOffSeenBy(guest), room.cutOff(guest)]);
    const a = guests.dispatch("a", { signal }),
      impatient = assert.rejects(guests.dispatch("impatient"), { code: "no-leader" }),
      b = guests.dispatch("b", { signal });
    await impatient;
    await hosts.dispatch("host");
    await room.heal();
    assert.deepEqual(await a, ["first", "host", "a"]);
    assert.deepEqual(await b, ["first", "host", "a", "b"]);
  });

  for (const [lost, way] of [
    ["the action", "out"],
    ["its answer", "in"],
  ]) {
    test(`an action is applied once if ${lost} is lost`, async (t) => {
      const { room, host, guest, hosts, guests, signal } = await withMachines(t);
      await blockWay(guest, host, way);
      const sent = [guests.dispatch("a", { signal })];
      await timeoutAt(guest);
      sent.push(guests.dispatch("b", { signal }));
      await timeoutAt(guest);
      await unblock(guest, host);
      assert.deepEqual(await Promise.all(sent), [
        ["first", "a"],
        ["first", "a", "b"],
      ]);
      await room.settled();
      assert.deepEqual(hosts.state, ["first", "a", "b"]);
    });
  }

  test("a guest that was cut off between commit and answer learns the outcome after a trim", async (t) => {
    const { host, guest, guests, signal } = await withMachines(t);
    await blockWay(guest, host, "in");
    const sent = guests.dispatch("good", { signal });
    await trimmedAfter(host, 2);
    await unblock(guest, host);
    assert.deepEqual(await sent, ["first", "good"]);
  });

  test("such a guest also learns of a rejection", async (t) => {
    const { host, guest, hosts, guests, signal } = await withMachines(t);
    await blockWay(guest, host, "in");
    const sent = Promise.allSettled(["bad", "good"].map((item) => guests.dispatch(item, { signal })));
    await stored(host, "m", (keys) => JSON.stringify(keys).includes("good"));
    // Only a long log makes a page take a snapshot before the author has confirmed a rejection.
    for (let i = 0; i < 20; i++) await hosts.dispatch({ padding: "x".repeat(60_000) });
    await trimmedAfter(host, 22);
    await unblock(guest, host);
    const [bad, good] = await sent;
    assert.deepEqual([bad.reason.code, good.value], ["rejected", ["first", "good"]]);
  });

  test("an abort withdraws an action that is not sent yet, and no other", async (t) => {
    const { room, guest, guests, signal } = await withMachines(t, list);
    await Promise.all([cutOffSeenBy(guest), room.cutOff(guest)]);
    const aborter = new AbortController(),
      withdrawn = guests.dispatch("withdrawn", { signal: aborter.signal }),
      kept = guests.dispatch("kept", { signal });
    aborter.abort();
    await assert.rejects(withdrawn, { name: "AbortError" });
    await assert.rejects(guests.dispatch("too late", { signal: aborter.signal }), { name: "AbortError" });
    await room.heal();
    assert.deepEqual(await kept, ["first", "kept"]);
  });

  test("an abort makes a sent action uncertain", async (t) => {
    const { host, guest, guests } = await withMachines(t);
    await blockWay(guest, host, "in");
    const aborter = new AbortController(),
      sent = guests.dispatch("on its way", { signal: aborter.signal });
    await stored(host, "m", (keys) => JSON.stringify(keys).includes("on its way"));
    aborter.abort();
    await assert.rejects(sent, { code: "uncertain" });
  });

  test("a closed machine still sends the actions that wait", async (t) => {
    const { room, guest, guests, signal } = await withMachines(t);
    await Promise.all([cutOffSeenBy(guest), room.cutOff(guest)]);
    const last = guests.dispatch("last", { signal });
    guests.close();
    await timeoutAt(guest);
    await room.heal();
    assert.deepEqual(await last, ["first", "last"]);
  });
});
