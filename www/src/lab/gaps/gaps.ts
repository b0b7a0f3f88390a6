// The gaps of raft/lab/tool/gaps in the student's files. A gap is found by its comment:
//
//   // GAP 3: Count the votes. Then run ManyElections.

import { Emitter } from "../../ui/emitter";
import type { Help, Lab, Row, Statement } from "../compile/compiler";
import type { Files } from "../editor/files";
import type { Answers, Code, Program } from "../run/program";
import type { Breach, Runs } from "../run/runs";
import type { SourceFile } from "../editor/source";
import type { TestRuns } from "../run/test-runs";

const comment = /\/\/ GAP (\d+): (.+?)\. Then run (\w+)\./;

export interface Gap {
  number: number;
  title: string;
  /** This test passes when this gap and all earlier ones are filled. */
  test: string;
  file: string;
  /** The line of the comment, and the last one of the gap. */
  line: number;
  end: number;
  /** The code below the comment, up to the end of the function or the next gap, without comments and white
   * space. */
  text: string;
  /** The first line of its function. */
  within: string;
}

/** Returns the gaps in files, ordered by number. */
export function findGaps(files: readonly SourceFile[]): Gap[] {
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
      gaps.push({ number: Number(found[1]), title: found[2]!, test: found[3]!, within, ...placeOf(name, lines, i) });
    }
  }
  return gaps.sort((a, b) => a.number - b.number);
}

/** Returns the place of a gap that begins after a line, and its code. */
function placeOf(file: string, lines: readonly string[], at: number): Pick<Gap, "file" | "line" | "end" | "text"> {
  const found = lines.findIndex((later, k) => k > at && (later.startsWith("}") || comment.test(later)));
  const end = found < 0 ? lines.length : found;
  const code = lines.slice(at + 1, end).filter((line) => !line.trim().startsWith("//"));
  return { file, line: at + 1, end, text: code.join("").replace(/\s/g, "") };
}

/** Tidy people delete the comment of a gap together with the task. While other gaps of the package have theirs, such a
 * gap is all of its function. */
function withoutComment(files: readonly SourceFile[], found: readonly Gap[], given: readonly Gap[]): Gap[] {
  const folder = ({ file }: Gap) => file.slice(0, file.lastIndexOf("/") + 1);
  return given.flatMap((gap) => {
    if (found.some(({ number }) => number === gap.number)) return [];
    if (!found.some((other) => folder(other) === folder(gap))) return [];
    return files.flatMap(({ name, text }) => {
      const lines = text.split("\n");
      const at = folder({ ...gap, file: name }) === folder(gap) ? lines.indexOf(gap.within) : -1;
      return at < 0 ? [] : [{ ...gap, ...placeOf(name, lines, at) }];
    });
  });
}

/** The gaps in a student's files. */
export class GapList {
  readonly gaps: readonly Gap[];

  /** given has the gaps of the files that the student began with. rules has the rules that a
   * mistake in each gap can break. */
  constructor(
    files: readonly SourceFile[],
    readonly given: readonly Gap[],
    readonly rules: readonly (readonly string[])[],
  ) {
    const found = findGaps(files);
    this.gaps = [...found, ...withoutComment(files, found, given)].sort((a, b) => a.number - b.number);
  }

  changed({ number, text }: Gap): boolean {
    return this.given.find((gap) => gap.number === number)?.text !== text;
  }

  /** Returns the gap in which a line is. */
  at({ file, line }: Code): Gap | undefined {
    return this.gaps.find(
      (gap) => (gap.file === file || gap.file.endsWith(`/${file}`)) && gap.line <= line && line <= gap.end,
    );
  }

  /** Returns the gaps that can have broken the rule. A gap that is right has not. If one of them is not changed
   * yet, only that gap is returned. Otherwise it is the gap to which the failed test belongs, if that is one of
   * them. A gap's test needs no later gap. */
  suspects({ test, rule }: Breach, isRight: (gap: Gap) => boolean = () => false): Gap[] {
    const last = this.gaps.find((gap) => gap.test === test)?.number ?? Infinity;
    const able = this.gaps.filter(
      (gap) => gap.number <= last && this.rules[gap.number - 1]?.includes(rule) && !isRight(gap),
    );
    const likely = able.find((gap) => !this.changed(gap)) ?? able.find((gap) => gap.test === test);
    return likely ? [likely] : able;
  }
}

