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

/** Runs a program until it ends. Its timers and Workers may still call it after that, without
 * effect. */
export async function runGo(go: GoRuntime, instance: WebAssembly.Instance): Promise<void> {
  await go.run(instance);
  // Otherwise each such call would be an error on the console. A timer repeats its call while it is
  // listed.
  go._scheduledTimeouts.clear();
  go._resume = () => {};
}
