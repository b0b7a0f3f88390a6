import assert from "node:assert/strict";
import { test } from "node:test";
import type { State } from "../client/api";
import { openNewRoom, goBack, joinedRoom, leftRoom, noteJoinedRoom, noteNewRoom, noteRoom } from "./left-room";
import { isClassRoom, noteClassRoom } from "../membership/teacher-room";

const stored = new Map<string, string>();
const localStorage = {
  getItem: (name: string) => stored.get(name) ?? null,
  setItem: (name: string, value: string) => stored.set(name, value),
  removeItem: (name: string) => stored.delete(name),
};
const location = { hash: "" };
Object.assign(globalThis, { localStorage, location });

const room = (name: string, guest = false): State["room"] => ({
  needsNewLink: false,
  name,
  guest,
  link: `http://localhost/#room=${name}&key=k`,
});

test("the previous room is remembered until the user returns to it", () => {
  openNewRoom(room("yesterday"));
  assert.equal(location.hash, "new");
  noteNewRoom();
  assert.equal(leftRoom(room("yesterday")), undefined);
  assert.equal(leftRoom(room("of-others", true)), undefined);
  goBack(leftRoom(room("today"))!, room("today"), false);
  assert.equal(location.hash, "#room=yesterday&key=k");
  assert.equal(leftRoom(room("today")), undefined);
});

test("only a class's room links back to the class page", () => {
  noteClassRoom(room("class"));
  assert.ok(isClassRoom(room("class", true)));
  assert.ok(!isClassRoom(room("class")));
  assert.ok(!isClassRoom(room("friends", true)));
});

test("going back from a room that holds data remembers that room in turn", () => {
  openNewRoom(room("yesterday"));
  noteNewRoom();
  goBack(leftRoom(room("today"))!, room("today"), true);
  assert.equal(leftRoom(room("yesterday"))?.name, "today");
});

test("only an address that starts a new room of one's own leaves the previous one", () => {
  for (const [hash, left] of [
    ["#new", "yesterday"],
    ["#new.", "yesterday"],
    ["#new=class"],
    ["#room=today&key=k"],
    [""],
  ]) {
    stored.clear();
    noteRoom(room("yesterday"));
    location.hash = hash!;
    noteNewRoom();
    assert.equal(leftRoom(room("today"))?.name, left, hash);
  }
});

test("an address without a room offers the way back to the last room that has admitted this browser", () => {
  stored.clear();
  noteClassRoom(room("class"));
  noteJoinedRoom({ room: room("friends", true), role: "follower" });
  noteJoinedRoom({ room: room("empty", true), role: "joining" });
  noteJoinedRoom({ room: room("own"), role: "leader" });
  noteJoinedRoom({ room: room("class", true), role: "leader" });
  assert.equal(joinedRoom("")?.link, room("friends").link);
  assert.equal(joinedRoom("#room=own&key=k"), undefined);
  location.hash = "#new";
  noteNewRoom();
  assert.equal(joinedRoom("")?.name, "friends", "no other room was left");
  noteRoom(room("own"));
  noteNewRoom();
  assert.equal(joinedRoom(""), undefined, "it would hide the way back to the own room");
});
