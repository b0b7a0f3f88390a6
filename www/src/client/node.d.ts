// Type declarations for the parts of Node that testing.ts uses.

declare module "node:fs/promises" {
  export function readFile(file: URL): Promise<Uint8Array<ArrayBuffer>>;
}

declare module "node:timers" {
  export function setTimeout(run: () => void, ms: number): unknown;
  export function clearTimeout(timer: unknown): void;
  export function setImmediate(run: () => void): unknown;
}
