// Runs wasm/cmd/labfiles once, for reader.ts. In the Worker's script, wasm_exec.js precedes this file.

import type { GoRuntime } from "../../platform/go";
import type { InputFile } from "./reader";

const globals = globalThis as unknown as {
  Go: new () => GoRuntime;
  labFiles: { files: readonly InputFile[]; answer(text: string): void };
};

onmessage = async ({
  data: { program, given },
}: MessageEvent<{ program: WebAssembly.Module; given: readonly InputFile[] }>) => {
  let answer = JSON.stringify({ problem: "the program that reads files has failed" });
  globals.labFiles = {
    files: given,
    answer: (text) => {
      answer = text;
    },
  };
  const go = new globals.Go();
  await go.run(await WebAssembly.instantiate(program, go.importObject));
  (postMessage as (message: string) => void)(answer);
};
