// Runs the cases of gaps. A gap must not fail for a bug elsewhere. So the cases of a service may have to run on the
// reference Raft, whose variables they set, and those of any gap with the other given functions as they were.

import type { Builds } from "../compile/builds";
import type { SourceFile } from "../../coursework/source";
import type { Help } from "../../coursework/protocol";
import type { GapAnswers, GapCode, Program } from "../run/program";
import type { Gap, GapList } from "../../coursework/gap-list";
import { withGivenFunctions } from "./given-functions";
import { areRight } from "./verdicts";

/** The files of one program, and the gaps in them whose cases are to run. */
export interface CaseRun {
  files: readonly SourceFile[];
  list: GapList;
  gaps: readonly Gap[];
  /** The program of those files, if it is the last build. Otherwise they are compiled. */
  program: Program | undefined;
  /** Reports whether the student will see a gap's failing cases. No other gap is worth a build with given functions. */
  isShown(gap: Gap): boolean;
  isOfService(gap: Gap): boolean;
  isRaftSolved: boolean;
  signal: AbortSignal;
}

export class CaseRunner {
  constructor(
    readonly builds: Pick<Builds, "onVariant">,
    readonly starterFiles: readonly SourceFile[],
    readonly helpOf: (gap: number) => Help | undefined,
  ) {}

  /**
   * Returns the answers to the gaps' cases, or undefined if the files do not compile. Of several answers for a gap, the
   * first one counts.
   */
  async run(run: CaseRun): Promise<GapAnswers[] | undefined> {
    const { files, list, gaps, program, signal } = run,
      all = list.gaps.map((gap) => this.#codeOf(gap));
    const ask = (some: readonly Gap[]) => (other: Program) => {
      const codes = some.map((gap) => this.#codeOf(gap));
      return other.rows(codes, signal, all);
    };
    const own = await (program ? ask(gaps)(program) : this.builds.onVariant(files, false, ask(gaps)));
    if (!own) return undefined;
    const needsReference = ({ number }: Gap) => {
      const answers = own.find(({ gap }) => gap === number);
      return !answers || (!this.#areRight(answers) && !run.isRaftSolved);
    };
    const ofService = gaps.filter((gap) => run.isOfService(gap));
    const onReference = ofService.some(needsReference) ? await this.builds.onVariant(files, true, ask(ofService)) : [];
    const answers = [...(onReference ?? []), ...own];
    const failing = gaps.filter((gap) => {
      const first = answers.find((found) => found.gap === gap.number);
      return first && !this.#areRight(first) && run.isShown(gap) && list.mayBeAnswered(gap);
    });
    for (const { restored, gaps: some } of this.#withGivenFunctions(files, failing)) {
      const onTextbook = some.every((gap) => run.isOfService(gap));
      // If this build fails, the answers of the student's own program still stand.
      const asGiven = await this.builds.onVariant(restored, onTextbook, ask(some)).catch(() => undefined);
      answers.unshift(...(asGiven ?? []).filter((found) => this.#areRight(found)));
    }
    return answers;
  }

  /** Returns the files on which each gap gets a second try. Gaps that need the same files share a build. */
  #withGivenFunctions(files: readonly SourceFile[], gaps: readonly Gap[]): { restored: SourceFile[]; gaps: Gap[] }[] {
    const builds = new Map<string, { restored: SourceFile[]; gaps: Gap[] }>();
    for (const gap of gaps) {
      const restored = withGivenFunctions(files, this.starterFiles, gap.within);
      if (!restored) continue;
      const text = JSON.stringify(restored);
      builds.set(text, { restored, gaps: [...(builds.get(text)?.gaps ?? []), gap] });
    }
    return [...builds.values()];
  }

  #areRight({ gap, rows }: GapAnswers): boolean {
    return areRight(rows, this.helpOf(gap)!);
  }

  /** The text includes the code above the gap's comment, where an answer may stand too. */
  #codeOf({ number, end, within }: Gap): GapCode {
    const lines = within.lines.slice(1, end - within.line + 1).filter((line) => !line.trim().startsWith("//"));
    return { number, text: lines.join("\n"), cases: this.helpOf(number)?.rows.length ?? 0 };
  }
}
