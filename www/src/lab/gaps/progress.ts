// Records the student's progress in the lab for the "My progress" dialog and for a class.

import { type Failure, noteFailure, noteLab, noteWork } from "../../ui/progress";
import type { Model } from "../model";
import { sentences } from "../results/verdict";
import { sharded } from "./services";

export function recordProgress(model: Model): void {
  const { runs, gaps, files } = model;
  const recordActivity = () => {
    if (files.empty) return; // the stored work is still loading
    noteWork(activityOf(model));
    if (runs.idle && !runs.compiling) noteFailure(failureOf(model));
  };
  const record = () => {
    const passed = runs.raft.filter((test) => test.passedEveryTime).map(({ test }) => test.id);
    const broken = new Set(
      runs.raft.flatMap(({ failed, shown }) => (failed && shown?.finding?.certain ? [shown.finding.rule] : [])),
    );
    noteLab({ tests: passed.length, testsOf: runs.raft.length, passed, broken: [...broken] });
    for (const folder of files.present) {
      const tests = runs.ofService(folder),
        done = tests.filter((test) => test.passedEveryTime).length;
      const steps = gaps.stepsIn(folder),
        solved = { done: steps.filter((step) => step.done).length, of: steps.length };
      noteLab(
        folder === sharded
          ? { shards: done, shardsOf: tests.length, shardsGaps: solved }
          : { service: done, serviceOf: tests.length, serviceGaps: solved },
      );
    }
    const later = files.present.flatMap((folder) => gaps.stepsIn(folder));
    noteLab({ laterGaps: later.filter(({ done }) => done).map(({ number }) => number) });
    const steps = gaps.stepsIn("");
    if (steps.length > 0)
      noteLab({ gaps: steps.filter(({ done }) => done).map(({ number }) => number), gapsOf: steps.length });
  };
  runs.ended.on(record);
  gaps.changed.on(record);
  for (const emitter of [runs.changed, gaps.changed]) emitter.on(recordActivity);
  // The student may return from a lesson in another tab.
  document.addEventListener("visibilitychange", () => document.hidden || recordActivity());
}

/** Returns the gap or the part on which the student works. A solved gap counts until another part is chosen. */
export function activityOf({ runs, gaps }: Model): string {
  const gap = gaps.current();
  if (gap && (!gap.done || runs.find(gap.test)?.test.part === runs.part)) return `gap ${gap.number}`;
  return runs.part ? `part ${runs.part}` : "lab";
}

/**
 * Returns the first thing that the student has to fix: a compile error, a gap's case, or a test of the chosen part or
 * an earlier one.
 */
export function failureOf({ runs, gaps, builds }: Model): Failure | undefined {
  if (builds.lastNotRunReason) {
    const [problem] = builds.problems;
    const why = problem ? `${problem.file}:${problem.line}: ${problem.message}` : sentences(builds.lastNotRunReason);
    return { title: "The code does not compile", why, rule: "" };
  }
  const earlier = runs.all.filter(({ test }) => test.part < runs.part);
  const failed = [...runs.chosen, ...earlier].filter((test) => test.failed);
  const { lastFailedCase } = gaps;
  if (lastFailedCase) {
    const { gap, row } = lastFailedCase;
    const why = `${row.case} Expected: ${row.paper}. The code gives: ${row.you}.`;
    const finding = failed.map(({ shown }) => shown?.finding).find((found) => found?.certain);
    return { title: `Gap ${gap.number} gets a case wrong`, why, rule: finding?.rule ?? "" };
  }
  const test = failed.find((one) => !one.onlyFindings) ?? failed[0];
  if (!test?.shown) return undefined;
  const { diagnosis, finding, line } = test.shown;
  const gap = gaps.blamed(test);
  const untouched = gap && gaps.isOpen(gap) ? `Gap ${gap.number} is not filled in yet. ` : "";
  return {
    title: `${test.test.name} ${test.onlyFindings ? "passes, with a finding" : "fails"}`,
    why: untouched + sentences(diagnosis?.text ?? line),
    rule: finding?.certain ? finding.rule : "",
  };
}
