// Cases that walk/lessons.ts, which takes the lessons on real servers, does not reach.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Member, State, Teaching } from "../../client/api";
import { LessonProgress } from "./progress";
import { realLessons } from "./real";

const normal: Teaching = { slow: 1, groups: [], preVote: true, checkQuorum: true, stickiness: true };

/** Returns the state of a three-server cluster in which server "a" leads term 2, with the given overrides. */
function room(
  changes: Partial<Record<"a" | "b" | "c", Partial<Member>>> = {},
  teaching: Partial<Teaching> = {},
): State {
  const members = (["a", "b", "c"] as const).map((id) => ({
    id,
    name: id,
    role: id === "a" ? "leader" : "follower",
    voter: true,
    self: id === "b",
    reachable: true,
    blocked: false,
    stale: false,
    host: "",
    device: "here",
    term: 2,
    leader: "a",
    commitIndex: 9,
    lastIndex: 9,
    ...changes[id],
  }));
  return {
    id: "b",
    name: "b",
    device: "here",
    role: "follower",
    leader: "a",
    lastIndex: 9,
    members,
    quorum: { alive: members.filter((m) => m.reachable).length, needed: 2, voters: 3 },
    configuration: { committed: true, learners: [], outgoing: [], voters: ["a", "b", "c"] },
    teaching: { ...normal, ...teaching },
  } as unknown as State;
}

const done = (lesson: number, step: number, now: State, then = room()) =>
  realLessons[lesson]!.steps[step]!.done({
    now,
    then,
    writes: [],
    press: "none",
    isConsoleWaiting: false,
    hasReplacedLeader: false,
  });

test("a state that is judged late does not move the lesson", async () => {
  const progress = new LessonProgress(realLessons[1]!.steps);
  await progress.follow(room(), { log: async () => [] }, false);
  let answer!: (entries: []) => void;
  const late = progress.follow(
    { ...room({}, { slow: 10 }), lastIndex: 10 },
    { log: () => new Promise((resolve) => (answer = resolve)) },
    false,
  );
  await progress.follow(room(), { log: async () => [] }, false);
  answer([]);
  await late;
  assert.equal(progress.at, 1);
});

test("an old report does not show a second leader", () => {
  const cut = { checkQuorum: false, groups: [["b"], ["a", "c"]] };
  const withOtherLeader = (stale: boolean): State => ({
    ...room({ a: { role: "follower" }, b: { role: "leader" }, c: { role: "leader", term: 3, stale } }, cut),
    role: "leader",
  });
  assert.equal(done(6, 2, withOtherLeader(false)), true);
  assert.equal(done(6, 2, withOtherLeader(true)), false);
});

test("a partition is healed although a member is offline", () => {
  assert.equal(done(4, 4, room({ c: { reachable: false, leader: "" } })), true);
});

test("a membership change is complete when the new server becomes a standby", () => {
  assert.equal(done(12, 3, room({ c: { role: "standby", voter: false } })), true);
  assert.equal(done(12, 3, room({ c: { role: "learner", voter: false } })), false);
});

test("a lesson requires three tabs, not three servers in one tab", () => {
  assert.equal(done(3, 0, room()), true);
  assert.equal(done(3, 0, room({ c: { host: "b" } })), false);
  assert.equal(done(3, 0, room({ c: { reachable: false } })), false);
});

test("a lesson asks for a new member only if a new tab would become one", async () => {
  for (const [c, text] of [
    [{ reachable: false }, /^A new tab first brings back/],
    [{ host: "b" }, /^A new tab first brings back/],
    [{ reachable: false, device: "a phone" }, /^Open one more tab/],
    [{}, /^Open one more tab/],
  ] as const) {
    const progress = new LessonProgress(realLessons[12]!.steps),
      follow = (state: State) => progress.follow(state, { log: async () => [] }, false);
    await follow(room({}, { slow: 10 }));
    await follow(room({ c }, { slow: 10 }));
    assert.match(progress.step!.text, text, JSON.stringify(c));
    await follow(room({}, { slow: 10 }));
    assert.match(progress.step!.text, /^Open one more tab/);
  }
});

test("a new member that this tab does not reach yet is not taken for a closed one", async () => {
  const progress = new LessonProgress(realLessons[12]!.steps),
    grown = room({ c: { role: "learner", voter: false, reachable: false, device: "" } }, { slow: 10 });
  await progress.follow(room({}, { slow: 10 }), { log: async () => [] }, false);
  const newcomer = { ...grown.members[2]!, id: "d" };
  await progress.follow({ ...grown, members: [...room().members, newcomer] }, { log: async () => [] }, false);
  assert.match(progress.step!.text, /^Open one more tab/);
});
