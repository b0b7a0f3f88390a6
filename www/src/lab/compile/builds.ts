// Builds the student's files, and checks their types while they are written.

import { Emitter } from "../../ui/emitter";
import { count } from "../../ui/labels";
import type { Result } from "./compiler";
import type { Files } from "../editor/files";
import { placeOfImport } from "../editor/imports";
import { type Outcome, Program } from "../run/program";
import type { Sandbox } from "../run/sandbox";
import type { Problem, SourceFile } from "../editor/source";

/** What is used of the compiler. */
export interface CompilerCalls {
  /** Resolves when the compiler has begun to load, or cannot. */
  readonly begun: Promise<void>;
  /** Resolves when the compiler is loaded. */
  readonly loaded: Promise<unknown>;
  /** A task may come soon. */
  wake(): void;
  /** See Task. */
  compile(files: readonly SourceFile[], link: boolean, textbook?: boolean): Promise<Result>;
}

/** A program that was built before the page opened, and the text of its files. */
export interface First {
  text: string;
  load(): Promise<ArrayBuffer>;
}

/** If a check takes longer than this many milliseconds, the page says so. */
const checkSlow = 1000;

/** The latest build: the text of its files and, if they compiled, the program. */
interface Build {
  text: string;
  problems: Problem[];
  program?: Program;
  bytes?: ArrayBuffer;
}

export class Builds {
  /** What Go does not accept. */
  problems: readonly Problem[] = [];
  /** What the compiler does, in one line for people. */
  status = "";
  failed = false;
  /** The part of the compiler that has arrived, from 0 to 1. */
  arrived = 0;
  loaded = false;
  /** The number of programs that were built. */
  programs = 0;
  readonly changed = new Emitter();
  /** A program was built. */
  readonly built = new Emitter<Program>();
  /** The next build takes the place of the program. */
  readonly ended = new Emitter();
  #loading: CompilerCalls | undefined;
  #built: Build | undefined;
  #building: Promise<unknown> = Promise.resolve();
  #compiling = false;
  #checking = false;
  /** The files that a run did not get, and the reason. */
  #refused = { text: "", why: "" };

