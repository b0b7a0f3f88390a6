import assert from "node:assert/strict";
import { test } from "node:test";
import { EphemeralKeys } from "./ephemeral";
import { failure } from "./store";

test("a key that was deleted while its write was in flight is not restored", async () => {
  let writes = 0;
  const keys = new EphemeralKeys(() => Promise.resolve({ index: ++writes, term: 1 }));
  const calls = [keys.cas("a", null, "1"), keys.put("b", "1", () => true), keys.cas("kept", null, "1")];
  keys.forget("a");
  keys.forget("b");
  await Promise.all(calls);
  keys.restore();
  assert.equal(writes, calls.length + 1);
});

test("a write stays uncertain although its retry was not executed", async (t) => {
  t.mock.method(globalThis, "setTimeout", queueMicrotask);
  const codes = ["uncertain", "no-leader"];
  const keys = new EphemeralKeys(() => Promise.reject(failure(codes.shift()!, "")));
  await assert.rejects(
    keys.put("a", "1", () => codes.length > 0),
    { code: "uncertain" },
  );
});
