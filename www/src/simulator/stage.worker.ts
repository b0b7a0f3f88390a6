// The Worker that runs the simulator, wasm/cmd/stage. It receives one Start, and answers each Call with the program's
// JSON. Calls that arrive before the program has started are queued. wasm_exec.js is prepended to this script.

/** The compiled program. */
export interface Start {
  program: WebAssembly.Module;
}

export interface Call {
  call: number;
  verb: string;
  at: number;
  text: string;
}

export type Answer = { call: number; reply: string } | { failed: string };

interface GoProgram {
  importObject: WebAssembly.Imports;
  run(instance: WebAssembly.Instance): Promise<void>;
}
const globals = globalThis as unknown as {
  Go: new () => GoProgram;
  stage?: (verb: string, at: number, text: string) => string;
};
const answer = (a: Answer) => (postMessage as (message: Answer) => void)(a);

const waiting: Call[] = [];

onmessage = (event: MessageEvent<Start | Call>) => {
  if ("program" in event.data) void start(event.data);
  else if (globals.stage) serve(event.data);
  else waiting.push(event.data);
};

function serve({ call, verb, at, text }: Call): void {
  answer({ call, reply: globals.stage!(verb, at, text) });
}

async function start({ program }: Start): Promise<void> {
  try {
    const go = new globals.Go();
    void go.run(await WebAssembly.instantiate(program, go.importObject));
    for (const call of waiting.splice(0)) serve(call);
  } catch (error) {
    answer({ failed: String(error) });
  }
}
