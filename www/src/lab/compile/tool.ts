// Runs Go's compiler, or its linker, many times in one instance. When the program is ready for its first
// task, its memory is copied, and every task begins with this copy. So the program does not start anew each
// time, and the linker has read the lab's packages before.
//
// A program opens one of these files to say that it is ready, or that its task has ended. At the address
// END it keeps the size of the memory that it uses:
//
//     /task/END    /exit/STATUS
//
// See raft/lab/tool/compiler/patches/2-tasks.patch.

import type { GoRuntime } from "../../client/go";
import type { MemoryFiles } from "./memory-files";

/** What the compiler or the linker needs for a Raft, in pages of 64 KiB. Its memory gets all of them at once. A
 * WebKit that has many programs in memory copies all of it at each of many small steps, and a task then takes three
 * times as long. A browser uses only the pages that are written to. */
const pages = 1024;

/** Go's runtime, with the values of JavaScript to which a program's memory refers. */
type Runtime = GoRuntime & {
  argv: string[];
  env: Record<string, string>;
  _values: unknown[];
  _ids: Map<unknown, number>;
  _goRefCounts: number[];
};

/** A program that waits for its task, and the memory that it had when it began to wait. */
interface Ready {
  go: Runtime;
  memory: WebAssembly.Memory;
  end: number;
  begun: Uint8Array;
  values: number;
  goOn(): void;
}

export class Tool {
  #ready: Ready | undefined;
  #used = false;

  constructor(
    readonly program: WebAssembly.Module,
    readonly files: MemoryFiles,
    readonly argv: string[],
  ) {}

  /** Runs a task, which the program finds in the files. Returns the exit status. */
  async run(): Promise<number> {
    this.reset();
    await this.start();
    const { go, goOn } = this.#ready!;
    let status = 0;
    go.exit = (code) => {
      status = code;
      this.#ready = undefined; // it has crashed
    };
    this.#used = true;
    return this.#waitFor(goOn)?.number ?? status;
  }

  /** Makes the program ready for the next task. This takes a moment, so do it when nobody waits. */
  reset(): void {
    if (!this.#ready || !this.#used) return;
    const { go, memory, end, begun, values } = this.#ready,
      bytes = new Uint8Array(memory.buffer);
    bytes.fill(0, begun.length, usedOf(memory, end));
    bytes.set(begun);
    this.#used = false;
    for (const value of go._values.splice(values)) go._ids.delete(value);
    go._goRefCounts.length = values;
    go._scheduledTimeouts.clear();
  }

  /** Starts the program, unless it is ready. */
  async start(): Promise<void> {
    if (this.#ready) return;
    const { Go } = globalThis as unknown as { Go: new () => Runtime },
      go = new Go();
    go.argv = this.argv;
    // A task takes a second or less. That is too short for garbage collection to pay.
    go.env = { GOOS: "js", GOARCH: "wasm", GOGC: "off", GOROOT: "/go", TMPDIR: "/tmp" };
    const instance = await WebAssembly.instantiate(this.program, go.importObject),
      memory = instance.exports["mem"] as WebAssembly.Memory;
    memory.grow(pages - memory.buffer.byteLength / 2 ** 16);
    const waits = this.#waitFor(() => void go.run(instance));
    if (!waits) throw new Error(this.files.said);
    // Without garbage collection, the program does not say that it no longer needs what it has read.
    for (const [id, value] of go._values.entries()) {
      if (!(value instanceof Uint8Array)) continue;
      go._values[id] = null;
      go._ids.delete(value);
    }
    const { number: end, goOn } = waits,
      begun = new Uint8Array(memory.buffer).slice(0, usedOf(memory, end));
    this.#ready = { go, memory, end, begun, values: go._values.length, goOn };
  }

  /** Lets the program go on until it waits again, and returns the number that it then says. Returns undefined
   * if it has ended. */
  #waitFor(goOn: () => void): { number: number; goOn(): void } | undefined {
    const { waiting } = this.files;
    waiting.length = 0;
    goOn();
    return waiting[0] && { number: Number(waiting[0].name.split("/").at(-1)), goOn: waiting[0].goOn };
  }
}

/** Returns the length of the part of its memory that a program uses. */
function usedOf(memory: WebAssembly.Memory, end: number): number {
  return new DataView(memory.buffer).getUint32(end, true);
}
