import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { Result, State } from "./api";
import { untilUsable } from "./next-history";
import { failure } from "./store";

/** Starts the wait in a page whose state and answers the test controls, in virtual time. */
function wait(t: TestContext, previous?: string) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const page = { cluster: "old", waiting: null as object | null, answers: false, left: new AbortController() };
  const get = () => (page.answers ? Promise.resolve({} as Result) : Promise.reject(failure("stopped", "replaced")));
  let outcome = "pending";
  untilUsable({ get, left: page.left.signal }, () => page as unknown as State, previous).then(
    () => (outcome = "resolved"),
    ({ code }: { code: string }) => (outcome = code),
  );
  async function after(ms: number) {
    for (let passed = 0; passed <= ms; passed += 50) {
      await new Promise(setImmediate);
      t.mock.timers.tick(50);
    }
    return outcome;
  }
  return { page, after };
}

test("the wait ends only when another history answers", async (t) => {
  const { page, after } = wait(t, "old");
  page.answers = true;
  assert.equal(await after(1000), "pending");
  Object.assign(page, { cluster: "new", waiting: {} });
  assert.equal(await after(1000), "pending");
  Object.assign(page, { waiting: null, answers: false });
  assert.equal(await after(1000), "pending");
  page.answers = true;
  assert.equal(await after(100), "resolved");
});

test("the wait is uncertain after 30 s", async (t) => {
  const { after } = wait(t);
  assert.equal(await after(29_000), "pending");
  assert.equal(await after(1100), "uncertain");
});

test("the wait ends when the page leaves", async (t) => {
  const { page, after } = wait(t);
  page.left.abort(failure("stopped", "left"));
  assert.equal(await after(100), "stopped");
});
