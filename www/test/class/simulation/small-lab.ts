// A lab with three gaps, and a compiler and a sandbox that judge its text without Go. Gap N is the line answer(N, …),
// and its test passes if it and all earlier gaps are "right".

import type { Problem, SourceFile } from "../../../src/coursework/source";
import { Model, type Dependencies } from "../../../src/lab/model";
import type { Store } from "../../../src/lab/workspace/work-store";
import { Workspace } from "../../../src/lab/workspace/workspace";
import type { Lab, RunRequest } from "../../../src/coursework/protocol";
import { storeInMemory } from "./browsers";

export type Answer = "open" | "wrong" | "right";
export const gapNumbers = [1, 2, 3];
export const partOfGap = (gap: number): string => (gap < 3 ? "A" : "B");
export const fileName = "raft.go";
/** A line that is complete, and does not compile. A line is incomplete until its bracket is closed. */
export const typo = "print(null)";

/** Returns the student's file, with an answer for each gap, and further lines at its end. */
export function sourceOf(answers: readonly Answer[], lines: readonly string[] = []): string {
  const gaps = answers.map(
    (answer, i) =>
      `func gap${i + 1}() {\n// GAP ${i + 1}: A rule. Then run Test${i + 1}.\nanswer(${i + 1}, ${answer})\n}`,
  );
  return [...gaps, "func other() {", ...lines, "}", ""].join("\n");
}

export const lab = {
  starts: [
    { title: "the gaps", files: [{ name: fileName, text: sourceOf(["open", "open", "open"]) }] },
    { title: "the skeleton", files: [{ name: fileName, text: "package raft\n" }] },
  ],
  tests: gapNumbers.map((gap) => ({
    id: `Test${gap}`,
    name: `Test${gap}`,
    part: partOfGap(gap),
    title: "",
    servers: 3,
  })),
  services: {},
  gaps: gapNumbers.map(() => []),
  help: gapNumbers.map((gap) => {
    return { gap, rule: "", question: "", rows: [{ case: "S1 asks.", paper: "right" }], hint: "", answer: "" };
  }),
};

/** As in Go, a syntax error is reported at the token after the mistake, and hides all other errors. */
function problemsIn({ name, text }: SourceFile): Problem[] {
  const lines = text.split("\n");
  const at = (line: number, message: string) => [{ file: name, line, column: 1, message, plain: "" }];
  const incomplete = lines.findIndex((line) => line.includes("(") && !line.includes(")"));
  if (incomplete >= 0) return at(incomplete + 2, "syntax error: unexpected }, expected )");
  return lines.includes(typo) ? at(lines.indexOf(typo) + 1, "undefined: null") : [];
}

function resultOf(program: string, { rows, test }: RunRequest): { what: "rows" | "result"; json: string } {
  const answers = [...program.matchAll(/answer\(\d, (\w+)\)/g)].map(([, answer]) => answer);
  if (rows)
    return { what: "rows", json: JSON.stringify(rows.map((gap) => ({ gap, rows: [{ you: answers[gap - 1] }] }))) };
  const passes = answers.slice(0, Number(test!.at(-1))).every((answer) => answer === "right");
  const verdict = passes ? { verdict: "passed" } : { verdict: "failed", failure: { kind: "", message: "no leader" } };
  return { what: "result", json: JSON.stringify({ line: "", text: "", digest: "", ...verdict }) };
}

/** Returns the lab of the page that is running. It is not open yet. */
export function newWorkspace(store: Store = storeInMemory, services: Lab["services"] = {}): Workspace {
  const withServices = { ...lab, services };
  const model = new Model(withServices, newTools());
  const workspace = new Workspace(model, withServices, {
    openStore: () => store,
    editedFiles: () => model.files.list,
    readArchive: async (text) => [...text.matchAll(/^-- (.+) --\n((?:(?!-- ).*\n)*)/gm)].map(fileIn),
    reload: () => undefined,
    showsFolder: false,
  });
  addEventListener("pagehide", () => workspace.unload());
  addEventListener("storage", () => void workspace.followStorage());
  return workspace;
}

const fileIn = ([, name, text]: RegExpMatchArray): SourceFile => ({ name: name!, text: text! });

/** Returns the tools of one page. Loading, compiling and running take virtual time. */
function newTools(): Dependencies {
  const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
  let program = "";
  return {
    workers: 2,
    compiler: () => ({
      begun: Promise.resolve(),
      loaded: sleep(6000),
      wake: () => undefined,
      release: () => undefined,
      compileAside: () => Promise.reject(new Error("no test of this lab is checked for races")),
      compile: async ([file], link) => {
        await sleep(link ? 1500 : 200);
        const problems = problemsIn(file!);
        const bytes = new TextEncoder().encode(file!.text).buffer as ArrayBuffer;
        return { problems, took: 0, ...(link && problems.length === 0 && { program: bytes }) };
      },
    }),
    sandbox: {
      prepare: async () => undefined,
      load: async (bytes) => void (program = new TextDecoder().decode(bytes)),
      withProgram: () => Promise.reject(new Error("this lab has no service and no debugger")),
      start: (request, onMessage) => {
        const result = resultOf(program, request as RunRequest);
        const timer = setTimeout(() => {
          onMessage({ kind: "told", ...result });
          onMessage({ kind: "exit", code: 0 });
        }, 1000);
        return () => clearTimeout(timer);
      },
    },
  };
}
