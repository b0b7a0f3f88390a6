// Tests that machines of a released build work together with those of the current build. The argument is the released
// build's machine/machine.ts, bundled.

import assert from "node:assert/strict";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { counter, failureOf, list, roomOf, snapshotAfter, stored } from "./helpers.js";

const { machine } = await import(pathToFileURL(process.argv[2]));

/** Runs the released build's machine on a current member, by emulating the server calls of that build. */
const released = (member, name, definition) =>
  machine(
    {
      id: () => member.state().id,
      async append(log, entry) {
        const { values } = await member.updateAll([log], (now) => {
          const n = String(Number(now[log]) + 1);
          return { [log]: n, [log + n.padStart(16, "0")]: entry };
        });
        return Number(values[log]);
      },
      write: ({ checks, writes }) =>
        member.updateAll(Object.keys(checks), (now) => {
          if (Object.keys(checks).every((key) => checks[key] === now[key])) return writes;
          throw Object.assign(new Error("a check has failed"), { code: "mismatch" });
        }),
      watch: (prefix, listener) => member.watch(prefix, (all) => listener(new Map(Object.entries(all)))),
      onServerChange: (_, ended) => member.on("end", () => ended(new Error("ended"))),
    },
    name,
    definition,
  );

const current = (member, name, definition) => member.machine(name, definition);

const cases = {
  async "both builds apply each other's actions and load each other's snapshots"(member, name) {
    const reduce = ({ all }, item, { random }) => {
      if (item === "bad") throw new Error("refused");
      return { all: [...all, { item, random: random() }], first: all[0] ?? null };
    };
    const rules = { initial: { all: [], first: null }, reduce },
      pages = [];
    let state;
    for (const open of [released, current, released, current]) {
      pages.push(open(member, name, rules));
      await assert.rejects(pages.at(-1).dispatch("bad"), { code: "rejected" });
      for (const page of pages) state = await page.dispatch("item");
      await snapshotAfter(member, state.all.length, name);
    }
    for (const page of pages) assert.deepEqual([page.error, page.state], [undefined, state]);
  },

  async "each build upgrades the other's machine"(member, name) {
    let page = released(member, name, counter);
    for (const [i, open] of [current, released, current].entries()) {
      const outdated = failureOf(page);
      await page.dispatch(1);
      page = open(member, name, { ...counter, version: i + 2, migrate: ({ n }) => ({ n: n * 10 }) });
      assert.equal((await outdated).code, "outdated");
    }
    assert.deepEqual(await page.dispatch(1), { n: 1111 });
  },

  async "a failed upgrade does not stop a released page"(member, name) {
    const old = released(member, name, counter);
    await old.dispatch(1);
    const broken = current(member, name, { ...counter, version: 2, migrate() {} });
    assert.equal((await failureOf(broken)).code, "failed");
    assert.deepEqual(await old.dispatch(1), { n: 2 });
  },

  async "a rollback repairs a machine that a released page's failed upgrade has stopped"(member, name) {
    const old = current(member, name, counter);
    await old.dispatch(1);
    const broken = released(member, name, { ...counter, version: 2, migrate() {} }),
      failed = failureOf(broken);
    await assert.rejects(broken.dispatch(100), await failed);
    await stored(member, name, (keys) => Object.values(keys).some((entry) => entry.endsWith("\n100")));
    assert.deepEqual(await old.dispatch(1), { n: 2 });
    assert.deepEqual(await released(member, name, counter).dispatch(1), { n: 3 });
  },

  async "a state that a released page has made too deep is loaded, and can shrink"(member, name) {
    const rules = {
      initial: {},
      reduce: (state, action) => (action === "undo" ? state.previous : { previous: state }),
    };
    const old = released(member, name, rules),
      live = current(member, name, rules);
    await live.ready;
    await Promise.all(Array.from({ length: 600 }, () => old.dispatch("move")));
    await snapshotAfter(member, 600, name);
    const late = current(member, name, rules);
    assert.equal(JSON.stringify(await late.dispatch("undo")).split("previous").length, 600);
    assert.equal(live.error, undefined);
  },

  async "a deletion stops a released page, which can open the next machine of that name"(member, name) {
    const old = released(member, name, list),
      failed = failureOf(old);
    await old.dispatch("deleted");
    await member.deleteMachine(name);
    await failed;
    await current(member, name, list).dispatch("a");
    assert.deepEqual(await released(member, name, list).dispatch("b"), ["a", "b"]);
  },
};

test("pages of a released build", { concurrency: true }, async (t) => {
  const [member] = (await roomOf(t, 1)).members;
  await Promise.all(Object.entries(cases).map(([name, run]) => t.test(name, () => run(member, name))));
});
