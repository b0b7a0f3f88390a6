// Pages from before and after a deployment, and machines that are deleted or idle. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { suite, test } from "node:test";
import { failureOf, hostAndGuest, list, roomOf, snapshotAfter, trimmedAfter } from "./helpers.js";

// The new rules have one more action, but their version was not raised.
const oldRules = { initial: [], reduce: (all, action) => (action.add ? [...all, action.add] : all) };
const newRules = { initial: [], reduce: (all, action) => (action.clear ? [] : oldRules.reduce(all, action)) };

suite("deployments", { concurrency: true }, () => {
  test("an old page stops at an action that it does not know, and erases nothing", async (t) => {
    const [, host, guest] = await hostAndGuest(t);
    const old = host.machine("m", oldRules),
      failed = failureOf(old);
    await old.dispatch({ add: "secret" });
    const fresh = guest.machine("m", newRules);
    assert.deepEqual(await fresh.dispatch({ clear: true }), []);
    fresh.close(); // before it has written a snapshot
    assert.equal((await failed).code, "diverged");
    await assert.rejects(old.dispatch({ add: "more" }), { code: "diverged" });
    assert.deepEqual(await host.machine("m", newRules).dispatch({ add: "next" }), ["next"]);
  });

  test("a page with changed rules opens a room whose last actions the old rules have applied", async (t) => {
    const [member] = (await roomOf(t, 1)).members,
      old = member.machine("m", oldRules);
    await old.dispatch({ add: "a" });
    await old.dispatch({ clear: true });
    old.close();
    const fresh = member.machine("m", newRules);
    assert.equal((await fresh.dispatch({ add: "b" })).at(-1), "b");
  });

  test("pages agree although a reducer changes its action, or compares it with the state by identity", async (t) => {
    const [room, ...members] = await hostAndGuest(t);
    const reduce = (all, { add = [], remove }) => [...all.filter((item) => item !== remove), ...add.reverse()];
    const [a, b] = members.map((member) => member.machine("m", { initial: [], reduce }));
    await b.ready;
    const [first] = await a.dispatch({ add: [{ n: 1 }, { n: 2 }] });
    const sent = [a.dispatch({ remove: first }), b.dispatch({ add: [3, 4] }), a.dispatch({ add: [5, 6] })];
    assert.deepEqual(a.expected, [{ n: 2 }, { n: 1 }, 6, 5]);
    await Promise.all(sent);
    await room.settled();
    assert.deepEqual([a.state.length, a.error, b.error], [6, undefined, undefined]);
  });

  test("an action never reaches the successor of a deleted machine", async (t) => {
    const [room, host, guest] = await hostAndGuest(t);
    const old = guest.machine("m", list);
    old.subscribe(
      () => {},
      () => {},
    );
    await old.dispatch("old");
    await room.cutOff(guest);
    const late = assert.rejects(old.dispatch("late", { signal: t.signal }), { code: "stopped" });
    await host.deleteMachine("m");
    const successor = host.machine("m", list);
    await successor.dispatch("new");
    await room.heal();
    await late;
    await room.settled();
    assert.deepEqual(await successor.dispatch("next"), ["new", "next"]);
  });

  test("a later guest does not get the actions of an idle machine", async (t) => {
    const room = await roomOf(t, 1, "host"),
      [host] = room.members,
      machine = host.machine("m", newRules);
    await machine.dispatch({ add: "secret" });
    await machine.dispatch({ clear: true });
    await snapshotAfter(host, 2);
    await trimmedAfter(host, 2);
    const guest = await room.join();
    await room.settled();
    const keys = await new Promise((resolve) => void guest.watch("\0machine/", resolve));
    assert.doesNotMatch(JSON.stringify(keys), /secret/);
    assert.deepEqual(await guest.machine("m", newRules).dispatch({ add: "a" }), ["a"]);
  });
});
