import assert from "node:assert/strict";
import { test } from "node:test";
import type { State, Tabraft } from "./api";
import { findKey, followKey, forgetDamagedKey } from "./remembered-keys";

// Node has no localStorage, so these tests use the fallback of web-storage.ts. Each test has its own storage name.
// www/e2e/by_name_test.go has the real join().

/** An IndexedDB in which no database exists. */
function open() {
  const request = { transaction: { abort() {} }, onupgradeneeded() {}, onerror(_: Event) {} };
  queueMicrotask(() => {
    request.onupgradeneeded();
    request.onerror(new Event("error"));
  });
  return request;
}
Object.assign(globalThis, { indexedDB: { open } });

/** Returns the key for the room "r" in a page with the given fragment. */
function keyAt(storage: string, fragment: string): Promise<string | undefined> {
  Object.assign(globalThis, { location: { href: `http://localhost/lists/r${fragment}` } });
  return findKey(storage, "r");
}

/** Opens an invitation while nobody else is in the room. */
async function openAlone(storage: string, key: string): Promise<void> {
  const link = `#room=r&key=${await keyAt(storage, `#room=r&key=${key}`)}`,
    state = { room: { name: "r", link }, waiting: { helps: true } } as State;
  followKey(storage, { state: () => state, on: () => () => {} } as unknown as Tabraft, false);
}

test("the first key is remembered before the page has joined, but a later one is not", async ({ name }) => {
  assert.equal(await keyAt(name, "#room=r&key=first"), "first");
  assert.equal(await keyAt(name, "#room=r&key=second"), "second");
  assert.equal(await keyAt(name, ""), "first");
});

test("until a key has worked, the latest intact invitation counts", async ({ name }) => {
  await openAlone(name, "revoked");
  await openAlone(name, "current");
  forgetDamagedKey(name, "r", (await keyAt(name, "#room=r&key=curr"))!);
  assert.equal(await keyAt(name, "#anchor"), "current");
});

test("a damaged first invitation leaves no key", async ({ name }) => {
  forgetDamagedKey(name, "r", (await keyAt(name, "#room=r&key=curr"))!);
  assert.equal(await keyAt(name, ""), undefined);
});
