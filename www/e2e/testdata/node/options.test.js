// Calls reject the options that they do not understand. TestPackageInNode runs this.

import assert from "node:assert/strict";
import { test } from "node:test";
import { createRoom } from "tabraft/testing";
import { list, roomOf } from "./helpers.js";

test("a misspelled option is named, with the nearest one, and the call has no effect", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    run = () => assert.fail("the function was called");
  const calls = {
    waitMs: () => member.lock("l", run, { wait: 0 }),
    whileOpen: () => member.cas("k", null, "v", { whileopen: true }),
    changes: () => member.watch("", run, { change: true }),
    onDepart: () => member.machine("m", { ...list, ondepart: run }),
    reduce: () => member.machine("m", { initial: 0, reducer: run }),
    version: () => member.machine("m", { ...list, verison: 2 }),
    members: () => createRoom({ member: 2 }),
  };
  for (const [name, call] of Object.entries(calls)) {
    await assert.rejects(async () => call(), { code: "invalid", message: new RegExp(`Did you mean "${name}"`) });
  }
  assert.equal((await member.get("k")).value, null);
});

test("arguments in the wrong place or order are refused", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    { dispatch } = member.machine("m", list);
  const calls = [
    () => member.lock("l", { waitMs: 0 }, () => {}),
    () => member.lock("l", () => {}, 1000),
    () => member.lock("l", () => {}, AbortSignal.abort()),
    () => dispatch("a", new AbortController().signal),
    () => dispatch("a", { signal: new AbortController() }),
  ];
  for (const call of calls) await assert.rejects(call, { code: "invalid" });
});

test("a module with further exports is a definition", async (t) => {
  const [member] = (await roomOf(t, 1)).members,
    source = "export const initial = 0, step = 2, reduce = (n) => n + step";
  assert.equal(await member.machine("m", await import(`data:text/javascript,${source}`)).dispatch(null), 2);
});
