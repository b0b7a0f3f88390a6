import assert from "node:assert/strict";
import { mock, test } from "node:test";

import type { Code } from "../pictures/recording-json";
import { servePlan } from "../membership/disclosure";
import type { Precompiled } from "./compile/builds";
import { activityOf, failureOf } from "./gaps/progress";
import { Model } from "./model";
import type { Problem, SourceFile } from "../coursework/source";
import { hasPassedPart } from "./results/next-step";
import { passVerdict, resultsOf } from "./results/verdict";
import { writeArchive } from "../coursework/archive";
import type { Finding, Help, RunRequest } from "../coursework/protocol";

const gap = (number: number, title: string, text: string) =>
  `func gap${number}() {\n\t// GAP ${number}: ${title} ----------\n\t${text}\n}\n`;
const given = [
  { name: "election.go", text: `package raft\n\n${gap(1, "When to vote", "grant := false")}` },
  { name: "leader.go", text: `package raft\n\n${gap(2, "Commit", "commit()")}` },
];
const gapTests = ["First", "Third", "Basic4A", "Join5A"];
const lab = {
  tests: [
    ["First", "A"],
    ["Second", "A"],
    ["Third", "B"],
  ].map(([name, part]) => ({ id: `${name}2${part}`, name: name!, part: part!, title: "", servers: 3 })),
  starts: [{ title: "The Raft with gaps", files: given }],
  services: {
    kvraft: {
      title: "a database with gaps",
      program: "",
      files: [{ name: "kvraft/server.go", text: `package kvraft\n\n${gap(3, "Ask again", "return")}` }],
      tests: ["Basic4A", "Speed4A"].map((name) => ({ id: name, name, part: "E", title: "", servers: 5 })),
      gaps: [{ rule: "Ask again.", kinds: ["no answer"] }],
    },
    shardkv1: {
      title: "shards",
      program: "",
      files: [{ name: "shardkv1/client.go", text: `package shardkv\n\n${gap(4, "Move", "return")}` }],
      tests: [{ id: "Join5A", name: "Join5A", part: "F", title: "", servers: 3 }],
      gaps: [{ rule: "Move.", kinds: ["no answer"] }],
    },
  },
  gaps: [["vote-refused"], ["not-committed"]],
};

const noHelp = { rule: "", question: "", rows: [], hint: "", answer: "" };

/** A program's crash, and the answers to the gaps' cases before it. */
interface Exit {
  stderr: string;
  rows?: object[];
}

/** Returns a model whose fake compiler rejects the word "wrong", and outputs the source text as the program. `verdict`
 * decides how each run ends. */
function setUp(
  verdict: (request: RunRequest, program: string) => object | "loops" = () => ({ verdict: "passed" }),
  first?: Precompiled,
  help: Help[] = ["Vote once.", "Commit what a majority has.", "Ask again."].map((rule, i) => ({
    ...noHelp,
    gap: i + 1,
    rule,
  })),
) {
  mock.timers.reset();
  mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
  const compiled: string[] = [],
    runs: RunRequest[] = [];
  let program = "";
  const problemsIn = (files: readonly SourceFile[]): Problem[] =>
    files.flatMap(({ name, text }) =>
      text
        .split("\n")
        .flatMap((line, i) =>
          line.includes("wrong") ? [{ file: name, line: i + 1, column: 1, message: "wrong", plain: "" }] : [],
        ),
    );
  const helpOf = (gap: number) => help.find((one) => one.gap === gap) ?? { ...noHelp, gap };
  const model = new Model(
    { ...lab, help: gapTests.map((test, i) => ({ test, ...helpOf(i + 1) })) },
    {
      workers: 2,
      ...(first && { precompiled: first }),
      compiler: () => ({
        begun: Promise.resolve(),
        loaded: Promise.resolve(),
        wake: () => undefined,
        release: () => undefined,
        compileAside: () => Promise.reject(new Error("no test of this lab is checked for races")),
        compile: async (files, link, textbook) => {
          const text = files.map((file) => file.text).join("") + (textbook ? "on the textbook" : ""),
            problems = problemsIn(files);
          if (link) compiled.push(text);
          return {
            problems,
            took: 0,
            ...(link && problems.length === 0 && { program: new TextEncoder().encode(text).buffer as ArrayBuffer }),
          };
        },
      }),
      sandbox: {
        prepare: async () => undefined,
        load: async (bytes) => {
          program = new TextDecoder().decode(bytes);
        },
        withProgram: async (bytes, own, start) => {
          program = new TextDecoder().decode(bytes);
          const begun = start();
          program = new TextDecoder().decode(own);
          return begun;
        },
        start: (request, onMessage) => {
          runs.push(request as RunRequest);
          const end = verdict(request as RunRequest, program);
          void Promise.resolve().then(() => {
            if ("stderr" in Object(end)) {
              const { stderr, rows = [] } = end as Exit;
              onMessage({ kind: "told", what: "rows", json: JSON.stringify(rows) });
              return onMessage({ kind: "exit", code: 2, errors: { text: stderr, dropped: 0 } });
            }
            if ((request as RunRequest).rows) onMessage({ kind: "told", what: "rows", json: JSON.stringify(end) });
            else if ((request as RunRequest).blame)
              onMessage({ kind: "told", what: "blame", json: JSON.stringify(end) });
            else
              onMessage({
                kind: "told",
                what: "result",
                json: JSON.stringify({
                  line: "",
                  text: "",
                  digest: "",
                  ...(end === "loops"
                    ? { verdict: "failed", failure: { kind: "endless loop", message: "a loop never waits" } }
                    : end),
                }),
              });
            onMessage({ kind: "exit", code: 0 });
          });
          return () => undefined;
        },
      },
    },
  );
  model.files.replace(given);
  model.runs.choose("A");
  return { model, compiled, runs };
}

const failed = (rule: string, end = 1000) => ({
  verdict: "failed",
  failure: {
    kind: "",
    message: "it failed",
    finding: { rule, certain: true, sentence: "", where: "", text: "", hints: ["one", "two"], at: 0 },
    story: { end, events: [], servers: [] },
  },
});
const settle = async () => {
  for (let i = 0; i < 50; i++) await Promise.resolve();
};

test("a run uses the current files, and each version is compiled once", async () => {
  const { model, compiled } = setUp();
  await Promise.all([model.runs.runPart(), model.builds.build()]);
  await model.runs.runPart();
  assert.equal(compiled.length, 1);
  model.files.write("election.go", "package raft\n");
  await model.runs.runPart();
  assert.equal(compiled.length, 2);
  assert.equal(compiled[1]!.startsWith("package raft\npackage raft\n"), true);
});

test("the starter files run before the compiler has loaded", async () => {
  const { model, compiled, runs } = setUp(undefined, {
    text: writeArchive(given),
    load: async () => new ArrayBuffer(0),
  });
  await model.runs.runPart();
  assert.deepEqual([runs.length > 0, compiled.length, model.builds.loaded], [true, 0, false]);
  model.files.write("leader.go", "package raft\n");
  await Promise.all([model.builds.warmUp(), model.runs.runPart()]);
  assert.deepEqual([compiled.length, model.builds.loaded], [1, true]);
  model.files.replace(given);
  await model.runs.runPart();
  assert.equal(compiled.length, 1);
});

test("the compiler does not load while tests of the starter files are running", async () => {
  const { model } = setUp(undefined, { text: writeArchive(given), load: async () => new ArrayBuffer(0) });
  let idle = false;
  Object.defineProperty(model.runs, "idle", { get: () => idle });
  void model.warmUp();
  const later = async () => {
    await settle();
    mock.timers.tick(1000);
    await settle();
    return model.builds.loaded;
  };
  assert.equal(await later(), false);
  idle = true;
  assert.equal(await later(), true);
});

