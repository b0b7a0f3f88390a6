import assert from "node:assert/strict";
import { test } from "node:test";
import { Bridge } from "./bridge";
import type { GoRuntime } from "./go";

/** Returns a bridge with one channel, for a program that fetches no message by itself. */
function open() {
  const memory = new Uint8Array(16),
    go = { mem: new DataView(memory.buffer), _resume() {} } as GoRuntime;
  const seen = { arrivals: 0, posted: [] as Uint8Array[] };
  const bridge = new Bridge(go, globalThis, () => seen.arrivals++);
  const channel = {
    onmessage(_: { data: unknown }) {},
    postMessage: (bytes: Uint8Array) => void seen.posted.push(bytes),
  };
  return { memory, go, seen, bridge, channel, handle: bridge.addChannel(channel, 4) };
}

test("messages are fetched in order, and one that does not fit stays queued", () => {
  const { memory, bridge, channel, handle } = open();
  channel.onmessage({ data: Uint8Array.of(5, 6, 7, 8).buffer });
  channel.onmessage({ data: Uint8Array.of(9) });
  assert.equal(bridge.imports.next(0, 4, 3), 4);
  assert.deepEqual(memory, new Uint8Array(16));
  assert.equal(bridge.imports.next(0, 4, 4), 4);
  assert.equal(bridge.imports.next(0, 8, 4), 1);
  assert.deepEqual([...memory.subarray(0, 10)], [handle, 0, 0, 0, 5, 6, 7, 8, 9, 0]);
});

test("a message that is too long or not binary is reported as invalid", () => {
  const { bridge, channel } = open();
  for (const data of [new ArrayBuffer(5), new Uint8Array(5), "a", null, 1, { byteLength: 1, length: 1 }]) {
    channel.onmessage({ data });
    assert.equal(bridge.imports.next(0, 4, 12), -1);
  }
});

test("a broadcast carries only the message, not the program's memory", () => {
  const { bridge, handle, seen } = open();
  assert.equal(bridge.imports.send(handle, 4, 2), 0);
  assert.equal(seen.posted[0]!.buffer.byteLength, 2);
});

test("a released channel neither sends nor delivers", () => {
  const { bridge, channel, handle, seen } = open();
  bridge.release(handle);
  channel.onmessage({ data: Uint8Array.of(1) });
  assert.equal(bridge.imports.send(handle, 4, 2), -1);
  assert.deepEqual(seen, { arrivals: 0, posted: [] });
});

test("a program that has exited is not called", () => {
  const { go, channel, seen } = open();
  go.exited = true;
  channel.onmessage({ data: Uint8Array.of(1) });
  assert.equal(seen.arrivals, 0);
});

test("the program learns that a flush has failed, and why", () => {
  const { bridge } = open();
  const full = new DOMException("full", "QuotaExceededError");
  const fail = () => {
    throw full;
  };
  assert.equal(bridge.imports.flush(bridge.addFile({ read: fail, write: fail, flush: fail })), -1);
  assert.equal(bridge.thrown, full);
});
