// The student's progress through the gaps: which gap is current, which ones are solved, and their hints.

import { Emitter } from "../../ui/emitter";
import type { Builds } from "../compile/builds";
import type { Files } from "../editor/files";
import type { SourceFile } from "../editor/source";
import type { Code } from "../../pictures/recording";
import type { Crash, GapAnswers, Program } from "../run/program";
import type { BrokenRule, Runs } from "../run/runs";
import type { TestRuns } from "../run/test-runs";
import { findGaps, type Gap, GapList } from "./gap-list";
import { withGivenFunctions } from "./given-functions";

export type { Gap } from "./gap-list";
import type { Answers, Help, Lab, Row } from "../protocol";

/** A gap with the student's progress on it. `rule` is the gap's task in one sentence. */
export interface Step extends Gap {
  changed: boolean;
  done: boolean;
  rule: string;
}

/**
 * A test case of a gap, with the result of the student's code. If the gap has been edited since the last run, there is
 * no current result, and `previous` holds the old result.
 */
export interface Case extends Row {
  you?: string;
  why?: string;
  right?: boolean;
  code?: Code;
  previous?: Case;
}

/** The stored progress: the accepted code of each solved gap, by gap number, and the current gap. */
export interface KeptGaps {
  right: Record<number, string>;
  chosen: number;
  /** The gap last visited in each service, by folder. Absent in the data of older versions. */
  visited?: Record<string, number>;
}

type LastBuild = Pick<Builds, "builtFiles" | "onReference" | "onVariant">;

/** The page offers a gap's solution after the student has run the code this many times at that gap. */
const triesBeforeSolution = 3;

export class Gaps {
  /** Emitted when the current gap changes, or when gaps have been checked. */
  readonly changed = new Emitter();
  /** True while the cases of the last build run. They can outlast the tests, because they may need a second build. */
  isChecking = false;
  readonly #starterFiles: readonly SourceFile[];
  readonly #starterGaps: readonly Gap[];
  /** For each gap, the rules that a mistake in it can violate. */
  readonly #rules: readonly (readonly string[])[];
  #chosen = 0;
  #visited: Record<string, number> = {};
  /** The most recently accepted code of each gap. */
  #accepted: Record<number, string> = {};
  /** The answers of the last build to each gap's cases, with the gap's code in that build. */
  #answers: ReadonlyMap<number, Answers & { text: string }> = new Map();
  /**
   * Gaps whose cases cannot run, because the code lacks something that they need, or needs the student's own Raft, or
   * because of the given crash in other code.
   */
  #untestable: ReadonlyMap<number, Crash | undefined> = new Map();
  /** The number of runs and of requested hints at each gap. */
  #runCounts = new Map<number, number>();
  #hintCounts = new Map<number, number>();
  #checking = new AbortController();
  #cache: Partial<Record<"active" | "all", { text: string; list: GapList }>> = {};

  constructor(
    readonly files: Files,
    readonly runs: Runs,
    readonly lab: Pick<Lab, "starts" | "services" | "gaps" | "help">,
  ) {
    const services = Object.values(lab.services),
      ofServices = services.flatMap((service) => service.gaps);
    this.#starterFiles = [lab.starts[0]!, ...services].flatMap(({ files }) => files);
    this.#starterGaps = findGaps(this.#starterFiles, (number) => this.helpOf(number)?.test);
    this.#rules = [...lab.gaps, ...ofServices.map(({ kinds }) => kinds)];
    runs.due = (tests) => this.#due(tests);
    runs.featured = () => this.inProgress?.test;
    runs.started.on(() => {
      const { number } = this.current() ?? { number: 0 };
      this.#runCounts.set(number, (this.#runCounts.get(number) ?? 0) + 1);
    });
    runs.ended.on(() => this.#judgeByTests());
  }

  /** The gaps of the Raft and of the active service. */
  get #list(): GapList {
    return this.#parse("active", this.files.active);
  }

  /** Returns the gaps in a set of files. The result is cached until the text changes, because every redraw needs it. */
  #parse(key: "active" | "all", { text, list }: { text: string; list: SourceFile[] }): GapList {
    if (this.#cache[key]?.text !== text)
      this.#cache[key] = { text, list: new GapList(list, this.#starterGaps, this.#rules) };
    return this.#cache[key].list;
  }
  #isSolved = ({ number, text }: Gap): boolean => this.#accepted[number] === text;
  /** Reports whether a gap is judged by its own test cases, rather than by a test of the course. */
  #hasCases = ({ number }: Gap): boolean => Boolean(this.helpOf(number)?.rows.length) && !this.#untestable.has(number);

