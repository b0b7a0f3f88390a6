// machine() on the real core, through tabraft/testing. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { createRoom } from "tabraft/testing";

async function roomOf(t, members = 3) {
  const room = await createRoom({ members });
  t.after(room.close);
  return room;
}

const failureOf = (machine) => new Promise((resolve) => { machine.subscribe(() => {}, resolve); });
const counter = { initial: { n: 0 }, reduce: ({ n }, by) => ({ n: n + by }) };
const list = { initial: [], reduce: (all, item) => [...all, item] };

/** Resolves when a member has a snapshot of the machine "m" after an action. */
const snapshotAfter = (member, seq) => new Promise((resolve) => {
  member.watch("\0machine/m\0snapshot", (all) => {
    if (Object.values(all).some((text) => JSON.parse(text).seq === seq)) resolve();
  });
});

test("all members apply concurrent actions once, in one order, with the same context", async (t) => {
  const room = await roomOf(t);
  const reduce = (all, i, { by, seq, random }) => [...all, { i, by, seq, random: [random(), random()] }];
  const machines = room.members.map((member) => member.machine("m", { initial: [], reduce }));
  const results = await Promise.all(machines.flatMap((m) => [0, 1, 2, 3, 4].map((i) => m.dispatch(i))));
  await room.settled();
  const { state } = machines[0];
  for (const machine of machines) assert.deepEqual(machine.state, state);
  assert.deepEqual(state.map(({ seq }) => seq), Array.from({ length: 15 }, (_, i) => i + 1));
  assert.deepEqual(results.map(({ length }) => length).sort((a, b) => a - b), state.map(({ seq }) => seq));
  for (const member of room.members) {
    assert.deepEqual(state.filter(({ by }) => by === member.state().id).map(({ i }) => i), [0, 1, 2, 3, 4]);
  }
  const numbers = new Set(state.flatMap(({ random }) => random));
  assert.ok(numbers.size > 25 && [...numbers].every((n) => n >= 0 && n < 1));
  assert.deepEqual(await room.members[0].entries(), {}, "the keys of a machine are hidden");
});

test("bad input gets a clear error and changes nothing", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  const rules = {
    low() { throw new RangeError("the bid is too low"); },
    text() { throw "no"; },
    mutate(state) { state.bids.push(1); },
    forget() {},
    date: () => ({ bids: [new Date(0)] }),
    wait: async (state) => state,
    async later() { throw new Error("this must not become an unhandled rejection"); },
    coded() { throw { code: "too-low", message: "bid more" }; },
    sealed() { throw Object.freeze(new Error("closed")); },
    bid: ({ bids }) => ({ bids: [...bids, -0], winner: undefined }),
  };
  const machine = member.machine("m", { initial: { bids: [] }, reduce: (state, { type }) => rules[type](state) });
  const circular = {};
  circular.self = circular;
  for (const [action, code, message] of [
    [undefined, "invalid", /action is undefined/],
    [{ at: new Date() }, "invalid", /action\.at is an instance of Date/],
    [{ list: [1, NaN] }, "invalid", /action\.list\[1\] is NaN/],
    [{ n: 1n }, "invalid", /bigint/],
    [{ fn() {} }, "invalid", /function/],
    [circular, "invalid", /circular/],
    ["ä".repeat(33_000), "invalid", /66002 bytes .* at most 65000/],
    [{ type: "low" }, "rejected", /^the bid is too low$/],
    [{ type: "text" }, "rejected", /^no$/],
    [{ type: "mutate" }, "invalid", /must not change the state/],
    [{ type: "forget" }, "invalid", /must return the next state/],
    [{ type: "date" }, "invalid", /state\.bids\[0\] is an instance of Date/],
    [{ type: "wait" }, "invalid", /reduce returned a Promise: it must not be async/],
    [{ type: "later" }, "invalid", /must not be async/],
    [{ type: "coded" }, "too-low", /^bid more$/],
    [{ type: "sealed" }, "rejected", /^closed$/],
  ]) await assert.rejects(machine.dispatch(action), { code, message });
  assert.deepEqual(machine.state, { bids: [] });
  assert.deepEqual(await machine.dispatch({ type: "bid", pad: "x".repeat(64_970) }), { bids: [0] });
  for (const args of [["", counter], [1, counter], ["m"], ["m", { reduce() {} }],
    ["m", { ...counter, version: "2" }]]) {
    assert.throws(() => member.machine(...args), { code: "invalid" });
  }
});

test("a subscriber is called at first and after changes, also through a Proxy or destructured", async (t) => {
  const room = await roomOf(t, 1), { machine } = new Proxy(room.members[0], {});
  await machine("m", counter).dispatch(5);
  const game = new Proxy(machine("m", { ...counter, initial: { n: 100 } }), {}), { dispatch, subscribe } = game;
  const seen = [], stop = subscribe(({ n }) => seen.push(n));
  await game.ready;
  await dispatch(1);
  await assert.rejects(dispatch(NaN));
  stop();
  const last = dispatch(1);
  game.close();
  assert.deepEqual([seen, await last, game.state], [[5, 6], { n: 7 }, { n: 7 }]);
  await assert.rejects(dispatch(1), { code: "stopped" });
});

