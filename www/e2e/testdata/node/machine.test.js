// machine() on the real core, through tabraft/testing. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { createRoom } from "tabraft/testing";
import { counter, failureOf, list, roomOf, snapshotAfter, stored } from "./helpers.js";

test("all members apply concurrent actions once, in one order, with the same context", async (t) => {
  const room = await roomOf(t);
  const reduce = (all, i, { by, seq, random }) => [...all, { i, by, seq, random: [random(), random()] }];
  const machines = room.members.map((member) => member.machine("m", { initial: [], reduce }));
  const results = await Promise.all(machines.flatMap((m) => [0, 1, 2, 3, 4].map((i) => m.dispatch(i))));
  await room.settled();
  const { state } = machines[0];
  for (const machine of machines) assert.deepEqual(machine.state, state);
  assert.deepEqual(
    state.map(({ seq }) => seq),
    Array.from({ length: 15 }, (_, i) => i + 1),
  );
  assert.deepEqual(
    results.map(({ length }) => length).sort((a, b) => a - b),
    state.map(({ seq }) => seq),
  );
  for (const member of room.members) {
    assert.deepEqual(
      state.filter(({ by }) => by === member.state().id).map(({ i }) => i),
      [0, 1, 2, 3, 4],
    );
  }
  const numbers = new Set(state.flatMap(({ random }) => random));
  assert.ok(numbers.size > 25 && [...numbers].every((n) => n >= 0 && n < 1));
  assert.deepEqual(await room.members[0].entries(), {}, "the keys of a machine are hidden");
});

test("bad input gets a clear error and changes nothing", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  const rules = {
    low() {
      throw new RangeError("the bid is too low");
    },
    text() {
      throw "no";
    },
    mutate(state) {
      state.bids.push(1);
    },
    forget() {},
    date: () => ({ bids: [new Date(0)] }),
    wait: async (state) => state,
    async later() {
      throw new Error("this must not become an unhandled rejection");
    },
    coded() {
      throw { code: "too-low", message: "bid more" };
    },
    sealed() {
      throw Object.freeze(new Error("closed"));
    },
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
  ])
    await assert.rejects(machine.dispatch(action), { code, message });
  assert.deepEqual(machine.state, { bids: [] });
  assert.deepEqual(await machine.dispatch({ type: "bid", pad: "x".repeat(64_970) }), { bids: [0] });
  for (const args of [
    ["", counter],
    [1, counter],
    ["m"],
    ["m", { reduce() {} }],
    ["m", { ...counter, version: "2" }],
  ]) {
    assert.throws(() => member.machine(...args), { code: "invalid" });
  }
});

test("subscribe() and onStatus() do not call at once, and leave() does not wait for a write", async (t) => {
  const room = await roomOf(t),
    [member] = room.members,
    machine = member.machine("m", counter),
    calls = [];
  await machine.ready;
  machine.subscribe(() => calls.push("state"));
  machine.onStatus(() => calls.push("status"));
  assert.deepEqual(calls, []);
  await Promise.resolve();
  assert.deepEqual(calls, ["state", "status"]);

  await room.cutOff(member);
  const refused = assert.rejects(member.put("a", "b"), { code: "stopped" });
  await member.leave();
  await refused;
});

test("a subscriber is called initially and after changes, also through a Proxy or destructured", async (t) => {
  const room = await roomOf(t, 1),
    { machine } = new Proxy(room.members[0], {});
  await machine("m", counter).dispatch(5);
  const game = new Proxy(machine("m", { ...counter, initial: { n: 100 } }), {}),
    { dispatch, subscribe } = game;
  const seen = [],
    stop = subscribe(({ n }) => seen.push(n));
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
  const room = await roomOf(t),
    machine = room.members[0].machine("m", list);
  await Promise.all(Array.from({ length: 5 }, (_, i) => machine.dispatch(`${i}😀"ä`.repeat(6000))));
  await snapshotAfter(room.members[0], 5);
  const late = (await room.join()).machine("m", { ...list, reduce: () => assert.fail("an action is applied again") });
  await late.ready;
  assert.ok(JSON.stringify(late.state) === JSON.stringify(machine.state), "the states differ");
});

test("compaction bounds the storage", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  const machine = member.machine("m", { initial: 0, reduce: (n) => n + 1 }),
    action = "x".repeat(30_000);
  let most = 0;
  member.watch("\0machine/", (all) => {
    most = Math.max(
      most,
      Object.values(all).reduce((n, v) => n + v.length, 0),
    );
  });
  await Promise.all(Array.from({ length: 300 }, () => machine.dispatch(action)));
  assert.equal(machine.state, 300);
  assert.ok(most < 2_000_000, `${most} bytes are stored after actions of 9 MB`);
});

