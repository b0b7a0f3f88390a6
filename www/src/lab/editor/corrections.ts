// Adds "Did you mean …?" to the compile errors about names that do not exist.

import type { Language } from "./language";
import type { Problem } from "../../coursework/source";

/** Matches a compile error about an unknown name, and captures the name. */
const unknownName = /^undefined: (?:\S+\.)?([^\s.]+)|\.([^\s.]+) undefined \(|^unknown field (\S+) in struct/;

/** Returns the offset of an error in the text of its file. The compiler's columns count the bytes of UTF-8. */
export function offsetOf(text: string, { line, column }: Problem): number {
  const lines = text.split("\n", Math.max(1, line)),
    last = lines.pop()!;
  const before = new TextDecoder().decode(new TextEncoder().encode(last).subarray(0, Math.max(0, column - 1)));
  return lines.reduce((sum, { length }) => sum + length + 1, before.length);
}

/** Returns the problem with a correction, if the language service finds one. */
export async function withCorrection(problem: Problem, language: Pick<Language, "ask" | "files">): Promise<Problem> {
  const name = unknownName.exec(problem.message)?.slice(1).find(Boolean),
    text = language.files.read(problem.file) ?? "",
    at = offsetOf(text, problem);
  if (!name || problem.lacks || !text.startsWith(name, at)) return problem;
  const found = await language.ask("correct", problem.file, at).catch(() => null);
  if (!found) return problem;
  return { ...problem, plain: `Did you mean ${found.result}?`, correction: { name, replacement: found.replacement } };
}

/** Applies a problem's correction to the text of its file, unless the name is no longer there. */
export function applyCorrection(text: string, problem: Problem): string {
  const { correction } = problem,
    at = offsetOf(text, problem);
  if (!correction || !text.startsWith(correction.name, at)) return text;
  return text.slice(0, at) + correction.replacement + text.slice(at + correction.name.length);
}
