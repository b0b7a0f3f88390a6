// Compiles the student's files on demand, and type-checks them after each edit.

import { Emitter } from "../../ui/emitter";
import { count } from "../../ui/labels";
import type { Result } from "./compiler";
import type { Files } from "../editor/files";
import { type FindUnsent, notRecorded, Program } from "../run/program";
import type { Outcome } from "../../coursework/outcome";
import type { Sandbox } from "../run/sandbox";
import type { Problem, SourceFile } from "../../coursework/source";
import type { Change } from "../../coursework/protocol";

/** The methods of Compiler that Builds uses. */
export interface CompilerApi {
  /** Resolves when the download has started or failed. */
  readonly begun: Promise<void>;
  /** Resolves when the compiler is loaded. */
  readonly loaded: Promise<unknown>;
  /** Restarts the compiler's Worker ahead of a likely compilation. */
  wake(): void;
  /** Frees the Worker's memory until the next compilation. */
  release(): void;
  /** See Task in compiler.ts. */
  compile(files: readonly SourceFile[], link: boolean, textbook?: boolean, record?: boolean): Promise<Result>;
  /** Builds a program without delaying other compilations. The promise rejects if `signal` is aborted. */
  compileAside(files: readonly SourceFile[], signal: AbortSignal): Promise<Result>;
}

/** The precompiled program of the starter code, and the text of its files. */
export interface Precompiled {
  text: string;
  load(): Promise<ArrayBuffer>;
}

/** A type check that takes longer than this many milliseconds is shown in the status line. */
const slowCheck = 1000;
/** The replay of a run that took more than this many seconds needs the compiler's memory. */
const longRun = 0.5;

/** The latest build: its files with their text and, if they compiled, the program. */
interface Build {
  files: readonly SourceFile[];
  text: string;
  problems: Problem[];
  program?: Program;
  bytes?: ArrayBuffer;
  /** The instrumented program, which is compiled when a run is first recorded. */
  instrumented?: Promise<Result>;
}

export class Builds {
  /** The current compile errors. */
  problems: readonly Problem[] = [];
  /** The status line below the editor. */
  status = "";
  failed = false;
  /** The downloaded fraction of the compiler, from 0 to 1. */
  downloaded = 0;
  loaded = false;
  /** The number of programs that were built. */
  programs = 0;
  /** The page sets this once it has a language service. */
  findUnsent: FindUnsent | undefined;
  readonly changed = new Emitter();
  /** Emitted when a program has been built. */
  readonly built = new Emitter<Program>();
  /** Emitted when the current program is about to be replaced. */
  readonly replacing = new Emitter();
  #compilerHandle: CompilerApi | undefined;
  #built: Build | undefined;
  #building: Promise<unknown> = Promise.resolve();
  #compiling = false;
  #checking = false;
  /** The source text of the last build that could not be run, and the reason. */
  #notRun = { text: "", why: "" };

