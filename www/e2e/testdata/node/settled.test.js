// What applications' unit tests assert after room.settled(). TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { counter, failureOf, roomOf } from "./helpers.js";

const rounds = 10;
const table = {
  initial: [],
  reduce: (devices) => devices,
  onArrive: (devices, { device }) => [...devices, device],
  onDepart: (devices, { device }) => devices.filter((other) => other !== device),
};

/** Each case gets the room, a name of its own, the member that acts, and another member. */
const cases = {
  async "an arrival and a departure"(room, name, member, other) {
    const theirs = other.machine(name, table);
    await theirs.dispatch(null);
    const mine = member.machine(name, table);
    await mine.ready;
    await room.settled();
    assert.deepEqual([mine.state.length, theirs.state.length], [2, 2]);
    mine.close();
    await room.settled();
    assert.deepEqual(theirs.state, [other.state().device]);
    theirs.close();
  },

  async "the start of lead(), and its handover"(room, name, member, other) {
    const leaders = [];
    const resign = member.lead(name, () => leaders.push("first"));
    await room.settled();
    assert.deepEqual(leaders, ["first"]);
    const resignToo = other.lead(name, () => leaders.push("second"));
    await room.settled();
    resign();
    await room.settled();
    assert.deepEqual(leaders, ["first", "second"]);
    resignToo();
  },

  async "calls that follow each other"(room, name, member, other) {
    let seen;
    const stop = other.watch(name, (values) => (seen = values[name]));
    void member.lock(name, async ({ update }) => {
      for (let i = 0; i < 8; i++) await member.get(name);
      await update(name, () => "done");
    });
    await room.settled();
    assert.equal(seen, "done");
    stop();
  },
};

for (const [what, run] of Object.entries(cases)) {
  test(`settled() covers ${what}, in each member`, async (t) => {
    const room = await roomOf(t),
      { members } = room;
    for (let i = 0; i < rounds; i++) await run(room, `case ${i}.`, members[i % 3], members[(i + 1) % 3]);
  });
}

test("settled() covers the departure of a member that has stopped", async (t) => {
  const room = await roomOf(t, 2, "host"),
    [hosts, guests] = room.members.map((member) => member.machine("m", table));
  await Promise.all([hosts.dispatch(null), guests.dispatch(null)]);
  await room.stop(room.members[1]);
  await room.settled();
  assert.equal(hosts.state.length, 1);
});

test("settled() resolves although a member keeps writing", async (t) => {
  const room = await roomOf(t, 2),
    [writer, reader] = room.members;
  let seen,
    isWriting = true;
  reader.watch("k", ({ k }) => (seen = k));
  const writing = (async () => {
    while (isWriting) await writer.put("noise", "");
  })();
  await writer.put("k", "v");
  await room.settled();
  isWriting = false;
  assert.equal(seen, "v");
  await writing;
});

let calls = 0;
const impure = {
  "a random number": { initial: [], reduce: (all) => [...all, Math.random()] },
  "a variable": { initial: 0, reduce: () => ++calls },
  "a random arrival": { initial: 0, reduce: (state) => state, onArrive: () => Math.random() },
};

for (const [what, rules] of Object.entries(impure)) {
  test(`settled() rejects after ${what}, also once a snapshot has stopped a machine`, async (t) => {
    const room = await roomOf(t, 2),
      machines = room.members.map((member) => member.machine("m", rules)),
      failed = Promise.race(machines.map(failureOf));
    await Promise.all(machines.map(({ ready }) => ready));
    await machines[0].dispatch(null).catch(() => {}); // on a busy computer, the snapshot may come first
    await assert.rejects(room.settled(), { code: "diverged", message: /"m" .* deterministic/ });
    await failed;
    await assert.rejects(room.settled(), { code: "diverged" });
    for (const machine of machines) machine.close();
    await room.settled();
  });
}

test("settled() accepts a member that is behind, and machines that keep changing", async (t) => {
  const room = await roomOf(t),
    machines = room.members.map((member) => member.machine("m", counter));
  await Promise.all(machines.map(({ ready }) => ready));
  await room.cutOff(room.members[2]);
  await room.leader();
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) await machines[0].dispatch(1);
  })();
  await room.settled().finally(() => (isWriting = false));
  await writing;
});
