import assert from "node:assert/strict";
import { test } from "node:test";

import forms from "../../../raft/input/testdata/links.json";
import { linkFields } from "../ui/link";
import { pack } from "./link";
import { Player } from "./player";
import { Stage } from "./stage";
import type { Call } from "./stage.worker";
import { emptyView } from "./view";

/** The pending timers of the Worker's replies and of animation frames. */
const pending = new Set<number>();

function later(run: () => void, ms: number): number {
  const timer = Number(
    setTimeout(() => {
      pending.delete(timer);
      run();
    }, ms),
  );
  pending.add(timer);
  return timer;
}

/** Waits until no reply or frame is pending. */
async function drain(): Promise<void> {
  do await new Promise((resolve) => setTimeout(resolve, 1));
  while (pending.size > 0);
}

/** A fake simulator that replies asynchronously. A command takes 1 ms of virtual time, but "play Nms" takes N ms. */
class FakeWorker {
  onmessage: (event: unknown) => void = () => {};
  end = 0;
  branches = 0;
  opened = "";
  stands = "";
  caption = "";

  postMessage(message: Call): void {
    if (!("call" in message)) return;
    const { call, verb, at, text } = message;
    later(() => {
      if (verb === "look") {
        const view = { ...emptyView, stuck: `at ${at}` };
        return this.onmessage({ data: { call, reply: JSON.stringify({ view }) } });
      }
      if (verb === "run" && at < this.end) this.branches++;
      if (verb === "play") this.end = at + parseFloat(text);
      if (verb === "open") this.opened = text;
      if (verb === "run") this.end = at + (text.startsWith("play ") ? parseFloat(text.slice(5)) : 1);
      const reply = {
        from: 0,
        events: [{ at: this.end, kind: "received", message: 1 }],
        end: this.end,
        servers: [
          { id: "1", name: "S1" },
          { id: "2", name: "S2" },
        ],
        out: text,
        text: "",
        branches: [],
        view: { ...emptyView, stands: this.stands, stuck: "Restart S2", caption: this.caption, captionAt: this.end },
      };
      this.onmessage({ data: { call, reply: JSON.stringify(reply) } });
    }, 2);
  }
}

globalThis.requestAnimationFrame = (frame) => later(() => frame(performance.now()), 1);
globalThis.cancelAnimationFrame = (frame) => {
  clearTimeout(frame);
  pending.delete(frame);
};

test("a lesson that waits for an action stays paused until then, and then plays", async () => {
  const worker = new FakeWorker();
  const stage = new Stage(worker as unknown as Worker);
  worker.stands = "Time stands.";
  await stage.run("tick 1");
  stage.play(1);
  assert.equal(stage.playing, false);
  worker.stands = "";
  await stage.run("tick 2");
  assert.equal(stage.playing, true);
  stage.pause();
});

test("lessons number servers from S0, and other scenarios do so only if their link asks for it", async () => {
  const stage = new Stage(new FakeWorker() as unknown as Worker),
    names = () => stage.timeline.servers.map(({ name }) => name).join(" ");
  const link = await pack("new 1 2");
  await stage.open(`#s=${link}&first=0&at=5`);
  assert.equal(names(), "S0 S1");
  await stage.open(`#s=${link}`);
  assert.equal(names(), "S1 S2");
  await stage.open(`#lesson=3&s=${link}`);
  assert.deepEqual([names(), stage.view.stuck, stage.state().servers[0]!.id], ["S0 S1", "Restart S1", 1]);
  await stage.open(`#s=${link}&first=0`);
  assert.match(await stage.link(), /&first=0/);
});

test("a link of an earlier release opens with the current names of its commands", async () => {
  const worker = new FakeWorker();
  await new Stage(worker as unknown as Worker).open(`#s=${await pack("new 1 2\nflaw read-at-once\n")}&at=5`);
  assert.equal(worker.opened, "new 1 2\nbug read-at-once\n");
});

test("a caption keeps a lesson paused after the action that it waited for", async () => {
  const worker = new FakeWorker();
  const stage = new Stage(worker as unknown as Worker);
  worker.stands = "Time is paused.";
  await stage.run("tick 1");
  Object.assign(worker, { stands: "", caption: "The read overlaps the write." });
  await stage.run("ask 1 2");
  assert.deepEqual([stage.playing, stage.caption], [false, worker.caption]);
});

