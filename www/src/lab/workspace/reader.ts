// Reads imported work: saved files, links, and checkouts of a course. It runs wasm/cmd/labfiles, which shares its code
// with `tabraft lab run`.

import { loadProgram, loadScript } from "../../platform/program";
import type { SourceFile } from "../../coursework/source";
import type { ReaderAnswer } from "./reader-json";

export interface InputFile {
  name: string;
  content: Uint8Array;
}

export type Imported = Omit<ReaderAnswer, "problem">;

/** The largest file that can be read, in bytes. */
export const maxFileSize = 16 << 20;

/** The URLs of the program's files. */
interface ReaderFiles {
  exec: string;
  worker: string;
  program: string;
}

/** The files themselves are at fault, so another try is of no use. */
export class Unreadable extends Error {}

export class Reader {
  #loaded: Promise<[string, WebAssembly.Module]> | undefined;

  constructor(readonly parts: ReaderFiles) {}

  /** Loads the program. After that, files can also be read without a network. */
  load(): Promise<[string, WebAssembly.Module]> {
    this.#loaded ??= Promise.all([
      loadScript(this.parts.exec, this.parts.worker),
      loadProgram(this.parts.program),
    ]).catch((error: unknown) => {
      this.#loaded = undefined; // the next call retries
      throw error;
    });
    return this.#loaded;
  }

  /** Rejects if no Raft can be read from the files. The error says why. */
  async read(given: readonly InputFile[]): Promise<Imported> {
    const [script, program] = await this.load();
    const worker = new Worker(script);
    try {
      const answer = await new Promise<string>((resolve, reject) => {
        worker.onmessage = ({ data }: MessageEvent<string>) => resolve(data);
        worker.onerror = (event) => reject(new Error(event.message));
        worker.postMessage({ program, given });
      });
      const { problem, ...imported } = JSON.parse(answer) as ReaderAnswer;
      if (problem) throw new Unreadable(problem);
      return imported;
    } finally {
      worker.terminate();
    }
  }

  /** Reads an archive or a link that this page has created. */
  async readText(text: string): Promise<SourceFile[]> {
    try {
      return (await this.read([{ name: "it", content: new TextEncoder().encode(text) }])).files;
    } catch (error) {
      if (error instanceof Unreadable) error.message = error.message.replace(/^it: /, "");
      throw error;
    }
  }
}
