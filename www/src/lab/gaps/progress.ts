// Records the student's progress in the lab for the "My progress" dialog and for a class.

import { type Failure, hasWorkedInLab, noteCode, noteFailure, noteLab, noteWork, progress } from "../../ui/progress";
import type { Model } from "../model";
import { sentences } from "../results/verdict";
import type { Runs } from "../run/runs";
import type { TestRuns } from "../run/test-runs";
import type { Gap, Gaps } from "./gaps";
import type { SourceFile } from "../../coursework/source";
import { sharded } from "../../coursework/services";
import { recordOf } from "../../membership/person";

const doesNotCompile = "The code does not compile";

/** Call it once the stored work has been loaded, because loading passes through gaps where the student is not. */
export function recordProgress(model: Model): void {
  recordCode(model);
  recordCounts(model);
  recordPlace(model);
  recordFailures(model);
}

/** Reports whether the code in a folder earns credit. A guest is asked about all of their work on joining. */
function counts({ outside }: Model, folder: string): boolean {
  return !outside.folders.includes(folder) || !recordOf();
}

/** An answer that is not checked yet is work too, which must not pass to whoever joins a class next. */
function recordCode({ files, gaps }: Model): void {
  const given = [...gaps.lab.starts, ...Object.values(gaps.lab.services)].flatMap((start) => start.files);
  const isGiven = ({ name, text }: SourceFile) => given.some((one) => one.name === name && one.text === text);
  let isNoted = hasWorkedInLab();
  const record = () => {
    if (isNoted || files.readOnly || files.list.every(isGiven)) return;
    isNoted = true;
    noteCode();
  };
  files.changed.on(record);
  record();
}

function recordCounts(model: Model): void {
  const { runs, gaps, files } = model;
  const record = () => {
    const passed = runs.raft.filter((test) => test.passedEveryTime).map(({ test }) => test.id);
    const broken = new Set(
      runs.raft.flatMap(({ failed, shown }) => (failed && shown?.finding?.certain ? [shown.finding.rule] : [])),
    );
    if (counts(model, "")) noteLab({ tests: passed.length, testsOf: runs.raft.length, passed, broken: [...broken] });
    const services = files.present.filter((folder) => counts(model, folder));
    for (const folder of services) {
      const tests = runs.ofService(folder),
        done = tests.filter((test) => test.passedEveryTime).length;
      const solved = gaps.scoreIn(folder);
      noteLab(
        folder === sharded
          ? { shards: done, shardsOf: tests.length, shardsGaps: solved }
          : { service: done, serviceOf: tests.length, serviceGaps: solved },
      );
    }
    const later = services.flatMap((folder) => gaps.stepsIn(folder));
    noteLab({ laterGaps: later.filter(({ done }) => done).map(({ number }) => number) });
    const steps = gaps.stepsIn("");
    if (steps.length > 0 && counts(model, ""))
      noteLab({ gaps: steps.filter(({ done }) => done).map(({ number }) => number), gapsOf: gaps.scoreIn("").of });
  };
  // The files and their marks change in several steps, between which the code may lack its mark.
  for (const emitter of [runs.ended, gaps.changed, model.outside.changed]) emitter.on(() => queueMicrotask(record));
  if (!files.readOnly) record();
}

/** The student may also have a lesson open, so the lab speaks only when its place changes, or it comes to the front. */
function recordPlace(model: Model): void {
  let recorded = "";
  const record = () => {
    const place = document.hidden ? "" : activityOf(model);
    if (place !== "" && place !== recorded) noteWork(place);
    recorded = place;
  };
  for (const emitter of [model.runs.changed, model.gaps.changed]) emitter.on(record);
  document.addEventListener("visibilitychange", record);
  record();
}

