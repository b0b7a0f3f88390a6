import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

import { servePlan } from "../../membership/disclosure";
import { Model } from "../model";
import type { Race, RunRequest } from "../../coursework/protocol";
import { debuggersTurn } from "./race-check";

const plain = "package raft\n";
const lab = {
  tests: [
    { id: "First2A", name: "First", part: "A", title: "", servers: 3, races: true },
    { id: "Second2A", name: "Second", part: "A", title: "", servers: 3 },
    { id: "Third2A", name: "Third", part: "A", title: "", servers: 3, races: true },
    { id: "Fourth2B", name: "Fourth", part: "B", title: "", servers: 3, races: true },
  ],
  services: {},
  gaps: [[]],
  help: [{ gap: 1, test: "First", rule: "", question: "", rows: [], hint: "", answer: "" }],
};

const raceOn = (variable: string): Race => ({
  variable,
  write: { file: "raft.go", line: 1 },
  other: { file: "raft.go", line: 2 },
});

/** Waits until all promises that can settle have done so. */
const settle = () => new Promise((resolve) => setImmediate(resolve));

/** Stops the clock, and returns a function that lets the check's wait for the debugger pass. */
function stopClock(t: TestContext): () => Promise<unknown> {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  return () => {
    t.mock.timers.tick(debuggersTurn);
    return settle();
  };
}

interface End {
  verdict?: string;
  reachedLimit?: boolean;
  races?: Race[];
  /** The run ends only then. */
  after?: Promise<void>;
}

/** Returns a model with a fake compiler and sandbox. `end` says how each run ends. */
function setUp(end: (request: RunRequest) => End = () => ({}), text = plain) {
  const extraRuns: string[] = [];
  const aside = { compiles: true, waits: false, signals: [] as AbortSignal[] };
  const compiled = { problems: [], took: 0, program: new ArrayBuffer(1) };
  const model = new Model(
    { ...lab, starts: [{ title: "", files: [{ name: "raft.go", text }] }] },
    {
      workers: 2,
      compiler: () => ({
        begun: Promise.resolve(),
        loaded: Promise.resolve(),
        wake: () => undefined,
        release: () => undefined,
        compile: () => Promise.resolve(compiled),
        compileAside: (_, signal) =>
          new Promise((resolve, reject) => {
            aside.signals.push(signal);
            signal.addEventListener("abort", () => reject(new Error("stopped")));
            const problem = { file: "", line: 0, column: 0, message: "undefined: x", plain: "" };
            if (!aside.waits) resolve(aside.compiles ? compiled : { problems: [problem], took: 0 });
          }),
      }),
      sandbox: {
        prepare: async () => undefined,
        load: async () => undefined,
        withProgram: async (_, _own, start) => start(),
        start: (order, onMessage) => {
          const request = order as RunRequest,
            { verdict = "passed", reachedLimit, races, after } = end(request),
            failure = verdict === "failed" ? { kind: "no leader", message: "no leader", at: 1 } : undefined,
            result = { verdict, failure, reachedLimit, line: "", text: "" };
          if (request.races) extraRuns.push(request.test!);
          void Promise.resolve(after).then(() => {
            if (races) onMessage({ kind: "told", what: "races", json: JSON.stringify(races) });
            onMessage({ kind: "told", what: "result", json: JSON.stringify(result) });
            onMessage({ kind: "exit", code: 0 });
          });
          return () => undefined;
        },
      },
    },
  );
  model.races.rewrite = () => Promise.resolve({ files: {} });
  model.files.replace([{ name: "raft.go", text }]);
  model.runs.choose("A");
  const runPart = async () => {
    await model.runs.runPart();
    await settle();
  };
  return { model, extraRuns, aside, runPart };
}

test("the sample of a part that has passed runs again, once", async () => {
  const { model, extraRuns, runPart } = setUp();
  await runPart();
  await runPart();
  assert.deepEqual(extraRuns, ["First2A", "Third2A"]);
  assert.deepEqual(model.races.summary.checked, ["First", "Third"]);
  assert.equal(model.runs.find("First")!.runs, 1);
});

test("a failed run is checked with its seed, and without a race nothing is said", async (t) => {
  const wait = stopClock(t);
  const seeds: string[] = [];
  const { model, extraRuns, runPart } = setUp(({ test, seed, races }) => {
    if (races) seeds.push(seed!);
    return test === "Second2A" ? { verdict: "failed" } : {};
  });
  model.runs.seed = 7;
  const said = new Set<string>();
  model.races.changed.on(() => {
    const { looking, checked, unchecked } = model.races.summary;
    said.add([looking, checked.length, unchecked.size].join());
  });
  await runPart();
  await wait();
  assert.deepEqual(extraRuns, ["Second2A", "First2A", "Third2A"]);
  assert.deepEqual(seeds, ["7", "3000001", "3000001"]);
  assert.deepEqual([...said], ["false,0,0"]);
});

test("the race of a test that fails alone is shown beside its failure", async (t) => {
  const wait = stopClock(t);
  const { model } = setUp(({ races }) => ({ verdict: "failed", ...(races && { races: [raceOn("a")] }) }));
  await model.runs.run(model.runs.find("Second")!);
  await settle();
  await wait();
  assert.deepEqual(model.races.summary.races, [raceOn("a")]);
  assert.ok(model.races.summary.besideFailure);
});

