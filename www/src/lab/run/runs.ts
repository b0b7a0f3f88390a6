// Schedules runs of the course's tests on a pool of Workers, and tracks which part and test are selected.

import { Emitter } from "../../ui/emitter";
import { personal } from "../../membership/person";
import { remember, remembered } from "../../platform/web-storage";
import { Investigation } from "./investigation";
import type { Builds } from "../compile/builds";
import type { Files } from "../editor/files";
import type { Program } from "./program";
import { hasProblem, isClean, type Outcome } from "../../coursework/outcome";
import { Queue } from "./queue";
import { type StoredResult, TestRuns } from "./test-runs";
import type { Lab } from "../../coursework/protocol";
import type { BrokenRule } from "../../coursework/gap-list";

/**
 * Random seeds are small enough to read aloud, and come from two ranges. Seeds up to seedRange keep Go's own goroutine
 * scheduling order. Seeds from firstDelayed on randomize that order and add delays.
 */
const seedRange = 1_000_000,
  firstDelayed = 3_000_001;
/** After this many consecutive runs end in a busy loop, the rest are canceled. Each such run is slow, and the next
 * would probably end the same way. */
const maxBusyLoops = 2;
/** "Service or Raft?" runs this many seeds on the textbook Raft, and the same seeds on the student's. */
const blameRuns = 4;
const cannotCompare =
  "The fault may be in the service or in the Raft. The service cannot run on the textbook Raft, " +
  "which lacks something that yours has.";
/** The storage key for the part that is shown. */
const partKey = "tabraft.lab.part";

const randomSeed = () => (Math.random() < 0.5 ? 1 : firstDelayed) + Math.floor(Math.random() * seedRange);

export class Runs {
  /** The tests of the Raft. */
  readonly raft: readonly TestRuns[];
  /** The number of runs of each test for "Many seeds". */
  repeats = 20;
  /** The seed that the student has chosen for the next run. */
  seed: number | undefined;
  /** The number of runs queued since the queue was last empty, and how many of them have finished. */
  planned = 0;
  done = 0;
  readonly changed = new Emitter();
  /** Emitted when the student has pressed Run. */
  readonly started = new Emitter();
  /** Emitted with its test when a run has ended. */
  readonly ended = new Emitter<TestRuns>();
  /** Emitted when the debugger begins an extra run. */
  readonly investigates = new Emitter();
  /** Emitted with the first failed test, once each test of a batch has run once. */
  readonly failed = new Emitter<TestRuns>();
  /** Reports whether the selected test stays in view when a file of another folder is opened. */
  pinned = (): boolean => false;
  /** Filters out the tests that cannot pass yet because of later gaps. */
  due = (tests: readonly TestRuns[]): readonly TestRuns[] => tests;
  /** Resolves when the gaps' cases have run, which can make more tests due, to whether the gap is still the same. */
  casesEnded = (): Promise<boolean> => Promise.resolve(false);
  /** Names the test whose result is shown after a run of the part in which none fails. */
  featured = (): string | undefined => undefined;
  /** Emitted when the student asks to see the selected test's result. */
  readonly revealed = new Emitter();
  #files: Files;
  #selected: TestRuns | undefined;
  /** True if the student has selected that test since starting several, whose end then leaves it in view. */
  #isChosen = false;
  /** For each service's folder: the tests of the Raft, followed by the tests of that service. */
  #testsByService: ReadonlyMap<string, readonly TestRuns[]>;
  /** The chosen part, or null if none was chosen. */
  #part: string | null;
  #builds: Builds;
  #queue = new Queue(1, () => this.#changeSoon());
  /** The number of consecutive runs that have ended in a busy loop. */
  #busyLoops = 0;
  #changeScheduled = false;
  /** #waiting is true while runPart waits for the compiler. #compiling counts all calls that wait for the compiler. */
  #waiting = false;
  #compiling = 0;
  #investigations = new Map<TestRuns, Investigation>();