/** A gap as a step of the student's way. rule is its rule in one sentence. */
export interface Step extends Gap {
  changed: boolean;
  done: boolean;
  rule: string;
}

/** A row of a gap, and what the student's code does in it, if the present answer has run. was has the same of an
 * earlier answer. */
export interface Case extends Row {
  you?: string;
  why?: string;
  right?: boolean;
  code?: Code;
  was?: Case;
}

/** What is stored about the gaps: the answers that are right, by the number of the gap, and the gap where the student
 * is. */
export interface KeptGaps {
  right: Record<number, string>;
  chosen: number;
}

/** After so many tries at a gap, the last hint shows a right answer. */
const triesMost = 3;

export class Gaps {
  /** The student has gone to a gap, or its answers have been judged. */
  readonly changed = new Emitter();
  readonly #given: readonly Gap[];
  /** The rule of each gap in a sentence: for a Raft that of Figure 2. */
  readonly #sentences: readonly string[];
  /** What a mistake in each gap can break. */
  readonly #rules: readonly (readonly string[])[];
  #chosen = 0;
  /** The text of the last right answer to each gap. */
  #right: Record<number, string> = {};
  /** What the code of the last build does in the rows, with the texts of the gaps at that time. */
  #answers: ReadonlyMap<number, Answers & { text: string }> = new Map();
  /** The gaps that have no rows, since the student's code lacks something. */
  #without: ReadonlySet<number> = new Set();
  /** How often the tests have run while the student was at a gap, and how many hints there were. */
  #tries = new Map<number, number>();
  #hints = new Map<number, number>();
  #asking = new AbortController();
  #read: { text: string; list: GapList } | undefined;

  /** The lab has the files with all gaps open, and the rules that a mistake in each gap can break. */
  constructor(
    readonly files: Files,
    readonly runs: Runs,
    readonly lab: Pick<Lab, "starts" | "services" | "gaps" | "help" | "figure">,
  ) {
    const services = Object.values(lab.services),
      ofServices = services.flatMap((service) => service.gaps);
    this.#given = findGaps([lab.starts[0]!, ...services].flatMap(({ files }) => files));
    this.#rules = [...lab.gaps, ...ofServices.map(({ kinds }) => kinds)];
    this.#sentences = [
      ...lab.gaps.map((rules) => {
        const about = (statement: Statement) => rules.filter((rule) => statement.rules.includes(rule)).length;
        return lab.figure.reduce((best, next) => (about(next) > about(best) ? next : best)).text;
      }),
      ...ofServices.map(({ rule }) => rule),
    ];
    runs.due = (tests) => this.#due(tests);
    runs.begun.on(() => {
      const { number } = this.current() ?? { number: 0 };
      this.#tries.set(number, (this.#tries.get(number) ?? 0) + 1);
    });
    runs.ended.on(() => this.#judgeByTests());
  }

  /** The gaps in the present files. The page asks for them at each draw, so they are read once. */
  get #list(): GapList {
    const { text, list } = this.files;
    if (this.#read?.text !== text) this.#read = { text, list: new GapList(list, this.#given, this.#rules) };
    return this.#read.list;
  }
  #isRight = ({ number, text }: Gap): boolean => this.#right[number] === text;
  /** Reports whether rows decide about a gap. If not, its test does. */
  #hasRows = ({ number }: Gap): boolean => Boolean(this.helpOf(number)?.rows.length) && !this.#without.has(number);

  helpOf(number: number): Help | undefined {
    return this.lab.help.find(({ gap }) => gap === number);
  }

