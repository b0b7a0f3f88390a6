// Records the student's progress in the lab for the "My progress" dialog and for a class.

import { noteLab, noteWork } from "../../ui/progress";
import type { Model } from "../model";
import { sharded } from "./services";

export function recordProgress({ runs, gaps, files }: Model): void {
  const record = () => {
    const current = gaps.current();
    noteWork(current ? `gap ${current.number}` : "lab");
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
    const steps = gaps.stepsIn("");
    if (steps.length > 0)
      noteLab({ gaps: steps.filter(({ done }) => done).map(({ number }) => number), gapsOf: steps.length });
  };
  runs.ended.on(record);
  gaps.changed.on(record);
}
