// Reads what people bring to the page: files that it has saved, links, and the Rafts of a course. The
// program, wasm/cmd/labfiles, reads them as `tabraft lab run` does.

import { loadProgram, loadScript } from "../../client/program";
import type { SourceFile } from "../editor/source";

export interface Given {
  name: string;
  content: Uint8Array;
}

export interface Brought {
  files: SourceFile[];
  /** True for a whole Raft, false for some files of one. */
  whole: boolean;
  /** What was left out, and what the student has to change by hand. */
  notes: string[];
}

/** The largest file that can be read, in bytes: MaxArchive in raft/lab/tool/submission. */
export const fileMost = 16 << 20;

/** Addresses of the parts of the program. */
interface Parts {
  exec: string;
  worker: string;
  program: string;
}

export class Reader {
  #loaded: Promise<[string, WebAssembly.Module]> | undefined;

  constructor(readonly parts: Parts) {}

  /** Loads the program. After that, files can also be read without a network. */
  load(): Promise<[string, WebAssembly.Module]> {
    this.#loaded ??= Promise.all([
      loadScript(this.parts.exec, this.parts.worker),
      loadProgram(this.parts.program),
    ]).catch((error: unknown) => {
      this.#loaded = undefined; // the next file tries again
      throw error;
    });
    return this.#loaded;
  }

  /** Rejects if no Raft can be read from the files. The error says why. */
  async read(given: readonly Given[]): Promise<Brought> {
    const [script, program] = await this.load();
    const worker = new Worker(script);
    try {
      const answer = await new Promise<string>((resolve, reject) => {
        worker.onmessage = ({ data }: MessageEvent<string>) => resolve(data);
        worker.onerror = (event) => reject(new Error(event.message));
        worker.postMessage({ program, given });
      });
      const { problem, ...brought } = JSON.parse(answer) as Brought & { problem: string };
      if (problem) throw new Error(problem);
      return brought;
    } finally {
      worker.terminate();
    }
  }

  /** Reads a text of the page: a saved Raft, or a link with one. */
  async readText(text: string): Promise<SourceFile[]> {
    return (await this.read([{ name: "it", content: new TextEncoder().encode(text) }])).files;
  }
}