test("files with compile errors do not run, and the cursor does not move", async () => {
  const { model, runs } = setUp();
  const places: unknown[] = [],
    { open } = model.files;
  model.files.revealed.on(({ file, line }) => places.push([file, line]));
  model.files.write("leader.go", "package raft\nwrong\n");
  assert.deepEqual(await model.runs.runPart(), []);
  assert.deepEqual(
    [runs.length, model.builds.notRunReason, places, model.files.open],
    [0, "compile error at leader.go:2.", [], open],
  );
  model.files.write("leader.go", "package raft\n");
  assert.equal(model.builds.notRunReason, "");
});

test("types are checked after a pause in typing", async () => {
  const { model, compiled } = setUp();
  model.files.write("election.go", "wrong");
  await settle();
  assert.deepEqual(model.builds.problems, []);
  mock.timers.tick(300);
  await settle();
  assert.deepEqual([model.builds.problems.length, model.builds.status, compiled.length], [1, "1 compile error", 0]);
});

test("a gap is solved if it was edited, its test passes, and no failure implicates it", async () => {
  const { model } = setUp(({ test }, program) =>
    test === "Second2A" && program.includes("grant := maybe") ? failed("vote-refused") : { verdict: "passed" },
  );
  const done = () => model.gaps.steps().map((step) => step.done);
  await model.runs.runAll(1);
  assert.deepEqual(done(), [false, false]);
  const write = (vote: string) => model.files.write("election.go", given[0]!.text.replace("false", vote));
  write("maybe");
  await model.runs.runAll(1);
  assert.deepEqual([done(), model.gaps.suspect(model.runs.brokenRules[0]!)?.number], [[false, false], 1]);
  write("true");
  await model.runs.runAll(1);
  assert.deepEqual(done(), [true, false]);
});

/** Test cases for both gaps. The second gap depends on the first. */
const help: Help[] = [1, 2].map((gap) => ({
  gap,
  rule: "",
  question: "Do you say yes?",
  rows: [{ case: "S1 asks.", paper: "yes" }],
  hint: "Say yes.",
  answer: "yes()",
  ...(gap === 2 && { needs: [1] }),
}));
/** Returns a fake program's answers to the test cases. Each answer is the text written in the gap. */
const caseAnswers = (program: string) => [
  { gap: 1, rows: [{ you: /grant := (\w+)/.exec(program)![1] }] },
  { gap: 2, rows: [{ you: /commit\((\w*)\)/.exec(program)![1] }] },
];

test("a gap's own cases decide whether it is solved, even if its test passes", async () => {
  const { model } = setUp(
    ({ rows }, program) => (rows ? caseAnswers(program) : { verdict: "passed" }),
    undefined,
    help,
  );
  const write = async (vote: string, commit: string) => {
    model.files.write("election.go", given[0]!.text.replace("false", vote));
    model.files.write("leader.go", given[1]!.text.replace("commit()", `commit(${commit})`));
    await model.runs.runPart();
    await settle();
    return [model.gaps.steps().map(({ done }) => done), model.gaps.current()?.number, model.gaps.wrong?.number];
  };
  assert.deepEqual(await write("half", "yes"), [[false, true], 1, 1]);
  assert.deepEqual(model.gaps.cases(model.gaps.current()!), [
    { case: "S1 asks.", paper: "yes", you: "half", right: false },
  ]);
  assert.equal(model.gaps.verdict, "Gap 1: 1 of 1 cases fails.");
  assert.deepEqual(await write("yes", "no"), [[true, false], 2, 2]);
  assert.deepEqual(await write("half", "no"), [[false, false], 1, 1]);
  assert.deepEqual(await write("yes", "yes"), [[true, true], 2, undefined]);
});

/** Returns a model whose four gaps have a case each. Its answer is the argument of say in the gap's function. */
function withCases() {
  const answerOf = (gap: number, program: string) =>
    new RegExp(`func gap${gap}\\(\\) \\{[^}]*?say\\((\\w+)`).exec(program)?.[1] ?? "nothing";
  const { model, compiled } = setUp(
    ({ rows }, program) =>
      rows ? rows.map((gap) => ({ gap, rows: [{ you: answerOf(gap, program) }] })) : { verdict: "passed" },
    undefined,
    [1, 2, 3, 4].map((gap) => ({ ...help[0]!, gap })),
  );
  const { files, gaps, runs } = model,
    all = [...given, ...lab.services.kvraft.files, ...lab.services.shardkv1.files];
  const saying = (gap: number, word: string) => {
    const { name, text } = all[gap - 1]!;
    return { name, text: text.replace("{\n", `{\n\tsay(${word})\n`) };
  };
  return {
    model,
    compiled,
    saying,
    say: (gap: number, word: string) => files.write(saying(gap, word).name, saying(gap, word).text),
    check: () => runs.runPart().then(settle),
    open: (opened: SourceFile[], known?: number[]) => {
      files.replace(opened);
      gaps.begin(known);
      return gaps.checkOpened(opened);
    },
    ticks: () => ["", ...files.present].flatMap((folder) => gaps.stepsIn(folder).map(({ done }) => done)),
  };
}

test("checking a gap shows its cases, with no answer, a wrong one or a right one above the comment", async () => {
  const { model, say, check } = withCases();
  const shown = () => [model.gaps.cases(model.gaps.current()!)[0]!.you, model.gaps.verdict !== ""];
  model.gaps.go(1);
  await model.builds.build();
  assert.deepEqual(shown(), [undefined, false]);
  await check();
  assert.deepEqual(shown(), ["nothing", true]);
  say(1, "no");
  await check();
  assert.deepEqual(shown(), ["no", true]);
  say(1, "yes");
  await check();
  assert.deepEqual([shown(), model.gaps.current()!.done], [["yes", false], true]);
  model.files.write("election.go", given[0]!.text);
  assert.equal(model.gaps.current()!.done, false);
});

test("a change in a gap gives no verdict until the student works on that gap, even after a look at it", async () => {
  const { model, say, check } = withCases();
  const told = () => [model.gaps.verdict, failureOf(model)?.title];
  model.gaps.go(2);
  await check();
  model.gaps.go(1);
  say(1, "yes");
  say(2, "debug");
  await check();
  assert.deepEqual(told(), ["", undefined]);
  model.gaps.go(2);
  assert.deepEqual(told(), ["", undefined]);
  await check();
  assert.deepEqual(told(), ["Gap 2: 1 of 1 cases fails.", "Gap 2 gets a case wrong"]);
  model.gaps.go(1);
  assert.deepEqual([model.gaps.verdict, model.gaps.fails(model.gaps.steps()[1]!)], ["", true]);
});

test("a gap that is solved without being opened gets its tick and its test from the same check", async () => {
  const { model, say, check, ticks } = withCases();
  model.gaps.go(1);
  model.runs.choose("");
  say(1, "yes");
  say(2, "yes");
  await check();
  await settle();
  assert.deepEqual([ticks(), model.runs.passed("Third"), hasPassedPart(model)], [[true, true], true, true]);
});

test("gaps and ticks outlast all comments and a reload, but other files have gaps only with a record", async () => {
  const { model, say, check, ticks } = withCases();
  say(1, "yes");
  await check();
  for (const { name, text } of model.files.list) model.files.write(name, text.replace(/.*GAP.*\n/, ""));
  assert.deepEqual(
    [ticks(), model.gaps.unmarked],
    [
      [true, false],
      [1, 2],
    ],
  );
  const again = withCases();
  again.model.files.replace(model.files.list);
  again.model.gaps.restore(JSON.parse(JSON.stringify(model.gaps.kept)) as typeof model.gaps.kept);
  assert.deepEqual(again.ticks(), [true, false]);
  await again.open(model.files.list);
  assert.deepEqual(again.ticks(), []);
  await again.open(model.files.list, [1, 2]);
  assert.deepEqual(again.ticks(), [true, false]);
  again.model.files.write("leader.go", "package raft\n\nfunc mine() {\n}\n");
  assert.deepEqual(again.ticks(), []);
});

