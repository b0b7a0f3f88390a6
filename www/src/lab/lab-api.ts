// window.lab is the page's API for teachers' scripts and for tests. It is defined once the student's files are open.

import type { RuleState } from "./results/figure";
import type { Outcome } from "../coursework/outcome";
import type { Problem, SourceFile } from "../coursework/source";

export interface LabApi {
  files(): SourceFile[];
  /** Replaces or adds a file. The change can be undone in the editor. */
  write(name: string, text: string): void;
  /** Compiles the files, and returns the errors with file, line and column. */
  build(): Promise<Problem[]>;
  /** Runs a test, such as "InitialElection2A". Resolves to undefined if the files do not
   * compile. */
  run(test: string, seed: number): Promise<Outcome | undefined>;
  /** Runs all tests, each with this many seeds. */
  runAll(count?: number): Promise<Outcome[]>;
  /** Returns the displayed run of each test with a failure or a finding. Runs from before the page was loaded have
   * no timeline. */
  failures(): Outcome[];
  /** Returns the rules of the paper's Figure 2, and whether the runs so far obey them. */
  figure2(): { text: string; state: RuleState }[];
  /** Returns all files as one text, the format of myraft.txtar. */
  save(): string;
}

declare global {
  interface Window {
    lab?: LabApi;
  }
}
