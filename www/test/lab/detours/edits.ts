// The harmless edits that a student makes at a gap, as changes to the text of its file.

/** A gap of raft/lab/tool/gaps: its file in the page, its starter code, and the reference answer. */
export interface Solution {
  gap: number;
  file: string;
  guess: string;
  answer: string;
}

export type Edit = (text: string, solution: Solution) => string;

/** Matches a gap's comment, and the code that it is given with. */
function gapPattern({ gap, guess }: Solution, withGuess = false): RegExp {
  const code = withGuess ? guess.replace(/[^\w\s]/g, "\\$&") : "";
  return new RegExp(`^(\\t+// GAP ${gap}: .*\\n(?:\\t+// .*\\n)+)${code}`, "m");
}

function replaceOnce(text: string, pattern: RegExp, replace: (all: string, ...groups: string[]) => string): string {
  if (!pattern.test(text)) throw new Error(`the file has no ${pattern}`);
  return text.replace(pattern, replace);
}

function inFunction(text: string, { gap }: Solution, change: (code: string) => string): string {
  return replaceOnce(text, new RegExp(`^func .*\\{\\n(?:\\t.*\\n|\\n)*?\\t+// GAP ${gap}: [^]*?^\\}`, "m"), change);
}

/**
 * Adds a statement below a gap's comment, and at the end of its function if that has no result. For gaps 4 and 12, the
 * end lies in another gap.
 */
function addStatement(text: string, solution: Solution, statement: string): string {
  const atEnd = (code: string) =>
    /^func \([^)]*\) \w+\([^)]*\) \{/.test(code) ? `${code.slice(0, -1)}\t${statement}\n}` : code;
  const firstCase = new RegExp(`${gapPattern(solution).source}(\\tcase .*\\n)?`, "m");
  return inFunction(text, solution, (code) => replaceOnce(atEnd(code), firstCase, (all) => `${all}\t${statement}\n`));
}

export const answerBelow: Edit = (text, solution) =>
  replaceOnce(text, gapPattern(solution, true), (_, comment) => comment! + solution.answer);

/** These answers can stand above the comment while all the given code stays below it. */
const additions: Record<number, string> = {
  2: "\trf.votedFor = nobody\n\trf.role = Follower\n",
  7: "\tif n > rf.commitIndex && rf.termAt(n) != rf.currentTerm {\n\t\treturn\n\t}\n",
};

export const answerAbove: Edit = (text, solution) =>
  replaceOnce(text, gapPattern(solution, true), (all, comment) => {
    const addition = additions[solution.gap];
    return addition ? addition + all : solution.answer + comment!;
  });

export const edits: Record<string, Edit> = {
  "a print": (text, solution) => addStatement(text, solution, `println("gap ${solution.gap}")`),
  "a helper function": (text, solution) =>
    `${addStatement(text, solution, `trace${solution.gap}()`)}\nfunc trace${solution.gap}() {\n\tprintln("here")\n}\n`,
  // Gap 4's variable is used in gap 7. Any other function has a receiver.
  "a renamed variable": (text, solution) =>
    inFunction(text, solution, (code) => {
      const name = solution.gap === 4 ? "n" : /^func \((\w+)/.exec(code)![1]!;
      return code.replace(new RegExp(`(?<![.\\w])${name}\\b`, "g"), `${name}${solution.gap}`);
    }),
  "a deleted comment": (text, solution) => replaceOnce(text, gapPattern(solution), () => ""),
  "a copied comment": (text, solution) => {
    const [comment] = gapPattern(solution).exec(text)!,
      oldCode = (comment + solution.guess).replace(/^\t/gm, "\t// ");
    return `${text.replace(comment, () => oldCode + comment)}\n${comment}`;
  },
};
