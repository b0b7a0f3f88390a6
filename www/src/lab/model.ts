// The state of the lab page: the student's files, their builds, the test runs, and the gaps. Elements render it and
// call its methods. It never touches the DOM, so it is tested in Node.

import { Emitter } from "../ui/emitter";
import { Builds, type CompilerApi, type Precompiled } from "./compile/builds";
import { LastingErrors } from "./compile/lasting-errors";
import { Files } from "./editor/files";
import { Gaps } from "./gaps/gaps";
import { RaceCheck } from "./races/race-check";
import { DebugMode } from "./results/debug-mode";
import { Runs } from "./run/runs";
import { OutsideCode } from "./workspace/outside";
import type { Sandbox } from "./run/sandbox";
import type { Lab } from "../coursework/protocol";

/** The model's dependencies, which tests replace. */
export interface Dependencies {
  /** Starts loading the compiler. `progress` receives the bytes loaded and the total. */
  compiler(progress: (loaded: number, of: number) => void): CompilerApi;
  sandbox: Pick<Sandbox, "prepare" | "load" | "start" | "withProgram">;
  precompiled?: Precompiled;
  /** The initial number of tests that run in parallel. */
  workers: number;
}

/**
 * The interval in milliseconds at which the page checks whether it is idle. The compiler starts loading at the first
 * check that finds no test running.
 */
const idleCheckInterval = 1000;

export class Model {
  readonly files: Files;
  readonly builds: Builds;
  readonly runs: Runs;
  readonly gaps: Gaps;
  readonly debug: DebugMode;
  readonly races: RaceCheck;
  readonly lastingErrors: LastingErrors;
  readonly outside = new OutsideCode();
  /** Emitted when the student follows a report's link to some steps of a part's task. */
  readonly stepsWanted = new Emitter<{ part: string; steps: readonly number[] }>();

  constructor(
    lab: Pick<Lab, "tests" | "services" | "starts" | "gaps" | "help">,
    { compiler, sandbox, precompiled, workers }: Dependencies,
  ) {
    this.files = new Files(Object.keys(lab.services));
    this.builds = new Builds(this.files, sandbox, compiler, precompiled);
    this.runs = new Runs(lab, this.files, this.builds, workers);
    this.gaps = new Gaps(this.files, this.builds, this.runs, lab);
    this.debug = new DebugMode(this.runs, this.gaps, this.files);
    this.races = new RaceCheck(this.files, this.builds, this.runs, this.gaps);
    this.lastingErrors = new LastingErrors(this.files, this.builds);
    for (const emitter of [this.runs.changed, this.builds.changed])
      emitter.on(() => this.runs.compiling && this.lastingErrors.confirm());
  }

  /**
   * Loads the compiler once no test is running. Many students press Run first, and on a slow computer their test would
   * take three times as long if the compiler were loading at the same time.
   */
  async warmUp(): Promise<void> {
    await this.builds.build();
    do await new Promise((resolve) => setTimeout(resolve, idleCheckInterval));
    while (!this.runs.idle);
    await this.builds.warmUp();
  }
}
