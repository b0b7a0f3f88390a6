// The model of the lab's page: the student's files, their builds, the runs of the tests, and the gaps
// to fill. Elements show it, and call it when people press something. It touches no element itself.

import { Builds, type CompilerCalls, type First } from "./compile/builds";
import type { Lab } from "./compile/compiler";
import { Files } from "./editor/files";
import { Gaps } from "./gaps/gaps";
import { DebugMode } from "./results/debug-mode";
import { Runs } from "./run/runs";
import type { Sandbox } from "./run/sandbox";

/** What the model needs of the page. */
export interface Parts {
  /** Loads the compiler. progress gets the number of bytes that have arrived, and of all bytes. */
  compiler(progress: (came: number, of: number) => void): CompilerCalls;
  sandbox: Pick<Sandbox, "prepare" | "load" | "start" | "aside">;
  first?: First;
  /** The number of tests that run at once, until the student chooses another one. */
  width: number;
}

/** So many milliseconds after the program of the first files, nobody seems to run it at once. */
const lookAround = 1000;

export class Model {
  readonly files: Files;
  readonly builds: Builds;
  readonly runs: Runs;
  readonly gaps: Gaps;
  readonly debug: DebugMode;

  constructor(
    lab: Pick<Lab, "tests" | "services" | "starts" | "gaps" | "help">,
    { compiler, sandbox, first, width }: Parts,
  ) {
    this.files = new Files(Object.keys(lab.services));
    this.builds = new Builds(this.files, sandbox, compiler, first);
    this.runs = new Runs(lab, this.files, this.builds, width);
    this.gaps = new Gaps(this.files, this.runs, lab);
    this.debug = new DebugMode(this.runs, this.gaps, this.files);
    this.builds.built.on((program) => void this.gaps.check(program));
  }

  /** Loads the compiler while the student looks around. Many first press Run. On a school's computer that test would
   * take three times as long if the compiler loaded meanwhile. */
  async warmUp(): Promise<void> {
    await this.builds.build();
    do await new Promise((resolve) => setTimeout(resolve, lookAround));
    while (!this.runs.idle);
    await this.builds.warmUp();
  }
}