test("the state survives a crash of the leader, and of all members", async (t) => {
  const room = await roomOf(t),
    leader = await room.leader();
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

test("a member that was partitioned catches up across snapshots", async (t) => {
  const room = await roomOf(t),
    leader = await room.leader(),
    away = room.members.find((member) => member !== leader);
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
  const room = await roomOf(t, 2),
    rules = { initial: 0, reduce: (n) => n + Math.random() };
  const machines = room.members.map((member) => member.machine("dice", rules));
  const failed = Promise.race(machines.map(failureOf));
  await Promise.all(machines.map(({ ready }) => ready));
  await machines[0].dispatch("roll");
  assert.match((await failed).message, /"dice" .* not deterministic/);
  await assert.rejects(machines.find(({ error }) => error).dispatch("roll"), { code: "diverged" });
});

test("a page stops if only its own reducer throws, and erases nothing", async (t) => {
  const room = await roomOf(t, 1),
    [member] = room.members;
  // The diverging page also accepts an action that the others reject.
  const rules = (thrown) => ({
    initial: [],
    reduce(all, item) {
      if (item === "new" && thrown) throw thrown;
      if (item === "bad" || (item === "if not new" && all.includes("new"))) throw new Error("refused");
      return [...all, item];
    },
  });
  const scenarios = {
    "another page is open": async (open, odd) => {
      const author = open();
      await open().ready;
      await Promise.allSettled(["bad", "new"].map(author.dispatch));
      author.close();
      await odd.dispatch("if not new");
    },
    "no other page is open": async (open, odd, name) => {
      const author = open();
      await author.dispatch("new");
      author.close();
      await odd.dispatch("if not new");
      // A second machine with a larger state takes its snapshots later. Once it has them, the diverging page's snapshot
      // timer must have expired too.
      const slower = member.machine(`${name} 2`, rules());
      await slower.dispatch("x".repeat(55_000));
      await snapshotAfter(member, 1, `${name} 2`);
      await Promise.allSettled(["bad", "last"].map(slower.dispatch));
      await snapshotAfter(member, 2, `${name} 2`);
      open();
    },
    "the odd page is the author": async (open, odd) => {
      await open().ready;
      await Promise.allSettled(["bad", "new"].map(odd.dispatch));
    },
  };
  await Promise.all(
    Object.entries(scenarios).flatMap(([scenario, run]) =>
      [new TypeError("groupBy is not a function"), new Error("odd")].map(async (thrown) => {
        const name = `${scenario}: ${thrown.name}`,
          pages = [],
          odd = member.machine(name, rules(thrown));
        const open = () => pages[pages.push(member.machine(name, rules())) - 1],
          failed = failureOf(odd);
        await odd.ready;
        await run(open, odd, name);
        assert.equal((await failed).code, "diverged", name);
        assert.deepEqual(await open().dispatch("end"), ["new", "end"], name);
        assert.deepEqual(
          pages.flatMap(({ error }) => error ?? []),
          [],
          name,
        );
      }),
    ),
  );
});

test("other pages take a snapshot after a rejection, when its author has closed", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    rules = { initial: 0, reduce: (n, ok) => (ok ? n + 1 : assert.fail()) };
  const [author, other] = [0, 1].map(() => member.machine("m", rules)),
    rejected = author.dispatch(false);
  author.close();
  await assert.rejects(rejected);
  await other.dispatch(true);
  await snapshotAfter(member, 1);
});

test("an action that exceeds a limit of the state is rejected, and the state before it can be loaded", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  const reduce = (state, action) => (action === "undo" ? state.previous : { previous: state });
  const undo = member.machine("m", { initial: {}, reduce });
  const results = await Promise.allSettled(Array.from({ length: 257 }, () => undo.dispatch("move")));
  assert.equal(
    results.findIndex(({ reason }) => reason),
    255,
  );
  assert.match(results[256].reason.message, /257 levels deep, at most 256/);
  await snapshotAfter(member, 255);
  assert.deepEqual(await member.machine("m", { initial: {}, reduce }).dispatch("undo"), results[253].value);

  const double = (state, times) => (times === 0 ? state : double([state, state], times - 1));
  const tree = member.machine("tree", { initial: [], reduce: double });
  await assert.rejects(tree.dispatch(100), { code: "refused", message: /bytes as JSON, at most 10485760/ });
});

test("a member holds megabytes, and a state that shrinks frees them", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  const reduce = (_, count) => Array(count).fill("x".repeat(60_000));
  const machine = member.machine("m", { initial: [], reduce });
  await machine.dispatch(80);
  await snapshotAfter(member, 1);
  await member.snapshot();
  await machine.dispatch(0);
  await stored(member, "m", (keys) => Object.values(keys).every(({ length }) => length < 1000));
});

test("createRoom refuses a number in place of its options", async () => {
  for (const options of [5, "5", null, { members: 0 }]) {
    await assert.rejects(
      createRoom(options).then((room) => room.close()),
      { code: "invalid", message: /members: 3/ },
    );
  }
});

test("shuffle() reaches every order, and all members and read() agree on it", async (t) => {
  const room = await roomOf(t, 2),
    [member] = room.members;
  const rules = { initial: [], reduce: (all, cards, { shuffle }) => [...all, shuffle(cards).join("")] };
  const [a, b] = room.members.map((member) => member.machine("m", rules));
  await Promise.all(Array.from({ length: 300 }, () => a.dispatch([1, 2, 3])));
  await room.settled();
  assert.deepEqual([...new Set(a.state)].sort(), ["123", "132", "213", "231", "312", "321"]);
  assert.deepEqual(b.state, a.state);
  assert.deepEqual(await member.read(member.state().cluster, "m", rules), a.state);
});
