import assert from "node:assert/strict";
import { test } from "node:test";
import type { State, Tabraft } from "./api";
import { findKey, followKey, forgetDamagedKey } from "./remembered-keys";

// Node has no localStorage, so these tests use the fallback of web-storage.ts. Each test has its own storage name.
// www/e2e/by_name_test.go has the real join().

/** Returns the key for the room "r" in a page with the given fragment. */
function keyAt(storage: string, fragment: string): string | undefined {
  Object.assign(globalThis, { location: { href: `http://localhost/lists/r${fragment}` } });
  return findKey(storage, "r");
}

/** Opens an invitation while nobody else is in the room. */
function openAlone(storage: string, key: string): void {
  const link = `#room=r&key=${keyAt(storage, `#room=r&key=${key}`)}`,
    state = { room: { name: "r", link }, waiting: { helps: true } } as State;
  followKey(storage, { state: () => state, on: () => () => {} } as unknown as Tabraft, false);
}

test("the first key is remembered before the page has joined, but a later one is not", ({ name }) => {
  assert.equal(keyAt(name, "#room=r&key=first"), "first");
  assert.equal(keyAt(name, "#room=r&key=second"), "second");
  assert.equal(keyAt(name, ""), "first");
});

test("until a key has worked, the latest intact invitation counts", ({ name }) => {
  openAlone(name, "revoked");
  openAlone(name, "current");
  forgetDamagedKey(name, "r", keyAt(name, "#room=r&key=curr")!);
  assert.equal(keyAt(name, "#anchor"), "current");
});

test("a damaged first invitation leaves no key", ({ name }) => {
  forgetDamagedKey(name, "r", keyAt(name, "#room=r&key=curr")!);
  assert.equal(keyAt(name, ""), undefined);
});