  /** workers is the number of tests that run in parallel. */
  constructor(
    lab: Pick<Lab, "tests" | "services">,
    files: Files,
    builds: Builds,
    public workers: number,
  ) {
    this.raft = lab.tests.map((test) => new TestRuns(test, files));
    this.#testsByService = new Map(
      Object.entries(lab.services).map(([folder, { tests }]) => [
        folder,
        [...this.raft, ...tests.map((test) => new TestRuns(test, files, folder))],
      ]),
    );
    this.#part = remembered(personal(partKey));
    this.#files = files;
    this.#builds = builds;
    builds.replacing.on(() => this.stop());
    let { service, folder } = files;
    files.changed.on(() => {
      if (files.service === service && files.folder === folder) return;
      const switched = files.service !== service;
      ({ service, folder } = files);
      if (switched) this.stop();
      this.changed.emit();
    });
  }

  /** All tests. Those of a service follow those of the Raft. */
  get all(): readonly TestRuns[] {
    return this.#testsByService.get(this.#files.service) ?? this.raft;
  }
  /** The names of the parts, in order. */
  get parts(): readonly string[] {
    return [...new Set(this.all.map(({ test }) => test.part))];
  }
  /** The part that is shown, which is one of the open file's folder, or "" for all parts. */
  get part(): string {
    const parts = this.all.filter((runs) => this.#isInView(runs)).map(({ test }) => test.part);
    return this.#part === "" || parts.includes(this.#part ?? "") ? this.#part! : parts[0]!;
  }
  /** The test whose result is shown, or undefined. */
  get selected(): TestRuns | undefined {
    return this.all.find((runs) => runs === this.#selected && (this.#isInView(runs) || this.pinned()));
  }

  #isInView(runs: TestRuns): boolean {
    return this.#part === "" ? this.all.includes(runs) : runs.folder === this.#files.folder;
  }

  /** The tests of the chosen part. */
  get chosen(): readonly TestRuns[] {
    const { part } = this;
    return this.all.filter(({ test }) => part === "" || test.part === part);
  }
  /** The tests that "All" runs. While a service has gaps left, they are the Raft's, beside the Raft's files. */
  get complete(): readonly TestRuns[] | undefined {
    const due = this.due(this.all);
    return [this.all, ...(this.#files.folder ? [] : [this.raft])].find((all) => all.every((one) => due.includes(one)));
  }
  /** True once the Raft has passed part B, without which no service works. */
  get replicates(): boolean {
    return this.raft.every(({ test, passedEveryTime }) => test.part !== "B" || passedEveryTime);
  }
  get idle(): boolean {
    return this.#queue.idle;
  }
  /** The number of runs that have not ended. */
  get pending(): number {
    return this.#queue.pending;
  }
  /** True while runs wait for the compiler. */
  get compiling(): boolean {
    return this.#compiling > 0;
  }
  /** True if the runs were canceled because of repeated busy loops. */
  get looped(): boolean {
    return this.#busyLoops >= maxBusyLoops;
  }
  /** The part of the lab that follows the selected part. */
  get next(): string | undefined {
    return this.part === "" ? undefined : (this.parts[this.parts.indexOf(this.part) + 1] ?? "");
  }

  /** Returns the debugger's extra runs for a test. */
  investigation(test: TestRuns): Investigation {
    let investigation = this.#investigations.get(test);
    if (!investigation) {
      investigation = new Investigation(test, this.#builds);
      investigation.started.on(() => this.investigates.emit());
      this.#investigations.set(test, investigation);
    }
    return investigation;
  }

  /** True while the debugger makes an extra run. */
  get investigating(): boolean {
    return [...this.#investigations.values()].some(({ busy }) => busy);
  }

  /** Returns the test with a name, such as "InitialElection" or, as in `go test`,
   * "InitialElection2A". */
  find(name: string): TestRuns | undefined {
    return this.all.find(({ test }) => test.id === name || test.name === name);
  }

  passed(name: string): boolean {
    return this.find(name)?.passedEveryTime ?? false;
  }

  /** The situations that passed runs have exercised. */
  get trials(): Set<string> {
    return new Set(this.all.flatMap(({ trials }) => [...trials]));
  }

  /** The rules that the tests found broken. */
  get brokenRules(): BrokenRule[] {
    return this.all.flatMap(({ test, broken }) => (broken ? [{ test: test.name, rule: broken }] : []));
  }

  /** The results of the tests, to be stored. */
  get results(): StoredResult[] {
    return this.#everyTest.flatMap((runs) => runs.stored ?? []);
  }

  /** Returns the tests of the service in a folder, whether it is active or not. */
  ofService(folder: string): readonly TestRuns[] {
    return this.#testsByService.get(folder)?.slice(this.raft.length) ?? [];
  }

  /** The tests of the Raft and of every service that the student has, the active one first. */
  get #everyTest(): TestRuns[] {
    return [...new Set([...this.all, ...this.#files.present.flatMap((folder) => this.ofService(folder))])];
  }

  /** Restores stored results. `selected` is the id of the test to show, or "". */
  restore(results: readonly StoredResult[], selected: string): void {
    this.clear();
    const unrestored = new Set(this.#everyTest); // two services can have a test with the same id
    for (const kept of results) {
      const runs = [...unrestored].find(({ test }) => test.id === kept.shown.test);
      if (runs && unrestored.delete(runs)) runs.restore(kept);
    }
    this.#selected = this.find(selected);
    this.changed.emit();
  }

  /** Forgets all results. */
  clear(): void {
    this.stop();
    for (const runs of new Set([...this.raft, ...[...this.#testsByService.values()].flat()])) runs.clear();
    this.select(undefined);
  }

  /** Selects a part, or all parts for "", and shows the code that it tests. The choice survives a reload. */
  choose(part: string): void {
    this.#files.enter(this.all.find(({ test }) => test.part === part)?.folder ?? this.#files.folder);
    if (part === this.part) return;
    this.#part = part;
    // The card of another part's passed test would only push this part's task down.
    if (this.#selected && !this.#selected.failed && !this.chosen.includes(this.#selected)) this.#selected = undefined;
    remember(personal(partKey), part);
    this.changed.emit();
  }

  /** Shows the result of a test, or of no test. */
  select(runs: TestRuns | undefined): void {
    this.#isChosen = runs !== undefined;
    this.#show(runs);
  }

  /** Shows a test after a run, unless the student looks at another one. */
  #suggest(runs: TestRuns | undefined): void {
    if (!this.#isChosen || !this.selected) this.#show(runs);
  }

  #show(runs: TestRuns | undefined): void {
    this.#selected = runs;
    if (runs && !this.chosen.includes(runs)) this.choose(runs.test.part);
    else this.changed.emit();
  }

  /** Selects a test and moves the focus to its result. */
  reveal(runs: TestRuns): void {
    this.select(runs);
    this.revealed.emit();
  }

  /**
   * Runs each test of the selected part once, except for tests that depend on later gaps. Calls made while the program
   * is compiling are ignored.
   */
  async runPart(): Promise<Outcome[]> {
    if (this.#waiting) return [];
    this.#waiting = true;
    this.started.emit();
    this.#isChosen = false;
    const featured = this.featured(),
      program = await this.#compile(this.chosen);
    this.#waiting = false;
    if (!program) return [];
    const tests = this.due(this.chosen),
      { part } = this,
      casesEnded = this.casesEnded(),
      outcomes = await this.#run(tests, 1);
    if (featured && this.selected?.state === "passed" && tests.includes(this.selected))
      this.#suggest(tests.find(({ test }) => test.name === featured) ?? this.selected);
    if (outcomes.filter(isClean).length === tests.length)
      void casesEnded.then((isSameGap) => {
        if (isSameGap && part === this.part) void this.#runNewlyDue(tests, program);
      });
    return outcomes;
  }

  /** Runs the tests of gaps that the student has solved without opening them. `ran` are the tests that have passed. */
  async #runNewlyDue(ran: readonly TestRuns[], program: Program): Promise<void> {
    const more = this.due(this.chosen).filter((runs) => !ran.includes(runs));
    if (more.length > 0 && this.idle && program.text === this.#files.active.text) await this.#run(more, 1);
  }

  /** Shows all parts, and runs their tests `times` times. */
  runAll(times: number, tests = this.all): Promise<Outcome[]> {
    this.choose("");
    this.#isChosen = false;
    return this.#run(tests, times);
  }

  /** Runs these tests with many seeds. */
  many(tests = this.due(this.chosen)): Promise<Outcome[]> {
    this.#isChosen = false;
    return this.#run(tests, this.repeats);
  }

  /** Runs a test once. */
  async run(runs: TestRuns, seed = this.#nextSeed): Promise<Outcome | undefined> {
    this.select(runs);
    const [outcome] = await this.#run([runs], 1, seed);
    return outcome;
  }

  /** Runs a test with the seed from a link. */
  async reproduce(runs: TestRuns, seed: number): Promise<void> {
    runs.setLinked(await this.run(runs, seed));
  }

  /** Repeats the run with the given seed, and shows it. The other results are kept unless the files have changed. */
  async repeat(runs: TestRuns, seed: number): Promise<void> {
    const before = runs.shown;
    runs.open(undefined);
    await this.#run([runs], 1, seed, runs.filesChanged);
    if (!runs.shown) runs.open(before); // the run was canceled
  }

  /** Cancels all running and queued tests. */
  stop(): void {
    this.#queue.stop();
    for (const runs of this.#everyTest) runs.cancelQueued();
  }

  /** Repeats the displayed run, which has passed, to get its timeline. */
  async findTimeline(runs: TestRuns): Promise<void> {
    const { shown } = runs;
    await runs.extend(shown!, async () => {
      const timeline = await (await this.#builds.program())?.timeline(shown!, this.#queue.signal);
      return timeline ? { story: timeline } : {};
    });
  }

  /** Determines whether the service or the student's Raft caused the displayed failure, by repeating the test on the
   * textbook Raft and on the student's. */
  async blame(runs: TestRuns): Promise<void> {
    const { shown } = runs,
      seeds = Array.from({ length: blameRuns }, (_, i) => shown!.seed + i),
      { signal } = this.#queue,
      { test } = shown!;
    await runs.extend(shown!, async () => {
      const program = await this.#builds.program();
      if (!program) return {};
      const decide = (onTextbook: Outcome[], own: Outcome[]) => program.blame(shown!, onTextbook, own, signal);
      let blame = await decide([], []);
      if (blame) return { blame };
      const onTextbook = await this.#builds.runOnReference(test, seeds, signal);
      if (onTextbook.length === 0) return { blame: cannotCompare };
      blame = await decide(onTextbook, []);
      blame ??= await decide(onTextbook, await Promise.all(seeds.map((seed) => program.run(test, seed, signal))));
      return blame ? { blame } : {};
    });
  }

  /** The seed of the next run: the student's choice, or a random one. */
  get #nextSeed(): number {
    return this.seed ?? randomSeed();
  }

  /** Compiles the program for some tests. Meanwhile the page shows that they are waiting for it. */
  async #compile(tests: readonly TestRuns[]): Promise<Program | undefined> {
    this.#compiling++;
    this.changed.emit();
    let program = await this.#builds.program();
    if (!program && this.#isStoppedByService(tests)) {
      this.#files.activate("");
      program = await this.#builds.program();
    }
    this.#compiling--;
    this.changed.emit();
    return program;
  }

  /** Reports whether the last build may have failed only for a service that is neither open nor among the tests. */
  #isStoppedByService(tests: readonly TestRuns[]): boolean {
    const { service, folder } = this.#files,
      { problems } = this.#builds;
    if (service === "" || folder !== "" || !tests.every((runs) => this.raft.includes(runs))) return false;
    return problems.length > 0 && problems.every(({ file }) => !file || file.includes("/"));
  }

  /**
   * Runs tests with consecutive seeds, starting at `first`. If `count` is true, the runs replace the earlier results.
   * Otherwise they are only displayed.
   */
  async #run(tests: readonly TestRuns[], times: number, first = this.#nextSeed, count = true): Promise<Outcome[]> {
    const program = await this.#compile(tests);
    if (!program) return [];
    this.#queue.concurrency = this.workers;
    if (this.#queue.idle) this.planned = this.done = this.#busyLoops = 0;
    if (count) for (const runs of tests) runs.clear();
    const all: Promise<Outcome | undefined>[] = [];
    for (let i = 0; i < times; i++) for (const runs of tests) all.push(this.#enqueue(program, runs, first + i, count));
    const outcomes = (await Promise.all(all)).filter((outcome) => outcome !== undefined);
    if (!tests.every((runs) => this.#isInView(runs))) return outcomes; // the student has gone to another folder
    const failed = tests.find((runs) => runs.failed && !runs.onlyFindings) ?? tests.find((runs) => runs.failed);
    if (failed) this.#suggest(failed);
    else if (!this.selected || !tests.includes(this.selected)) this.#suggest(tests[0]);
    const complete = times === 1 && outcomes.length === tests.length;
    if (complete && failed && hasProblem(failed.shown)) this.failed.emit(failed);
    return outcomes;
  }

  /** Resolves to undefined if the run is stopped. */
  #enqueue(program: Program, runs: TestRuns, seed: number, count: boolean): Promise<Outcome | undefined> {
    const stop = this.#queue.signal;
    this.planned++;
    runs.enqueue();
    return new Promise((resolve) => {
      stop.addEventListener("abort", () => resolve(undefined));
      this.#queue.add(async () => {
        runs.begin();
        let outcome: Outcome | undefined;
        try {
          outcome = await program.run(runs.test.id, seed, this.#queue.signal);
          this.#busyLoops = outcome.loops ? this.#busyLoops + 1 : 0;
        } finally {
          runs.end(outcome, program, count);
          resolve(outcome);
          this.done++;
          this.ended.emit(runs);
          if (this.looped) this.stop();
        }
      });
    });
  }

  // Coalesces change events, because thousands of runs can be queued at once.
  #changeSoon(): void {
    if (this.#changeScheduled) return;
    this.#changeScheduled = true;
    queueMicrotask(() => {
      this.#changeScheduled = false;
      this.changed.emit();
    });
  }
}
