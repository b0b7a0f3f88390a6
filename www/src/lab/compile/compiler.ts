// The messages between the page and compiler.worker.ts, and explanations of the compiler's errors.

import { Requests } from "../../platform/requests";
import { loadScript } from "../../platform/program";
import { joinImports, packagesByName } from "../editor/imports";
import type { Problem, SourceFile } from "../../coursework/source";
import type { ErrorHint, Lab } from "../../coursework/protocol";

/** A file to load, with its size in bytes before compression. */
export interface SizedAsset {
  address: string;
  size: number;
}

/**
 * Asks the Worker to load the compiler. `modules` is set if an earlier Worker has already compiled the WebAssembly.
 * `shards` is the URL of shards.wasm, which is loaded on demand.
 */
export interface Load {
  kind: "load";
  number: number;
  lab: Lab;
  program: SizedAsset;
  packages: SizedAsset;
  shards: string;
  modules?: WebAssembly.Module[];
}

/**
 * Asks the Worker to compile files. Without `link`, the files are only type-checked. With `textbook`, the service is
 * linked with the reference Raft in place of the student's. With `record`, the files are instrumented, so that the
 * program can record a run: see raft/lab/harness/record.
 */
export interface Task {
  kind: "task";
  number: number;
  files: SourceFile[];
  link: boolean;
  textbook: boolean;
  record: boolean;
}

export type CompilerMessage =
  | { kind: "progress"; bytes: number }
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
export function readProblems(output: string, meanings: readonly ErrorHint[]): Problem[] {
  const problems: Problem[] = [];
  for (const line of output.split("\n")) {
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

// Matches the error for a package that is unavailable in the browser. Native builds never report this error, so
// Lab.meanings, which is shared with them, has no explanation for it.
const unavailableImport = /^could not import (\S+)/;

function explain(message: string, meanings: readonly ErrorHint[]): string {
  for (const { pattern, text } of meanings) {
    const found = new RegExp(pattern).exec(message);
    if (found) return text.replace(/\$(\d)/g, (_, group: string) => found[Number(group)] ?? "");
  }
  const missing = unavailableImport.exec(message)?.[1];
  return missing
    ? `Package ${missing} is not available in the browser. To use it, run the tests locally: tabraft lab run.`
    : "";
}

/** The Worker is terminated after this many idle milliseconds. */
const idleTimeout = 10_000;

/**
 * The page's handle on the compiler's Worker. The Worker needs 0.3 GB, so it is terminated when idle. The page keeps
 * the compiled WebAssembly modules for the next Worker, which preserves the browser's optimizations.
 */
export class Compiler {
  #requests = new Requests<Result>();
  #packages: ReadonlyMap<string, string>;
  #script: Promise<string>;
  #worker: Promise<Worker> | undefined;
  #modules: WebAssembly.Module[] | undefined;
  #pending = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Resolves when the compiler is loaded. */
  readonly loaded: Promise<unknown>;
  #resolveBegun = () => {};
  /** Resolves when the download has started or failed. */
  readonly begun = new Promise<void>((resolve) => {
    this.#resolveBegun = resolve;
  });

  /** `scripts` are the URLs of the Worker's scripts. `progress` receives the bytes loaded and the total. */
  constructor(
    scripts: string[],
    readonly load: Omit<Load, "kind" | "number">,
    readonly progress: (received: number, of: number) => void,
  ) {
    this.#packages = packagesByName([...load.lab.standard, ...load.lab.lab]);
    this.#script = loadScript(...scripts);
    this.loaded = new Promise((resolve, reject) => {
      this.#worker = this.#start(resolve, reject);
      this.#worker.catch(reject);
    });
    this.loaded.catch(this.#resolveBegun);
  }

  /** Restarts the Worker if it was terminated. Call it ahead of a likely compilation. */
  wake(): void {
    this.#worker ??= this.#start();
    this.#resetIdleTimer();
  }

  /** Terminates the Worker to free its memory, unless it is busy. */
  release(): void {
    if (this.#pending > 0) return;
    void this.#worker?.then((worker) => worker.terminate());
    this.#worker = undefined;
  }

  /** Compiles the files; see Task. A type check takes a tenth of the time of a build. */
  async compile(files: readonly SourceFile[], link: boolean, textbook = false, record = false): Promise<Result> {
    this.wake();
    const result = await this.#request(await this.#worker!, {
      kind: "task",
      link,
      textbook,
      record,
      files: [...files],
    });
    return { ...result, problems: joinImports(result.problems, files, this.#packages) };
  }

  /**
   * Builds a program in a Worker of its own, which ends as soon as `signal` is aborted. A compilation cannot be
   * interrupted otherwise, so the student's next build would have to wait for it.
   */
  async compileAside(files: readonly SourceFile[], signal: AbortSignal): Promise<Result> {
    await this.loaded;
    signal.throwIfAborted();
    const requests = new Requests<Result>(),
      worker = await this.#newWorker(requests),
      abort = () => requests.drop(new Error("stopped"));
    const send = (message: Omit<Load, "number"> | Omit<Task, "number">) => {
      signal.throwIfAborted();
      return requests.ask((number) => worker.postMessage({ ...message, number }));
    };
    signal.addEventListener("abort", abort);
    try {
      await send({ kind: "load", ...this.load, modules: this.#modules! });
      return await send({ kind: "task", link: true, textbook: false, record: false, files: [...files] });
    } finally {
      signal.removeEventListener("abort", abort);
      worker.terminate();
    }
  }

  /** Starts a Worker whose answers go to `requests`. */
  async #newWorker(requests: Requests<Result>): Promise<Worker> {
    const worker = new Worker(await this.#script),
      of = this.load.program.size + this.load.packages.size;
    let received = 0;
    worker.onmessage = ({ data }: MessageEvent<CompilerMessage>) => {
      if (data.kind === "progress") {
        this.#resolveBegun();
        this.progress((received += data.bytes), of);
      } else requests.answer(data.number, data.kind === "failed" ? new Error(data.why) : data);
    };
    worker.onerror = (event) => {
      event.preventDefault();
      requests.drop(new Error(event.message || "its script did not load"));
    };
    return worker;
  }

  async #start(
    loaded: (value?: unknown) => void = () => {},
    failed: (why: unknown) => void = () => {},
  ): Promise<Worker> {
    const worker = await this.#newWorker(this.#requests);
    this.#request(worker, { kind: "load", ...this.load, ...(this.#modules && { modules: this.#modules }) }).then(
      (result) => {
        this.#modules = result.modules;
        loaded();
      },
      failed,
    );
    return worker;
  }

  async #request(worker: Worker, message: Omit<Load, "number"> | Omit<Task, "number">): Promise<Result> {
    this.#pending++;
    try {
      return await this.#requests.ask((number) => worker.postMessage({ ...message, number }));
    } finally {
      this.#pending--;
      this.#resetIdleTimer();
    }
  }

  #resetIdleTimer(): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.release(), idleTimeout);
  }
}

/** The result of a compilation: problems, or a program if link was set. */
export interface Result {
  problems: Problem[];
  program?: ArrayBuffer;
  took: number;
  modules?: WebAssembly.Module[];
}
