// Runs a Go program.

/** Go's WebAssembly runtime, from wasm_exec.js. */
export interface GoRuntime {
  importObject: WebAssembly.Imports;
  exit: (code: number) => void;
  run(instance: WebAssembly.Instance): Promise<void>;
  /** Every call from JavaScript to Go goes through this function. */
  _resume: () => void;
  /** Timers of the program that have not fired. */
  _scheduledTimeouts: Map<number, number>;
}

declare global {
  interface Window {
    Go?: new () => GoRuntime;
    fs?: { writeSync(fd: number, bytes: Uint8Array): number };
  }
}

/** Runs a program until it exits. After that, calls into the program from its timers and Workers are ignored. */
export async function runGo(go: GoRuntime, instance: WebAssembly.Instance): Promise<void> {
  await go.run(instance);
  // Without these two lines, each call into the exited program would log an error, and a timer would keep retrying its
  // call for as long as the timer is in _scheduledTimeouts.
  go._scheduledTimeouts.clear();
  go._resume = () => {};
}
