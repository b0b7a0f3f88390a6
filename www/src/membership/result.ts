// What the teacher learns of a student's paper.

/** One version of a paper: which kinds of questions were answered correctly, and which were skipped. */
export interface Result {
  /** The start time of the quiz. The name of this field is stored. */
  test: string;
  /** True once the paper is submitted: handed in by the student, or collected. */
  done: boolean;
  right: Record<string, boolean>;
  open?: string[];
  /** When the student last changed the paper, by the teacher's clock. Earlier releases did not store it. */
  at?: number;
  /** The same in all versions of a paper, and different on another device. Earlier releases did not store it. */
  paper?: number;
}

export function readResult(text: string): Result | undefined {
  if (text === "") return undefined; // the board asks for each row, and an exception is slow
  try {
    const { test, done, right, open, at, paper } = JSON.parse(text) as Required<Result>;
    return {
      test: String(test),
      done: done === true,
      right: Object.fromEntries(Object.entries(right).map(([kind, is]) => [kind, is === true])),
      ...(Array.isArray(open) && { open: open.map(String) }),
      ...(Number.isSafeInteger(paper) && { paper }),
      ...(Number.isSafeInteger(at) && { at }),
    };
  } catch {
    return undefined;
  }
}

export function countCorrect({ right }: Result): number {
  return Object.values(right).filter((is) => is).length;
}

/** Returns the share of correct answers, from 0 to 1. Earlier releases have stored papers of several lengths. */
export function shareCorrect(result: Result): number {
  return countCorrect(result) / Math.max(1, Object.keys(result.right).length);
}

export function countAnswers({ right, open = [] }: Result): number {
  return Object.keys(right).filter((kind) => !open.includes(kind)).length;
}

/** Returns the mean of some marks: "5.5", or "69%" if the papers differ in length. */
export function meanOf(results: readonly Result[]): string {
  const mean = (value: (result: Result) => number) =>
    results.reduce((sum, one) => sum + value(one), 0) / results.length;
  const lengths = new Set(results.map(({ right }) => Object.keys(right).length));
  return lengths.size === 1 ? mean(countCorrect).toFixed(1) : `${Math.round(100 * mean(shareCorrect))}%`;
}

/** Returns the mark: "7 of 8". */
export function markOf(result: Result): string {
  return `${countCorrect(result)} of ${Object.keys(result.right).length}`;
}
