// The runs of the course's tests, in as many Workers as the student has chosen.

import { Emitter } from "../../ui/emitter";
import { remember, remembered } from "../../client/web-storage";
import { Investigation } from "./investigation";
import type { Builds } from "../compile/builds";
import type { Lab } from "../compile/compiler";
import type { Files } from "../editor/files";
import type { Outcome, Program } from "./program";
import { Queue } from "./queue";
import { type Kept, TestRuns } from "./test-runs";

/** A failed test, and the rule that it found broken. */
export interface Breach {
  test: string;
  rule: string;
}

/** The largest seed that the page chooses, so that people can read seeds out. With half of them, goroutines run in any
 * order: suite.AnyOrder. */
const seedRange = 2_000_000;
/** After this many runs in a row that end in a loop which never waits, the other runs are stopped.
 * Each such run takes long, and the next one would probably end in the same way. */
const loopsMost = 2;
/** The number of seeds with which a test of a service runs on another Raft, and how many of them must fail on
 * the student's before that says something. */
const blameRuns = 4,
  blameOften = 2;
/** The storage key for the part that is shown. */
const partKey = "tabraft.lab.part";

const randomSeed = () => 1 + Math.floor(Math.random() * seedRange);

export class Runs {
  /** The tests of the Raft. */
  readonly raft: readonly TestRuns[];
  /** The number of runs of each test for many seeds. */
  times = 20;
  /** The seed that the student has chosen for the next run. */
  seed: number | undefined;
  /** The number of runs since the queue was empty, and how many of them have ended. */
  planned = 0;
  done = 0;
  readonly changed = new Emitter();
  /** Somebody has pressed Run. */
  readonly begun = new Emitter();
  /** A run has ended. */
  readonly ended = new Emitter();
  /** Each test of a batch has run once, and this is the first one that failed. */
  readonly failed = new Emitter<TestRuns>();
  /** The test whose result is shown, or undefined. */
  selected: TestRuns | undefined;
  /** Chooses the tests of a run among several. In a Raft with gaps, some cannot pass yet. */
  due = (tests: readonly TestRuns[]): readonly TestRuns[] => tests;
  /** Somebody wants to read the result of the selected test. */
  readonly asked = new Emitter();
  #files: Files;
  /** The tests of the Raft and of a service, by its folder. */
  #labs: ReadonlyMap<string, readonly TestRuns[]>;
  /** The chosen part, or null if none was chosen. */
  #part: string | null;
  #builds: Builds;
  #queue = new Queue(1, () => this.#changeSoon());
  #loops = 0;
  #changing = false;
  /** #waiting is true while a run of the chosen part waits for the compiler. #compiling is the number
   * of all runs that wait for it. */
  #waiting = false;
  #compiling = 0;
  #investigations = new Map<TestRuns, Investigation>();

