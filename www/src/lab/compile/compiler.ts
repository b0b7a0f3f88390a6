// The messages between the page and compiler.worker.ts, and explanations of the compiler's errors.

import { Requests } from "../../client/requests";
import { loadScript } from "../../client/program";
import { isUsed } from "./constraint";
import { joinImports, packagesByName } from "../editor/imports";
import { explainNames } from "../editor/suggest-receiver";
import type { Problem, SourceFile } from "../editor/source";

/** The page's data about the lab: lab.json, made by raft/lab/tool/compiler. */
export interface Lab {
  go: string;
  standard: string[];
  lab: string[];
  /** The file main.go that runs the tests of a Raft without a service. */
  program: string;
  tests: Test[];
  /** The key/value services with which students can go on after the Raft, by folder. */
  services: Record<string, Service>;
  /** The files that students can begin with. New students get the first ones. */
  starts: { title: string; files: SourceFile[] }[];
  figure: Statement[];
  /** The rules that a mistake in each gap can break, in the order of the gaps. */
  gaps: string[][];
  /** For the gaps, also for those of the services. */
  help: Help[];
  /** The functions that a package of the student's offers to the rows, by its folder: see packages.ts. */
  offered: Record<string, string[]>;
  meanings: Meaning[];
}

/** gaps.Help of raft/lab/tool/gaps: the cases that show whether the answer to a gap is right, a hint, and a right answer.
 * rule is its task, and question heads its cases. A mistake in one of the gaps needs can also fail the
 * cases. */
export interface Help {
  gap: number;
  rule: string;
  question: string;
  needs?: number[];
  rows: Row[];
  hint: string;
  answer: string;
}

/** A case in a sentence, and what must follow. */
export interface Row {
  case: string;
  paper: string;
}

/** A service on the student's Raft, with the files to begin with. */
export interface Service {
  title: string;
  files: SourceFile[];
  /** The file main.go that runs the tests of the Raft and of the service. */
  program: string;
  tests: Test[];
  /** Its gaps, whose numbers follow those of the Raft. kinds are the ways in which tests fail because of a
   * mistake in the gap. */
  gaps: { rule: string; kinds: string[] }[];
  /** The packages of shards.wasm that its programs need. */
  packages?: string[];
}

/** A statement of Figure 2: see raft/lab/tool/mutants. A breach is reported as one of the rules. trials has
 * the situations that show whether a Raft keeps it, each with a test that brings it about. */
export interface Statement {
  part: string;
  text: string;
  rules: string[];
  trials: { trial: string; test: string }[];
}

/** An explanation of a compiler error: see raft/lab/tool/submission. */
export interface Meaning {
  pattern: string;
  text: string;
}

/** One test of the suite. */
export interface Test {
  id: string;
  name: string;
  part: string;
  title: string;
  servers: number;
}

/** A file to load, with its size in bytes before compression. */
export interface Large {
  address: string;
  size: number;
}

/** modules has both files after another Worker has compiled them. shards is the address of shards.wasm, which the
 * Worker loads for the first service that needs it. */
export interface Load {
  kind: "load";
  number: number;
  lab: Lab;
  program: Large;
  packages: Large;
  shards: string;
  modules?: WebAssembly.Module[];
}

/** Without link, the compiler only checks types. With textbook, the service gets the textbook's Raft in place
 * of the student's. */
export interface Task {
  kind: "task";
  number: number;
  files: SourceFile[];
  link: boolean;
  textbook: boolean;
}

export type Answer =
  | { kind: "came"; bytes: number }
  | {
      kind: "done";
      number: number;
      problems: Problem[];
      program?: ArrayBuffer;
      took: number;
      modules?: WebAssembly.Module[];
    }
  | { kind: "failed"; number: number; why: string };

/** Parses messages such as "clock/clock.go:12:3: message". A line that begins with a tab belongs to
 * the previous message. */
export function readProblems(said: string, meanings: readonly Meaning[]): Problem[] {
  const problems: Problem[] = [];
  for (const line of said.split("\n")) {
    if (line.trim() === "") continue;
    const last = problems.at(-1);
    if (line.startsWith("\t") && last) {
      last.message += `\n${line}`;
      continue;
    }
    const position = /^(?:\.\/)?([^:]+\.go):(\d+)(?::(\d+))?: (.*)$/.exec(line);
    const own = position && position[1] !== "main.go";
    const message = position ? position[4]! : line;
    problems.push({
      file: own ? position[1]! : "",
      line: own ? Number(position[2]) : 0,
      column: own ? Number(position[3] ?? 1) : 0,
      message,
      plain: explain(message, meanings),
    });
  }
  return problems;
}

