// A Worker that runs a server's program, tab.wasm or labroom.wasm. In a Worker the server keeps responding while its
// page is busy, and its timers are not throttled while the page is hidden. wasm_exec.js precedes this file in the
// Worker's script. server.ts is the page's end.

import {
  handleConnectionEvent,
  provideConnections,
  type ConnectionEvent,
  type ConnectionRequest,
} from "./peer-connection";
import type { Claim } from "./claims";
import { runGo, type GoRuntime } from "../platform/go";
import { deleteOrphans } from "./orphans";
import { keepOutput } from "./output";
import * as runs from "./incarnations";

/** The page's first message. `connects` says whether the page can make WebRTC connections. */
export interface StartMessage {
  program: WebAssembly.Module;
  page: object;
  connects: boolean;
}

/**
 * A message from the Worker itself to the page: a WebRTC connection request, the server that the page should claim, or
 * the reason why the program exited.
 */
export type WorkerEvent = { request: ConnectionRequest } | { claim: Claim | null } | { ended: string };

/** A message between page and program. */
type Message = string | unknown[];

/** The program's interface to this Worker. The program calls `up` when it is ready for messages. */
interface Host {
  page: string;
  tell(message: Message): void;
  up(receive: (message: Message) => void): void;
}

const world = globalThis as unknown as { Go: new () => GoRuntime; tabraftHost: Host };
const post = (message: Message | WorkerEvent) => (postMessage as (message: unknown) => void)(message);

/** How many lines of the program's output are kept, to explain its exit. */
const maxOutputLines = 12;

/** Keeps the search for orphans from delaying a page's first commit, in milliseconds. */
const orphansDelay = 1000;

const early: Message[] = [];
let receive = (message: Message): void => {
  early.push(message);
};

onmessage = ({ data }: MessageEvent<Message | StartMessage | ConnectionEvent>) => {
  if (typeof data === "string" || Array.isArray(data)) receive(data);
  else if ("connection" in data) handleConnectionEvent(data);
  else run(data).catch((error: unknown) => post({ ended: String(error) }));
};

async function run({ program, page, connects }: StartMessage): Promise<void> {
  Object.assign(globalThis, {
    window: globalThis, // pion looks for RTCPeerConnection in window
    tabraftRuns: runs,
    tabraftClaim: (claim: Claim | null) => post({ claim }),
  });
  if (connects) provideConnections((request) => post({ request }));
  await cleanUp(page);
  const go = new world.Go();
  const output = keepOutput(maxOutputLines, true);
  let code = 0;
  go.exit = (exitCode) => {
    code = exitCode;
  };
  world.tabraftHost = {
    page: JSON.stringify(page),
    tell: post,
    up(take) {
      receive = take;
      for (const message of early.splice(0)) receive(message);
    },
  };
  await runGo(go, await WebAssembly.instantiate(program, go.importObject));
  receive = () => {};
  post({ ended: `exit code ${code}\n${output.lastWords().join("\n")}`.trim() });
  close(); // a late callback, such as that of a released lock, would report that the program has exited
}

/** Deletes the storage's orphans: before a deletion is answered, or soon after a page's own server has started. */
async function cleanUp(page: { storage?: string; delete?: boolean; extra?: string }): Promise<void> {
  const { storage } = page;
  if (storage === undefined || page.extra) return;
  if (page.delete) await deleteOrphans(storage);
  else setTimeout(() => void deleteOrphans(storage), orphansDelay);
}
