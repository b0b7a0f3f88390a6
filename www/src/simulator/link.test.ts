import assert from "node:assert/strict";
import { test } from "node:test";
import { pack, unpack } from "./link";

test("unpack returns the scenario that was packed", async () => {
  const text = "new 1 2 3 4 5 timeout=150ms\nplay 512.345ms\ncrash 2\npropose 1 größer\n";
  const packed = await pack(text);
  assert.match(packed, /^[\w-]+$/);
  assert.equal(await unpack(packed), text);
});

test("a link is rejected if it is damaged or decodes to too much text", async () => {
  const packed = await pack("new 1 2 3\n".repeat(10));
  await assert.rejects(unpack(packed.slice(0, -4)), /damaged/);
  await assert.rejects(unpack("%"), /damaged/);
  await assert.rejects(unpack(await pack("x".repeat(70_000))), /damaged/);
});
