// window.lab has the calls of the page for teachers' scripts and for tests. It is there when the
// page has opened the student's files.

import type { RuleState } from "./results/figure";
import type { Outcome } from "./run/program";
import type { Problem, SourceFile } from "./editor/source";

export interface LabApi {
  files(): SourceFile[];
  /** Replaces or adds a file. The student can undo that. */
  write(name: string, text: string): void;
  /** Compiles the files, and returns the errors with file, line and column. */
  build(): Promise<Problem[]>;
  /** Runs a test, such as "InitialElection2A". Resolves to undefined if the files do not
   * compile. */
  run(test: string, seed: number): Promise<Outcome | undefined>;
  /** Runs all tests, each with this many seeds. */
  runAll(count?: number): Promise<Outcome[]>;
  /** Returns the shown run of each test that has failed, with its story if it ran since the page was opened. */
  failures(): Outcome[];
  /** Returns the statements of Figure 2 of the paper, and whether the runs so far keep them. */
  figure2(): { text: string; state: RuleState }[];
  /** Returns all files as one text, the format of myraft.txtar. */
  save(): string;
}

declare global {
  interface Window {
    lab?: LabApi;
  }
}