test("a late member loads a snapshot of many values, and does not apply the actions before it", async (t) => {
  const room = await roomOf(t), machine = room.members[0].machine("m", list);
  await Promise.all(Array.from({ length: 5 }, (_, i) => machine.dispatch(`${i}😀"ä`.repeat(6000))));
  await snapshotAfter(room.members[0], 5);
  const late = (await room.join()).machine("m", { ...list, reduce: () => assert.fail("an action is applied again") });
  await late.ready;
  assert.ok(JSON.stringify(late.state) === JSON.stringify(machine.state), "the states differ");
});

test("compaction bounds the storage", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  const machine = member.machine("m", { initial: 0, reduce: (n) => n + 1 }), action = "x".repeat(30_000);
  let most = 0;
  member.watch("\0machine/", (all) => { most = Math.max(most, Object.values(all).reduce((n, v) => n + v.length, 0)); });
  await Promise.all(Array.from({ length: 300 }, () => machine.dispatch(action)));
  assert.equal(machine.state, 300);
  assert.ok(most < 2_000_000, `${most} bytes are stored after actions of 9 MB`);
});

test("the state survives a crash of the leader, and of all members", async (t) => {
  const room = await roomOf(t), leader = await room.leader();
  const machine = room.members.find((member) => member !== leader).machine("m", counter);
  await machine.dispatch(1);
  await room.stop(leader);
  await machine.dispatch(10);
  for (const member of room.members) await room.stop(member);
  await assert.rejects(machine.dispatch(1000), { code: "stopped" });
  for (const member of room.members) await room.start(member);
  await room.leader();
  assert.deepEqual(await leader.machine("m", counter).dispatch(100), { n: 111 });
  await room.settled();
  assert.deepEqual(machine.state, { n: 111 });
});

test("a member that was cut off catches up across snapshots", async (t) => {
  const room = await roomOf(t), leader = await room.leader(), away = room.members.find((member) => member !== leader);
  const [here, there] = [leader, away].map((member) => member.machine("m", { initial: 0, reduce: (n) => n + 1 }));
  await there.dispatch("");
  await room.cutOff(away);
  await Promise.all(Array.from({ length: 40 }, () => here.dispatch("x".repeat(60_000))));
  await leader.snapshot();
  assert.equal(there.state, 1);
  await room.heal();
  await room.settled();
  assert.deepEqual([there.state, await there.dispatch("")], [41, 42]);
});

test("a reducer that is not deterministic is reported", async (t) => {
  const room = await roomOf(t, 2), rules = { initial: 0, reduce: (n) => n + Math.random() };
  const machines = room.members.map((member) => member.machine("dice", rules));
  const failed = Promise.race(machines.map(failureOf));
  await Promise.all(machines.map(({ ready }) => ready));
  await machines[0].dispatch("roll");
  assert.match((await failed).message, /"dice" .* not deterministic/);
  await assert.rejects(machines.find(({ error }) => error).dispatch("roll"), { code: "diverged" });
});

test("a newer version takes the state over as the older rules have left it", async (t) => {
  const room = await roomOf(t, 2), [first, second] = room.members;
  const old = first.machine("m", counter), failed = failureOf(old);
  await old.dispatch(3);
  const rules = {
    version: 2, initial: { sum: 0 }, migrate: ({ n }, from) => ({ sum: n, from }),
    reduce: (state, by) => ({ ...state, sum: state.sum + 100 * by }),
  };
  assert.deepEqual(await second.machine("m", rules).dispatch(1), { sum: 103, from: 1 });
  assert.equal((await failed).code, "outdated");
  assert.deepEqual(old.state, { n: 3 });
  const again = first.machine("m", counter);
  again.subscribe(assert.fail, () => {});
  await assert.rejects(again.dispatch(1), { code: "outdated", message: /version 2 in this room/ });
  assert.deepEqual(await first.machine("m", rules).dispatch(1), { sum: 203, from: 1 });
});

test("without a page of the older version, the newer one applies its last actions and says so", async (t) => {
  const [member] = (await roomOf(t, 1)).members, warned = t.mock.method(console, "warn", () => {});
  const old = member.machine("m", list);
  await old.ready;
  const last = old.dispatch("a");
  old.close();
  await last;
  const reduce = (all, item, { version }) => [...all, item + version];
  const next = member.machine("m", { version: 2, initial: [], reduce });
  await next.ready;
  assert.deepEqual(await next.dispatch("b"), ["a1", "b2"]);
  assert.match(warned.mock.calls[0].arguments[0], /version 2 applies its last actions/);
});

test("a migrate that fails stops its page, and a corrected one gets the state", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  await Promise.all([
    [() => { throw Object.assign(new Error("no such field"), { code: "mine" }); }, /migrate.*no such field/],
    [() => {}, /migrate returned undefined/],
    [() => new Map(), /migrate.*instance of Map/],
    [async () => { throw new Error("later"); }, /migrate returned a Promise/],
  ].map(async ([migrate, message], i) => {
    const name = `m${i}`, old = member.machine(name, counter), outdated = failureOf(old);
    await old.dispatch(3);
    const broken = member.machine(name, { ...counter, version: 2, migrate }), failed = failureOf(broken);
    await assert.rejects(broken.ready, { code: "failed", message });
    assert.deepEqual([(await failed).code, (await outdated).code], ["failed", "outdated"]);
    assert.deepEqual(await member.machine(name, { ...counter, version: 2 }).dispatch(1), { n: 4 });
  }));
});

test("createRoom refuses a number in place of its options", async () => {
  for (const options of [5, "5", null, { members: 0 }]) {
    await assert.rejects(createRoom(options).then((room) => room.close()), { code: "invalid", message: /members: 3/ });
  }
});
