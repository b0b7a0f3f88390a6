// The layout of a state machine in the key-value store. All its keys are hidden, and start with "\0machine/NAME\0":
//
//   log/                  the number of the last entry: see raft/kv/append.go
//   log/0000000000000007  an entry: "VERSION BY TOKEN", a line break, and comma-separated JSON actions
//   snapshot              a Snapshot, as JSON
//   part/SLOT/0, ...      a snapshot's state as JSON, split into values
//   writer                present while a page writes a snapshot that takes several commands
//
// Snapshots alternate between two slots, so the previous one stays intact until the next is complete. Servers only
// store these keys and never run a reducer, so `tabraft peer` replicates a machine without knowing its definition.

import type { Update } from "../store";

/** A log entry: a batch of actions from one page, which recognizes it by its token. */
export interface Entry {
  version: number;
  by: string;
  token: string;
  actions: unknown[];
}

/** The state after entry number `at`, and after `seq` accepted actions. */
export interface Position<S = unknown> {
  at: number;
  seq: number;
  state: S;
}

/** The metadata of a stored state. seed initializes the machine's random numbers. */
export interface Snapshot {
  at: number;
  seq: number;
  version: number;
  seed: number;
  slot: number;
  parts: number;
}

/** The maximum size of an entry's actions, and of a snapshot's part, in bytes. */
export const maxActions = 65_000;
/** The maximum size of the keys and values of one command, in bytes. */
const maxCommand = 190_000;

const encoder = new TextEncoder();
export const byteLength = (text: string): number => encoder.encode(text).length;

/** Returns a random string of 16 characters. */
export const newToken = (): string =>
  Array.from(crypto.getRandomValues(new Uint32Array(2)), (n) => n.toString(16).padStart(8, "0")).join("");

export function encodeEntry({ version, by, token }: Omit<Entry, "actions">, actions: string[]): string {
  return `${version} ${by} ${token}\n${actions.join(",")}`;
}

/** A page's copy of the keys of one machine. */
export class Log {
  readonly prefix: string;
  /** The key that entries are appended to. */
  readonly key: string;
  values: ReadonlyMap<string, string> = new Map();

  constructor(name: string) {
    this.prefix = `\0machine/${name}\0`;
    this.key = `${this.prefix}log/`;
  }

  /** Returns the nth entry and its size, or undefined if it does not exist yet or was compacted. */
  entry(n: number): (Entry & { size: number }) | undefined {
    const text = this.values.get(this.key + String(n).padStart(16, "0"));
    if (text === undefined) return undefined;
    const end = text.indexOf("\n"),
      [version, by = "", token = ""] = text.slice(0, end).split(" ");
    const actions = JSON.parse(`[${text.slice(end + 1)}]`) as unknown[];
    return { version: Number(version), by, token, actions, size: text.length };
  }

  /** The latest snapshot. There is none before the first page has stored the initial state. */
  get snapshot(): Snapshot | undefined {
    const text = this.#get("snapshot");
    return text === null ? undefined : (JSON.parse(text) as Snapshot);
  }

  /** The progress marker of a page that is writing a snapshot in several commands. It changes with each command. */
  get writer(): string | null {
    return this.#get("writer");
  }

  /** Returns the state of the latest snapshot, as JSON. */
  text({ slot, parts }: Snapshot): string {
    return Array.from({ length: parts }, (_, i) => this.#get(`part/${slot}/${i}`)).join("");
  }

  /**
   * Returns the commands that store a snapshot. Each fails with "mismatch" if another page got there first. They
   * compact the log only up to the previous snapshot, so that a lagging page can still learn the outcomes of its own
   * actions.
   */
  commands({ at, seq, state }: Position, version: number, seed: number): Update[] {
    const previous = this.snapshot,
      slot = previous?.slot === 0 ? 1 : 0,
      parts = splitIntoValues(JSON.stringify(state));
    const [head, writer, part] = [`${this.prefix}snapshot`, `${this.prefix}writer`, `${this.prefix}part/${slot}/`];
    const writes: [string, string | null][] = [];
    for (const key of this.values.keys()) {
      const isCompacted =
        key.startsWith(this.key) && key !== this.key && Number(key.slice(this.key.length)) <= (previous?.at ?? 0);
      const isSurplus = key.startsWith(part) && Number(key.slice(part.length)) >= parts.length;
      if (isCompacted || isSurplus) writes.push([key, null]);
    }
    writes.push(...parts.map((text, i): [string, string] => [part + i, text]));
    writes.push([head, JSON.stringify({ at, seq, version, seed, slot, parts: parts.length } satisfies Snapshot)]);

    const token = newToken(),
      all = groupWrites(writes);
    return all.map((some, i) => ({
      checks: i === 0 ? { [head]: this.#get("snapshot"), [writer]: this.writer } : { [writer]: token + (i - 1) },
      writes: { ...Object.fromEntries(some), [writer]: i === all.length - 1 ? null : token + i },
    }));
  }

  #get(name: string): string | null {
    return this.values.get(this.prefix + name) ?? null;
  }
}

/** Splits a string into values, at character boundaries. */
function splitIntoValues(text: string): string[] {
  const parts: string[] = [],
    buffer = new Uint8Array(60_000);
  for (let at = 0; at < text.length;) {
    const { read } = encoder.encodeInto(text.slice(at, at + buffer.length + 1), buffer);
    parts.push(text.slice(at, (at += read)));
  }
  return parts;
}

/** Divides writes into commands. */
function groupWrites(writes: [string, string | null][]): [string, string | null][][] {
  const all: (typeof writes)[] = [];
  let bytes = Infinity;
  for (const write of writes) {
    const size = 8 + byteLength(write[0] + (write[1] ?? ""));
    if ((bytes += size) > maxCommand) {
      all.push([]);
      bytes = size;
    }
    all.at(-1)!.push(write);
  }
  return all;
}
