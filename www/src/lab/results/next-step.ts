// Decides whether the student is offered a next step, and to which gap it leads.

import type { Step } from "../gaps/gaps";
import type { Model } from "../model";

/** Reports whether the student's code has passed all that is due in the chosen part. */
export function hasPassedPart({ runs, gaps }: Model): boolean {
  const passed = runs.due(runs.chosen).every((test) => test.passedEveryTime && !test.filesChanged);
  return passed && runs.idle && !runs.compiling && !gaps.wrong;
}

/** Returns the gap that follows the chosen part once that has passed. It may be the current gap. */
export function nextGap(model: Model): Step | undefined {
  const { runs, gaps } = model;
  if (!hasPassedPart(model)) return undefined;
  // A service's gaps come after the Raft's last part, even if the student has already looked at them.
  const raftIsNext = runs.raft.some(({ test }) => test.part === runs.next);
  return gaps.next(raftIsNext ? gaps.stepsIn("") : gaps.steps());
}