  /** What is stored. */
  get kept(): KeptGaps {
    return { right: this.#right, chosen: this.#chosen };
  }

  /** Goes on with what was stored. Older pages stored nothing about gaps: there the tests decide at first. */
  restore(kept: KeptGaps | undefined): void {
    if (kept) [this.#right, this.#chosen] = [kept.right, kept.chosen];
    else {
      this.#chosen = 0;
      for (const gap of this.#list.gaps) if (this.runs.passed(gap.test)) this.#right[gap.number] = gap.text;
    }
    this.changed.emit();
  }

  /** Goes to the first gap that is not done, after a new beginning. */
  begin(): void {
    this.#chosen = 0;
    this.#answers = new Map(); // they were about other files
    const next = this.next();
    if (next) this.go(next.number);
    else this.changed.emit();
  }

  /** The gap where the student is: the last one that was chosen, or the first one that is not done. */
  current(steps = this.steps()): Step | undefined {
    return steps.find(({ number }) => number === this.#chosen) ?? this.next(steps) ?? steps.at(-1);
  }

  /** The first gap that is not done. */
  next(steps = this.steps()): Step | undefined {
    return steps.find(({ done }) => !done);
  }

  /** Leaves out the tests that fail only because a gap is open to which the student has not come yet: those
   * of such gaps, and those without a gap of their own that come later. If none is left, it returns all. */
  #due(tests: readonly TestRuns[]): readonly TestRuns[] {
    const steps = this.steps(),
      now = this.current(steps),
      open = steps.filter((gap) => !gap.changed && gap !== now);
    const part = (gap: Gap) => this.runs.find(gap.test)?.test.part ?? "";
    const due = tests.filter(({ test }) =>
      steps.some((gap) => gap.test === test.name)
        ? !open.some((gap) => gap.test === test.name)
        : !open.some((gap) => part(gap) <= test.part),
    );
    return due.length > 0 ? due : tests;
  }

  /** Returns all gaps. A gap is done if its answer is right. */
  steps(): Step[] {
    const list = this.#list;
    return list.gaps.map((gap) => {
      const changed = list.changed(gap);
      return { ...gap, rule: this.ruleOf(gap), changed, done: changed && this.#isRight(gap) };
    });
  }

  /** Tries the rows of all gaps that have an answer. */
  async ask(program: Pick<Program, "rows">): Promise<void> {
    const list = this.#list;
    const gaps = list.gaps.filter((gap) => list.changed(gap) && this.helpOf(gap.number)?.rows.length);
    this.#asking.abort();
    this.#asking = new AbortController();
    const { signal } = this.#asking;
    if (gaps.length === 0) return;
    const answers = await program
      .rows(
        gaps.map(({ number }) => number),
        signal,
      )
      .catch(() => undefined);
    if (!answers || signal.aborted) return;
    this.#answers = new Map(
      gaps.flatMap(({ number, text }) => {
        const found = answers.find(({ gap, rows }) => gap === number && rows.length === this.helpOf(gap)!.rows.length);
        return found ? [[number, { ...found, text }]] : [];
      }),
    );
    this.#without = new Set(gaps.map(({ number }) => number).filter((number) => !this.#answers.has(number)));
    const wrong = list.gaps.filter((gap) => this.#wrongRow(gap));
    for (const gap of gaps) {
      const row = this.#wrongRow(gap);
      const needs = this.helpOf(gap.number)!.needs ?? [];
      const elsewhere = row?.code && list.at(row.code);
      if (!this.#answers.has(gap.number)) continue;
      if (!row) this.#right[gap.number] = gap.text;
      // A mistake in another gap can fail the rows of this one.
      else if (!wrong.some(({ number }) => needs.includes(number)) && (!elsewhere || elsewhere.number === gap.number))
        delete this.#right[gap.number];
    }
    this.#judgeByTests();
  }

  /** Without rows, an answer is right if its test passes, and no failed test points to it. */
  #judgeByTests(): void {
    const list = this.#list,
      suspects = this.runs.breaches.flatMap((breach) => this.#suspects(breach, list));
    for (const gap of list.gaps) {
      if (this.#hasRows(gap)) continue;
      if (suspects.some(({ number }) => number === gap.number)) delete this.#right[gap.number];
      else if (list.changed(gap) && this.runs.passed(gap.test)) this.#right[gap.number] = gap.text;
    }
    this.changed.emit();
  }

  /** Returns the rows of a gap. If its present answer has run, they have what the student's code does. */
  cases(gap: Gap): Case[] {
    const help = this.helpOf(gap.number),
      answers = this.#answers.get(gap.number);
    return (help?.rows ?? []).map((row, i) => {
      const answer = answers?.rows[i];
      if (!answer) return row;
      const tried = { ...row, ...answer, right: answer.you === row.paper };
      return answers.text === gap.text ? tried : { ...row, was: tried };
    });
  }

  #wrongRow(gap: Gap): Case | undefined {
    return this.cases(gap).find(({ right }) => right === false);
  }

  /** Returns the gap whose answer is wrong in a row, if there is one. */
  get wrong(): Gap | undefined {
    return this.#list.gaps.find((gap) => !this.#isRight(gap) && this.#wrongRow(gap));
  }

  /** The hints so far for a gap, and whether there is another one. The last one is a right answer. */
  hints(gap: Gap): { hints: readonly string[]; answer: string; more: boolean } {
    const { number } = gap;
    const now = this.isOpen(gap) ? "The code here is still as it was given. " : "";
    const help = this.helpOf(number);
    const asked = this.#hints.get(number) ?? 0;
    const stuck = (this.#tries.get(number) ?? 0) >= triesMost;
    return {
      hints: help && asked > 0 ? [now + help.hint] : [],
      answer: help && asked > 1 ? help.answer : "",
      more: help !== undefined && (asked < 1 || (asked < 2 && stuck)),
    };
  }

  hint({ number }: Gap): void {
    this.#hints.set(number, (this.#hints.get(number) ?? 0) + 1);
    this.changed.emit();
  }

  isOpen(gap: Gap): boolean {
    return !this.#list.changed(gap);
  }
  ruleOf({ number }: Gap): string {
    return this.#sentences[number - 1] ?? "";
  }

  #suspects(breach: Breach, list = this.#list): Gap[] {
    return list.suspects(breach, (gap) => this.#hasRows(gap) && this.#isRight(gap));
  }

  /** Returns the gap that has broken a rule, or undefined if that is not certain. */
  suspect(breach: Breach): Gap | undefined {
    const [gap, another] = this.#suspects(breach);
    return another ? undefined : gap;
  }

  /** Returns the gap to which a failed test points: one that is wrong in a row, the one where the code has panicked or
   * waits, or the one that has broken the rule. */
  blamed({ test, shown, broken }: Pick<TestRuns, "test" | "shown" | "broken">): Gap | undefined {
    const { wrong } = this,
      stands = shown?.code && !shown.finding?.certain && this.#list.at(shown.code);
    if (wrong) return wrong;
    if (stands && !(this.#hasRows(stands) && this.#isRight(stands))) return stands;
    return broken ? this.suspect({ test: test.name, rule: broken }) : undefined;
  }

  /** Puts the cursor into a gap, and shows the part of its test. A result of another test stays until
   * the gap's own test has run. */
  go(number: number): void {
    const gap = this.#list.gaps.find((found) => found.number === number);
    if (!gap) return;
    const lines = this.files.read(gap.file)!.split("\n");
    let line = gap.line;
    while (lines[line]?.trim().startsWith("//")) line++;
    const given = lines[line] ?? "",
      guess = /false$/.exec(given);
    this.#chosen = number;
    const test = this.runs.find(gap.test);
    if (test) this.runs.choose(test.test.part);
    if (test?.state === "idle" && this.runs.selected?.state !== "failed") this.runs.select(undefined);
    this.files.show({
      file: gap.file,
      line: line + 1,
      column: guess ? guess.index + 1 : given.length - given.trimStart().length + 1,
      length: guess ? guess[0].length : 0,
    });
    this.changed.emit();
  }
}
