// The status of a machine, and arrivals and departures, on the real core. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { counter, failureOf, roomOf, snapshotAfter } from "./helpers.js";

const record =
  (what) =>
  (events, { device }) => [...events, `${what} ${device}`];
const journal = {
  initial: [],
  reduce: (events, action, context) => record(action)(events, context),
  onArrive: record("arrive"),
  onDepart: record("depart"),
};

const statusWhere = (machine, holds) =>
  new Promise((resolve) => {
    machine.onStatus((status) => holds(status) && resolve(status));
  });
const event = (machine, last) =>
  new Promise((resolve) => {
    machine.subscribe((events) => events.at(-1) === last && resolve(events));
  });

test("a device arrives before its first action, and departs with its last replica", async (t) => {
  const room = await roomOf(t),
    [mia, tom] = room.members,
    [m, o] = room.members.map((one) => one.state().device);
  const host = mia.machine("m", journal);
  await event(host, `arrive ${m}`);
  const tabs = [0, 1].map(() => tom.machine("m", journal));
  await tabs[0].dispatch("vote");
  await statusWhere(host, ({ present }) => present.join() === [m, o].sort().join());
  tabs[0].close();
  await tabs[1].dispatch("again");
  await snapshotAfter(mia, 4);
  const reloaded = mia.machine("m", journal);
  await reloaded.ready;
  tabs[1].close();
  await event(host, `depart ${o}`);
  await room.settled();
  assert.deepEqual(host.state, [`arrive ${m}`, `arrive ${o}`, `vote ${o}`, `again ${o}`, `depart ${o}`]);
  assert.deepEqual(reloaded.state, host.state);
  assert.deepEqual(host.status, {
    ready: true,
    waiting: null,
    stale: false,
    conflicts: [],
    replaced: null,
    reason: "",
    device: m,
    present: [m],
  });

  // If no page is open when a device departs, the next page that opens reports the departure.
  for (const machine of [host, reloaded]) machine.close();
  await room.settled();
  assert.deepEqual((await tom.machine("m", journal).dispatch("back")).slice(5), [
    `depart ${m}`,
    `arrive ${o}`,
    `back ${o}`,
  ]);
});

test("a device that is partitioned waits; one that crashes departs, and arrives again when it restarts", async (t) => {
  const room = await roomOf(t),
    leader = await room.leader(),
    away = room.members.find((member) => member !== leader);
  const [here, there] = [leader, away].map((member) => member.machine("m", journal)),
    { device } = there.status;
  await away.putWhileOpen("own key", "");
  await Promise.all([here.dispatch("vote"), there.dispatch("vote")]);
  await room.cutOff(away);
  assert.equal((await statusWhere(there, ({ waiting }) => waiting)).ready, true);
  const late = away.machine("other", counter).dispatch(1);
  await assert.rejects(late, { code: "no-leader" });
  await room.heal();
  await room.stop(away);
  await event(here, `depart ${device}`);
  await room.start(away);
  await event(here, `arrive ${device}`);
  await statusWhere(there, ({ waiting, present }) => !waiting && present.length === 2);
  assert.equal((await leader.get("own key")).value, "");
});

test("an upgrade keeps the arrivals, and a stopped machine is neither present nor healthy", async (t) => {
  const room = await roomOf(t, 2),
    [m, o] = room.members.map((member) => member.state().device);
  const old = room.members.map((member) => member.machine("m", journal)),
    failures = old.map(failureOf);
  for (const machine of old) await machine.dispatch("vote");
  const next = room.members[0].machine("m", { ...journal, version: 2, migrate: () => [] });
  await Promise.all(failures);
  assert.deepEqual(await event(next, `depart ${o}`), [`depart ${o}`]);
  assert.deepEqual([next.status.present, old[1].status.waiting.helps], [[m], false]);
});

test("a handler that throws changes nothing, and is reported", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    logged = t.mock.method(console, "error", () => {});
  const machine = member.machine("m", { ...counter, onArrive: () => assert.fail("the table is full") });
  assert.deepEqual(await machine.dispatch(1), { n: 1 });
  assert.deepEqual(
    logged.mock.calls.map((call) => call.arguments[0].message),
    ["the table is full"],
  );
  assert.throws(() => member.machine("m", { ...counter, onDepart: "leave" }), { code: "invalid" });
});
