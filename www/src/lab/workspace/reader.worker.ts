// Runs wasm/cmd/labfiles once. In the Worker's script, wasm_exec.js comes before this file. files.ts is
// the page's end.

import type { GoRuntime } from "../../client/go";
import type { Given } from "./reader";

const world = globalThis as unknown as {
  Go: new () => GoRuntime;
  labFiles: { files: readonly Given[]; answer(text: string): void };
};

onmessage = async ({
  data: { program, given },
}: MessageEvent<{ program: WebAssembly.Module; given: readonly Given[] }>) => {
  let answer = JSON.stringify({ problem: "the program that reads files has failed" });
  world.labFiles = {
    files: given,
    answer: (text) => {
      answer = text;
    },
  };
  const go = new world.Go();
  await go.run(await WebAssembly.instantiate(program, go.importObject));
  (postMessage as (message: string) => void)(answer);
};
