import assert from "node:assert/strict";
import { test } from "node:test";
import type { Member, State, Teaching } from "../../client/api";
import { realLessons, LessonProgress } from "./real";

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
    term: 2,
    leader: "a",
    commitIndex: 9,
    lastIndex: 9,
    ...changes[id],
  }));
  return {
    id: "b",
    name: "b",
    role: "follower",
    leader: "a",
    members,
    quorum: { alive: members.filter((m) => m.reachable).length, needed: 2, voters: 3 },
    configuration: { committed: true, learners: [], outgoing: [], voters: ["a", "b", "c"] },
    teaching: { ...normal, ...teaching },
  } as unknown as State;
}

const nothing = { entries: {}, acted: false };
const done = (lesson: number, step: number, now: State, then = room()) =>
  realLessons[lesson]!.steps[step]!.done(now, then, nothing);

test("a step with a button is not complete before the user acts", () => {
  for (const [number, lesson] of Object.entries(realLessons)) {
    // The room has three servers and no partition, so the steps with these buttons are already complete.
    const asked = lesson.steps.filter(
      (step) => step.act && !["Open another tab", "Heal the partition"].includes(step.act.label),
    );
    assert.ok(asked.length > 0, `lesson ${number} needs a step with a button of its own`);
    for (const step of asked) {
      if (["Lead", "Follow another tab"].includes(step.act!.label)) continue;
      assert.equal(step.done(room(), room(), nothing), false, `lesson ${number}: ${step.act!.label}`);
    }
  }
});

test("two concurrent state updates advance only one step", async () => {
  const walk = new LessonProgress(realLessons[6]!.steps),
    entries = async () => ({});
  await Promise.all([walk.follow(room(), entries), walk.follow(room(), entries)]);
  assert.equal(walk.at, 1);
});

test("lesson 6 detects two leaders, and then the older one stepping down", () => {
  const cut = { checkQuorum: false, groups: [["a"], ["b", "c"]] };
  const far = { reachable: false, blocked: true };
  const deposed = room({ a: far, c: { role: "leader", term: 3, leader: "c" } }, cut);
  assert.equal(done(6, 0, room()), true);
  assert.equal(done(6, 1, room({ a: far }, cut)), false, "one leader");
  assert.equal(done(6, 1, deposed), true, "two leaders");
  assert.equal(
    done(6, 1, room({ a: { ...far, stale: true }, c: { role: "leader", term: 3 } }, cut)),
    false,
    "one of them long ago",
  );
  assert.equal(done(6, 3, deposed), false, "not mended");
  const follows = { role: "follower", term: 3, leader: "c" } as const;
  assert.equal(
    done(6, 3, { ...room({ a: follows, b: follows, c: { role: "leader", term: 3, leader: "c" } }), leader: "c" }),
    true,
  );
});

test("lessons continue while a member is offline", () => {
  const away = room({ c: { reachable: false, leader: "" } });
  assert.equal(done(4, 0, away), false, "three tabs must be there");
  assert.equal(done(4, 4, away), true, "all who are there follow the leader");
});

test("lesson 12 completes when the new server becomes a standby", () => {
  const now = room({ c: { role: "standby", voter: false } });
  assert.equal(done(12, 2, { ...now, configuration: { ...now.configuration, learners: ["c"] } }), true);
  assert.equal(done(12, 2, room({ c: { role: "learner", voter: false } })), false);
});

test("a lesson requires three tabs, not three servers in one tab", () => {
  assert.equal(done(3, 0, room()), true);
  assert.equal(done(3, 0, room({ c: { host: "b" } })), false);
});
