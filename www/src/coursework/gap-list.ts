// Finds the gaps of raft/lab/tool/gaps in the student's files. A gap is a place in a function, which a comment marks:
//
//   // GAP 3: Count the votes ----------
//
// Work from older versions has another form, which also names the gap's test:
//
//   // GAP 3: Count the votes. Then run ManyElections.
//
// Students delete and copy those comments, and write their answers above them. So the starter files say which gaps
// there are, and a gap without its comment is its whole function.

import type { Code } from "../pictures/recording-json";
import { folderOf, type SourceFile } from "./source";

const comment = /\/\/ GAP (\d+): (.+?)(?: ---|\. Then run (\w+)\.)/;
/** Matches the first line of a function, with the type of its receiver and its name. */
const signature = /^func (?:\((?:\w+ )?\*?(\w+)\) )?(\w+)/;
/** Matches a literal, in which slashes mean nothing, or a comment up to the end of its line. */
const literalOrComment = /("(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|`[^`]*`)|\/\/.*/g;
const declaration = /^(func|type|var|const) /;

export interface Gap {
  number: number;
  title: string;
  /** This test passes when this gap and all earlier ones are filled. */
  test: string;
  file: string;
  /** The line numbers of the gap's comment, or else of its function, and of its last line. */
  line: number;
  end: number;
  hasComment: boolean;
  /** The code from the gap's comment to the end of the function or to the next gap, without comments or spaces. */
  text: string;
  /** Like `text`, but with the comments that follow code in a line. Older versions stored this form. */
  commentedText: string;
  within: GoFunction;
}

/** A failed test, and the rule that it found broken. */
export interface BrokenRule {
  test: string;
  rule: string;
}

interface GoFunction {
  /** Such as "Raft.persist". */
  name: string;
  file: string;
  /** The line number of the signature. */
  line: number;
  /** From the signature to the line before the closing brace. */
  lines: readonly string[];
  /** Those lines in the form of Gap.text. */
  code: string;
  /** The first comment of each gap that is marked in it, by the gap's number. `at` is an index of `lines`. */
  comments: ReadonlyMap<number, { at: number; title: string; test: string | undefined }>;
}

function functionsIn({ name: file, text }: SourceFile): GoFunction[] {
  const all = text.split("\n");
  return all.flatMap((first, start) => {
    const [, receiver, name] = signature.exec(first) ?? [];
    if (!name) return [];
    let end = start + 1;
    for (let i = end; i < all.length && !declaration.test(all[i]!); i++) if (all[i]!.startsWith("}")) end = i;
    const lines = all.slice(start, end),
      comments = new Map<number, { at: number; title: string; test: string | undefined }>();
    for (const [at, line] of lines.entries()) {
      const [, number, title, test] = comment.exec(line) ?? [];
      if (title && !comments.has(Number(number))) comments.set(Number(number), { at, title, test });
    }
    return [{ name: `${receiver ?? ""}.${name}`, file, line: start + 1, lines, code: codeOf(lines), comments }];
  });
}

function codeOf(lines: readonly string[]): string {
  return commentedCodeOf(lines.map((line) => line.replace(literalOrComment, "$1")));
}

function commentedCodeOf(lines: readonly string[]): string {
  const code = lines.filter((line) => !line.trim().startsWith("//"));
  return code.join("").replace(/\s/g, "");
}

/** Returns a gap as it is in a function. Its comment, if it has one, replaces the given title and test. */
function gapIn(within: GoFunction, { number, title, test }: Pick<Gap, "number" | "title" | "test">): Gap {
  const own = within.comments.get(number),
    at = own?.at ?? 0;
  const next = own && [...within.comments.values()].find((other) => other.at > at),
    end = next?.at ?? within.lines.length,
    lines = within.lines.slice(at + 1, end);
  return {
    number,
    title: own?.title ?? title,
    test: own?.test ?? test,
    file: within.file,
    line: within.line + at,
    end: within.line + end - 1,
    hasComment: own !== undefined,
    text: codeOf(lines),
    commentedText: commentedCodeOf(lines),
    within,
  };
}

/** Returns the gaps of starter files, ordered by number. `testOf` gives a test that a comment does not name. */
export function findGaps(files: readonly SourceFile[], testOf?: (gap: number) => string | undefined): Gap[] {
  const gapsIn = (within: GoFunction) =>
    [...within.comments.keys()].map((number) => gapIn(within, { number, title: "", test: testOf?.(number) ?? "" }));
  const gaps = files.flatMap(functionsIn).flatMap(gapsIn);
  return gaps.sort((a, b) => a.number - b.number);
}

/** Returns a starter's gap among the student's functions, or undefined if its comment and function are gone. */
function locate(given: Gap, functions: readonly GoFunction[]): Gap | undefined {
  const isMarked = ({ comments }: GoFunction) => comments.has(given.number),
    named = functions.filter((one) => one.name === given.within.name && folderOf(one.file) === folderOf(given.file));
  const within = named.find(isMarked) ?? functions.find(isMarked) ?? named[0];
  return within && gapIn(within, given);
}

/** Reports whether a path from a stack trace means a file. */
const isFile = (file: string, path: string) => file === path || file.endsWith(`/${path}`);

/** The gaps in a student's files. */
export class GapList {
  readonly gaps: readonly Gap[];
  /** The numbers of the gaps whose package has lost all its comments, so that only `known` tells that they are gaps. */
  readonly unmarked: readonly number[];

  /**
   * `given` holds the gaps of the starter files. `rules` lists, for each gap, the Raft rules that a mistake in that gap
   * can violate. `known` has the numbers of the gaps from which the files began.
   */
  constructor(
    files: readonly SourceFile[],
    readonly given: readonly Gap[],
    readonly rules: readonly (readonly string[])[],
    known: ReadonlySet<number> = new Set(),
  ) {
    const functions = files.flatMap(functionsIn),
      gaps: Gap[] = [],
      unmarked: number[] = [];
    for (const folder of new Set(given.map(({ file }) => folderOf(file)))) {
      const ofStarter = given.filter((gap) => folderOf(gap.file) === folder),
        found = ofStarter.flatMap((gap) => locate(gap, functions) ?? []);
      if (!found.some(({ hasComment }) => hasComment)) {
        // Code that the student has pasted over the gaps has a few of their functions too, such as RequestVote.
        const isRewritten = found.length <= ofStarter.length / 2;
        if (isRewritten || !found.some(({ number }) => known.has(number))) continue;
        unmarked.push(...found.map(({ number }) => number));
      }
      gaps.push(...found);
    }
    this.gaps = gaps.sort((a, b) => a.number - b.number);
    this.unmarked = unmarked;
  }

  find(number: number): Gap | undefined {
    return this.gaps.find((gap) => gap.number === number);
  }

  /** Returns a gap as it is in the starter files. */
  starterOf({ number }: Gap): Gap {
    return this.given.find((gap) => gap.number === number)!;
  }

  /** Reports whether a gap's function differs from the starter's, so that it may have an answer. */
  mayBeAnswered(gap: Gap): boolean {
    return gap.within.code !== this.starterOf(gap).within.code;
  }

  /** Like mayBeAnswered, but if two gaps share a function, only a gap's own part of it counts. */
  changed(gap: Gap): boolean {
    const starter = this.starterOf(gap);
    if (!this.mayBeAnswered(gap)) return false;
    if (starter.within.comments.size === 1) return true;
    const isDivided = gap.within.comments.size === starter.within.comments.size;
    return isDivided ? gap.text !== starter.text : !gap.within.code.includes(starter.text);
  }

  /** Returns the gap that contains a line of code. */
  at({ file, line }: Pick<Code, "file" | "line">): Gap | undefined {
    return this.gaps.find((gap) => isFile(gap.file, file) && gap.line <= line && line <= gap.end);
  }

  /** Reports whether a line of code may belong to a gap's answer, which can also stand above its comment. */
  mayBeIn(gap: Gap, code: Pick<Code, "file" | "line">): boolean {
    const isUpToEnd = isFile(gap.file, code.file) && gap.within.line <= code.line && code.line <= gap.end;
    return isUpToEnd && (code.line >= gap.line || !this.at(code));
  }

  /**
   * Returns the gaps that could have caused a violation, apart from those that are ruled out or come after the failed
   * test's gap. An open gap is the likeliest cause, followed by the gap that the test belongs to.
   */
  suspects(
    { test, rule }: BrokenRule,
    isRuledOut: (gap: Gap) => boolean = () => false,
    isOpen: (gap: Gap) => boolean = (gap) => !this.changed(gap),
  ): Gap[] {
    const last = this.gaps.find((gap) => gap.test === test)?.number ?? Infinity;
    const candidates = this.gaps.filter(
      (gap) => gap.number <= last && this.rules[gap.number - 1]?.includes(rule) && !isRuledOut(gap),
    );
    const likely = candidates.find(isOpen) ?? candidates.find((gap) => gap.test === test);
    return likely ? [likely] : candidates;
  }
}