// Other users of the lab have these packages, so the list of meanings does not have them.
const notHere = /^could not import (\S+)/;

function explain(message: string, meanings: readonly Meaning[]): string {
  for (const { pattern, text } of meanings) {
    const found = new RegExp(pattern).exec(message);
    if (found) return text.replace(/\$(\d)/g, (_, group: string) => found[Number(group)] ?? "");
  }
  const missing = notHere.exec(message)?.[1];
  return missing
    ? `${missing} is not there in the page, which has what a Raft needs: no files, no network. With your own Go it works: tabraft lab run.`
    : "";
}

/** The compiler's Worker ends when it had nothing to do for this many milliseconds. */
const restAfter = 10_000;

/** The page's end of the compiler's Worker. The Worker needs 0.3 GB, so it ends while the student rests. The page
 * keeps the compiled modules, and with them all that the browser has optimised. */
export class Compiler {
  #questions = new Requests<Result>();
  #packages: ReadonlyMap<string, string>;
  #script: Promise<string>;
  #worker: Promise<Worker> | undefined;
  #modules: WebAssembly.Module[] | undefined;
  #asked = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Resolves when the compiler is loaded. */
  readonly loaded: Promise<unknown>;
  #begin = () => {};
  /** Resolves when the Worker has begun to load the compiler, or cannot. */
  readonly begun = new Promise<void>((resolve) => {
    this.#begin = resolve;
  });

  /** scripts are those of the Worker. progress gets the number of bytes that have arrived, and of all bytes. */
  constructor(
    scripts: string[],
    readonly load: Omit<Load, "kind" | "number">,
    readonly progress: (came: number, of: number) => void,
  ) {
    this.#packages = packagesByName([...load.lab.standard, ...load.lab.lab]);
    this.#script = loadScript(...scripts);
    this.loaded = new Promise((resolve, reject) => {
      this.#worker = this.#start(resolve, reject);
      this.#worker.catch(reject);
    });
    this.loaded.catch(this.#begin);
  }

  /** Starts the Worker again, if it has ended. Call this when a task may come soon. */
  wake(): void {
    this.#worker ??= this.#start();
    this.#restLater();
  }

  /** Compiles the files: see Task. To check types takes a tenth of the time. */
  async compile(files: readonly SourceFile[], link: boolean, textbook = false): Promise<Result> {
    this.wake();
    const result = await this.#ask(await this.#worker!, { kind: "task", link, textbook, files: files.filter(isUsed) });
    return { ...result, problems: explainNames(joinImports(result.problems, files, this.#packages), files) };
  }

  async #start(
    loaded: (value?: unknown) => void = () => {},
    failed: (why: unknown) => void = () => {},
  ): Promise<Worker> {
    const worker = new Worker(await this.#script),
      of = this.load.program.size + this.load.packages.size;
    let came = 0;
    worker.onmessage = ({ data }: MessageEvent<Answer>) => {
      if (data.kind === "came") {
        this.#begin();
        this.progress((came += data.bytes), of);
      } else this.#questions.answer(data.number, data.kind === "failed" ? new Error(data.why) : data);
    };
    worker.onerror = (event) => {
      event.preventDefault();
      this.#questions.drop(new Error(event.message || "its script did not load"));
    };
    this.#ask(worker, { kind: "load", ...this.load, ...(this.#modules && { modules: this.#modules }) }).then(
      (result) => {
        this.#modules = result.modules;
        loaded();
      },
      failed,
    );
    return worker;
  }

  async #ask(worker: Worker, message: Omit<Load, "number"> | Omit<Task, "number">): Promise<Result> {
    this.#asked++;
    try {
      return await this.#questions.ask((number) => worker.postMessage({ ...message, number }));
    } finally {
      this.#asked--;
      this.#restLater();
    }
  }

  #restLater(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      if (this.#asked > 0) return;
      void this.#worker?.then((worker) => worker.terminate());
      this.#worker = undefined;
    }, restAfter);
  }
}

/** The result of a compilation: problems, or a program if link was set. */
export interface Result {
  problems: Problem[];
  program?: ArrayBuffer;
  took: number;
  modules?: WebAssembly.Module[];
}
