// Rewinds, links and reloads of the lessons' page. learn_test.go runs these tests.

import assert from "node:assert/strict";
import { test } from "node:test";

import type { Stage } from "../../src/simulator/stage";
import { openPage, reload } from "./page";

/** Returns the first lesson, some events after its leader has been replaced. */
async function afterAFailover(): Promise<Stage> {
  const { stage } = await openPage("");
  await stage.run("play 500ms\ncrash leader\nplay 500ms");
  await stage.step(-1);
  assert.ok(stage.state().servers.some(({ up, role }) => up && role === "leader"));
  return stage;
}

test("steps back and forward return to the same state", async () => {
  const stage = await afterAFailover();
  const before = stage.state();
  await stage.step(-12);
  assert.notDeepEqual(stage.state(), before);
  await stage.step(12);
  assert.deepEqual(stage.state(), before);
});

test("a link opens the same moment of the same lesson", async () => {
  const stage = await afterAFailover();
  await stage.step(-7);
  const friend = await openPage(await stage.link());
  assert.equal(friend.stage.lessonNumber, 1);
  assert.deepEqual(friend.stage.state(), stage.state());
});

test("every lesson opens by its position, by its id, from a gap, and by a shared link", async () => {
  const player = await openPage(""),
    { stage } = player;
  assert.notEqual(stage.numbers.length, 0);
  for (const [i, id] of stage.numbers.entries()) {
    await stage.lesson(id);
    for (const hash of [`#${i + 1}`, `#lesson=${id}`, `#lesson=${id}&gap=1`, await stage.link()]) {
      assert.equal((await player.open("#s=")).title, "A scenario");
      const { lesson, title } = await player.open(hash);
      assert.deepEqual([lesson?.number, title, player.trouble], [id, stage.lessons[i], ""], hash);
    }
  }
});

/** Returns all that a reload must keep. */
function shown(stage: Stage): unknown {
  return {
    playing: stage.playing,
    lesson: stage.lessonNumber,
    goals: stage.goals().map(({ done }) => done),
    notes: stage.opened!.text,
    events: stage.timeline.events.length,
    state: stage.state(),
  };
}

test("a reload shows the same moment of the same history, with its notes and goals", async () => {
  const sittings: Record<string, (stage: Stage) => Promise<unknown>> = {
    "a scenario with a branch": async (stage) => {
      await stage.open("#s=");
      await stage.run("new 1 2 3 timeout=150ms seed=7\nplay 1s\ncrash 1\nplay 1s");
      await stage.step(-3);
      await stage.run("cut 2");
    },
    "a rewind": (stage) => stage.step(-2),
    "the middle of a story": async (stage) => {
      await stage.open("story=figure8");
      await stage.step(5);
    },
    "beyond the end of a story": async (stage) => {
      stage.seek(Infinity);
      await stage.run("play 100ms");
    },
    "a move in a lesson": async (stage) => {
      await stage.lesson(1);
      await stage.run("cut 2");
    },
    "a lesson that is paused at its beginning": (stage) => stage.lesson(3),
  };
  let player = await openPage("");
  for (const [name, use] of Object.entries(sittings)) {
    await use(player.stage);
    await player.stage.step(0); // pauses, and waits for the view
    const before = shown(player.stage);
    player = await reload(player);
    assert.deepEqual(shown(player.stage), before, name);
  }
});

test("the pointer slows time down only while a message is in flight", async (t) => {
  let frame: FrameRequestCallback = () => {};
  t.mock.method(globalThis, "requestAnimationFrame", (next: FrameRequestCallback) => ((frame = next), 1));
  t.mock.method(performance, "now", () => 0);
  const { stage } = await openPage("#play=3");
  const timeOfOneFrame = async () => {
    stage.pause();
    stage.play();
    const before = stage.now().at;
    await (frame(20) as unknown as Promise<void>);
    return Number((stage.now().at - before).toFixed(2));
  };
  stage.slowMessages();
  await stage.run("drop");
  assert.equal(await timeOfOneFrame(), 1);
  await stage.run("tick 1");
  assert.equal(await timeOfOneFrame(), 0.08);
});
