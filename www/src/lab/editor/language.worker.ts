// Runs the language service of wasm/cmd/labfiles, for language.ts. In the Worker's script, wasm_exec.js precedes this
// file.

import type { GoRuntime } from "../../platform/go";
import type { LanguageProgram, Question, Reply } from "./language";

const world = globalThis as unknown as {
  Go: new () => GoRuntime;
  labLanguage: { outlines: string; answer?(request: string): string };
};

let started: Promise<void>;

async function start({ program, outlines }: Omit<LanguageProgram, "script">): Promise<void> {
  world.labLanguage = { outlines };
  const go = new world.Go();
  void go.run(await WebAssembly.instantiate(program, go.importObject)); // defines labLanguage.answer synchronously
}

onmessage = async ({ data }: MessageEvent<Omit<LanguageProgram, "script"> | Question>) => {
  if ("program" in data) {
    started = start(data);
    return;
  }
  const answer = await started.then(() => world.labLanguage.answer!(data.request)).catch(() => undefined);
  (postMessage as (reply: Reply) => void)({ number: data.number, answer });
};