  /** width is the number of tests that run at once. */
  constructor(
    lab: Pick<Lab, "tests" | "services">,
    files: Files,
    builds: Builds,
    public width: number,
  ) {
    this.raft = lab.tests.map((test) => new TestRuns(test, files));
    this.#labs = new Map(
      Object.entries(lab.services).map(([folder, { tests }]) => [
        folder,
        [...this.raft, ...tests.map((test) => new TestRuns(test, files, folder))],
      ]),
    );
    this.#part = remembered(partKey);
    this.#files = files;
    this.#builds = builds;
    builds.ended.on(() => this.stop());
    let { service } = files;
    files.changed.on(() => {
      if (files.service === service) return;
      ({ service } = files);
      if (this.selected && !this.all.includes(this.selected)) this.selected = undefined;
      this.changed.emit();
    });
  }

  /** All tests. Those of a service follow those of the Raft. */
  get all(): readonly TestRuns[] {
    return this.#labs.get(this.#files.service) ?? this.raft;
  }
  /** The names of the parts, in order. */
  get parts(): readonly string[] {
    return [...new Set(this.all.map(({ test }) => test.part))];
  }
  /** The part that is shown, or "" for all parts. */
  get part(): string {
    const { parts } = this;
    return this.#part === "" || parts.includes(this.#part ?? "") ? this.#part! : parts[0]!;
  }

  /** The tests of the chosen part. */
  get chosen(): readonly TestRuns[] {
    const { part } = this;
    return this.all.filter(({ test }) => part === "" || test.part === part);
  }
  get idle(): boolean {
    return this.#queue.idle;
  }
  /** The number of runs that have not ended. */
  get left(): number {
    return this.#queue.left;
  }
  /** True while runs wait for the compiler. */
  get compiling(): boolean {
    return this.#compiling > 0;
  }
  /** True if the runs were stopped because each of them ended in a loop that never waits. */
  get looped(): boolean {
    return this.#loops >= loopsMost;
  }
  /** The next part after the one that is shown. */
  get next(): string | undefined {
    return this.part === "" ? undefined : (this.parts[this.parts.indexOf(this.part) + 1] ?? "");
  }

  /** Returns the debugger's extra runs for a test. */
  investigation(test: TestRuns): Investigation {
    if (!this.#investigations.has(test)) this.#investigations.set(test, new Investigation(test, this.#builds));
    return this.#investigations.get(test)!;
  }

  /** Returns the test with a name, such as "InitialElection" or, as in `go test`,
   * "InitialElection2A". */
  find(name: string): TestRuns | undefined {
    return this.all.find(({ test }) => test.id === name || test.name === name);
  }

  passed(name: string): boolean {
    return this.find(name)?.passedEveryTime ?? false;
  }

  /** The situations that passed runs have put to the test. */
  get trials(): Set<string> {
    return new Set(this.all.flatMap(({ trials }) => [...trials]));
  }

  /** The rules that the tests found broken. */
  get breaches(): Breach[] {
    return this.all.flatMap(({ test, broken }) => (broken ? [{ test: test.name, rule: broken }] : []));
  }

  /** The results of the tests, to be stored. */
  get results(): Kept[] {
    return this.#everyTest.flatMap((runs) => runs.kept ?? []);
  }

  /** Returns the tests of the service in a folder, whether it is active or not. */
  ofService(folder: string): readonly TestRuns[] {
    return this.#labs.get(folder)?.slice(this.raft.length) ?? [];
  }

  /** The tests of the Raft and of every service that the student has, the active one first. */
  get #everyTest(): TestRuns[] {
    return [...new Set([...this.all, ...this.#files.present.flatMap((folder) => this.ofService(folder))])];
  }

  /** Replaces the results by those that were stored with the present files. selected is the id of the test that was
   * shown; without it, the first failure is. */
  restore(results: readonly Kept[], selected?: string): void {
    this.clear();
    const unrestored = new Set(this.#everyTest); // two services can have a test with the same id
    for (const kept of results) {
      const runs = [...unrestored].find(({ test }) => test.id === kept.shown.test);
      if (runs && unrestored.delete(runs)) runs.restore(kept);
    }
    this.selected = selected === undefined ? this.chosen.find(({ state }) => state === "failed") : this.find(selected);
    this.changed.emit();
  }

  /** Forgets all results. */
  clear(): void {
    this.stop();
    for (const runs of new Set([...this.raft, ...[...this.#labs.values()].flat()])) runs.clear();
    this.select(undefined);
  }

  /** Shows a part of the lab, or all parts for "". A reload shows it again. */
  choose(part: string): void {
    if (part === this.part) return;
    this.#part = part;
    remember(partKey, part);
    this.changed.emit();
  }

  /** Shows the result of a test, or of no test. */
  select(runs: TestRuns | undefined): void {
    this.selected = runs;
    if (runs && !this.chosen.includes(runs)) this.choose(runs.test.part);
    else this.changed.emit();
  }

  /** Shows the result of a test to somebody who has asked for it. */
  reveal(runs: TestRuns): void {
    this.select(runs);
    this.asked.emit();
  }

  /** Runs each test of the chosen part that is due once. Another call has no effect while the program is being
   * compiled. */
  async runPart(): Promise<Outcome[]> {
    if (this.#waiting) return [];
    this.#waiting = true;
    this.begun.emit();
    const program = await this.#compile();
    this.#waiting = false;
    return program ? this.#run(this.due(this.chosen), 1) : [];
  }

  /** Runs each test this many times. */
  runAll(times: number): Promise<Outcome[]> {
    this.choose("");
    return this.#run(this.all, times);
  }

  /** Runs these tests with many seeds. */
  many(tests = this.due(this.chosen)): Promise<Outcome[]> {
    return this.#run(tests, this.times);
  }

  /** Runs a test once. */
  async run(runs: TestRuns, seed = this.#first): Promise<Outcome | undefined> {
    this.select(runs);
    const [outcome] = await this.#run([runs], 1, seed);
    return outcome;
  }

  /** Repeats one of many runs, and shows it. The other results stay, unless they belong to earlier
   * files. */
  async repeat(runs: TestRuns, seed: number): Promise<void> {
    const before = runs.shown;
    runs.open(undefined);
    await this.#run([runs], 1, seed, runs.earlier);
    if (!runs.shown) runs.open(before); // it was stopped
  }

  /** Ends the tests that run, and removes those that wait. */
  stop(): void {
    this.#queue.stop();
    for (const runs of this.all) runs.forget();
  }

  /** Finds out more about the shown run: the line that broke a rule, or what happened in a run that
   * has passed. Runs keep no story, unless they fail. */
  async search(runs: TestRuns): Promise<void> {
    const { shown } = runs,
      known = shown?.verdict === "passed" ? shown.story : !shown?.finding || shown.kind;
    if (!shown || known) return;
    await runs.search(shown, async () => {
      const program = await this.#builds.program(),
        { signal } = this.#queue;
      if (shown.verdict === "passed") {
        const story = await program?.retell(shown, signal);
        return story ? { story } : {};
      }
      const code = await program?.locate(shown, signal);
      return code ? { code } : {};
    });
  }

  /** Finds out whether the service or the student's Raft has made the shown run fail: the test runs again, on a
   * Raft that is known to be right and on the student's. */
  async blame(runs: TestRuns): Promise<void> {
    const { shown } = runs,
      seeds = Array.from({ length: blameRuns }, (_, i) => shown!.seed + i),
      { signal } = this.#queue,
      { test } = shown!;
    const failed = (outcomes: readonly Outcome[]) => outcomes.filter(({ verdict }) => verdict === "failed").length;
    await runs.ask(shown!, async () => {
      const program = await this.#builds.program(),
        others = program ? await this.#builds.onTextbook(test, seeds, signal) : [];
      if (!program || others.length === 0)
        return {
          blame:
            "It cannot be said whether it is the service or the Raft: the service uses more of your Raft than another one has.",
        };
      if (failed(others) > 0)
        return {
          blame: `It is the service: it also fails on a Raft that is known to be right, with ${failed(others)} of ${blameRuns} seeds.`,
        };
      const own = failed(await Promise.all(seeds.map((seed) => program.run(test, seed, signal))));
      return {
        blame: `On a Raft that is known to be right the service passes with ${blameRuns} seeds. On yours it fails with ${own} of them${own >= blameOften ? ": look at your Raft first." : ", which is too seldom to say more."}`,
      };
    });
  }

  /** The seed of the next run: the one that the student has chosen, or any. */
  get #first(): number {
    return this.seed ?? randomSeed();
  }

  /** Returns the program. Meanwhile the page says that the tests wait for it. */
  async #compile(): Promise<Program | undefined> {
    this.#compiling++;
    this.changed.emit();
    const program = await this.#builds.program();
    this.#compiling--;
    this.changed.emit();
    return program;
  }

  /** Runs tests, with consecutive seeds from first on. If count is true, the earlier results are
   * deleted. Otherwise the runs only look for a shorter failure, and do not count. */
  async #run(tests: readonly TestRuns[], times: number, first = this.#first, count = true): Promise<Outcome[]> {
    const program = await this.#compile();
    if (!program) return [];
    this.#queue.width = this.width;
    if (this.#queue.idle) this.planned = this.done = this.#loops = 0;
    if (count) for (const runs of tests) runs.clear();
    const all: Promise<Outcome | undefined>[] = [];
    for (let i = 0; i < times; i++) for (const runs of tests) all.push(this.#enqueue(program, runs, first + i, count));
    const outcomes = (await Promise.all(all)).filter((outcome) => outcome !== undefined);
    const failed = tests.find((runs) => runs.failed && !runs.onlyFindings) ?? tests.find((runs) => runs.failed);
    if (failed) this.select(failed);
    else if (!this.selected || !tests.includes(this.selected)) this.select(tests[0]);
    const complete = times === 1 && outcomes.length === tests.length;
    if (complete && failed?.shown?.verdict === "failed") this.failed.emit(failed);
    return outcomes;
  }

  /** Resolves to undefined if the run is stopped. */
  #enqueue(program: Program, runs: TestRuns, seed: number, count: boolean): Promise<Outcome | undefined> {
    const stop = this.#queue.signal;
    this.planned++;
    runs.wait();
    return new Promise((resolve) => {
      stop.addEventListener("abort", () => resolve(undefined));
      this.#queue.add(async () => {
        runs.begin();
        let outcome: Outcome | undefined;
        try {
          outcome = await program.run(runs.test.id, seed, this.#queue.signal);
          this.#loops = outcome.loops ? this.#loops + 1 : 0;
        } finally {
          runs.end(outcome, program, count);
          resolve(outcome);
          this.done++;
          this.ended.emit();
          if (this.looped) this.stop();
        }
      });
    });
  }

  // Thousands of runs can be added at once. Listeners hear of them once.
  #changeSoon(): void {
    if (this.#changing) return;
    this.#changing = true;
    queueMicrotask(() => {
      this.#changing = false;
      this.changed.emit();
    });
  }
}
