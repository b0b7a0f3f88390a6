// Suggests rf.votedFor when a student writes votedFor without the receiver.

import type { Problem, SourceFile } from "./source";

/** Adds a suggestion to each undefined name that is a field or method of the enclosing function's receiver. */
export function explainNames(problems: readonly Problem[], files: readonly SourceFile[]): Problem[] {
  return problems.map((problem) => {
    const name = /^undefined: (\w+)$/.exec(problem.message)?.[1];
    const lines = files.find((file) => file.name === problem.file)?.text.split("\n");
    if (!name || !lines) return problem;
    const head =
      lines
        .slice(0, problem.line)
        .reverse()
        .find((line) => line.startsWith("func ")) ?? "";
    const [, receiver, type] = /^func \((\w+) \*?(\w+)\)/.exec(head) ?? [];
    const field = `^type ${type} struct \\{(?:\\n(?!\\}).*)*?\\n\\t(?:\\w+, )*${name}\\b`;
    const method = `^func \\(\\w+ \\*?${type}\\) ${name}\\(`;
    const has = new RegExp(`${field}|${method}`, "m");
    if (!receiver || !files.some(({ text }) => has.test(text))) return problem;
    return { ...problem, plain: `Did you mean ${receiver}.${name}?` };
  });
}
