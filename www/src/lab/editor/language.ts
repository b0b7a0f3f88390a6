// The page's handle on the language service, which knows the types in the student's files. It runs in a Worker: see
// raft/lab/tool/language, whose request.go defines the requests and the answers.

import { Requests } from "../../platform/requests";
import { Emitter } from "../../ui/emitter";
import type { Declaration, Field } from "../../coursework/protocol";
import type { Files } from "./files";
import type {
  Completion,
  Correction,
  Described,
  Formatted,
  Place,
  Renamed,
  Rewritten,
  Signature,
} from "./language-json";

/** The answer to each kind of request. */
interface Answers {
  complete: Completion[];
  describe: Described;
  signature: Signature;
  correct: Correction;
  references: Place[];
  rename: Renamed;
  format: Formatted;
}

/**
 * What the language service needs: the Worker script's URL, the compiled labfiles.wasm, and the text of outlines.json.
 */
export interface LanguageProgram {
  script: string;
  program: WebAssembly.Module;
  outlines: string;
}

/** The messages to and from the Worker. `request` and `answer` are JSON. `answer` is undefined after a crash. */
export interface Question {
  number: number;
  request: string;
}
export interface Reply {
  number: number;
  answer: string | undefined;
}

export class Language {
  /** Emitted when warmUp has finished. */
  readonly ready = new Emitter();
  #requests = new Requests<string>();
  #loading: Promise<LanguageProgram> | undefined;
  #worker: Worker | undefined;
  /** The texts that the Worker has, by file name. */
  #sent = new Map<string, string>();

  constructor(
    readonly files: Files,
    readonly load: () => Promise<LanguageProgram>,
  ) {}

  /** False until the first request. Typing and hovering send no requests before then, because downloading the language
   * service would slow the compiler's download. */
  get started(): boolean {
    return this.#loading !== undefined;
  }

  /** Loads the service and lets it read the imported packages, so that the first completion is quick. */
  async warmUp(): Promise<void> {
    await this.ask("complete", this.files.open, Number.MAX_SAFE_INTEGER).catch(() => {}); // the next request retries
    this.ready.emit();
  }

  /**
   * Queries the language service about an offset in the current text of a file. Resolves to null if there is no result,
   * and rejects if the service cannot be loaded or has crashed.
   */
  async ask<K extends keyof Answers>(kind: K, file: string, offset = 0, name = ""): Promise<Answers[K] | null> {
    return (await this.#ask({ kind, file, offset, name })) as Answers[K] | null;
  }

  /** Returns the declaration of the first of some fields that its receiver reads: see raft/lab/tool/unexported. */
  async findUnsent(unsent: readonly Field[]): Promise<Declaration | null> {
    return (await this.#ask({ kind: "unsent", unsent })) as Declaration | null;
  }

  /** Inserts the race detector's calls into the Raft and a service: see raft/lab/tool/races. */
  async rewriteForRaces(service: string): Promise<Rewritten> {
    return (await this.#ask({ kind: "races", service })) as Rewritten;
  }

  async #ask(question: object): Promise<unknown> {
    const texts = new Map(this.files.list.map(({ name, text }) => [name, text]));
    const program = await (this.#loading ??= this.load().catch((error: unknown) => {
      this.#loading = undefined;
      throw error;
    }));
    const worker = (this.#worker ??= this.#start(program));
    const changed = Object.fromEntries([
      ...[...this.#sent.keys()].filter((name) => !texts.has(name)).map((name) => [name, ""] as const),
      ...[...texts].filter(([name, text]) => this.#sent.get(name) !== text),
    ]);
    this.#sent = texts;
    const request = JSON.stringify({ ...question, changed });
    const answer = await this.#requests.ask((number) => worker.postMessage({ number, request } satisfies Question));
    return JSON.parse(answer);
  }

  #start({ script, ...program }: LanguageProgram): Worker {
    const worker = new Worker(script);
    const crashed = () => {
      worker.terminate();
      this.#worker = undefined;
      this.#sent = new Map();
      this.#requests.drop(new Error("the language service has crashed"));
    };
    worker.onmessage = ({ data: { number, answer } }: MessageEvent<Reply>) =>
      answer === undefined ? crashed() : this.#requests.answer(number, answer);
    worker.onerror = crashed;
    worker.postMessage(program);
    return worker;
  }
}
