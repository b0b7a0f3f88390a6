// Runs Go's compiler, or its linker, many times in one WebAssembly instance. When the program is ready for its first
// task, a snapshot of its memory is taken, and every task starts from that snapshot. So tasks skip the program's
// startup, and the linker has already read the lab's packages.
//
// A program signals that it is ready, or that its task has ended, by opening one of these files. END is the address of
// a variable that holds the number of bytes of memory in use:
//
//     /task/END    /exit/STATUS
//
// See raft/lab/tool/compiler/patches/1-tasks.patch.

import type { GoRuntime } from "../../platform/go";
import type { MemoryFiles } from "./memory-files";

/** The memory for compiling or linking a Raft, in 64 KiB pages. It is reserved at once, because WebKit copies the whole
 * memory at each growth step, which triples the time of a task. Untouched pages cost nothing. */
const pages = 1024;

/** Go's runtime, with its table of the JavaScript values that the program refers to. */
type Runtime = GoRuntime & {
  argv: string[];
  env: Record<string, string>;
  _values: unknown[];
  _ids: Map<unknown, number>;
  _goRefCounts: number[];
};

/** A program that is suspended before its task, with a snapshot of its memory. */
interface Suspended {
  go: Runtime;
  memory: WebAssembly.Memory;
  end: number;
  snapshot: Uint8Array;
  values: number;
  resume(): void;
}

export class Tool {
  #ready: Suspended | undefined;
  #used = false;

  constructor(
    readonly program: WebAssembly.Module,
    readonly files: MemoryFiles,
    readonly argv: string[],
  ) {}

  /** Runs the task in the task file, and returns the exit status. */
  async run(): Promise<number> {
    this.reset();
    await this.start();
    const { go, resume } = this.#ready!;
    let status = 0;
    go.exit = (code) => {
      status = code;
      this.#ready = undefined; // the tool has crashed
    };
    this.#used = true;
    return this.#runUntilSuspended(resume)?.number ?? status;
  }

  /** Restores the memory snapshot for the next task. This is slow, so call it ahead of time if possible. */
  reset(): void {
    if (!this.#ready || !this.#used) return;
    const { go, memory, end, snapshot, values } = this.#ready,
      bytes = new Uint8Array(memory.buffer);
    bytes.fill(0, snapshot.length, usedBytes(memory, end));
    bytes.set(snapshot);
    this.#used = false;
    for (const value of go._values.splice(values)) go._ids.delete(value);
    go._goRefCounts.length = values;
    go._scheduledTimeouts.clear();
  }

  /** Starts the program and takes the snapshot, unless that is already done. */
  async start(): Promise<void> {
    if (this.#ready) return;
    const { Go } = globalThis as unknown as { Go: new () => Runtime },
      go = new Go();
    go.argv = this.argv;
    // A task takes at most a second, which is too short for garbage collection to pay off.
    go.env = { GOOS: "js", GOARCH: "wasm", GOGC: "off", GOROOT: "/go", TMPDIR: "/tmp" };
    const instance = await WebAssembly.instantiate(this.program, go.importObject),
      memory = instance.exports["mem"] as WebAssembly.Memory;
    memory.grow(pages - memory.buffer.byteLength / 2 ** 16);
    const waits = this.#runUntilSuspended(() => void go.run(instance));
    if (!waits) throw new Error(this.files.output);
    // With the GC off, finalizers never run, so the buffers that the program has read would leak.
    for (const [id, value] of go._values.entries()) {
      if (!(value instanceof Uint8Array)) continue;
      go._values[id] = null;
      go._ids.delete(value);
    }
    const { number: end, resume } = waits,
      snapshot = new Uint8Array(memory.buffer).slice(0, usedBytes(memory, end));
    this.#ready = { go, memory, end, snapshot, values: go._values.length, resume };
  }

  /** Resumes the program until it suspends again, and returns the number in the file name that it opened. Returns
   * undefined if the program exits. */
  #runUntilSuspended(resume: () => void): { number: number; resume(): void } | undefined {
    const { waiting } = this.files;
    waiting.length = 0;
    resume();
    return waiting[0] && { number: Number(waiting[0].name.split("/").at(-1)), resume: waiting[0].resume };
  }
}

/** Returns the number of bytes of memory that the program uses. */
function usedBytes(memory: WebAssembly.Memory, end: number): number {
  return new DataView(memory.buffer).getUint32(end, true);
}
