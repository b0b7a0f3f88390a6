// The Worker that runs the student's program once. Each run gets a new Worker, so runs cannot affect each other. Two
// scripts are prepended to this one: wasm_exec.js, and seeded.js, which replaces randomness and the clock during tests.
//
// The Worker receives one Job and posts WorkerMessages. During a test it never returns to its event loop, so it can
// send messages but not receive them. A room's server receives messages through the Job's port.

import { briefOutput, longOutput, Output } from "./output";
import type { Job, WorkerMessage } from "./program";

/** The intervals, in milliseconds, of heartbeats and of output updates. Output printed just before an endless loop may
 * be lost. */
const heartbeatInterval = 250;
const outputInterval = 100;

type Call = (...args: unknown[]) => unknown;
/** The stub file system of wasm_exec.js, in which nearly every call fails. */
interface Files extends Record<string, unknown> {
  writeSync(fd: number, data: Uint8Array): number;
  constants: Record<string, number>;
}
interface GoProgram {
  importObject: WebAssembly.Imports;
  exit(code: number): void;
  run(instance: WebAssembly.Instance): Promise<void>;
}
const globals = globalThis as unknown as {
  fs: Files;
  process: { umask(): number };
  Go: new () => GoProgram;
  seedEverything(seed: string): void;
  tabraftLab: { order: string; port: MessagePort | undefined; now: number; tell(kind: string, json: string): void };
};
const post = (news: WorkerMessage) => (postMessage as (message: WorkerMessage) => void)(news);

// Keep a reference to the real clock, because seeded.js replaces performance.now.
const realNow = performance.now.bind(performance);

onmessage = (event: MessageEvent<Job>) => {
  void run(event.data, event.ports[0]);
};

async function run(job: Job, port: MessagePort | undefined): Promise<void> {
  const output = new Output(briefOutput),
    errors = new Output(briefOutput);
  // Only the debugger asks for a timeline of an unchanged run, or for a recording.
  const isOpened = job.order.record || (job.order.story && !job.order.changes);
  const long = isOpened ? new Output(longOutput) : undefined;
  const decoders = [new TextDecoder(), new TextDecoder()] as const;
  let sent = -Infinity,
    unsent = false;
  const flush = () => {
    if (!unsent || realNow() - sent <= outputInterval) return;
    [sent, unsent] = [realNow(), false];
    post({ kind: "output", output: output.all(), errors: errors.all() });
  };
  const write = (fd: number, data: Uint8Array) => {
    const text = decoders[fd === 2 ? 1 : 0].decode(data, { stream: true });
    output.add(text);
    if (fd === 2) errors.add(text);
    long?.add(text);
    unsent = true;
    flush();
    return data.length;
  };
  deferCallbacks(globals.fs);
  globals.fs.writeSync = write;
  globals.tabraftLab = {
    order: JSON.stringify(job.order),
    port,
    get now() {
      return realNow();
    },
    tell: (kind, json) => post({ kind: "told", what: kind, json }),
  };
  if (!job.order.room) globals.seedEverything(job.order.seed ?? "1");
  watchClock(flush);
  const go = new globals.Go();
  let code = 0;
  go.exit = (status) => {
    code = status;
  };
  try {
    const instance = await WebAssembly.instantiate(job.base ?? job.module, go.importObject);
    if (job.base) await WebAssembly.instantiate(job.module, { base: instance.exports });
    post({ kind: "alive" });
    await go.run(instance);
  } catch (error) {
    write(2, new TextEncoder().encode(`\n${String(error)}\n`));
    code = -1;
  }
  post({ kind: "exit", code, output: output.all(), errors: errors.all(), ...(long && { long: long.cut().all() }) });
}

/** Defers file system callbacks to a microtask. JavaScript must not call back into Go while a goroutine in a
 * testing/synctest bubble is calling JavaScript. */
function deferCallbacks(fs: Files): void {
  for (const [name, call] of Object.entries(fs)) {
    if (typeof call !== "function" || name === "writeSync") continue;
    fs[name] = (...args: unknown[]) => {
      const answer = args.pop() as Call;
      (call as Call).call(fs, ...args, (...results: unknown[]) => queueMicrotask(() => answer(...results)));
    };
  }
  fs.constants["O_DIRECTORY"] = 0; // without it, Go assumes Windows and refuses to open directories
  globals.process.umask = () => 0;
}

/**
 * Posts heartbeats and flushes output whenever the program reads the clock. Go's scheduler reads the clock constantly,
 * unless a goroutine never blocks.
 */
function watchClock(flush: () => void): void {
  const programNow = performance.now.bind(performance); // for a test, the clock of seeded.js
  let last = realNow();
  const now = () => {
    const t = realNow();
    if (t - last > heartbeatInterval) {
      last = t;
      post({ kind: "alive" });
      flush();
    }
    return programNow();
  };
  Object.defineProperty(performance, "now", { value: now, configurable: true });
}
