// machine.expected. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { cutOffSeenBy, hostAndGuest, list, roomOf } from "./helpers.js";

test("each action of a page is in every later expected state exactly once, and in order", async (t) => {
  const room = await roomOf(t),
    machines = room.members.map((member) => member.machine("m", list)),
    sent = machines.map(() => []),
    outcomes = [],
    wrong = [];
  const check = (page, state) => {
    const own = state.filter(([by]) => by === page);
    if (JSON.stringify(own) !== JSON.stringify(sent[page])) wrong.push({ own, sent: [...sent[page]] });
  };
  for (const [page, machine] of machines.entries()) {
    await machine.ready;
    machine.onExpected((expected) => check(page, expected));
    machine.subscribe(() => check(page, machine.expected));
  }
  for (let i = 0; i < 150; i++) {
    const page = i % machines.length;
    sent[page].push([page, i]);
    outcomes.push(machines[page].dispatch([page, i]));
    check(page, machines[page].expected);
    if (i % 7 === 0) await outcomes.at(-5);
    else await new Promise(setImmediate);
  }
  await Promise.all(outcomes);
  await room.settled();
  assert.deepEqual(wrong, []);
  for (const machine of machines) assert.equal(machine.expected, machine.state);
});

test("an action that is rejected, fails or is aborted disappears from the expected state", async (t) => {
  const [room, host, guest] = await hostAndGuest(t);
  const seats = {
    initial: {},
    reduce(taken, [seat, name]) {
      if (taken[seat]) throw new Error("This seat is taken.");
      return { ...taken, [seat]: name };
    },
  };
  const machine = guest.machine("m", seats),
    aborter = new AbortController();
  await machine.ready;
  let told;
  machine.onExpected((expected) => (told = expected));
  await Promise.all([cutOffSeenBy(guest), room.cutOff(guest)]);
  const rejected = assert.rejects(machine.dispatch(["a", "guest"], { signal: t.signal }), { code: "rejected" }),
    failed = assert.rejects(machine.dispatch(["b", "guest"]), { code: "no-leader" }),
    aborted = assert.rejects(machine.dispatch(["c", "guest"], { signal: aborter.signal }));
  assert.deepEqual([machine.state, told], [{}, { a: "guest", b: "guest", c: "guest" }]);
  aborter.abort();
  await aborted;
  assert.deepEqual(told, { a: "guest", b: "guest" });
  await failed;
  assert.deepEqual(told, { a: "guest" });
  await host.machine("m", seats).dispatch(["a", "host"]);
  await room.heal();
  await rejected;
  assert.deepEqual(told, { a: "host" });
});

test("many pending actions cost one further call of the reducer each", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  let calls = 0;
  const machine = member.machine("m", { initial: 0, reduce: (n) => (calls++, n + 1) });
  await machine.ready;
  machine.onExpected(() => {});
  const sent = Array.from({ length: 1000 }, () => machine.dispatch(null));
  assert.deepEqual([machine.expected, calls], [1000, 1000]);
  await Promise.all(sent);
});