function recordFailures(model: Model): void {
  const { runs, gaps, builds, lastingErrors } = model;
  // Until this page has compiled the code, the failure that the previous page recorded stands.
  let isJudged = false;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const record = () => {
    const isSettled = isJudged && !gaps.isChecking && runs.idle && !runs.compiling;
    if (isSettled && counts(model, model.files.folder)) noteFailure(failureOf(model));
  };
  // Between compiling and running, the page is idle for an instant.
  const recordSoon = () => {
    clearTimeout(timer);
    timer = setTimeout(record);
  };
  const judge = () => {
    if (!isJudged && progress().failure.includes(`"${doesNotCompile}"`)) lastingErrors.confirm();
    isJudged = true;
    recordSoon();
  };
  for (const emitter of [runs.changed, gaps.changed, builds.changed, lastingErrors.changed]) emitter.on(recordSoon);
  document.addEventListener("visibilitychange", recordSoon);
  gaps.checked.on(judge);
  builds.changed.on(() => builds.failed && judge());
}

/** Returns the gap or the part on which the student works. A solved gap counts until another part is chosen. */
export function activityOf({ runs, gaps }: Model): string {
  const gap = gaps.current();
  if (gap && (!gap.done || runs.find(gap.test)?.test.part === runs.part)) return `gap ${gap.number}`;
  return runs.part ? `part ${runs.part}` : "lab";
}

/** Returns the first thing that the student has to fix: a compile error that lasts, a gap's case, or a test. */
export function failureOf({ runs, gaps, builds, lastingErrors }: Model): Failure | undefined {
  const error = lastingErrors.first;
  if (error) return { title: doesNotCompile, why: `${error.file}:${error.line}: ${error.message}`, rule: "" };
  const hasCompilerFailed = builds.lastNotRunReason !== "" && builds.failed && builds.problems.length === 0;
  if (hasCompilerFailed) return { title: doesNotCompile, why: sentences(builds.lastNotRunReason), rule: "" };
  const { lastFailedCase } = gaps;
  if (lastFailedCase) {
    const { gap, row } = lastFailedCase;
    const why = `${row.case} Expected: ${row.paper}. The code gives: ${row.you}.`;
    // A wrong answer may break its rule only in the test of a later gap.
    const findings = presentFailures(runs).map(({ shown }) => shown?.finding),
      finding = findings.find((found) => found?.certain);
    return { title: `Gap ${gap.number} gets a case wrong`, why, rule: finding?.rule ?? "" };
  }
  const failed = presentFailures(runs).filter((one) => !isOfLaterGap(one, gaps));
  const test = failed.find((one) => !one.onlyFindings) ?? failed[0];
  if (!test?.shown) return undefined;
  const { diagnosis, finding, line } = test.shown;
  const gap = gaps.blamed(test);
  const untouched = gap && gaps.isOpen(gap) && !isLater(gap, gaps) ? `Gap ${gap.number} is not filled in yet. ` : "";
  return {
    title: `${test.test.name} ${test.onlyFindings ? "passes, with a finding" : "fails"}`,
    why: untouched + sentences(diagnosis?.text ?? line),
    rule: finding?.certain ? finding.rule : "",
  };
}

function isLater({ number }: Gap, gaps: Gaps): boolean {
  return number > (gaps.current()?.number ?? Infinity);
}

/** Reports whether a test belongs to a gap that the student has neither reached nor answered. */
function isOfLaterGap({ test }: TestRuns, gaps: Gaps): boolean {
  const gap = gaps.steps().find((step) => step.test === test.name);
  return gap !== undefined && isLater(gap, gaps) && !gap.answered;
}

/** Returns the failed tests of the chosen part and of earlier ones. */
function presentFailures(runs: Runs): TestRuns[] {
  // A failure of older code counts only while the page shows it, which ends when other tests have run.
  const isSuperseded = (test: TestRuns) => test.filesChanged && test !== runs.selected;
  const earlier = runs.all.filter(({ test }) => test.part < runs.part);
  return [...runs.chosen, ...earlier].filter((test) => test.failed && !isSuperseded(test));
}
