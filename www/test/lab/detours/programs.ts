// Stands in for the page's compiler and sandbox. The gaps' cases run in native programs of the same code.

import { spawnSync } from "node:child_process";

import type { SourceFile } from "../../../src/coursework/source";
import type { Dependencies } from "../../../src/lab/model";
import type { Answers, RunRequest } from "../../../src/coursework/protocol";

/** The files of the Raft, whose folder is "", or those of a service. */
export interface Part {
  folder: string;
  files: SourceFile[];
}

/** Identifies a part by its code, so that files which differ only in comments need one program. */
export function keyOf({ files }: Part): string {
  return files.map(({ text }) => text.replace(/^\s*\/\/.*|\s/gm, "")).join("");
}

export class Programs {
  #answers = new Map<string, Answers[]>();

  /** `paths` has the program of each part, by its key. */
  constructor(
    readonly paths: ReadonlyMap<string, string>,
    readonly gaps: readonly number[],
    readonly partWith: (gap: number, files: readonly SourceFile[]) => Part,
  ) {}

  /** Runs the cases of some gaps. See raft/lab/harness/runner for the protocol. */
  #runCases(files: readonly SourceFile[], { rows = [], gapTexts }: RunRequest): Answers[] {
    const paths = rows.map((gap) => this.paths.get(keyOf(this.partWith(gap, files))));
    return [...new Set(paths)].flatMap((path) => {
      const request = JSON.stringify({ rows: rows.filter((_, i) => paths[i] === path), gapTexts }),
        key = path! + request;
      if (!this.#answers.has(key)) {
        const { status, stdout, stderr } = spawnSync(path!, { input: `token\n${request}\n`, encoding: "utf8" });
        if (status !== 0) throw new Error(`${request}: ${stderr}`);
        this.#answers.set(key, JSON.parse([...stdout.matchAll(/^token rows (.*)/gm)].at(-1)![1]!) as Answers[]);
      }
      return this.#answers.get(key)!;
    });
  }

  /** Returns the dependencies of one page. `passes` gives the verdict of a test. */
  forPage(passes: (test: string) => boolean): Dependencies {
    const filesIn = (bytes: ArrayBuffer) => JSON.parse(new TextDecoder().decode(bytes)) as SourceFile[];
    let loaded: SourceFile[] = [];
    const resultOf = (request: RunRequest, files: readonly SourceFile[]) => {
      if (request.rows) return { what: "rows", json: JSON.stringify(this.#runCases(files, request)) };
      const failed = { verdict: "failed", failure: { kind: "", message: "it fails" } },
        verdict = passes(request.test!) ? { verdict: "passed" } : failed;
      return { what: "result", json: JSON.stringify({ line: "", text: "", digest: "", ...verdict }) };
    };
    return {
      workers: 2,
      compiler: () => ({
        begun: Promise.resolve(),
        loaded: Promise.resolve(),
        wake: () => undefined,
        release: () => undefined,
        compileAside: () => Promise.reject(new Error("these programs are not checked for races")),
        compile: async (files) => {
          // After a failure, the page also tries the given code in place of an answer above a comment.
          const parts = this.gaps.map((gap) => this.partWith(gap, files)).filter((part) => part.files.length > 0);
          if (!parts.every((part) => this.paths.has(keyOf(part)))) return { problems: [], took: 0 };
          const program = new TextEncoder().encode(JSON.stringify(files)).buffer as ArrayBuffer;
          return { problems: [], took: 0, program };
        },
      }),
      sandbox: {
        prepare: async () => undefined,
        load: async (bytes) => void (loaded = filesIn(bytes)),
        withProgram: async (bytes, own, start) => {
          loaded = filesIn(bytes);
          const begun = start();
          loaded = filesIn(own);
          return begun;
        },
        start: (request, onMessage) => {
          const files = loaded;
          // An error here ends the process. The page would take one from this call for a failed Worker.
          queueMicrotask(() => {
            onMessage({ kind: "told", ...resultOf(request as RunRequest, files) });
            onMessage({ kind: "exit", code: 0 });
          });
          return () => undefined;
        },
      },
    };
  }
}