test("a run that has reached a limit is not checked, nor is its part", async (t) => {
  const wait = stopClock(t);
  const { extraRuns, runPart } = setUp(({ test }) =>
    test === "Second2A" ? { verdict: "failed", reachedLimit: true } : {},
  );
  await runPart();
  await wait();
  assert.deepEqual(extraRuns, []);
});

test("the debugger comes first, and the check resumes after it", async (t) => {
  const wait = stopClock(t);
  let endReplay = () => {};
  const { model, aside, extraRuns, runPart } = setUp(({ record }) => ({
    verdict: "failed",
    ...(record && { after: new Promise<void>((resolve) => (endReplay = resolve)) }),
  }));
  const debug = (name: string) => void model.runs.investigation(model.runs.find(name)!).record();
  const letReplayEnd = async () => {
    endReplay();
    await settle();
    await wait();
  };
  aside.waits = true;
  await runPart();
  assert.ok(!model.races.running);
  debug("First");
  await wait();
  await wait();
  assert.equal(aside.signals.length, 0);
  await letReplayEnd();
  assert.ok(model.races.running);

  debug("Second");
  assert.ok(aside.signals[0]!.aborted);
  aside.waits = false;
  await wait();
  assert.equal(extraRuns.length, 0);
  await letReplayEnd();
  assert.ok(extraRuns.includes("First2A"));
});

test("a race stays in sight in the next part, even if that runs before the check has ended", async () => {
  const { model, aside, runPart } = setUp(({ races, test }) =>
    races && test === "First2A" ? { races: [raceOn("a")] } : {},
  );
  aside.waits = true;
  await runPart();
  model.runs.choose("B");
  aside.waits = false;
  await runPart();
  assert.deepEqual(model.races.summary.races, [raceOn("a")]);
  assert.deepEqual(model.races.summary.checked, ["Fourth"]);
  assert.ok(!model.races.summary.besideFailure);
});

test("checking a gap does not start the check", async () => {
  const { model, extraRuns, runPart } = setUp(undefined, `${plain}func f() {\n\t// GAP 1: Vote ----------\n\tf()\n}\n`);
  model.gaps.go(1);
  assert.ok(model.gaps.inProgress);
  await runPart();
  assert.ok(model.runs.chosen.every(({ state }) => state === "passed"));
  assert.deepEqual(extraRuns, []);
});

test("at most three races are shown, one per variable", async () => {
  const found: Record<string, string[]> = { First2A: ["a", "b"], Third2A: ["b", "c", "d"] };
  const { model, runPart } = setUp(({ races, test }) => (races ? { races: found[test!]!.map(raceOn) } : {}));
  await runPart();
  assert.deepEqual(model.races.summary.races, ["a", "b", "c"].map(raceOn));
});

test("a race stays, as out of date, until its part has been checked again", async () => {
  let found = ["a"];
  const { model, aside, runPart } = setUp(({ races }) => (races ? { races: found.map(raceOn) } : {}));
  const note = () => [model.races.summary.races.map(({ variable }) => variable).join(), model.races.summary.outdated];
  const editAndRun = async (part: string) => {
    model.files.write("raft.go", `${model.files.list[0]!.text}\n`);
    model.runs.choose(part);
    await runPart();
  };
  await runPart();
  found = [];
  await editAndRun("B");
  await model.runs.run(model.runs.find("First")!);
  await settle();
  assert.deepEqual(note(), ["a", true]);

  aside.compiles = false;
  await editAndRun("A");
  assert.deepEqual(note(), ["a", true]);

  [aside.compiles, found] = [true, ["b"]];
  await editAndRun("A");
  assert.deepEqual(note(), ["b", false]);

  found = [];
  await editAndRun("A");
  assert.deepEqual(note(), ["", false]);
});

test("an edit or a run cancels the check", async () => {
  const { model, aside, extraRuns, runPart } = setUp();
  aside.waits = true;
  await runPart();
  assert.ok(model.races.running);
  model.files.write("raft.go", `${plain}\n`);
  assert.ok(aside.signals[0]!.aborted && !model.races.running);

  await runPart();
  model.runs.choose("B");
  void model.runs.runPart();
  assert.ok(aside.signals[1]!.aborted);
  await settle();
  model.files.write("raft.go", plain);
  assert.deepEqual(extraRuns, []);
  assert.equal(model.races.summary.unchecked.size, 0);
});

test("an extra run that fails or does not compile means not checked, and nothing else", async () => {
  const { model, aside, runPart } = setUp(({ races, test }) =>
    races && test === "First2A" ? { verdict: "failed" } : {},
  );
  await runPart();
  assert.deepEqual([...model.races.summary.unchecked], [["the run with the detector did not pass", ["First"]]]);
  assert.deepEqual(model.races.summary.checked, ["Third"]);

  aside.compiles = false;
  model.files.write("raft.go", `${plain}\n`);
  await runPart();
  assert.match([...model.races.summary.unchecked.keys()].join(), /does not compile .* undefined: x/);
  assert.ok(model.runs.chosen.every(({ state }) => state === "passed"));
  assert.deepEqual(model.builds.problems, []);
});

test("a teacher who shows only whether a test passed gets no check", async (t) => {
  servePlan([{ step: "result" }]);
  t.after(() => servePlan([]));
  const { extraRuns, runPart } = setUp();
  await runPart();
  assert.deepEqual(extraRuns, []);
});
