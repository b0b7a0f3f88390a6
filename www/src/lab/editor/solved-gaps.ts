// Folds the instructions of a gap once the student has solved it and moved on.

import type { Model } from "../model";
import type { CodeEditor } from "./code-editor";

export function foldSolvedGaps({ files, gaps }: Model, editor: CodeEditor): void {
  const starters = [gaps.lab.starts[0]!, ...Object.values(gaps.lab.services)].flatMap((start) => start.files);
  // Each gap is folded only once, so that it stays open if the student unfolds it.
  const folded = new Set<number>();
  files.replaced.on(() => folded.clear());
  gaps.changed.on(() => {
    const steps = gaps.steps(),
      current = gaps.current(steps);
    for (const { number, title, done, file, line } of steps) {
      if (!done || number === current?.number || folded.has(number)) continue;
      folded.add(number);
      const lines = files.read(file)!.split("\n"),
        given = starters.find(({ name }) => name === file)?.text ?? "";
      // The student's own comments stay visible.
      const isInstruction = (text = "") => text.trim().startsWith("//") && given.includes(`${text.trim()}\n`);
      let last = line;
      while (isInstruction(lines[last]) && !lines[last]!.includes("// GAP")) last++;
      const heading = `GAP ${number}: ${title}`,
        start = lines[line - 1]!.indexOf(heading);
      if (start >= 0) editor.fold({ file, line, column: start + heading.length + 1 }, last);
    }
  });
}