test("opened work is checked in every folder, and opens at its first unsolved gap", async () => {
  for (const wrong of [1, 2, 3, 4]) {
    const { model, saying, open, ticks } = withCases();
    const files = [1, 2, 3, 4].map((gap) => saying(gap, gap === wrong ? "no" : "yes"));
    // The second time, the files are those of the last build.
    for (const time of ["first", "second"]) {
      await open(files);
      assert.deepEqual(
        [ticks(), model.gaps.current()?.number, model.gaps.verdict],
        [[1, 2, 3, 4].map((gap) => gap !== wrong), wrong, `Gap ${wrong}: 1 of 1 cases fails.`],
        `gap ${wrong}, the ${time} time`,
      );
    }
  }
});

test("opened answers await their check in each folder that has some, until it has ended", async () => {
  const { model, saying, open } = withCases();
  const waiting = () => ["", "kvraft", "shardkv1"].map((folder) => model.gaps.awaitsCheck(folder));
  const checked = open([saying(1, "yes"), saying(2, "no"), ...lab.services.kvraft.files, saying(4, "yes")]);
  assert.deepEqual(waiting(), [true, false, true]);
  await checked;
  assert.deepEqual(waiting(), [false, false, false]);
  await open([saying(1, "wrong"), given[1]!]); // it does not compile
  assert.deepEqual(waiting(), [false, false, false]);
});

test("an opened Raft without gaps stays open beside a service with answers", async () => {
  const { model, saying, open } = withCases();
  await open([{ name: "raft.go", text: "package raft\n" }, saying(3, "no")]);
  assert.deepEqual([model.files.open, model.gaps.current()], ["raft.go", undefined]);
});

test("opening the starter files builds nothing, and the check of other work does not move a busy student", async () => {
  const { model, compiled, saying, open } = withCases();
  await open(given);
  assert.deepEqual(compiled, []);
  const checked = open([saying(1, "yes"), given[1]!]);
  model.gaps.go(1);
  await checked;
  assert.deepEqual([model.gaps.current()?.number, model.gaps.current()?.done], [1, true]);
});

/** Returns a model in which the Raft is the student's own, and the service's gap has a case. */
function withOwnRaft(verdict: Parameters<typeof setUp>[0]) {
  const { model, compiled } = setUp(verdict, undefined, [{ ...help[0]!, gap: 3 }]);
  const [{ name, text }] = lab.services.kvraft.files as [SourceFile];
  model.files.replace([{ name: "raft.go", text: "package raft\n" }, ...lab.services.kvraft.files]);
  const answer = async (code: string) => {
    model.gaps.go(3);
    model.files.write(name, text.replace("return", code));
    await model.builds.build();
    await settle();
    return model.gaps.current()!;
  };
  return { model, compiled, answer };
}

