// The student's progress through the gaps: which gap is current, which ones are solved, and their hints.
//
// gap-list.ts finds the gaps, case-runner.ts runs their cases, and verdicts.ts keeps what those have shown.

import { Emitter } from "../../ui/emitter";
import type { Builds } from "../compile/builds";
import type { Files } from "../editor/files";
import type { SourceFile } from "../../coursework/source";
import type { Code } from "../../pictures/recording-json";
import type { Program } from "../run/program";
import type { Runs } from "../run/runs";
import type { BrokenRule } from "../../coursework/gap-list";
import type { TestRuns } from "../run/test-runs";
import { CaseRunner } from "./case-runner";
import { findGaps, type Gap, GapList } from "../../coursework/gap-list";
import { type KeptTicks, Ticks } from "./ticks";
import { type Case, Verdicts } from "./verdicts";

export type { Gap } from "../../coursework/gap-list";
import type { Help, Lab } from "../../coursework/protocol";

/** A gap with the student's progress on it. `rule` is the gap's task in one sentence. */
export interface Step extends Gap {
  /** True if the gap is solved, or the student has worked on it and has changed its code. */
  answered: boolean;
  done: boolean;
  rule: string;
}

/** The stored progress. Older versions did not store the optional fields. */
export interface KeptGaps extends KeptTicks {
  chosen: number;
  /** The gap last visited in each service, by folder. */
  visited?: Record<string, number>;
  /** The gaps that the student has worked on. */
  begun?: number[];
  /** The gaps that the work has had. They remain gaps without their comments. */
  known?: number[];
}

/** The page offers a gap's solution after the student has run the code this many times at that gap. */
const triesBeforeSolution = 3;

export class Gaps {
  /** Emitted when the current gap changes, or when gaps have been checked. */
  readonly changed = new Emitter();
  /** Emitted when the cases have run on the last build. */
  readonly checked = new Emitter();
  /** True while the cases of the last build run. They can outlast the tests, because they may need a second build. */
  isChecking = false;
  readonly #runner: CaseRunner;
  readonly #starterGaps: readonly Gap[];
  /** For each gap, the rules that a mistake in it can violate. */
  readonly #rules: readonly (readonly string[])[];
  #chosen = 0;
  #visited: Record<string, number> = {};
  readonly #verdicts = new Verdicts((number) => this.helpOf(number));
  #known = new Set<number>();
  /** The number of runs and of requested hints at each gap. */
  #runCounts = new Map<number, number>();
  #hintCounts = new Map<number, number>();
  /** The number of times that the student has gone to a gap. */
  #moves = 0;
  /** The latest check. `active` resolves when it has ended for the last build, and `all` for the other services too. */
  #check: { program: Program; stop: AbortController; active: Promise<void>; all: Promise<void> } | undefined;
  /** The number of calls of checkOpened that are under way. */
  #opening = 0;
  /** The services whose cases have run while they were not active. Each takes a build, so that is done only once. */
  #checkedServices = new Set<string>();
  #cache: Partial<Record<"active" | "all", { text: string; list: GapList }>> = {};