  helpOf(number: number): Help | undefined {
    return this.lab.help.find(({ gap }) => gap === number);
  }

  /** The progress to be stored. */
  get kept(): KeptGaps {
    return { right: this.#accepted, chosen: this.#chosen, visited: this.#visited };
  }

  /**
   * Restores stored progress. If there is none, as in the data of early versions, progress is derived from the test
   * results.
   */
  restore(kept: KeptGaps | undefined): void {
    if (kept) [this.#accepted, this.#chosen] = [kept.right, kept.chosen];
    else {
      this.#chosen = 0;
      for (const gap of this.#list.gaps) if (this.runs.passed(gap.test)) this.#accepted[gap.number] = gap.text;
    }
    this.#visited = { ...kept?.visited };
    const current = this.current();
    if (current) this.#visited[this.folderOf(current)] = current.number;
    this.changed.emit();
  }

  /** Goes to the first unsolved gap. Call it after all files have been replaced. */
  begin(): void {
    this.#chosen = 0;
    this.#visited = {};
    this.#answers = new Map();
    const next = this.next();
    // A Raft without gaps stays open if the student has only looked at a service.
    if (next && (next.changed || this.current())) this.go(next.number);
    else this.changed.emit();
  }

  /** Returns the current gap of the open file's folder: the one chosen last, or else the first unsolved one. */
  current(all = this.steps()): Step | undefined {
    const { folder } = this.files;
    const steps = all.filter((step) => this.folderOf(step) === folder);
    const find = (number?: number) => steps.find((step) => step.number === number);
    return find(this.#chosen) ?? find(this.#visited[folder]) ?? this.next(steps) ?? steps.at(-1);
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
      open = steps.filter((gap) => !gap.changed && gap !== now);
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
    return list.gaps.map((gap) => {
      const changed = list.changed(gap);
      return { ...gap, rule: this.ruleOf(gap), changed, done: changed && this.#isSolved(gap) };
    });
  }

  /** Returns the gaps of the service in a folder, active or not. The folder "" stands for the Raft itself. */
  stepsIn(folder: string): Step[] {
    return this.steps(this.#parse("all", this.files)).filter((gap) => this.folderOf(gap) === folder);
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

  /** Runs the cases of every gap that the student had changed in the last build. The files may be newer by now. */
  async check(program: Pick<Program, "rows">, builds: LastBuild): Promise<void> {
    const list = new GapList(builds.builtFiles, this.#starterGaps, this.#rules);
    const gaps = list.gaps.filter((gap) => list.changed(gap) && this.helpOf(gap.number)?.rows.length);
    this.#checking.abort();
    this.#checking = new AbortController();
    const { signal } = this.#checking;
    this.isChecking = gaps.length > 0;
    if (gaps.length === 0) {
      [this.#answers, this.#untestable] = [new Map(), new Map()];
      return;
    }
    const answers = await this.#runCases(gaps, program, builds, signal).catch(() => undefined);
    if (signal.aborted) return;
    this.isChecking = false;
    if (!answers) return this.changed.emit();
    this.#answers = new Map(
      gaps.flatMap(({ number, text }) => {
        const found = answers.find(({ gap }) => gap === number),
          rows = found && this.#rowsToShow(found, list);
        return rows ? [[number, { gap: number, rows, text }]] : [];
      }),
    );
    const unanswered = gaps.map(({ number }) => number).filter((number) => !this.#answers.has(number));
    this.#untestable = new Map(unanswered.map((number) => [number, answers.find(({ gap }) => gap === number)?.crash]));
    const wrong = list.gaps.filter((gap) => this.#failingCase(gap));
    for (const gap of gaps) {
      const row = this.#failingCase(gap);
      const needs = this.helpOf(gap.number)!.needs ?? [];
      const elsewhere = row?.code && list.at(row.code);
      if (!this.#answers.has(gap.number)) continue;
      if (!row) this.#accepted[gap.number] = gap.text;
      // A solved gap stays solved if its failing case may be caused by another gap.
      else if (!wrong.some(({ number }) => needs.includes(number)) && (!elsewhere || elsewhere.number === gap.number))
        delete this.#accepted[gap.number];
    }
    this.#judgeByTests();
  }

  /**
   * Returns the answers to some gaps' cases. A gap must not fail for a bug elsewhere. So the cases of a service may
   * have to run on the reference Raft, whose variables they set, and those of any gap with the given functions as they
   * were. Of several answers for a gap, the first one counts.
   */
  async #runCases(
    gaps: readonly Gap[],
    program: Pick<Program, "rows">,
    builds: LastBuild,
    signal: AbortSignal,
  ): Promise<GapAnswers[]> {
    const restored = withGivenFunctions(builds.builtFiles, this.#starterFiles),
      own = await program.rows(gaps, signal),
      raft = this.stepsIn(""),
      isRaftSolved = raft.length > 0 && raft.every(({ done }) => done);
    const needsReference = ({ number }: Gap) => {
      const answers = own.find(({ gap }) => gap === number);
      return !answers || (!this.#areRight(answers) && !isRaftSolved);
    };
    const ofService = gaps.filter((gap) => this.folderOf(gap) !== "");
    const onReference = ofService.some(needsReference)
      ? await builds.onReference((other) => other.rows(ofService, signal))
      : [];
    const answers = [...(onReference ?? []), ...own];
    const failing = gaps.filter(({ number }) => {
      const first = answers.find(({ gap }) => gap === number);
      return first && !this.#areRight(first);
    });
    if (!restored || failing.length === 0) return answers;
    const isOfService = failing.every((gap) => ofService.includes(gap));
    const asGiven = await builds
      .onVariant(restored, isOfService, (other) => other.rows(failing, signal, gaps))
      .catch(() => undefined); // the answers of the student's own program still stand
    return [...(asGiven ?? []).filter((found) => this.#areRight(found)), ...answers];
  }

  #areRight({ gap, rows }: GapAnswers): boolean {
    return this.helpOf(gap)!.rows.every(({ paper }, i) => rows[i]?.you === paper);
  }

  /** Returns the answers of a gap to show, or undefined if they do not allow a verdict. */
  #rowsToShow({ gap, rows, crash }: GapAnswers, list: GapList): Answers["rows"] | undefined {
    if (!crash) return rows.length === this.helpOf(gap)!.rows.length ? rows : undefined;
    // Other code runs during a gap's cases too, such as the ticker. If that crashes, the gap stays unchecked.
    if (crash.calls.every((call) => list.at(call)?.number !== gap)) return undefined;
    return [...rows, { you: "crashes", why: `This case ends your program with “${crash.message}”.` }];
  }

  /**
   * Judges the gaps whose cases cannot run. Such a gap is solved if no failed test implicates it, and all tests of its
   * part pass, because many wrong answers pass the gap's own test.
   */
  #judgeByTests(): void {
    const list = this.#list,
      suspects = this.runs.brokenRules.flatMap((breach) => this.#suspects(breach, list));
    for (const gap of list.gaps) {
      if (this.#hasCases(gap)) continue;
      if (suspects.some(({ number }) => number === gap.number)) delete this.#accepted[gap.number];
      else if (list.changed(gap) && this.#passesTests(gap)) this.#accepted[gap.number] = gap.text;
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
    return this.#untestable.has(number);
  }

  /** Says why a gap is unchecked, and what to do. */
  whyUnchecked(gap: Gap): string {
    const crash = this.#untestable.get(gap.number);
    if (crash) return `Code outside this gap ends your program with “${crash.message}”. Run a test to see where.`;
    const needs = this.folderOf(gap)
      ? "They need the given names in the service, and run it on the lab's Raft, which lacks methods that you added."
      : "They need the given names of the functions and variables.";
    return `${needs} Without them, a new answer is ticked only when all tests of its part pass.`;
  }

  /** Returns the cases of a gap, with the answers of the student's code if it has run. */
  cases(gap: Gap): Case[] {
    const help = this.helpOf(gap.number),
      answers = this.#answers.get(gap.number);
    return (help?.rows ?? []).map((row, i) => {
      const answer = answers?.rows[i];
      if (!answer) return row;
      const tried = { ...row, ...answer, right: answer.you === row.paper };
      return answers.text === gap.text ? tried : { ...row, previous: tried };
    });
  }

  #failingCase(gap: Gap): Case | undefined {
    return this.cases(gap).find(({ right }) => right === false);
  }

  /** Returns an unsolved gap that fails its own cases, and on which the cases of this gap depend. */
  wrongPrerequisite(gap: Gap): Gap | undefined {
    const needs = this.helpOf(gap.number)?.needs ?? [],
      needed = this.#list.gaps.filter(({ number }) => needs.includes(number)),
      wrong = needed.filter((other) => !this.#isSolved(other) && this.#failingCase(other));
    if (this.#isSolved(gap)) return wrong[0];
    // Two unsolved gaps can depend on each other. The earlier one goes first, unless its case panics in the later one.
    const code = this.#failingCase(gap)?.code,
      panickedIn = code && this.#list.at(code)?.number;
    return wrong.find(({ number }) => number < gap.number || number === panickedIn);
  }

  /** The unsolved gaps. A service's gap does not count beside the Raft's files. */
  get #unsolved(): Gap[] {
    const gaps = this.#list.gaps.filter((gap) => ["", this.files.folder].includes(this.folderOf(gap)));
    return gaps.filter((gap) => !this.#isSolved(gap));
  }

  /** The first gap that fails one of its cases, or the gap that makes it fail. */
  get wrong(): Gap | undefined {
    const first = this.#unsolved.find((gap) => this.#failingCase(gap));
    return first && (this.wrongPrerequisite(first) ?? first);
  }

  /** The first case of an unsolved gap that failed in the last run, even if the gap has been edited since. */
  get lastFailedCase(): { gap: Gap; row: Case } | undefined {
    const results = this.#unsolved.flatMap((gap) => this.cases(gap).map((row) => ({ gap, row: row.previous ?? row })));
    return results.find(({ row }) => row.right === false);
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
    const now = this.isOpen(gap) ? "You have not changed this gap yet. " : "";
    const help = this.helpOf(number);
    const asked = this.#hintCounts.get(number) ?? 0;
    const stuck = (this.#runCounts.get(number) ?? 0) >= triesBeforeSolution;
    return {
      hints: help && asked > 0 ? [now + help.hint] : [],
      answer: help && asked > 1 ? help.answer : "",
      more: help !== undefined && (asked < 1 || (asked < 2 && stuck)),
    };
  }

  hint({ number }: Gap): void {
    this.#hintCounts.set(number, (this.#hintCounts.get(number) ?? 0) + 1);
    this.changed.emit();
  }

  /** Reports whether a gap still has its starter code. */
  isOpen(gap: Gap): boolean {
    return !this.#list.changed(gap);
  }
  ruleOf({ number }: Gap): string {
    return this.helpOf(number)?.rule ?? "";
  }

  #suspects(breach: BrokenRule, list = this.#list): Gap[] {
    return list.suspects(breach, (gap) => this.#hasCases(gap) && this.#isSolved(gap));
  }

  /** Returns the gap that caused a violation, or undefined if that is uncertain. */
  suspect(breach: BrokenRule): Gap | undefined {
    const [gap, another] = this.#suspects(breach);
    return another ? undefined : gap;
  }

  /**
   * Returns the gap to blame for a failed test: a gap that fails one of its cases, or contains the panic or the blocked
   * call, or can violate the reported rule.
   */
  blamed({ test, shown, broken, service }: TestRuns): Gap | undefined {
    if (shown?.declaration) return undefined; // a lower-case field is the cause
    const { wrong } = this,
      enclosing = shown?.code && !shown.finding?.certain && this.#list.at(shown.code);
    // Raft tests run no service code, and any service fails on a Raft that does not replicate.
    if (wrong && (!this.folderOf(wrong) || (service && this.runs.replicates))) return wrong;
    if (enclosing && !(this.#hasCases(enclosing) && this.#isSolved(enclosing))) return enclosing;
    return broken ? this.suspect({ test: test.name, rule: broken }) : undefined;
  }

  /**
   * Moves the cursor into a gap and selects the part that contains the gap's test. A failure stays visible until the
   * next run.
   */
  go(number: number): void {
    const gap = this.#parse("all", this.files).gaps.find((found) => found.number === number);
    if (!gap) return;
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