  /** `load` starts loading the compiler. The precompiled program runs without the compiler. */
  constructor(
    readonly files: Files,
    readonly sandbox: Pick<Sandbox, "prepare" | "load" | "start" | "withProgram">,
    readonly load: (progress: (loaded: number, of: number) => void) => CompilerApi,
    readonly precompiled?: Precompiled,
  ) {
    files.changed.on(() => this.#compilerHandle?.wake());
    files.settled.on(() => void this.check());
  }

  /** The compiler, loaded on first use. */
  get #compiler(): CompilerApi {
    return (this.#compilerHandle ??= this.load((loaded, of) => {
      this.downloaded = loaded / of;
      this.#setStatus("Loading the Go compiler. You can edit meanwhile."); // a screen reader would speak each percent
    }));
  }

  /** Begins to load the compiler. */
  prepare(): Promise<void> {
    return this.#compiler.begun;
  }

  /** The compiled program, for sending to other tabs. */
  get bytes(): ArrayBuffer | undefined {
    return this.#built?.bytes;
  }

  /** The files of the last build. */
  get builtFiles(): readonly SourceFile[] {
    return this.#built?.files ?? [];
  }

  /** The reason why the current files could not be run, or "". */
  get notRunReason(): string {
    return this.#notRun.text === this.files.active.text ? this.#notRun.why : "";
  }

  /** The reason why the last attempt to run failed, or "". Unlike notRunReason, it outlasts edits. */
  get lastNotRunReason(): string {
    return this.#notRun.why;
  }

  /** Compiles the current files, unless they are already compiled. */
  build(): Promise<Problem[]> {
    // Builds run one at a time. Edits made during a build go into the next one.
    const build = this.#building.then(() => this.#build());
    this.#building = build;
    return build;
  }

  /** Loads the compiler and runs it once, even if the files are precompiled. The browser optimizes the compiler as it
   * runs, which speeds up the student's first real build. */
  async warmUp(): Promise<void> {
    await this.build();
    try {
      await this.#compiler.loaded;
      await this.build(); // the files may have changed meanwhile
      if (this.loaded) return;
      this.loaded = true;
      this.#setStatus("The Go compiler is ready.");
      const { list, text } = this.files.active,
        { problems } = await this.#compiler.compile(list, true);
      if (this.files.active.text === text) this.#showCheckResult(problems);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Returns the program of the current files, or undefined if they do not compile. */
  async program(): Promise<Program | undefined> {
    const [precompiled] = await this.build();
    let why = "";
    if (!this.#built) why = "the Go compiler is not available.";
    else if (precompiled)
      why = `compile error${precompiled.file ? ` at ${precompiled.file}:${precompiled.line}` : ""}.`;
    this.#notRun = { text: this.files.active.text, why };
    return this.#built?.program;
  }

  /**
   * Returns the compiled program of the open folder, or undefined if it has errors. For the Raft's folder that is the
   * Raft alone, although the program for tests also has the active service.
   */
  async ofOpenFolder(): Promise<ArrayBuffer | undefined> {
    const { list, text } = this.files.buildOf(this.files.folder);
    if (text === this.files.active.text) return (await this.program()) && this.bytes;
    await this.#building;
    await this.#compiler.loaded;
    const { program, problems } = await this.#compiler.compile(list, true);
    if (!program) this.#show(problems);
    return program;
  }

  /** Runs a service's test on the reference Raft, once for each seed. Returns no outcomes if the service does not
   * compile against that Raft. */
  async runOnReference(test: string, seeds: readonly number[], signal: AbortSignal): Promise<Outcome[]> {
    const run = (program: Program) => Promise.all(seeds.map((seed) => program.run(test, seed, signal)));
    return (await this.onVariant(this.builtFiles, true, run)) ?? [];
  }

  /**
   * Calls `start` with the program of any files. If `textbook` is set, their service runs on the reference Raft.
   * `start` must begin its runs at once. The result is undefined if the files do not compile, or if a newer build has
   * ended.
   */
  async onVariant<T>(
    files: readonly SourceFile[],
    textbook: boolean,
    start: (program: Program) => Promise<T>,
  ): Promise<T | undefined> {
    const built = this.#built;
    if (!built?.bytes) return undefined;
    const { program } = await this.#compiler.compile(files, true, textbook);
    if (!program || built !== this.#built) return undefined;
    return this.onProgram(program, start);
  }

  /** See CompilerApi. */
  compileAside(files: readonly SourceFile[], signal: AbortSignal): Promise<Result> {
    return this.#compiler.compileAside(files, signal);
  }

  /** Calls `start` with another program than the last build's. `start` must begin its runs at once. */
  async onProgram<T>(program: ArrayBuffer, start: (program: Program) => Promise<T>): Promise<T> {
    const built = this.#built;
    if (!built?.bytes) throw new Error("the files have changed");
    return this.sandbox.withProgram(program, built.bytes, () => start(new Program(this.sandbox, built.text)));
  }

  /** Replays a run in the instrumented program, and returns the fields to add to its outcome. */
  async record(
    outcome: Outcome,
    changes: readonly Change[] | undefined,
    signal: AbortSignal,
  ): Promise<Partial<Outcome>> {
    await this.build();
    const built = this.#built;
    await this.#compiler.loaded;
    signal.throwIfAborted();
    const { list, text } = this.files.active;
    if (!built?.bytes || built.text !== text) throw new Error("the files have changed");
    const { program, problems } = await (built.instrumented ??= this.#compiler.compile(list, true, false, true));
    if (built !== this.#built) throw new Error("the files have changed");
    if (!program)
      return notRecorded(`the code does not compile with the recorder's calls in it: ${problems[0]?.message}`);
    if (outcome.took > longRun) this.#compiler.release();
    const replay = new Program(this.sandbox, text, text, this.findUnsent);
    return this.sandbox.withProgram(program, built.bytes, () => replay.record(outcome, changes, signal));
  }

  async #build(): Promise<Problem[]> {
    try {
      await this.#usePrecompiled();
      if (this.#built?.text !== this.files.active.text) {
        await this.#compiler.loaded;
        this.loaded = true;
        void this.sandbox.prepare(); // in parallel with the compilation
      }
      // Read the files after the wait, so that this build includes edits made while the compiler was loading.
      const { list, text, raft } = this.files.active;
      if (this.#built?.text === text) return this.#built.problems;
      this.#compiling = true;
      this.#setStatus("Compiling…");
      const { problems, program, took } = await this.#compiler.compile(list, true);
      this.replacing.emit();
      this.#built = { files: list, text, problems };
      if (program) {
        await this.#install(program, list, text, raft);
        this.#setStatus(`Compiled in ${(took / 1000).toFixed(1)} s.`);
      }
      this.#show(problems);
      return problems;
    } catch (error) {
      this.#built = undefined;
      this.#fail(error);
      return [];
    } finally {
      this.#compiling = false;
    }
  }

  /** Uses the precompiled program if the files are still the starter code. */
  async #usePrecompiled(): Promise<void> {
    const { precompiled } = this,
      { list, text, raft } = this.files.active;
    if (text !== precompiled?.text || text === this.#built?.text) return;
    const program = await precompiled.load().catch(() => undefined); // on failure, compile it instead
    if (!program) return;
    this.replacing.emit();
    await this.#install(program, list, text, raft);
    this.#showCheckResult([]);
  }

  async #install(program: ArrayBuffer, files: readonly SourceFile[], text: string, raft: string): Promise<void> {
    await this.sandbox.load(program);
    const built = new Program(this.sandbox, text, raft, async (fields) => (await this.findUnsent?.(fields)) ?? null);
    this.#built = { files, text, problems: [], program: built, bytes: program };
    this.programs++;
    this.built.emit(built);
  }

  #fail(error: unknown): void {
    this.#setStatus(`The Go compiler failed: ${String(error)}. Reload the page to try again.`, true);
  }

  /** Type-checks the current files. */
  async check(): Promise<void> {
    if (this.#checking) return;
    this.#checking = true;
    await this.#building; // a build of the same files makes the check unnecessary
    const { list, text } = this.files.active;
    if (this.#built?.text === text) {
      this.#checking = false;
      this.#showCheckResult(this.#built.problems);
      return;
    }
    const slow = setTimeout(() => {
      if (!this.#compiling && this.loaded) this.#setStatus("Checking types…");
    }, slowCheck);
    try {
      const { problems } = await this.#compiler.compile(list, false);
      if (this.files.active.text === text && this.#built?.text !== text) this.#showCheckResult(problems);
    } catch {
      return; // build reports the error
    } finally {
      clearTimeout(slow);
      this.#checking = false;
    }
    if (this.files.active.text !== text) void this.check(); // the text has changed meanwhile
  }

  /** Shows the result of a type check. It leaves the status line alone while a build is running. */
  #showCheckResult(problems: readonly Problem[]): void {
    this.#show(problems);
    if (problems.length === 0 && !this.#compiling) this.#setStatus("No compile errors. Ctrl-Enter runs the tests.");
  }

  #show(problems: readonly Problem[]): void {
    this.problems = problems;
    if (problems.length > 0) this.#setStatus(count(problems.length, "compile error"), true);
    else this.changed.emit();
  }

  #setStatus(status: string, failed = false): void {
    [this.status, this.failed] = [status, failed];
    this.changed.emit();
  }
}