  constructor(
    readonly files: Files,
    readonly builds: Builds,
    readonly runs: Runs,
    readonly lab: Pick<Lab, "starts" | "services" | "gaps" | "help">,
  ) {
    const services = Object.values(lab.services),
      ofServices = services.flatMap((service) => service.gaps),
      starterFiles = [lab.starts[0]!, ...services].flatMap(({ files }) => files);
    this.#runner = new CaseRunner(builds, starterFiles, (number) => this.helpOf(number));
    this.#starterGaps = findGaps(starterFiles, (number) => this.helpOf(number)?.test);
    this.#rules = [...lab.gaps, ...ofServices.map(({ kinds }) => kinds)];
    runs.due = (tests) => this.#due(tests);
    runs.casesEnded = async () => {
      const moves = this.#moves;
      await this.#check?.active;
      return moves === this.#moves;
    };
    runs.featured = () => this.inProgress?.test;
    runs.started.on(() => {
      const { number } = this.current() ?? { number: 0 };
      this.#runCounts.set(number, (this.#runCounts.get(number) ?? 0) + 1);
      if (!this.inProgress) return;
      this.#verdicts.begun.add(number);
      void this.check();
    });
    runs.ended.on(() => this.#judgeByTests());
    builds.built.on((program) => this.#startCheck(program));
    let before = this.#all;
    files.changed.on(() => {
      this.#noteEdit(before);
      before = this.#all;
    });
  }

  /** Records which gaps the files have, and whether the student has just edited the current one. */
  #noteEdit(before: GapList): void {
    for (const { number } of this.#all.gaps) this.#known.add(number);
    const gap = this.current(),
      earlier = gap && before.find(gap.number);
    if (!earlier || earlier.within.code === gap.within.code) return;
    if (this.#all.mayBeAnswered(gap)) this.#verdicts.begun.add(gap.number);
  }

  /** The gaps of the Raft and of the active service. */
  get #list(): GapList {
    return this.#parse("active", this.files.active);
  }

  /** The gaps of the Raft and of all services. */
  get #all(): GapList {
    return this.#parse("all", this.files);
  }

  #listOf(files: readonly SourceFile[]): GapList {
    return new GapList(files, this.#starterGaps, this.#rules, this.#known);
  }

  /** Returns the gaps in a set of files. The result is cached until the text changes, because every redraw needs it. */
  #parse(key: "active" | "all", { text, list }: { text: string; list: SourceFile[] }): GapList {
    if (this.#cache[key]?.text !== text) this.#cache[key] = { text, list: this.#listOf(list) };
    return this.#cache[key].list;
  }
  #isSolved = (gap: Gap): boolean => this.#verdicts.ticks.has(gap) && !this.#verdicts.untestable.get(gap.number);
  /** Reports whether a gap is judged by its own test cases, rather than by a test of the course. */
  #hasCases = ({ number }: Gap): boolean =>
    Boolean(this.helpOf(number)?.rows.length) && !this.#verdicts.untestable.has(number);

  helpOf(number: number): Help | undefined {
    return this.lab.help.find(({ gap }) => gap === number);
  }

  /** The progress to be stored. */
  get kept(): KeptGaps {
    const [begun, known] = [[...this.#verdicts.begun], [...this.#known]];
    return { ...this.#verdicts.ticks.kept, chosen: this.#chosen, visited: this.#visited, begun, known };
  }

  /** The numbers of the gaps that a copy of the files would lose, because their package has no gap's comment left. */
  get unmarked(): readonly number[] {
    return this.#all.unmarked;
  }

  /** Sets the gaps from which the files began. Those that have a comment need not be listed. */
  #setKnown(numbers: readonly number[]): void {
    this.#known = new Set(numbers);
    this.#cache = {};
    for (const { number } of this.#all.gaps) this.#known.add(number);
  }

  /**
   * Restores stored progress. If there is none, as in the data of early versions, progress is derived from the test
   * results.
   */
  restore(kept: KeptGaps | undefined): void {
    this.#setKnown(kept?.known ?? []);
    this.#chosen = kept?.chosen ?? 0;
    if (kept) this.#verdicts.ticks = new Ticks(kept);
    else for (const gap of this.#list.gaps) if (this.#list.changed(gap) && this.runs.passed(gap.test)) this.#tick(gap);
    this.#verdicts.setBegun(kept?.begun ?? this.#changedIn(this.files.list));
    this.#visited = { ...kept?.visited };
    const current = this.current();
    if (current) this.#visited[this.folderOf(current)] = current.number;
    this.changed.emit();
  }

  /** Adds the progress of another tab, whose edits the files have just taken over. */
  merge(other: KeptGaps | undefined): void {
    const own = this.kept;
    this.restore({
      ...own,
      right: { ...own.right, ...other?.right },
      functions: { ...own.functions, ...other?.functions },
      begun: [...own.begun!, ...(other?.begun ?? [])],
      known: [...own.known!, ...(other?.known ?? [])],
    });
  }

  /**
   * Goes to the first unsolved gap. Call it after all files have been replaced. `known` has the gaps from which the new
   * files began, if there is a record of that.
   */
  begin(known: readonly number[] = []): void {
    this.#setKnown(known);
    this.#chosen = 0;
    this.#visited = {};
    this.#check?.stop.abort();
    this.isChecking = false;
    this.#verdicts.forget(this.#starterGaps);
    this.#verdicts.setBegun(this.#changedIn(this.files.list));
    const next = this.next();
    // A Raft without gaps stays open, because only its tests can show how far it is, and they have yet to run.
    if (next && this.current()) this.go(next.number);
    else this.changed.emit();
  }

  /** Returns the numbers of the gaps in some files whose code differs from the starter's. */
  #changedIn(files: readonly SourceFile[]): number[] {
    const all = this.#all,
      changed = all.gaps.filter((gap) => all.changed(gap) && files.some(({ name }) => name === gap.file));
    return changed.map(({ number }) => number);
  }

  /**
   * Checks the gaps of files that the student has opened. Then it goes to the first unsolved gap, unless the student
   * has begun to do something else.
   */
  async checkOpened(opened: readonly SourceFile[]): Promise<void> {
    const { files, runs } = this,
      [text, moves] = [files.text, this.#moves];
    for (const number of this.#changedIn(opened)) this.#verdicts.begun.add(number);
    this.#checkedServices.clear();
    if (!this.#all.gaps.some((gap) => this.#all.mayBeAnswered(gap))) return;
    await this.#checkAll();
    const isWaiting = files.text === text && this.#moves === moves && runs.idle && !runs.compiling && !runs.selected,
      next = this.next(this.steps(this.#all));
    if (isWaiting && next && this.current()?.done) this.go(next.number);
  }

  async #checkAll(): Promise<void> {
    this.#opening++;
    this.changed.emit();
    try {
      await this.check();
      // An edit ends a check early, and begins another.
      let awaited;
      do {
        awaited = this.#check;
        await awaited?.all;
      } while (awaited !== this.#check);
    } finally {
      this.#opening--;
      this.changed.emit();
    }
  }

  /** Reports whether a folder has answers that were opened, and whose cases are yet to run. */
  awaitsCheck(folder: string): boolean {
    const isWaiting = (gap: Gap) => this.folderOf(gap) === folder && this.#lacksVerdict(gap) && !this.isUnchecked(gap);
    return this.#opening > 0 && this.#all.gaps.some(isWaiting);
  }

  #lacksVerdict(gap: Gap): boolean {
    return this.#all.mayBeAnswered(gap) && !this.#isSolved(gap) && !this.fails(gap);
  }

  /** Returns the current gap of the open file's folder: the one chosen last, or else the first unsolved one. */
  current(all = this.steps()): Step | undefined {
    const { folder } = this.files;
    const steps = all.filter((step) => this.folderOf(step) === folder);
    const find = (number?: number) => steps.find((step) => step.number === number);
    return find(this.#chosen) ?? find(this.#visited[folder]) ?? this.next(steps) ?? steps.at(-1);
  }

  /** The number of the current gap. In a folder without gaps, the student is beyond all of them. */
  get #place(): number {
    return this.current()?.number ?? Infinity;
  }

  /** The gap that a run of the chosen part checks: the current one, until it is solved and its test has passed. */
  get inProgress(): Step | undefined {
    const gap = this.current();
    if (!gap || this.runs.find(gap.test)?.test.part !== this.runs.part) return undefined;
    return gap.done && this.runs.passed(gap.test) ? undefined : gap;
  }

  /** Returns the gap that contains a line of code. */
  at(code: Code): Step | undefined {
    const found = this.#list.at(code);
    return this.steps().find(({ number }) => number === found?.number);
  }

  /** Returns the first unsolved gap. */
  next(steps = this.steps()): Step | undefined {
    return steps.find(({ done }) => !done);
  }

  /** Filters out tests that cannot pass yet because they depend on a gap that the student has not reached. If that
   * leaves no test, all are returned. */
  #due(tests: readonly TestRuns[]): readonly TestRuns[] {
    const steps = this.steps(),
      now = this.current(steps),
      open = steps.filter((gap) => gap !== now && (!gap.answered || (gap.number > this.#place && this.fails(gap))));
    const part = (gap: Gap) => this.runs.find(gap.test)?.test.part ?? "";
    const due = tests.filter(({ test }) =>
      steps.some((gap) => gap.test === test.name)
        ? !open.some((gap) => gap.test === test.name)
        : !open.some((gap) => part(gap) <= test.part),
    );
    return due.length > 0 ? due : tests;
  }

  /** Returns the gaps of the Raft and of the active service. */
  steps(list = this.#list): Step[] {
    return list.gaps.map((gap) => ({
      ...gap,
      rule: this.ruleOf(gap),
      answered: !this.isOpen(gap),
      done: this.#isSolved(gap),
    }));
  }

  /** Returns the gaps of the service in a folder, active or not. The folder "" stands for the Raft itself. */
  stepsIn(folder: string): Step[] {
    return this.steps(this.#all).filter((gap) => this.folderOf(gap) === folder);
  }

  /** Returns the numbers of the gaps that a folder has lost with their functions, while it still has others. */
  missingIn(folder: string): number[] {
    if (this.stepsIn(folder).length === 0) return [];
    const own = this.#starterGaps.filter((gap) => this.folderOf(gap) === folder).map(({ number }) => number);
    return own.filter((number) => this.#known.has(number) && !this.#all.find(number));
  }

  /** Returns how many of a folder's gaps are solved. A missing one counts as unsolved. */
  scoreIn(folder: string): { done: number; of: number } {
    const steps = this.stepsIn(folder);
    return { done: steps.filter(({ done }) => done).length, of: steps.length + this.missingIn(folder).length };
  }

  folderOf({ file }: Pick<Gap, "file">): string {
    return this.files.folderOf(file);
  }

  /**
   * Returns to the gap that the student last visited in a folder or, if that gap is solved, to the first unsolved gap.
   */
  resume(folder: string): void {
    const steps = this.stepsIn(folder),
      last = steps.find(({ number }) => number === this.#visited[folder]);
    const step = last && !last.done ? last : (this.next(steps) ?? last ?? steps[0]);
    if (step) return this.go(step.number);
    this.files.enter(folder);
    if (this.runs.part === "") this.runs.choose(this.runs.parts.at(folder ? -1 : 0)!);
  }

  /** Chooses a part of the Raft, and goes to its first unsolved gap if it has one. */
  goToPart(part: string): void {
    if (!this.runs.raft.some(({ test }) => test.part === part)) return;
    const gap = this.next(this.stepsIn("").filter(({ test }) => this.runs.find(test)?.test.part === part));
    if (gap) this.go(gap.number);
    else this.runs.choose(part);
    if (this.runs.selected?.test.part !== part) this.runs.select(undefined);
  }

  /** Builds the files if necessary, and runs the cases of the Raft's gaps and of the active service's. */
  async check(): Promise<void> {
    const before = this.#check;
    await this.builds.build();
    // A new program has started its check already.
    if (before && this.#check === before && this.builds.bytes) this.#startCheck(before.program);
    await this.#check?.active;
  }

  #startCheck(program: Program): void {
    this.#check?.stop.abort();
    const stop = new AbortController(),
      active = this.#checkBuild(program, stop.signal);
    this.#check = { program, stop, active, all: active.then(() => this.#checkOtherServices(stop.signal)) };
  }

  /** Checks the gaps of the last build. The files may be newer by now. */
  async #checkBuild(program: Program, signal: AbortSignal): Promise<void> {
    this.isChecking = true;
    await this.#runCases(this.builds.builtFiles, () => true, signal, program);
    if (signal.aborted) return;
    this.isChecking = false;
    this.#judgeByTests();
    this.checked.emit();
  }

  /** Checks the answers in services that are not active, which an opened file may have. */
  async #checkOtherServices(signal: AbortSignal): Promise<void> {
    const { files, builds } = this;
    for (const folder of files.present) {
      const isIn = (gap: Pick<Gap, "file">) => this.folderOf(gap) === folder,
        isBuilt = builds.builtFiles.some(({ name }) => isIn({ file: name }));
      if (signal.aborted || isBuilt || this.#checkedServices.has(folder)) continue;
      if (!this.#all.gaps.some((gap) => isIn(gap) && this.#lacksVerdict(gap))) continue;
      await this.#runCases(files.buildOf(folder).list, isIn, signal);
      if (!signal.aborted) this.#checkedServices.add(folder);
      this.changed.emit();
    }
  }

  /** Runs the cases of the wanted gaps in the files of one program, and ticks those that pass. */
  async #runCases(
    files: readonly SourceFile[],
    isWanted: (gap: Gap) => boolean,
    signal: AbortSignal,
    program?: Program,
  ): Promise<void> {
    const list = this.#listOf(files),
      wanted = list.gaps.filter(isWanted),
      isShown = ({ number }: Gap) => this.#verdicts.begun.has(number);
    const isDue = (gap: Gap) => list.mayBeAnswered(gap) || (isShown(gap) && gap.number === this.#place),
      gaps = wanted.filter((gap) => this.helpOf(gap.number)?.rows.length && isDue(gap));
    const raft = this.stepsIn(""),
      isRaftSolved = raft.length > 0 && raft.every(({ done }) => done),
      isOfService = (gap: Gap) => this.folderOf(gap) !== "",
      run = { files, list, gaps, program, isShown, isOfService, isRaftSolved, signal };
    const answers = gaps.length > 0 ? await this.#runner.run(run).catch(() => undefined) : [];
    if (!answers || signal.aborted) return;
    this.#verdicts.forget(wanted);
    this.#verdicts.record(gaps, answers, list);
  }

  #tick(gap: Gap): void {
    this.#verdicts.ticks.add(gap, this.#all.starterOf(gap));
  }

  /**
   * Judges the gaps whose cases cannot run, but do not crash. Such a gap is solved if no failed test implicates it, and
   * all tests of its part pass, because many wrong answers pass the gap's own test.
   */
  #judgeByTests(): void {
    const list = this.#list,
      suspects = this.runs.brokenRules.flatMap((breach) => this.#suspects(breach));
    for (const gap of list.gaps) {
      if (this.#hasCases(gap) || this.#verdicts.untestable.get(gap.number)) continue;
      if (suspects.some(({ number }) => number === gap.number)) this.#verdicts.ticks.remove(gap);
      else if (list.changed(gap) && this.#passesTests(gap)) this.#tick(gap);
    }
    this.changed.emit();
  }

  #passesTests(gap: Gap): boolean {
    const own = this.runs.find(gap.test);
    if (!own || !this.isUnchecked(gap)) return this.runs.passed(gap.test);
    const ofPart = this.runs.all.filter(({ test }) => test.part === own.test.part);
    return ofPart.every(({ passedEveryTime, filesChanged }) => passedEveryTime && !filesChanged);
  }

  /** Reports whether the cases of a gap could not run in the last build. */
  isUnchecked({ number }: Gap): boolean {
    return this.#verdicts.untestable.has(number);
  }

  /** Returns the student's line at which the cases of an unchecked gap have crashed, if that is known. */
  crashLine({ number }: Gap): Pick<Code, "file" | "line"> | undefined {
    return this.#verdicts.untestable.get(number)?.calls.find(({ file }) => this.files.resolve(file));
  }

  /** Says why a gap is unchecked, and what to do. */
  whyUnchecked(gap: Gap): string {
    const crash = this.#verdicts.untestable.get(gap.number);
    const line = this.crashLine(gap),
      where = line ? `at ${line.file}:${line.line}` : "in other code";
    if (crash)
      return (
        `Its cases end your program ${where}: ${crash.message}. ` +
        "The mistake can be there, or in a value that this gap's function has set."
      );
    const needs = this.folderOf(gap)
      ? "They need the given names in the service, and run it on the lab's Raft, which lacks methods that you added."
      : "They need the given names of the functions and variables.";
    return `${needs} Without them, a new answer is ticked only when all tests of its part pass.`;
  }

  /** Returns the cases of a gap, with the answers of the student's code if it has run. */
  cases(gap: Gap): Case[] {
    return this.#verdicts.cases(gap);
  }

  /** Reports whether a gap is unsolved, and its code has failed a case. */
  fails(gap: Gap): boolean {
    return !this.#isSolved(gap) && this.#verdicts.failingCase(gap) !== undefined;
  }

  /** Returns an unsolved gap that fails its own cases, and on which the cases of this gap depend. */
  wrongPrerequisite(gap: Gap): Gap | undefined {
    const needs = this.helpOf(gap.number)?.needs ?? [],
      needed = this.#list.gaps.filter(({ number }) => needs.includes(number)),
      wrong = needed.filter((other) => this.fails(other));
    if (this.#isSolved(gap)) return wrong[0];
    // Two unsolved gaps can depend on each other. The earlier one goes first, unless its case panics in the later one.
    const code = this.#verdicts.failingCase(gap)?.code,
      panickedIn = code && this.#list.at(code)?.number;
    return wrong.find(({ number }) => number < gap.number || number === panickedIn);
  }

  /** The unsolved gaps. A service's gap does not count beside the Raft's files. */
  get #unsolved(): Gap[] {
    const gaps = this.#list.gaps.filter((gap) => ["", this.files.folder].includes(this.folderOf(gap)));
    return gaps.filter((gap) => !this.#isSolved(gap));
  }

  /**
   * The first gap that fails one of its cases, or the gap that makes it fail. A service's own gaps come first, because
   * their cases do not depend on the student's Raft.
   */
  get wrong(): Gap | undefined {
    return this.#firstWrong(this.files.folder) ?? this.#firstWrong("");
  }

  /** Is like `wrong`, for the gaps of one folder. A gap after the current one waits until the student gets there. */
  #firstWrong(folder: string): Gap | undefined {
    const first = this.#unsolved.find((gap) => this.folderOf(gap) === folder && this.fails(gap));
    return first && first.number <= this.#place ? (this.wrongPrerequisite(first) ?? first) : undefined;
  }

  /** The first case that an answer failed in the last run, even if the gap has been edited since. */
  get lastFailedCase(): { gap: Gap; row: Case } | undefined {
    for (const gap of this.#unsolved) {
      const row = this.#verdicts.lastFailedCase(gap);
      if (row) return { gap, row };
    }
    return undefined;
  }

  /** The one-line verdict while a gap fails its cases, or "". It takes precedence over any tests that pass. */
  get verdict(): string {
    const { wrong } = this;
    return wrong ? this.verdictOn(wrong) : "";
  }

  verdictOn(gap: Gap): string {
    const cases = this.cases(gap),
      failing = cases.filter(({ right }) => right === false).length;
    return `Gap ${gap.number}: ${failing} of ${cases.length} cases ${failing === 1 ? "fails" : "fail"}.`;
  }

  /** Returns the hints revealed so far, the solution if it was revealed, and whether more help is available. */
  hints(gap: Gap): { hints: readonly string[]; answer: string; more: boolean } {
    const { number } = gap;
    const help = this.helpOf(number);
    const asked = this.#hintCounts.get(number) ?? 0;
    const stuck = (this.#runCounts.get(number) ?? 0) >= triesBeforeSolution;
    return {
      hints: help && asked > 0 ? [help.hint] : [],
      answer: help && asked > 1 ? help.answer : "",
      more: help !== undefined && (asked < 1 || (asked < 2 && stuck)),
    };
  }

  hint({ number }: Gap): void {
    this.#hintCounts.set(number, (this.#hintCounts.get(number) ?? 0) + 1);
    this.changed.emit();
  }

  /** Reports whether a gap has no answer yet: see Step.answered. */
  isOpen(gap: Gap): boolean {
    return !this.#isSolved(gap) && !(this.#verdicts.begun.has(gap.number) && this.#all.changed(gap));
  }

  /** Reports whether the student has come to a gap, has passed it over, or is about to go there. */
  #isReached({ number }: Gap): boolean {
    return number <= this.#place || this.#verdicts.begun.has(number) || number === this.next()?.number;
  }

  ruleOf({ number }: Gap): string {
    return this.helpOf(number)?.rule ?? "";
  }

  #suspects(breach: BrokenRule): Gap[] {
    const isRuledOut = (gap: Gap) => this.#hasCases(gap) && this.#isSolved(gap);
    return this.#list.suspects(breach, isRuledOut, (gap) => this.isOpen(gap));
  }

  /** Returns the gap that caused a violation, or undefined if that is uncertain. */
  suspect(breach: BrokenRule): Gap | undefined {
    const [gap, another] = this.#suspects(breach);
    return gap && !another && this.#isReached(gap) ? gap : undefined;
  }

  /**
   * Returns the gap to blame for a failed test: a gap that fails one of its cases, or contains the blocked call, or can
   * violate the reported rule. A panic is blamed only on the gap, or else on the Raft or service, in which it happened.
   */
  blamed({ test, shown, broken, service }: TestRuns): Gap | undefined {
    if (shown?.declaration) return undefined; // a lower-case field is the cause
    const enclosing = shown?.code && !shown.finding?.certain ? this.#list.at(shown.code) : undefined,
      isRight = enclosing && this.#hasCases(enclosing) && this.#isSolved(enclosing),
      suspected = enclosing && !isRight && this.#isReached(enclosing) ? enclosing : undefined;
    const { panicIn = "tester" } = shown?.original ?? {};
    if (shown?.code && panicIn !== "tester") return suspected ?? this.#firstWrong(this.folderOf(shown.code));
    // Raft tests run no service code, and any service fails on a Raft that does not replicate.
    const ofService = service && this.runs.replicates ? this.#firstWrong(this.files.folder) : undefined,
      ofRule = broken ? this.suspect({ test: test.name, rule: broken }) : undefined;
    return this.#firstWrong("") ?? ofService ?? suspected ?? ofRule;
  }

  /**
   * Moves the cursor into a gap and selects the part that contains the gap's test. A failure stays visible until the
   * next run.
   */
  go(number: number): void {
    const gap = this.#all.find(number);
    if (!gap) return;
    this.#moves++;
    // A gap that the student has only checked, without an answer, is left behind without a verdict.
    const { begun } = this.#verdicts,
      stay = this.#all.gaps.filter((other) => begun.has(other.number) && (other === gap || !this.isOpen(other)));
    this.#verdicts.setBegun(stay.map((other) => other.number));
    this.files.choose(gap.file); // also activates the gap's service and its tests
    this.#visited[this.folderOf(gap)] = number;
    const lines = this.files.read(gap.file)!.split("\n");
    let line = gap.line;
    while (lines[line]?.trim().startsWith("//")) line++;
    const given = lines[line] ?? "",
      guess = /false$/.exec(given);
    this.#chosen = number;
    const test = this.runs.find(gap.test);
    if (test) this.runs.choose(test.test.part);
    if (test?.state === "idle" && this.runs.selected?.state !== "failed") this.runs.select(undefined);
    this.files.show({
      file: gap.file,
      line: line + 1,
      column: guess ? guess.index + 1 : given.length - given.trimStart().length + 1,
      length: guess ? guess[0].length : 0,
    });
    this.changed.emit();
  }
}
