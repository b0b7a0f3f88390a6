// Upgrading and deleting a machine, on the real core. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { counter, failureOf, list, roomOf, snapshotAfter, stored } from "./helpers.js";

test("a newer version takes over the state that the older reducer left", async (t) => {
  const room = await roomOf(t, 2),
    [first, second] = room.members;
  const old = first.machine("m", counter),
    failed = failureOf(old);
  await old.dispatch(3);
  const rules = {
    version: 2,
    initial: { sum: 0 },
    migrate: ({ n }, from) => ({ sum: n, from }),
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

test("a migrate that fails harms no other page, and its page's actions are never applied", async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  await Promise.all(
    [
      [
        () => {
          throw Object.assign(new Error("no such field"), { code: "mine" });
        },
        /migrate.*no such field/,
      ],
      [() => {}, /migrate returned undefined/],
      [() => new Map(), /migrate.*instance of Map/],
      [
        async () => {
          throw new Error("later");
        },
        /migrate returned a Promise/,
      ],
      [() => Array(200).fill("x".repeat(60_000)), /migrate.*at most 10485760/],
      // This migration passes the trial run on the stored snapshot, but fails on the final state.
      [({ n }) => (n === 0 ? { n } : assert.fail("only now")), /migrate.*only now/],
    ].map(async ([migrate, message], i) => {
      const name = `m${i}`,
        old = member.machine(name, counter);
      await old.dispatch(3);
      const broken = member.machine(name, { ...counter, version: 2, migrate }),
        failed = failureOf(broken);
      await assert.rejects(broken.dispatch(100), { code: "failed", message });
      await assert.rejects(broken.ready, await failed);
      assert.deepEqual(await old.dispatch(1), { n: 4 });
      const rolledBack = member.machine(name, counter);
      assert.deepEqual(await rolledBack.dispatch(1), { n: 5 });
      rolledBack.close();
      const outdated = failureOf(old);
      assert.deepEqual(await member.machine(name, { ...counter, version: 2 }).dispatch(1), { n: 6 });
      assert.equal((await outdated).code, "outdated");
    }),
  );
});

test("a migrate that fails only on an earlier state succeeds", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    old = member.machine("m", list),
    outdated = failureOf(old);
  await old.dispatch("first");
  const next = member.machine("m", { ...list, version: 2, migrate: ([first]) => [first.toUpperCase()] });
  assert.deepEqual(await next.dispatch("second"), ["FIRST", "second"]);
  assert.equal((await outdated).code, "outdated");
});

test("the older pages continue if the newer one disappears after its announcement", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    old = member.machine("m", counter);
  await old.dispatch(1);
  const migrate = (state) => {
    queueMicrotask(next.close);
    return state;
  };
  const next = member.machine("m", { ...counter, version: 2, migrate });
  await stored(member, "m", (keys) => Object.values(keys).some((text) => text.startsWith("2 ")));
  assert.deepEqual(await old.dispatch(1), { n: 2 });
});

test("an older reducer can return under a higher version, as the error says", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    next = member.machine("m", { ...counter, version: 2 });
  const outdated = failureOf(next);
  await next.dispatch(1);
  assert.match((await failureOf(member.machine("m", counter))).message, /give them version 3/);
  assert.deepEqual(await member.machine("m", { ...counter, version: 3 }).dispatch(1), { n: 2 });
  assert.equal((await outdated).code, "outdated");
});

test("an upgrade keeps shared objects, unless migrate modifies its argument", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    player = { score: 1 };
  const rules = { initial: { players: [player], turn: player }, reduce: (state) => state };
  const double = (old) => {
    for (const player of [...old.players, old.turn]) player.score *= 2;
    return old;
  };
  const [kept, doubled] = await Promise.all(
    [undefined, double].map(async (migrate, i) => {
      const old = member.machine(`m${i}`, rules);
      await old.ready;
      old.close();
      return member.machine(`m${i}`, { ...rules, version: 2, migrate }).dispatch(null);
    }),
  );
  assert.equal(kept.turn, kept.players[0]);
  assert.deepEqual(doubled, { players: [{ score: 2 }], turn: { score: 2 } });
});

test("a deletion stops all replicas and frees the space, and any version can start over", async (t) => {
  const room = await roomOf(t, 2),
    [first, second] = room.members;
  const machines = room.members.map((member) => member.machine("m", { ...list, version: 7 }));
  const other = first.machine("m2", list),
    failures = machines.map(failureOf);
  await other.dispatch("kept");
  await Promise.all(Array.from({ length: 4 }, () => machines[0].dispatch("x".repeat(40_000))));
  await snapshotAfter(second, 4);
  await second.deleteMachine("m");
  for (const failure of failures) assert.match((await failure).message, /"m" was deleted/);
  await assert.rejects(machines[0].dispatch("late"), { code: "stopped" });
  await stored(first, "m", (keys) => Object.keys(keys).join() === "log/,snapshot");
  for (const name of ["m", "never used"]) await first.deleteMachine(name);
  await assert.rejects(first.deleteMachine(""), { code: "invalid" });
  const again = room.members.map((member) => member.machine("m", counter));
  await Promise.all(again.map((machine) => machine.dispatch(1)));
  assert.deepEqual([await again[0].dispatch(1), await other.dispatch("too")], [{ n: 3 }, ["kept", "too"]]);
});

test("a page that was partitioned notices that its machine was deleted and created again", async (t) => {
  const room = await roomOf(t),
    leader = await room.leader(),
    away = room.members.find((member) => member !== leader);
  const old = away.machine("m", counter),
    failed = failureOf(old);
  await old.dispatch(5);
  await room.cutOff(away);
  await leader.deleteMachine("m");
  const next = leader.machine("m", counter);
  assert.deepEqual(await next.dispatch(1), { n: 1 });
  await room.heal();
  assert.equal((await failed).code, "stopped");
  assert.deepEqual(await next.dispatch(1), { n: 2 });
});

test("without a page of the older version, the newer one applies its last actions and says so", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    warned = t.mock.method(console, "warn", () => {});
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

test("the newer version names each of the last actions that it rejects", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    warned = t.mock.method(console, "warn", () => {});
  const old = member.machine("m", { ...list, onArrive: (all) => all });
  await old.ready;
  const last = Promise.all(["a", "too long", "b"].map(old.dispatch));
  old.close();
  await last;
  const reduce = (all, item) => (item.length > 1 ? assert.fail("one letter") : [...all, item]);
  await member.machine("m", { version: 2, initial: [], reduce, onArrive: (all) => all }).ready;
  const named = warned.mock.calls.filter((call) => /rejects an action of version 1/.test(call.arguments[0]));
  assert.deepEqual([...new Set(named.map((call) => call.arguments[1]))], ["too long"]);
});

test("a new field of initial causes a hint to raise the version", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    warned = t.mock.method(console, "warn", () => {});
  await member.machine("m", counter).ready;
  await member.machine("m", { ...counter, initial: { n: 0, names: [] } }).ready;
  assert.equal(warned.mock.callCount(), 1);
  assert.match(warned.mock.calls[0].arguments[0], /fields of initial: names.*raise version/);
});
