// Chooses the few tests that the list shows until the student expands it.

import type { Model } from "../model";
import type { TestRuns } from "../run/test-runs";

const maxListed = 3;

/** Returns the most relevant tests of the chosen part: the selected test, the current gap's test, and the failed tests.
 * If there is no current gap, the list is filled with the part's first tests. */
export function relevantTests({ runs, gaps }: Pick<Model, "runs" | "gaps">): TestRuns[] {
  const { chosen, selected } = runs,
    gap = gaps.current(),
    ofGap = chosen.find(({ test }) => test.name === gap?.test);
  const ranked = [selected, ofGap, ...chosen.filter(({ failed }) => failed), ...(ofGap ? [] : chosen)];
  return [...new Set(ranked)].filter((test): test is TestRuns => chosen.includes(test!)).slice(0, maxListed);
}
