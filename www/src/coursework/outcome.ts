// The outcome of one run of a test of the lab.

import type { Code } from "../pictures/recording-json";
import type { Timeline } from "../pictures/timeline";
import type { Declaration, Failure, Finding, NotYet, TestResult } from "./protocol";

/** The end of a program's output, and the number of earlier lines that were dropped. */
export interface ProgramOutput {
  text: string;
  dropped: number;
}

/** How a run ended. */
export interface Outcome {
  test: string;
  seed: number;
  /** The verdict of package engine, as in `tabraft lab run -json`. */
  verdict: TestResult["verdict"];
  /** True if the run passes, but the lab has a finding, which the other fields then describe. */
  beyond?: boolean;
  /** True if the verdict is "untested", for scripts. */
  untested?: boolean;
  /** A one-line summary: the statistics of a passed run, or the failure. */
  line: string;
  /** The full text report, including the trace. */
  report: string;
  output: ProgramOutput;
  /** True if `output` has the limit of an opened run: see lab/run/output.ts. */
  hasLongOutput?: boolean;
  /** Real time, in seconds. */
  took: number;
  digest: string;
  /** True if the run was stopped because of a busy loop. */
  loops: boolean;
  /**
   * The events before the failure. If the last event is "broken", that event names the broken rule and the events that
   * prove the violation.
   */
  story?: Timeline;
  /** The one fact that explains the failure, as in the terminal and the grader's feedback. */
  diagnosis?: Finding;
  /** The likeliest rule, which may be a guess. It selects a gap, but is never shown as the cause. */
  finding?: Finding;
  /** The other findings of the run. */
  also?: Finding[];
  /** The stacks of the goroutines that panicked or are blocked. */
  stacks?: string;
  /**
   * The verdict of the course's own test on a failed run. If it is "passed", only the lab's extra checks failed, and
   * the other fields describe their finding. The field is absent for a run with changed messages, because such a run
   * stops at the first finding.
   */
  course?: TestResult["verdict"];
  /** The safety violation that was observed. If there is none, the finding is only a suspicion. */
  harm?: string;
  /** For a service's test, the kind of failure. It is unset if the Raft itself certainly broke a rule. */
  kind?: string;
  /**
   * Says whether the service or the student's Raft caused the failure, once the student has clicked "Service or Raft?".
   */
  blame?: string;
  /** The situations that a passed run exercised; see Statement in protocol.ts. */
  trials?: string[];
  /** The line that caused the failure, if known. */
  code?: Code;
  /** The lower-case field that caused the failure. */
  declaration?: Declaration;
  /** What the lab noticed apart from the verdict, such as an RPC that could not be made. */
  warnings?: string[];
  /** Says which RPCs the lab could not read, and so could not use to explain the failure. */
  unread?: string;
  /** Something that has not happened in the whole run, as in an unfinished Raft. */
  notYet?: NotYet;
  /** Says that the seed delayed goroutines, if nothing else explains the failure. */
  delays?: string;
  /** True once the run has been replayed for a recording, or if it cannot be replayed. */
  located?: boolean;
  /** Why the run could not be recorded or, with a recording, that the replay failed in another way than the run. */
  replay?: string;
  /** True if the run has failed at a limit of time, work or memory. */
  reachedLimit?: boolean;
  /** The run's own failure or finding, without its diagram. The program compares it with those of other runs. */
  original?: Failure;
}

/** Reports whether a run has a failure or a finding to show. */
export function hasProblem(run: Pick<Outcome, "verdict" | "beyond"> | undefined): boolean {
  return run?.verdict === "failed" || run?.beyond === true;
}

/** Reports whether a run has passed without a finding. */
export function isClean(run: Outcome | undefined): boolean {
  return run?.verdict === "passed" && !run.beyond;
}