test("on a student's own Raft, a service's cases run on the reference Raft", async () => {
  for (const onOwnRaft of [[], [{ gap: 3, rows: [{ you: "panics" }] }]]) {
    const { model, answer } = withOwnRaft((_, program) =>
      program.endsWith("on the textbook") ? [{ gap: 3, rows: [{ you: /say\((\w+)/.exec(program)![1] }] }] : onOwnRaft,
    );
    assert.equal((await answer("say(no)")).done, false);
    assert.equal(model.gaps.lastFailedCase?.row.you, "no");
    assert.equal((await answer("say(yes)")).done, true);
  }
});

test("cases that pass on the student's Raft need no second program", async () => {
  const { compiled, answer } = withOwnRaft(() => [{ gap: 3, rows: [{ you: "yes" }] }]);
  assert.deepEqual([(await answer("say(yes)")).done, compiled.length], [true, 1]);
});

/** Solves both gaps, while a goroutine that the first one starts crashes at a line. */
async function crashAt(line: string) {
  const trace = `raft.f()\n\tlab/raft/${line} +0x1d\ncreated by raft.gap1\n\tlab/raft/election.go:5 +0x2\n`,
    stderr = `panic: impossible\n\ngoroutine 7 [running]:\n${trace}`;
  const { model } = setUp(
    ({ rows }, program) =>
      !rows ? { verdict: "passed" } : rows.includes(1) ? { stderr } : caseAnswers(program).slice(1),
    undefined,
    help,
  );
  model.files.write("election.go", given[0]!.text.replace("false", "yes"));
  model.files.write("leader.go", given[1]!.text.replace("commit()", "commit(yes)"));
  await model.builds.build();
  await settle();
  return model.gaps;
}

test("a crash in one gap's cases fails that gap, and the later gaps are still checked", async () => {
  const gaps = await crashAt("election.go:5"),
    [first, second] = gaps.steps();
  assert.deepEqual([first!.done, gaps.isUnchecked(first!), second!.done], [false, false, true]);
  assert.match(gaps.cases(first!)[0]!.why!, /panic: impossible/);
});

test("an answer that is typed during a build does not get the tick of the compiled one", async () => {
  const { model } = setUp((_, program) => caseAnswers(program), undefined, help);
  const answer = (vote: string) => model.files.write("election.go", given[0]!.text.replace("false", vote));
  answer("yes");
  model.builds.replacing.on(() => answer("half"));
  await model.builds.build();
  await settle();
  assert.equal(model.gaps.steps()[0]!.done, false);
  answer("yes");
  assert.equal(model.gaps.steps()[0]!.done, true);
});

test("a crash fails only the case that was running", async () => {
  const stderr = "panic: late\n\ngoroutine 7 [running]:\nraft.f()\n\tlab/raft/election.go:5 +0x1d\n",
    rows = ["First.", "Second.", "Third."].map((text) => ({ case: text, paper: "yes" }));
  const { model } = setUp(() => ({ stderr, rows: [{ gap: 1, rows: [{ you: "yes" }] }] }), undefined, [
    { ...help[0]!, rows },
  ]);
  model.files.write("election.go", given[0]!.text.replace("false", "yes"));
  await model.builds.build();
  await settle();
  const [first] = model.gaps.steps();
  assert.deepEqual(
    [first!.done, ...model.gaps.cases(first!).map(({ you }) => you)],
    [false, "yes", "crashes", undefined],
  );
});

test("an exit or an endless recursion fails the case that was running, and says so", async () => {
  for (const [stderr, why] of [
    ["2000/01/01 00:00:00 cannot encode\n", "it exits after printing “cannot encode”"],
    ["\nRangeError: Maximum call stack size exceeded\n", "a function keeps calling itself"],
    ["", "it exits with status 2"],
  ]) {
    const { model } = setUp(() => ({ stderr, rows: [{ gap: 1, rows: [] }] }), undefined, help);
    model.files.write("election.go", given[0]!.text.replace("false", "yes"));
    await model.gaps.check();
    const gap = model.gaps.current()!;
    assert.deepEqual(
      [model.gaps.isUnchecked(gap), model.gaps.cases(gap)[0]!.why],
      [false, `This case ends your program: ${why}.`],
    );
  }
});

test("a gap is not blamed for a bug in given code, but still for its own, also above its comment", async () => {
  const answers = (program: string) => (program.includes("bug()") ? [{ gap: 1, rows: [{ you: "no" }] }] : undefined);
  const { model } = setUp((_, program) => answers(program) ?? caseAnswers(program), undefined, help);
  const isTicked = async (vote: string, inOwn: string, inOther: string) => {
    model.files.write("election.go", given[0]!.text.replace("false", vote).replace("{\n", `{\n\t${inOwn}\n`));
    model.files.write("leader.go", given[1]!.text.replace("{\n", `{\n\t${inOther}\n`));
    await model.builds.build();
    await settle();
    return model.gaps.steps()[0]!.done;
  };
  assert.deepEqual([await isTicked("yes", "", "bug()"), await isTicked("half", "", "bug()")], [true, false]);
  assert.deepEqual([await isTicked("yes", "print()", "bug()"), await isTicked("yes", "bug()", "")], [true, false]);
});

test("a gap is not blamed for a case that panics in a later gap", async () => {
  const rows = [{ you: "panics", code: { file: "leader.go", line: 5 } }],
    answers = [1, 2].map((gap) => ({ gap, rows }));
  const { model } = setUp(
    (request) => (request.rows ? answers : { verdict: "passed" }),
    undefined,
    help.map((ofGap) => ({ ...ofGap, needs: [2] })),
  );
  model.gaps.go(2);
  model.files.write("leader.go", given[1]!.text.replace("commit()", "commit(yes)"));
  model.gaps.go(1);
  model.files.write("election.go", given[0]!.text.replace("false", "yes"));
  await model.builds.build();
  await settle();
  const { gaps } = model;
  assert.deepEqual([gaps.wrong?.number, gaps.wrongPrerequisite(gaps.steps()[0]!)?.number], [2, 2]);
});

test("a gap is unchecked, and not wrong, if other code crashes during its cases", async () => {
  for (const line of ["election.go:40", "leader.go:5"]) {
    const gaps = await crashAt(line);
    assert.deepEqual([gaps.isUnchecked(gaps.steps()[0]!), gaps.wrong], [true, undefined], line);
    assert.match(gaps.whyUnchecked(gaps.steps()[0]!), new RegExp(`^Its cases end your program at ${line}: panic`));
  }
});

test("a gap whose cases crash has no tick, although it had one and its tests pass", async () => {
  const stderr = "panic: beyond the log\n\ngoroutine 7 [running]:\nraft.apply()\n\tlab/raft/leader.go:40 +0x1d\n";
  const { model } = setUp(
    ({ rows }, program) =>
      !rows ? { verdict: "passed" } : program.includes("tooFar()") ? { stderr } : caseAnswers(program),
    undefined,
    help,
  );
  const isTicked = async (inOwn: string, inOther: string) => {
    model.files.write("election.go", given[0]!.text.replace("false", `yes${inOwn}`));
    model.files.write("leader.go", given[1]!.text + inOther);
    await model.runs.runPart();
    await settle();
    return model.gaps.steps()[0]!.done;
  };
  assert.deepEqual(
    [await isTicked("", ""), await isTicked("; tooFar()", ""), await isTicked("", "tooFar()"), await isTicked("", "")],
    [true, false, false, true],
  );
});

test("a gap whose cases cannot run is unchecked, and one passing test does not solve it", async () => {
  const { model, answer } = withOwnRaft(({ rows }) => (rows ? [] : { verdict: "passed" }));
  assert.equal(model.gaps.isUnchecked(await answer("kv.rf.Own()")), true);
  await model.runs.run(model.runs.find("Basic4A")!, 1);
  assert.equal(model.gaps.current()!.done, false);
  await model.runs.runPart();
  assert.equal(model.gaps.current()!.done, true);
  assert.equal((await answer("kv.rf.Other()")).done, false);
});

test("a link to a part opens its first unsolved gap, or else its tests, and changes no file", () => {
  const { model } = setUp();
  model.gaps.goToPart("B");
  assert.deepEqual([activityOf(model), model.runs.part, model.files.list], ["gap 2", "B", given]);
  const own = [{ name: "raft.go", text: "package raft\n" }];
  model.files.replace(own);
  for (const part of ["A", "Z"]) model.gaps.goToPart(part);
  assert.deepEqual([activityOf(model), model.files.list], ["part A", own]);
});

test("a class learns of a failed test, a wrong case and a compile error, until they are fixed", async () => {
  const { model } = setUp(
    ({ rows, test }, program) => {
      if (rows) return caseAnswers(program);
      return test === "First2A" && program.includes("grant := false") ? failed("vote-refused") : { verdict: "passed" };
    },
    undefined,
    help,
  );
  const failureWith = async (vote: string) => {
    model.files.write("election.go", given[0]!.text.replace("false", vote));
    await model.runs.runPart();
    await settle();
    return failureOf(model);
  };
  const ofTest = await failureWith("false");
  assert.deepEqual([ofTest?.title, ofTest?.rule], ["First fails", "vote-refused"]);
  assert.match(ofTest!.why, /^Gap 1 is not filled in yet/);
  model.gaps.goToPart("B");
  assert.deepEqual(failureOf(model), ofTest); // the class has moved on, but this student has not
  model.gaps.goToPart("A");
  assert.equal((await failureWith("half"))?.why, "S1 asks. Expected: yes. The code gives: half.");
  assert.equal((await failureWith("wrong"))?.why, "election.go:5: wrong");
  model.files.write("election.go", given[0]!.text.replace("false", "wrong // why?"));
  assert.equal(failureOf(model)?.title, "The code does not compile");
  assert.equal(await failureWith("yes"), undefined);
});

test("a class no longer learns of a failure of older code once other tests have run", async () => {
  const { model } = setUp(({ test }) => (test === "First2A" ? failed("vote-refused") : { verdict: "passed" }));
  await model.runs.runPart();
  model.files.write("election.go", given[0]!.text.replace("false", "true"));
  assert.equal(failureOf(model)?.title, "First fails");
  model.gaps.go(2);
  await model.runs.runPart();
  assert.equal(failureOf(model), undefined);
});

test("a class does not learn of a failed test of a gap that the student has not reached", async () => {
  const { model } = setUp(({ test }) => (test === "Third2B" ? failed("not-committed") : { verdict: "passed" }));
  model.gaps.go(2);
  await model.runs.runAll(1);
  assert.equal(failureOf(model)?.title, "Third fails");
  model.gaps.go(1);
  model.runs.choose("");
  assert.equal(failureOf(model), undefined);
});

test("a wrong case is reported to the class with its rule, also if a later gap's test has found that", async () => {
  const { model } = setUp(
    ({ rows, test }, program) => {
      if (rows) return caseAnswers(program);
      return test === "Third2B" ? failed("double-vote") : { verdict: "passed" };
    },
    undefined,
    help,
  );
  model.files.write("election.go", given[0]!.text.replace("false", "half"));
  model.gaps.go(2);
  await model.runs.runAll(1);
  await settle();
  model.gaps.go(1);
  model.runs.choose("");
  const failure = failureOf(model);
  assert.deepEqual([failure?.title, failure?.rule], ["Gap 1 gets a case wrong", "double-vote"]);
});

test("a wrong case is reported to the class until a later run no longer has it", async () => {
  const { model } = setUp(
    ({ rows }, program) => (rows ? caseAnswers(program) : failed("vote-refused")),
    undefined,
    help,
  );
  const write = (vote: string) => model.files.write("election.go", given[0]!.text.replace("false", vote));
  const run = async () => {
    await model.runs.runPart();
    await settle();
    return failureOf(model)?.title;
  };
  for (const next of ["yes", "false"]) {
    write("half");
    assert.equal(await run(), "Gap 1 gets a case wrong");
    write("half + 1");
    model.gaps.go(2);
    assert.equal(failureOf(model)?.title, "Gap 1 gets a case wrong");
    model.gaps.go(1);
    write(next);
    assert.equal(await run(), "First fails");
  }
});

test("a gap that passes its cases is not blamed for a failed test", async () => {
  const { model } = setUp(
    ({ rows }, program) => (rows ? caseAnswers(program) : failed("vote-refused")),
    undefined,
    help,
  );
  model.files.write("election.go", given[0]!.text.replace("false", "yes"));
  await model.runs.runPart();
  await settle();
  assert.deepEqual([model.gaps.steps()[0]!.done, model.gaps.suspect(model.runs.brokenRules[0]!)], [true, undefined]);
});

test("a later gap keeps its tick if its test fails because of a wrong gap, which gets the blame", async () => {
  const { model } = setUp(({ rows }, program) => (rows ? caseAnswers(program) : failed("other")), undefined, help);
  const { files, gaps, runs } = model;
  const third = runs.find("Third")!;
  const runWithVote = async (vote: string) => {
    files.write("election.go", given[0]!.text.replace("false", vote));
    await runs.run(third, 1);
    await settle();
    return [gaps.steps().map(({ done }) => done), gaps.blamed(third)?.number];
  };
  gaps.go(2);
  files.write("leader.go", given[1]!.text.replace("commit()", "commit(yes)"));
  assert.deepEqual(await runWithVote("yes"), [[true, true], undefined]);
  assert.deepEqual(await runWithVote("half"), [[false, true], 1]);
});

test("all tests of the Raft can be run while a service has gaps left", () => {
  const { files, gaps, runs } = setUp().model;
  assert.equal(runs.complete, undefined);
  files.replace([{ name: "raft.go", text: "package raft\n" }, ...lab.services.kvraft.files]);
  gaps.go(3);
  assert.equal(runs.complete, runs.all);
  files.enter("");
  assert.equal(runs.complete, runs.raft);
});

test("a service's gap is not blamed for what the Raft may have caused", async () => {
  const { model } = setUp(
    ({ rows, test }) =>
      rows ? [{ gap: 3, rows: [{ you: "no" }] }] : test === "Third2B" ? { verdict: "passed" } : failed("other"),
    undefined,
    [...help, { ...help[0]!, gap: 3 }],
  );
  const { name, text } = lab.services.kvraft.files[0]!;
  model.files.write(name, text.replace("return", "retry()"));
  model.gaps.go(3);
  await model.runs.runPart();
  await settle();
  const blamed = (test: string) => model.gaps.blamed(model.runs.find(test)!)?.number;
  assert.equal(blamed("Basic4A"), undefined);
  await model.runs.run(model.runs.find("Third")!);
  model.gaps.go(3);
  assert.deepEqual([blamed("Basic4A"), blamed("First")], [3, undefined]);
  assert.equal(model.gaps.verdict, "Gap 3: 1 of 1 cases fails.");
  model.files.enter("");
  assert.equal(model.gaps.verdict, "");
});

test("a panic is attributed to the gap that contains it, once the student has reached that", async () => {
  const at = (line: number) => ({
    verdict: "failed",
    failure: { kind: "panic", message: "it panicked", code: { file: "leader.go", line, func: "gap2" } },
  });
  const { model } = setUp(({ seed }) => at(Number(seed)));
  const first = model.runs.find("First")!;
  await model.runs.run(first, 5);
  assert.equal(model.gaps.blamed(first), undefined);
  model.gaps.go(2);
  assert.equal(model.gaps.blamed(first)?.number, 2);
  await model.runs.run(first, 1);
  assert.equal(model.gaps.blamed(first), undefined);
});

test("a panic in a service is not blamed on a wrong gap of the Raft", async () => {
  const panicAt = (line: number) => ({
    verdict: "failed",
    failure: { kind: "panic", message: "it panicked", panicIn: "student", code: { file: "kvraft/server.go", line } },
  });
  const answers = [1, 3].map((gap) => ({ gap, rows: [{ you: "no" }] }));
  const { model } = setUp(({ rows, seed }) => (rows ? answers : panicAt(Number(seed))), undefined, [
    ...help,
    { ...help[0]!, gap: 3 },
  ]);
  model.files.write("election.go", given[0]!.text.replace("false", "no"));
  await model.gaps.check();
  const { name, text } = lab.services.kvraft.files[0]!;
  model.files.write(name, text.replace("return", "retry()"));
  model.gaps.go(3);
  await model.runs.runPart();
  await settle();
  assert.equal(model.gaps.verdict, "Gap 3: 1 of 1 cases fails.");
  const basic = model.runs.find("Basic4A")!;
  for (const line of [5, 1]) {
    await model.runs.run(basic, line);
    assert.equal(model.gaps.blamed(basic)?.number, 3);
  }
});

test("no gap is blamed for a failure that a lower-case field has caused", async () => {
  const { model } = setUp(() => failed("vote-refused"));
  const first = model.runs.find("First")!;
  await model.runs.run(first, 1);
  assert.equal(model.gaps.blamed(first)?.number, 1);
  first.shown!.declaration = { type: "RequestVoteArgs", name: "term", file: "election.go", line: 1 };
  assert.equal(model.gaps.blamed(first), undefined);
});

test("an unsolved gap stays current across a reload, until the files are reset", async () => {
  const { model } = setUp(
    ({ rows }, program) => (rows ? caseAnswers(program) : { verdict: "passed" }),
    undefined,
    help,
  );
  model.files.write("election.go", given[0]!.text.replace("false", "half"));
  assert.equal(model.gaps.current()?.number, 1);
  await model.runs.runPart();
  await settle();
  assert.equal(model.gaps.current()?.number, 1);
  model.gaps.go(2);
  const { model: again } = setUp(undefined, undefined, help);
  again.files.replace(model.files.list);
  again.gaps.restore(model.gaps.kept);
  assert.equal(again.gaps.current()?.number, 2);
  again.files.replace(given);
  again.gaps.begin();
  assert.equal(again.gaps.current()?.number, 1);
});

test("after several runs, a gap's last hint is its solution", async () => {
  const { model } = setUp(
    ({ rows }, program) => (rows ? caseAnswers(program) : { verdict: "passed" }),
    undefined,
    help,
  );
  const gap = model.gaps.current()!;
  model.gaps.hint(gap);
  const hints = ["Say yes."];
  assert.deepEqual(model.gaps.hints(gap), { hints, answer: "", more: false });
  for (let i = 0; i < 3; i++) await model.runs.runPart();
  assert.equal(model.gaps.hints(gap).more, true);
  model.gaps.hint(gap);
  assert.deepEqual(model.gaps.hints(gap), { hints, answer: "yes()", more: false });
});

test("a gap's tests run only once the student has reached the gap", async () => {
  const { model } = setUp(({ test }) => (test === "Third2B" ? failed("not-committed") : { verdict: "passed" }));
  const states = () => model.runs.all.map(({ state }) => state);
  model.gaps.go(1);
  model.files.write("election.go", given[0]!.text.replace("false", "true"));
  model.runs.choose("");
  await model.runs.runPart();
  assert.deepEqual([states(), model.gaps.next()?.number], [["passed", "passed", "idle"], 2]);
  model.gaps.go(2);
  await model.runs.runPart();
  assert.deepEqual(states(), ["passed", "passed", "failed"]);
});

test("moving between gaps shows each gap's rule and position", async () => {
  const { model } = setUp();
  const places: unknown[] = [];
  model.files.revealed.on(({ file, line, column, length }) => places.push([file, line, column, length]));
  const now = () => [model.gaps.current()?.rule, model.runs.part];
  assert.deepEqual(now(), ["Vote once.", "A"]);
  model.gaps.go(2);
  model.gaps.go(1);
  assert.deepEqual(
    [now(), places],
    [
      ["Vote once.", "A"],
      [
        ["leader.go", 5, 2, 0],
        ["election.go", 5, 11, 5],
      ],
    ],
  );
  model.gaps.go(2);
  assert.deepEqual([now(), model.files.open], [["Commit what a majority has.", "B"], "leader.go"]);
});

test("the first failure is shown, and stays until the next gap's test has run", async () => {
  const { model } = setUp(({ test }) => (test === "Second2A" ? failed("vote-refused") : { verdict: "passed" }));
  assert.equal(model.runs.selected?.test.name, undefined);
  await model.runs.runPart();
  assert.equal(model.runs.selected?.test.name, "Second");
  model.gaps.go(2);
  assert.equal(model.runs.selected?.test.name, "Second");
  await model.runs.runPart();
  assert.equal(model.runs.selected?.test.name, "Third");
});

test("results stay tied to the files that ran, even after a reload", async () => {
  const { model } = setUp();
  await model.runs.runPart();
  const first = model.runs.find("First")!,
    stored = model.runs.results;
  assert.deepEqual([first.state, first.filesChanged, stored.length], ["passed", false, 2]);
  model.files.write("leader.go", "package raft\n");
  assert.equal(first.filesChanged, true);
  const { model: again } = setUp();
  again.runs.restore(stored, "Second2A");
  assert.equal(again.runs.selected?.test.name, "Second");
  assert.deepEqual(
    [again.runs.find("First2A")!.state, again.runs.find("First2A")!.filesChanged, again.runs.find("Third")!.state],
    ["passed", false, "idle"],
  );
});

test("one pass counts as no fix only if its seed has failed before", async () => {
  let fails = true;
  const { model } = setUp(() => (fails ? failed("rule") : { verdict: "passed" }));
  const first = model.runs.all[0]!;
  await model.runs.run(first, 7);
  assert.ok(!first.passedOnlyFailedSeed);
  fails = false;
  model.files.write("election.go", "package raft\n");
  await model.runs.run(first, 8);
  assert.ok(!first.passedOnlyFailedSeed);
  await model.runs.run(first, 7);
  assert.ok(first.passedOnlyFailedSeed);
  model.runs.seed = 7;
  await model.runs.many([first]);
  assert.ok(!first.passedOnlyFailedSeed);
});

test("the shortest failure is shown, and hints stay revealed while the same rule is broken", async () => {
  const lengths = [3000, 1000, 2000];
  const { model } = setUp(({ seed }) =>
    failed(Number(seed) < 9 ? "vote-refused" : "not-committed", lengths[Number(seed) % 3]),
  );
  const first = model.runs.find("First")!;
  await model.runs.run(first, 3);
  first.hint();
  model.runs.repeats = 3;
  model.runs.seed = 3;
  await model.runs.many([first]);
  assert.deepEqual([first.shown?.story?.end, first.failing, first.hints], [1000, [3, 4, 5], 1]);
  await model.runs.run(first, 9);
  assert.equal(first.hints, 0);
});

test("a hint goes when its failure does, also if a replay ends in another way", async () => {
  const diagnosis = (hint: string) => ({ rule: "", label: "Stalled", text: "", hints: [hint] });
  const stalled = (hint: string) => ({ verdict: "failed", failure: { message: "", diagnosis: diagnosis(hint) } });
  const { model } = setUp(({ seed }) => stalled(Number(seed) < 3 ? "Is there a timer?" : "Are there heartbeats?"));
  const first = model.runs.find("First")!;
  await model.runs.run(first, 1);
  first.hint();
  await model.runs.run(first, 2);
  assert.equal(first.hints, 1);
  await model.runs.run(first, 3);
  assert.deepEqual([first.hints, first.allHints], [0, ["Are there heartbeats?"]]);
  first.hint();
  await first.extend(first.shown!, async () => ({ diagnosis: diagnosis("Who holds the lock?") as Finding }));
  assert.equal(first.hints, 0);
});

test("a failure points to the method first, and to the exact line after a recorded replay", async () => {
  const at = (line: number) => ({ file: "election.go", line, func: "RequestVote" });
  const { model, compiled } = setUp(({ record }) => {
    const { failure } = failed("vote-refused");
    const timeline = { ...failure.story, ...(record && { recording: { code: at(147) } }) };
    return { verdict: "failed", failure: { ...failure, story: timeline, code: at(124) } };
  });
  const first = model.runs.find("First")!;
  await model.runs.runPart();
  assert.deepEqual([first.shown?.code?.line, compiled.length], [124, 1]); // no instrumented build yet
  await model.runs.investigation(first).record();
  assert.deepEqual([first.shown?.code?.line, first.shown?.replay, first.runs], [147, undefined, 1]);
});

test("a replay that fails in another way replaces the whole explanation", async () => {
  const { model } = setUp(({ record }) => {
    const { failure } = failed("vote-refused");
    const replayed = { message: "the replay's message", story: { ...failure.story, recording: {} } };
    return { verdict: "failed", failure: record ? replayed : { ...failure, harm: "the first run's harm" } };
  });
  const first = model.runs.find("First")!;
  await model.runs.runPart();
  await model.runs.investigation(first).record();
  const { verdict, line, harm, finding } = first.shown!;
  assert.deepEqual([verdict, line, harm, finding], ["failed", "the replay's message", undefined, undefined]);
});

test("a replay is told how the run failed, and its remark on a difference stands above the cause", async () => {
  const replay = "the run failed in another way";
  const { model, runs } = setUp(({ record }) => {
    const { failure } = failed("vote-refused");
    const replayed = { ...failure, replay, story: { ...failure.story, recording: {} } };
    return { verdict: "failed", failure: record ? replayed : { ...failure, kind: "no leader", message: "none" } };
  });
  const first = model.runs.find("First")!;
  await model.runs.runPart();
  await model.runs.investigation(first).record();
  const { kind, message } = runs.at(-1)!.original!;
  assert.deepEqual([kind, message], ["no leader", "none"]);
  assert.deepEqual(resultsOf(first.shown!)[0], {
    label: "Replay",
    headline: "",
    detail: "The run failed in another way.",
  });
});

test("a replay that diverges keeps the verdict, and reports that nothing was recorded", async () => {
  const { model } = setUp(({ record }) => (record ? { verdict: "passed" } : failed("vote-refused")));
  const first = model.runs.find("First")!;
  await model.runs.runPart();
  await model.runs.investigation(first).record();
  assert.deepEqual([first.state, first.shown?.finding?.rule], ["failed", "vote-refused"]);
  assert.match(first.shown!.replay!, /could not be recorded/);
});

test("repeating one of many runs keeps the other results", async () => {
  const { model, runs } = setUp(({ seed }) => (Number(seed) % 2 ? failed("vote-refused") : { verdict: "passed" }));
  const first = model.runs.find("First")!;
  Object.assign(model.runs, { repeats: 5, seed: 10 });
  await model.runs.many([first]);
  assert.deepEqual([first.failing, first.shown!.seed, first.runs], [[11, 13], 11, 5]);
  await model.runs.repeat(first, 12);
  assert.deepEqual([first.shown!.seed, first.shown!.verdict, first.runs, runs.at(-1)!.seed], [12, "passed", 5, "12"]);
  model.files.write("leader.go", "package raft\n");
  await model.runs.repeat(first, 13);
  assert.deepEqual([first.shown!.seed, first.runs], [13, 1]);
});

test("repeated busy loops cancel the remaining runs", async () => {
  const { model, runs } = setUp(() => "loops");
  model.runs.repeats = 500;
  await model.runs.many();
  assert.deepEqual([model.runs.looped, model.runs.idle, runs.length < 10], [true, true, true]);
});

test("a new build cancels the runs of the old program", async () => {
  const { model } = setUp();
  model.runs.repeats = 100;
  const many = model.runs.many();
  await settle();
  model.files.write("leader.go", "package raft\n");
  await model.builds.build();
  assert.ok((await many).length < 200);
  assert.equal(model.runs.idle, true);
});

test("a service adds a part with its own tests and gaps, and keeps the Raft's results", async () => {
  const { model } = setUp(({ test }, program) =>
    test === "Basic4A" && !program.includes("retry()")
      ? { verdict: "failed", service: true, failure: { kind: "no answer", message: "client 0 has waited" } }
      : { verdict: "passed" },
  );
  const { runs, gaps, files } = model,
    [{ name, text }] = lab.services.kvraft.files as [SourceFile];
  for (const file of given)
    files.write(file.name, file.text.replace("false", "true").replace("commit()", "commitAll()"));
  await runs.runAll(1);
  assert.deepEqual([runs.parts, gaps.next()], [["A", "B"], undefined]);
  files.write(name, text);
  assert.deepEqual(
    [runs.parts, runs.all.length, runs.find("First")!.filesChanged, gaps.next()?.rule],
    [["A", "B", "E"], 5, false, "Ask again."],
  );
  gaps.go(3);
  await runs.runPart();
  assert.deepEqual(
    [
      runs.part,
      runs.selected?.test.name,
      gaps.suspect(runs.brokenRules[0]!)?.number,
      gaps.steps().map(({ done }) => done),
    ],
    ["E", "Basic4A", 3, [true, true, false]],
  );
  files.write(name, text.replace("return", "retry()"));
  await runs.runPart();
  assert.deepEqual(
    [gaps.steps().every(({ done }) => done), runs.find("Speed4A")!.state, runs.find("First")!.filesChanged],
    [true, "passed", false],
  );
  files.replace(given);
  assert.deepEqual([runs.parts, runs.part, runs.selected], [["A", "B"], "A", undefined]);
});

test("the database and shards each keep their code, results and solved gaps, even after a reload", async () => {
  const { model, compiled } = setUp();
  const solve = async ({ name, text }: SourceFile, number: number) => {
    model.files.write(name, text.replace("return", `solved${number}()`));
    model.gaps.go(number);
    await model.runs.runPart();
  };
  await solve(lab.services.kvraft.files[0]!, 3);
  await solve(lab.services.shardkv1.files[0]!, 4);
  const programs = compiled.map((text) => text.match(/solved\d/g));
  assert.deepEqual(programs, [["solved3"], ["solved4"]]);
  const { model: again } = setUp();
  again.files.replace(model.files.list, model.files.open);
  again.runs.restore(model.runs.results, "");
  again.gaps.restore(model.gaps.kept);
  for (const [folder, number, part] of [
    ["kvraft", 3, "E"],
    ["shardkv1", 4, "F"],
  ] as const) {
    const [first] = again.runs.ofService(folder);
    assert.deepEqual([first!.state, first!.filesChanged], ["passed", false]);
    again.gaps.resume(folder);
    assert.deepEqual([again.gaps.current()?.number, again.gaps.current()?.done, again.runs.part], [number, true, part]);
  }
});

test("a reload keeps the current gap of the open file, whichever gap was visited last", () => {
  const numbers = [1, 2, 3, 4];
  for (const first of numbers)
    for (const last of numbers) {
      const { model } = setUp(),
        { model: again } = setUp();
      for (const { files } of Object.values(lab.services)) model.files.write(files[0]!.name, files[0]!.text);
      model.gaps.go(first);
      const { open } = model.files;
      model.gaps.go(last);
      model.files.choose(open);
      again.files.replace(model.files.list, open);
      again.files.activate(model.files.service);
      again.gaps.restore(model.gaps.kept);
      assert.equal(again.gaps.current()?.number, model.gaps.current()?.number, `gap ${first}, then gap ${last}`);
    }
});

test("the debugger never starts in a gap that the student has not reached", () => {
  const { files, gaps, debug } = setUp().model;
  const [first, second] = given.map(({ name }) => ({ file: name, line: 5, func: "" }));
  const startOf = (...codes: Code[]) => {
    const chain = codes.map((code) => ({ at: 0, server: "S0", text: "", code }));
    debug.stepper.load({
      code: codes[0]!,
      chain,
      end: 0,
      sites: [],
      lines: [],
      operands: [],
      variables: [],
      writes: [],
    });
    return debug.stepper.start.code;
  };
  assert.equal(startOf(first!, second!), first);
  files.write("election.go", given[0]!.text.replace("false", "true"));
  assert.equal(startOf(second!, first!), first);
  assert.equal(startOf(second!), undefined);
  gaps.go(2);
  files.write("leader.go", given[1]!.text.replace("commit()", "return"));
  assert.equal(startOf(second!, first!), second);
});

test("a service that does not compile stops only its own tests", async () => {
  const { files, runs, gaps, builds } = setUp().model;
  files.write("kvraft/server.go", "package kvraft // wrong");
  gaps.resume("kvraft");
  assert.deepEqual([await runs.runPart(), builds.notRunReason], [[], "compile error at kvraft/server.go:1."]);
  gaps.resume("");
  assert.notDeepEqual(await runs.runPart(), []);
  assert.deepEqual([files.service, builds.problems], ["", []]);
  gaps.resume("kvraft");
  assert.equal(files.service, "kvraft");
});

test("switching services cancels the previous service's tests, and deselects them", async () => {
  const { model } = setUp();
  const { runs, files, gaps } = model;
  for (const service of Object.values(lab.services)) files.write(service.files[0]!.name, service.files[0]!.text);
  gaps.go(3);
  runs.repeats = 100;
  const many = runs.many();
  await settle();
  gaps.go(4);
  assert.ok((await many).length < 100);
  await settle();
  const busy = runs.ofService("kvraft").filter(({ state }) => state === "waiting" || state === "running");
  assert.deepEqual([runs.idle, runs.selected, runs.part, busy], [true, undefined, "F", []]);
});

test("assigning blame passes each failure to the program, and runs no tests once the answer is known", async () => {
  const fails = (harm: string) => ({ verdict: "failed", service: true, failure: { kind: "k", message: "m", harm } });
  const failure = (harm: string) => ({ kind: "k", message: "m", harm });
  const questions = [
    { failure: failure("own"), onTextbook: [], failed: 0, of: 0 },
    { failure: failure("own"), onTextbook: [failure("other"), null, null, null], failed: 0, of: 0 },
    { failure: failure("own"), onTextbook: [failure("other"), null, null, null], failed: 4, of: 4 },
  ];
  for (const needed of [1, 2, 3]) {
    const asked: unknown[] = [];
    const { model, runs } = setUp(({ blame, seed }, program) => {
      if (blame) return asked.push(JSON.parse(JSON.stringify(blame))) === needed ? { text: "The answer." } : {};
      if (!program.includes("on the textbook")) return fails("own");
      return seed === "3" ? fails("other") : { verdict: "passed" };
    });
    model.files.write("kvraft/server.go", "package kvraft\n");
    const test = model.runs.find("Basic4A")!;
    await model.runs.run(test, 3);
    await model.runs.blame(test);
    assert.deepEqual([test.shown!.blame, asked], ["The answer.", questions.slice(0, needed)]);
    assert.equal(runs.filter(({ test }) => test).length, 1 + 4 * (needed - 1));
  }
});

test("the program withholds undisclosed details, and the page discards the seed", async (t) => {
  t.after(() => servePlan([]));
  servePlan([{ step: "result" }]);
  const { model, runs } = setUp(() => ({ verdict: "failed", failure: { kind: "", message: "" } }));
  const outcome = await model.runs.run(model.runs.find("First")!, 77);
  assert.equal(runs.at(-1)?.tells, "result");
  assert.equal(runs.at(-1)?.replay, ""); // otherwise the report would contain the seed
  const known = JSON.stringify([outcome, model.runs.results], (key, value) => (key === "took" ? 0 : value) as unknown);
  assert.equal(known.includes("77"), false);
  assert.equal(outcome?.line, "it fails");
});

test("the debugger opens at a failure, unless an unfilled gap explains it or the code was edited since", async () => {
  const { model } = setUp(({ seed }) => failed(seed === "1" ? "vote-refused" : "double-vote"));
  const first = model.runs.find("First")!;
  await model.runs.run(first, 1);
  assert.equal(model.debug.active, false);
  await model.runs.run(first, 2);
  assert.equal(model.debug.active, true);
  model.debug.close();
  first.changed.on(() => first.state === "running" && model.files.write("word.go", "package raft\n"));
  await model.runs.run(first, 2);
  assert.equal(model.debug.active, false);
  await model.debug.reproduce(first, 1); // as opening a link to the run does
  assert.equal(model.debug.active, true);
});

test("the debugger opens at a service's failure only once the Raft's gaps are filled", async () => {
  const { model } = setUp(() => failed("double-vote"));
  const service = lab.services.kvraft.files;
  model.files.replace([...given, ...service], service[0]!.name);
  await model.runs.run(model.runs.find("Basic4A")!, 1);
  assert.equal(model.debug.active, false);
  model.gaps.go(1);
  model.files.write("election.go", given[0]!.text.replace("false", "true"));
  model.gaps.go(2);
  model.files.write("leader.go", given[1]!.text.replace("commit()", "commit(1)"));
  model.gaps.go(3);
  await model.runs.run(model.runs.find("Basic4A")!, 1);
  assert.equal(model.debug.active, true);
});

test("the debugger waits for a gap's cases, however late they finish, and never covers failing ones", async (t) => {
  const { model } = withOwnRaft(({ rows }, program) => {
    if (!rows) return failed("double-vote");
    return program.endsWith("on the textbook") ? [{ gap: 3, rows: [{ you: /say\((\w+)/.exec(program)![1] }] }] : [];
  });
  const { builds, debug, files, gaps, runs } = model,
    [{ name, text }] = lab.services.kvraft.files as [SourceFile],
    onVariant = builds.onVariant.bind(builds);
  let finishCases = () => {};
  t.mock.method(builds, "onVariant", async (...args: Parameters<typeof onVariant>) => {
    await new Promise<void>((resolve) => (finishCases = resolve));
    return onVariant(...args);
  });
  /** Returns whether the debugger is open before the cases have finished, and afterwards. */
  const check = async (answer: string, run: () => Promise<unknown> = () => runs.runPart()) => {
    files.write(name, text.replace("return", `say(${answer})`));
    gaps.go(3);
    await run();
    await settle();
    const before = debug.active;
    finishCases();
    await settle();
    return [before, debug.active];
  };
  assert.deepEqual(await check("no"), [false, false]);
  assert.deepEqual(await check("yes"), [false, true]);
  assert.deepEqual(await check("maybe", () => debug.reproduce(runs.selected!, 1)), [true, false]);
});

test("checking a gap shows the result of its own test, also if an earlier test runs too", async () => {
  const { model } = setUp(undefined, undefined, [{ ...noHelp, gap: 2, test: "Second" }]);
  for (const [number, shown] of [
    [1, "First"],
    [2, "Second"],
  ] as const) {
    const { name, text } = given[number - 1]!;
    model.gaps.go(number);
    model.files.write(name, text.replace(/false|commit\(\)/, "answer()"));
    await model.runs.runPart();
    assert.equal(model.runs.selected?.test.name, shown);
  }
});

test("the end of a run leaves the test that the student has selected meanwhile", async () => {
  for (const failing of ["First2A", ""]) {
    const { runs, debug } = setUp(({ test }) =>
      test === failing ? failed("double-vote") : { verdict: "passed" },
    ).model;
    for (const start of [() => runs.runPart(), () => runs.many(), () => runs.runAll(1)]) {
      const running = start();
      runs.select(runs.find("Second"));
      await running;
      await settle();
      assert.deepEqual([runs.selected?.test.name, debug.active], ["Second", false]);
    }
    await runs.runPart();
    assert.equal(runs.selected?.test.name, failing ? "First" : "Second");
  }
});

test("work with the comments of an older version keeps its gaps, their tests and its ticks", () => {
  const { model } = setUp();
  model.files.replace(
    given.map(({ name, text }, i) => ({
      name,
      text: text.replace(/ -+/, `. Then run ${gapTests[i]}.\n\t// An older task.`).replace("false", "true"),
    })),
  );
  model.gaps.restore({ right: { 1: "grant:=true" }, chosen: 2 });
  assert.deepEqual(
    model.gaps.steps().map(({ title, test, answered, done }) => [title, test, answered, done]),
    [
      ["When to vote", "First", true, true],
      ["Commit", "Third", false, false],
    ],
  );
});

test("the Raft's tab opens a file of the Raft, even if a service's files come first", () => {
  const { model } = setUp();
  model.files.replace([...lab.services.kvraft.files, { name: "raft.go", text: "package raft\n" }]);
  model.gaps.resume("");
  assert.equal(model.files.open, "raft.go");
});

test("the search for a shorter failure changes neither the displayed run nor the counts", async () => {
  const { model } = setUp(({ seed, shorten }) =>
    shorten ? {} : seed === "5" ? failed("another-rule", 100) : failed("double-vote", seed === "7" ? 2000 : 9000),
  );
  const first = model.runs.find("First")!;
  const investigation = model.runs.investigation(first);
  await model.runs.run(first, 3);
  const before = JSON.stringify([model.runs.results, model.runs.done]);
  await investigation.findShorter();
  assert.deepEqual([investigation.shorter?.variant.seed, investigation.current?.variant.seed], [7, 3]);
  assert.equal(JSON.stringify([model.runs.results, model.runs.done]), before);
  await model.runs.run(first, 4);
  assert.equal(investigation.shorter, undefined);
});

test("a what-if run repeats the displayed run with one message delayed", async () => {
  const { model, runs } = setUp(({ changes }) => (changes ? { verdict: "passed" } : failed("double-vote")));
  const first = model.runs.find("First")!;
  const investigation = model.runs.investigation(first);
  await model.runs.run(first, 3);
  await investigation.ask(9, false);
  assert.deepEqual([runs.at(-1)?.seed, runs.at(-1)?.changes], ["3", [{ call: 4, reply: true, late: 4e8 }]]);
  assert.deepEqual([investigation.whatIf?.outcome?.verdict, first.state, first.runs], ["passed", "failed", 1]);
});

test("What if is offered for a failure only if it passes with its decisive message late or lost", async () => {
  for (const helps of ["late", "lost", "nothing"]) {
    const { model } = setUp(({ changes }) =>
      changes?.some((change) => change.call === 4 && helps in change) ? { verdict: "passed" } : failed("double-vote"),
    );
    const first = model.runs.find("First")!;
    const investigation = model.runs.investigation(first);
    await model.runs.run(first, 3);
    await investigation.tryTiming(9);
    assert.deepEqual(
      [investigation.offersWhatIf, investigation.whatIf, first.runs],
      [helps !== "nothing", undefined, 1],
    );
    await model.runs.run(first, 4);
    assert.equal(investigation.offersWhatIf, false);
  }
});

test("a failure keeps its stack and its other findings, and stores only the findings", async () => {
  const more = { stacks: "server 1 runs", also: [{ text: "server 2 voted twice", unrelated: true }] };
  const { model } = setUp(() => ({ verdict: "failed", failure: { kind: "panic", message: "", ...more } }));
  const first = model.runs.find("First")!;
  const { stacks, also } = (await model.runs.run(first, 3))!;
  assert.deepEqual([{ stacks, also }, first.stored?.shown.stacks], [more, undefined]);
});

test("a finding in a run that passes the course's test is not called a failure", async () => {
  const { model } = setUp(({ seed }) => {
    const run = failed("double-vote", Number(seed) * 1000);
    return seed === "2" ? run : { verdict: "passed", beyond: run.failure };
  });
  const first = model.runs.find("First")!;
  const { verdict, beyond } = (await model.runs.run(first, 1))!;
  assert.deepEqual([first.stateText, verdict, beyond], ["passed, with a finding", "passed", true]);
  Object.assign(model.runs, { repeats: 3, seed: 1 });
  await model.runs.many([first]);
  assert.deepEqual([first.stateText, first.shown?.seed], ["failed", 2]);
});

test("the verdict says that a link's failure did not recur, but only about the link's own run", async () => {
  const { model } = setUp(({ seed }) => (seed === "2" ? failed("double-vote") : { verdict: "passed" }));
  const first = model.runs.find("First")!;
  const verdict = () => passVerdict(first, first.shown!).join(" ");
  for (const seed of [7, 1_000_001, 3_000_001]) {
    await model.debug.reproduce(first, seed, true);
    assert.deepEqual([first.shown?.seed, first.runs], [seed, 1]);
    assert.match(verdict(), /passes this test with the link's seed.*did not recur.*Many seeds/);
    await model.debug.reproduce(first, seed);
    assert.doesNotMatch(verdict(), /link/);
  }
  await model.debug.reproduce(first, 2, true);
  assert.deepEqual([first.shown?.verdict, first.passedLinkedRun], ["failed", false]);
});
