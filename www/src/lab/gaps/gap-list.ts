// Finds the gaps of raft/lab/tool/gaps in the student's files. Each gap is identified by its comment:
//
//   // GAP 3: Count the votes ----------
//
// Work from older versions has another form, which also names the gap's test:
//
//   // GAP 3: Count the votes. Then run ManyElections.

import type { Code } from "../../pictures/recording";
import type { BrokenRule } from "../run/runs";
import type { SourceFile } from "../editor/source";

const comment = /\/\/ GAP (\d+): (.+?)(?: ---|\. Then run (\w+)\.)/;

export interface Gap {
  number: number;
  title: string;
  /** This test passes when this gap and all earlier ones are filled. */
  test: string;
  file: string;
  /** The line numbers of the gap's comment and of its last line. */
  line: number;
  end: number;
  /**
   * The code from the gap's comment to the end of the function or to the next gap. Comments and white space are
   * removed.
   */
  text: string;
  /** The signature line of the enclosing function. */
  within: string;
}

/** Returns the gaps in files, ordered by number. `testOf` returns the test of a gap whose comment names none. */
export function findGaps(files: readonly SourceFile[], testOf?: (gap: number) => string | undefined): Gap[] {
  const gaps: Gap[] = [];
  for (const { name, text } of files) {
    const lines = text.split("\n");
    for (const [i, line] of lines.entries()) {
      const found = comment.exec(line);
      if (!found) continue;
      const within =
        lines
          .slice(0, i)
          .reverse()
          .find((earlier) => earlier.startsWith("func ")) ?? "";
      const number = Number(found[1]),
        test = found[3] ?? testOf?.(number) ?? "";
      gaps.push({ number, title: found[2]!, test, within, ...extentOf(name, lines, i) });
    }
  }
  return gaps.sort((a, b) => a.number - b.number);
}

/** Returns the line range and the code of the gap that starts below `lines[at]`. */
function extentOf(file: string, lines: readonly string[], at: number): Pick<Gap, "file" | "line" | "end" | "text"> {
  const found = lines.findIndex((later, k) => k > at && (later.startsWith("}") || comment.test(later)));
  const end = found < 0 ? lines.length : found;
  const code = lines.slice(at + 1, end).filter((line) => !line.trim().startsWith("//"));
  return { file, line: at + 1, end, text: code.join("").replace(/\s/g, "") };
}

/**
 * Recovers gaps whose GAP comment the student has deleted: such a gap spans its whole function. This applies only while
 * another gap in the package still has its comment, because otherwise the student has rewritten the package.
 */
function gapsWithoutComment(files: readonly SourceFile[], found: readonly Gap[], given: readonly Gap[]): Gap[] {
  const folder = ({ file }: Gap) => file.slice(0, file.lastIndexOf("/") + 1);
  return given.flatMap((gap) => {
    if (found.some(({ number }) => number === gap.number)) return [];
    if (!found.some((other) => folder(other) === folder(gap))) return [];
    return files.flatMap(({ name, text }) => {
      const lines = text.split("\n");
      const at = folder({ ...gap, file: name }) === folder(gap) ? lines.indexOf(gap.within) : -1;
      return at < 0 ? [] : [{ ...gap, ...extentOf(name, lines, at) }];
    });
  });
}

/** The gaps in a student's files. */
export class GapList {
  readonly gaps: readonly Gap[];

  /**
   * `given` holds the gaps of the starter files. `rules` lists, for each gap, the Raft rules that a mistake in that gap
   * can violate.
   */
  constructor(
    files: readonly SourceFile[],
    readonly given: readonly Gap[],
    readonly rules: readonly (readonly string[])[],
  ) {
    const found = findGaps(files, (number) => given.find((gap) => gap.number === number)?.test);
    this.gaps = [...found, ...gapsWithoutComment(files, found, given)].sort((a, b) => a.number - b.number);
  }

  /** Reports whether a gap's code differs from the starter code. */
  changed({ number, text }: Gap): boolean {
    return this.given.find((gap) => gap.number === number)?.text !== text;
  }

  /** Returns the gap that contains a line of code. */
  at({ file, line }: Pick<Code, "file" | "line">): Gap | undefined {
    return this.gaps.find(
      (gap) => (gap.file === file || gap.file.endsWith(`/${file}`)) && gap.line <= line && line <= gap.end,
    );
  }

  /**
   * Returns the gaps that could have caused a violation, ignoring solved gaps and gaps that come after the failed
   * test's gap. An untouched gap is the likeliest cause, followed by the gap that the test belongs to.
   */
  suspects({ test, rule }: BrokenRule, isRight: (gap: Gap) => boolean = () => false): Gap[] {
    const last = this.gaps.find((gap) => gap.test === test)?.number ?? Infinity;
    const candidates = this.gaps.filter(
      (gap) => gap.number <= last && this.rules[gap.number - 1]?.includes(rule) && !isRight(gap),
    );
    const likely = candidates.find((gap) => !this.changed(gap)) ?? candidates.find((gap) => gap.test === test);
    return likely ? [likely] : candidates;
  }
}
