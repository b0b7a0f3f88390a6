import assert from "node:assert/strict";
import { test } from "node:test";
import type { State } from "../client/api";
import { openNewRoom, goBack, isClassRoom, leftRoom, noteClassRoom } from "./left-room";

const stored = new Map<string, string>();
const localStorage = {
  getItem: (name: string) => stored.get(name) ?? null,
  setItem: (name: string, value: string) => stored.set(name, value),
};
const location = { hash: "" };
Object.assign(globalThis, { localStorage, location });

const room = (name: string, guest = false): State["room"] => ({
  name,
  guest,
  link: `http://localhost/#room=${name}&key=k`,
});

test("a room that people leave has a way back, until they take it", () => {
  openNewRoom(room("yesterday"));
  assert.equal(location.hash, "new");
  assert.equal(leftRoom(room("yesterday")), undefined);
  assert.equal(leftRoom(room("of-others", true)), undefined);
  goBack(leftRoom(room("today"))!, room("today"), false);
  assert.equal(location.hash, "#room=yesterday&key=k");
  assert.equal(leftRoom(room("today")), undefined);
});

test("the room of a class leads back to the class, and no other room does", () => {
  noteClassRoom(room("class"));
  assert.ok(isClassRoom(room("class", true)));
  assert.ok(!isClassRoom(room("class")));
  assert.ok(!isClassRoom(room("friends", true)));
});

test("a room with values in it gets a way back in its turn", () => {
  openNewRoom(room("yesterday"));
  goBack(leftRoom(room("today"))!, room("today"), true);
  assert.equal(leftRoom(room("yesterday"))?.name, "today");
});
