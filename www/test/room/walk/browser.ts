// Requests to the browser of a walk, which is wasm/tab/visitor_test.go at the other end of standard input and output.

import { Buffer } from "node:buffer";
import { readSync, writeSync } from "node:fs";
import type { LogEntry, State, Teaching } from "../../../src/client/api";
import type { ElectionRecord } from "../../../src/room/election-json";
import type { Recorded } from "./truth";

/** The arguments and the result of each request. Rooms and tabs are numbered. */
interface Requests {
  begin: [{ seed: number }, null];
  end: [object, null];
  create: [object, number];
  /** `id` is the server that the tab ran before a reload. */
  open: [{ room: number; id?: string }, number];
  /** Lets virtual time pass, and returns the values of the reads and writes that have no answer yet. */
  wait: [{ ms: number }, string[]];
  truth: [{ room: number }, Recorded];
  /** Counts how often each message, given as "sent|received FROM TO TYPE TERM", was sent or received. */
  messages: [{ room: number; messages: string[] }, Record<string, number>];
  state: [{ tab: number }, State];
  log: [{ tab: number; from: number; to: number }, LogEntry[]];
  election: [{ tab: number }, ElectionRecord | null];
  close: [{ tab: number }, null];
  crash: [{ tab: number }, null];
  restart: [{ tab: number }, null];
  put: [{ tab: number; key: string; value: string }, null];
  /** `value` names the read, as a write's value names the write. */
  get: [{ tab: number; key: string; value: string }, null];
  /** Returns the values of the reads and writes that have failed. */
  failed: [object, string[]];
  campaign: [{ tab: number; ids: string[] }, null];
  teach: [{ tab: number; change: Partial<Teaching> }, null];
  transfer: [{ tab: number; id: string }, null];
  snapshot: [{ tab: number }, null];
}

const buffer = Buffer.alloc(1 << 22);

/** The requests that change nothing, and the replies to them since the last other request. */
const queries = new Set<keyof Requests>(["truth", "messages", "state", "log", "election", "failed"]),
  replies = new Map<string, unknown>();

export function request<K extends keyof Requests>(name: K, args: Requests[K][0]): Requests[K][1] {
  const line = JSON.stringify({ do: name, ...args });
  if (!queries.has(name)) replies.clear();
  const reply = replies.get(line) ?? send(line);
  if (queries.has(name)) replies.set(line, reply);
  return reply as Requests[K][1];
}

function send(line: string): unknown {
  writeSync(1, line + "\n");
  let length = 0;
  do {
    const read = readSync(0, buffer, length, buffer.length - length, null);
    if (read === 0) throw new Error(`no reply to ${line}`);
    length += read;
  } while (buffer[length - 1] !== "\n".charCodeAt(0));
  return JSON.parse(buffer.toString("utf8", 0, length));
}
