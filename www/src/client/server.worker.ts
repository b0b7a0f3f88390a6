// A Worker that runs the program of a server, tab.wasm or labroom.wasm. So the server answers
// others while its page is busy, and its timers are not slowed down while the page is hidden. In the
// Worker's script, wasm_exec.js comes before this file. server.ts is the page's end.

import { hearOfConnection, provideConnections, type ConnectionNews, type ConnectionOrder } from "./peer-connection";
import { runGo, type GoRuntime } from "./go";
import { keepOutput } from "./output";
import * as runs from "./incarnations";

/** The page's first message. connects says whether the page can make WebRTC connections. */
export interface Begin {
  program: WebAssembly.Module;
  page: object;
  connects: boolean;
}

/** What the page receives besides the program's messages: an order for a connection, or the reason
 * why the program has ended. */
export type Said = { order: ConnectionOrder } | { ended: string };

/** A message between page and program. */
type Message = string | unknown[];

/** The interface of the program to this Worker. The program calls up when it is ready for
 * messages. */
interface Host {
  page: string;
  tell(message: Message): void;
  up(hear: (message: Message) => void): void;
}

const world = globalThis as unknown as { Go: new () => GoRuntime; tabraftHost: Host };
const say = (message: Message | Said) => (postMessage as (message: unknown) => void)(message);

/** How many lines of the program's output are kept, to explain its end. */
const outputKept = 12;

const early: Message[] = [];
let hear = (message: Message): void => {
  early.push(message);
};

onmessage = ({ data }: MessageEvent<Message | Begin | ConnectionNews>) => {
  if (typeof data === "string" || Array.isArray(data)) hear(data);
  else if ("connection" in data) hearOfConnection(data);
  else run(data).catch((error: unknown) => say({ ended: String(error) }));
};

async function run({ program, page, connects }: Begin): Promise<void> {
  Object.assign(globalThis, { window: globalThis, tabraftRuns: runs }); // pion looks for RTCPeerConnection in window
  if (connects) provideConnections((order) => say({ order }));
  const go = new world.Go();
  const output = keepOutput(outputKept, true);
  let code = 0;
  go.exit = (exitCode) => {
    code = exitCode;
  };
  world.tabraftHost = {
    page: JSON.stringify(page),
    tell: say,
    up(take) {
      hear = take;
      for (const message of early.splice(0)) hear(message);
    },
  };
  await runGo(go, await WebAssembly.instantiate(program, go.importObject));
  hear = () => {};
  say({ ended: `exit code ${code}\n${output.lastWords().join("\n")}`.trim() });
}
