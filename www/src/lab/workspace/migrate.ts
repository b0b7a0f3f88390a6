// Reads the work that earlier releases have stored. Work from the database, from its spare copy and from a closed page
// passes through here when it is loaded. The earlier forms of the gaps' progress need the parsed code, so ../gaps reads
// those.

import type { StoredResult } from "../run/test-runs";
import type { Stored, Work } from "./stored-work";

type Optional<T, K extends keyof T> = Omit<T, K> & Partial<Pick<T, K>>;

// The forms that any release has stored.
type AnyResult = Optional<StoredResult, "ended" | "trials">;
type AnyWork = Optional<Omit<Work, "results">, "selected" | "linked"> & { results: AnyResult[] };
export type AnyStored = AnyWork & Optional<Omit<Stored, keyof Work>, "firstSave" | "saves">;

export function migrateStored(stored: AnyStored): Stored {
  return { ...stored, ...migrateWork(stored), firstSave: stored.firstSave ?? 0, saves: stored.saves ?? [] };
}

export function migrateWork(work: AnyWork): Work {
  const firstFailed = work.results.find(hasFailed);
  return {
    ...work,
    results: work.results.map(migrateResult),
    selected: work.selected ?? firstFailed?.shown.test ?? "",
    linked: work.linked ?? {},
  };
}

function hasFailed({ runs, passed, shown }: AnyResult): boolean {
  return runs > passed && shown.verdict !== "skipped" && shown.verdict !== "untested";
}

function migrateResult(result: AnyResult): StoredResult {
  const { shown } = result;
  // A pass with a finding was stored as "failed".
  const isPass = shown.verdict === "failed" && shown.course === "passed";
  return {
    ...result,
    shown: isPass ? { ...shown, verdict: "passed", beyond: true } : shown,
    ended: result.ended ?? runsOf(result),
    trials: result.trials ?? [],
  };
}

/** Returns the runs of a result that has only their counts. The seeds of the passed runs are not known. */
function runsOf({ passed, failing }: AnyResult): StoredResult["ended"] {
  const passes = Array.from({ length: passed }, () => ({ seed: 0, passed: true }));
  return [...failing.map((seed) => ({ seed, passed: false })), ...passes];
}

/**
 * Returns the newest version in which a service was set aside. Earlier releases kept one service at a time: opening
 * another one moved all files into a version, named after the title of the new service.
 */
export function displacedService<V extends { why: string; archive: string }>(
  versions: readonly V[],
  folder: string,
): V | undefined {
  return versions.find(
    ({ why, archive }) =>
      /^before (a database|shards,|the newest course's) /.test(why) && archive.includes(`\n-- ${folder}/`),
  );
}