test("a lesson pauses at a caption", async () => {
  const worker = new FakeWorker();
  const stage = new Stage(worker as unknown as Worker);
  worker.caption = "A split vote.";
  stage.play(1);
  await new Promise<void>((resolve) => stage.listen(() => stage.playing || resolve()));
  assert.equal(stage.caption, "A split vote.");
  stage.play();
  assert.deepEqual([stage.playing, stage.caption], [true, ""]);
  stage.pause();
});

test("a command during playback runs at the end of the timeline, and creates no branch", async () => {
  const worker = new FakeWorker();
  const stage = new Stage(worker as unknown as Worker);
  stage.play(1);
  for (let i = 0; i < 20; i++) assert.equal(await stage.run("crash 1"), "crash 1");
  assert.equal(stage.playing, true);
  stage.pause();
  await stage.run("crash 2");
  assert.equal(worker.branches, 0);
  assert.equal(stage.now().at, stage.timeline.end);
});

test("a command after rewinding runs at the playhead, and creates a branch", async () => {
  const worker = new FakeWorker();
  const stage = new Stage(worker as unknown as Worker);
  await stage.run("crash 1\n\nrestart 1");
  stage.seek(1);
  assert.equal(stage.timeline.end, 2);
  await stage.run("crash 2");
  assert.deepEqual([worker.branches, stage.now().at], [1, 2]);
});

test("the view follows the playhead, and a link opens paused where the playhead is paused", async () => {
  const stage = new Stage(new FakeWorker() as unknown as Worker);
  await stage.run("crash 1\nrestart 1");
  stage.seek(0.5);
  await drain();
  assert.deepEqual([stage.view.stuck, stage.lastView.stuck], ["at 0.5", "Restart S2"]);
  stage.seek(Infinity);
  await drain();
  assert.equal(stage.view.stuck, "Restart S2");
  assert.match(await stage.link(), /&at=2$/);
});

test("the pictures follow the playhead, and request no frames while it is paused", async () => {
  Object.assign(globalThis, { matchMedia: () => ({ matches: true }) });
  const worker = new FakeWorker(),
    player = new Player(new Stage(worker as unknown as Worker));
  const shown: number[] = [];
  player.watch(({ at }) => shown.push(at));
  await player.run("crash 1\ncrash 2");
  const ask = globalThis.requestAnimationFrame;
  let asked = 0;
  globalThis.requestAnimationFrame = (frame) => {
    asked++;
    return ask(frame);
  };
  await drain();
  assert.equal(shown.at(-1), 2);
  assert.equal(asked, 0);
  player.stage.seek(1);
  await drain();
  assert.equal(shown.at(-1), 1);
  assert.equal(asked, 2); // for the move, and for the view of the new moment
  globalThis.requestAnimationFrame = ask;
});

test("a link opens its scenario, however it was copied", async () => {
  const scenario = "new 1 2 3 timeout=150ms\nplay 512.345ms\ncrash 2\n";
  const fields = `at=1&s=${await pack(scenario)}`;
  for (const form of [...forms, "{page}#{first}{rest} and a word"].filter((some) => some.startsWith("{page}#"))) {
    const link = form
      .replaceAll("{page}", "http://localhost:8080/learn/")
      .replaceAll("{first}", fields.slice(0, 20))
      .replaceAll("{rest}", fields.slice(20));
    const worker = new FakeWorker(),
      stage = new Stage(worker as unknown as Worker);
    await stage.open(new URL(link).hash);
    assert.equal(worker.opened, scenario, link);
  }
});

test("a bare number selects a lesson by position, and lesson= selects it by id", () => {
  const stage = new Stage(new FakeWorker() as unknown as Worker);
  stage.numbers = [1, 2, 3, 105, 4];
  const lessons = {
    "#4": 105,
    "#lesson=4": 4,
    "#lesson=5": 4,
    "#5&gap=2": 4,
    "#lesson=105&gap=2": 105,
    "#9": 9,
    "": undefined,
    "#story=figure8": undefined,
  };
  for (const [hash, lesson] of Object.entries(lessons)) assert.equal(stage.lessonIn(linkFields(hash)), lesson, hash);
});