  /** load begins to load the compiler. first is a program that needs none. */
  constructor(
    readonly files: Files,
    readonly sandbox: Pick<Sandbox, "prepare" | "load" | "start" | "aside">,
    readonly load: (progress: (came: number, of: number) => void) => CompilerCalls,
    readonly first?: First,
  ) {
    files.changed.on(() => this.#loading?.wake());
    files.rested.on(() => void this.check());
  }

  /** The compiler, which loads when it is needed first. */
  get #compiler(): CompilerCalls {
    return (this.#loading ??= this.load((came, of) => {
      this.arrived = came / of;
      this.#say(
        `Loading Go's compiler: ${Math.round((100 * came) / of)} %. You can write meanwhile; next time it is there at once.`,
      );
    }));
  }

  /** Begins to load the compiler. */
  prepare(): Promise<void> {
    return this.#compiler.begun;
  }

  /** The program as it is sent to other tabs. */
  get bytes(): ArrayBuffer | undefined {
    return this.#built?.bytes;
  }

  /** The reason why the present files did not run; "" if there is none. */
  get refused(): string {
    return this.#refused.text === this.files.active.text ? this.#refused.why : "";
  }

  /** Builds the present files, unless this was done already. */
  build(): Promise<Problem[]> {
    // There is one build at a time. Later changes belong to the next build.
    const build = this.#building.then(() => this.#build());
    this.#building = build;
    return build;
  }

  /** Loads the compiler and runs it once, also if the program of the present files needs none. The browser
   * optimises the compiler while it runs. So this makes the student's own builds faster. */
  async warmUp(): Promise<void> {
    await this.build();
    try {
      await this.#compiler.loaded;
      await this.build(); // the files may have changed meanwhile
      if (this.loaded) return;
      this.loaded = true;
      this.#say("Go's compiler is there.");
      const { list, text } = this.files.active,
        { problems } = await this.#compiler.compile(list, true);
      if (this.files.active.text === text) this.#found(problems);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Returns the program of the present files, if Go accepts them. The cursor stays where the student writes. */
  async program(): Promise<Program | undefined> {
    const [first] = await this.build();
    let why = "";
    if (!this.#built) why = "Go's compiler is not there.";
    else if (first) why = `compile error${first.file ? ` at ${first.file}:${first.line}` : ""}.`;
    this.#refused = { text: this.files.active.text, why };
    return this.#built?.program;
  }

  /** Runs a test of the service on the textbook's Raft, once with each seed. Returns no outcomes if the
   * service does not compile with it. */
  async onTextbook(test: string, seeds: readonly number[], signal: AbortSignal): Promise<Outcome[]> {
    const own = this.bytes,
      { list, text } = this.files.active;
    const { program } = await this.#compiler.compile(list, true, true);
    if (!program || !own || own !== this.bytes) return [];
    const other = new Program(this.sandbox, text);
    return Promise.all(
      await this.sandbox.aside(program, own, () => seeds.map((seed) => other.run(test, seed, signal))),
    );
  }

  /** Adds the import that a file lacks. */
  addImport({ file, lacks }: Problem): void {
    const text = this.files.read(file);
    if (text === undefined || !lacks) return;
    const { at, add } = placeOfImport(text, lacks);
    this.files.write(file, text.slice(0, at) + add + text.slice(at));
  }

  async #build(): Promise<Problem[]> {
    try {
      await this.#takeFirst();
      if (this.#built?.text !== this.files.active.text) {
        await this.#compiler.loaded;
        this.loaded = true;
        void this.sandbox.prepare(); // while the compiler works
      }
      // The files are read only now, so that changes made while the compiler was loading need no
      // further build.
      const { list, text, raft } = this.files.active;
      if (this.#built?.text === text) return this.#built.problems;
      this.#compiling = true;
      this.#say("Compiling…");
      const { problems, program, took } = await this.#compiler.compile(list, true);
      this.ended.emit();
      this.#built = { text, problems };
      if (program) {
        await this.#take(program, text, raft);
        this.#say(`Compiled in ${(took / 1000).toFixed(1)} s.`);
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

  /** Takes the program that was built before the page opened, if it is that of the present files. */
  async #takeFirst(): Promise<void> {
    const { first } = this,
      { text, raft } = this.files.active;
    if (text !== first?.text || text === this.#built?.text) return;
    const program = await first.load().catch(() => undefined); // the compiler can build it, too
    if (!program) return;
    this.ended.emit();
    await this.#take(program, text, raft);
    this.#found([]);
  }

  async #take(program: ArrayBuffer, text: string, raft: string): Promise<void> {
    await this.sandbox.load(program);
    const built = new Program(this.sandbox, text, raft);
    this.#built = { text, problems: [], program: built, bytes: program };
    this.programs++;
    this.built.emit(built);
  }

  #fail(error: unknown): void {
    this.#say(
      `Go's compiler could not be loaded or has ended: ${String(error)}. Reload the page to try again; your work is safe.`,
      true,
    );
  }

  /** Checks the types in the present files. */
  async check(): Promise<void> {
    if (this.#checking) return;
    this.#checking = true;
    await this.#building; // it may be of these files, and finds the same
    const { list, text } = this.files.active;
    if (this.#built?.text === text) {
      this.#checking = false;
      this.#found(this.#built.problems);
      return;
    }
    const slow = setTimeout(() => {
      if (!this.#compiling && this.loaded) this.#say("Checking what you typed…");
    }, checkSlow);
    try {
      const { problems } = await this.#compiler.compile(list, false);
      if (this.files.active.text === text && this.#built?.text !== text) this.#found(problems);
    } catch {
      return; // build reports the error
    } finally {
      clearTimeout(slow);
      this.#checking = false;
    }
    if (this.files.active.text !== text) void this.check(); // the text has changed meanwhile
  }

  /** Shows the problems that a check has found. While a build runs, the page reports only on the
   * build. */
  #found(problems: readonly Problem[]): void {
    this.#show(problems);
    if (problems.length === 0 && !this.#compiling) this.#say("No compile errors.");
  }

  #show(problems: readonly Problem[]): void {
    this.problems = problems;
    if (problems.length > 0) this.#say(count(problems.length, "compile error"), true);
    else this.changed.emit();
  }

  #say(status: string, failed = false): void {
    [this.status, this.failed] = [status, failed];
    this.changed.emit();
  }
}
