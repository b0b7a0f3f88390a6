// Evaluates build constraints, such as "//go:build ignore" on a file that the student no longer uses.

import type { SourceFile } from "../editor/source";

/** The blank lines and comments before the package clause. */
const preamble = /^(?:\s|\/\/.*|\/\*[^]*?\*\/)*/;
/** Matches the build tags that are true for a build in the browser. */
const setTags = /^(?:true|js|wasm|gc|go1(?:\.\d+)?)$/;
const inner = /\(([^()]*)\)/;

/** Reports whether a file belongs to the program. */
export function isUsed({ name, text }: SourceFile): boolean {
  if (!name.endsWith(".go") || name.endsWith("_test.go")) return false;
  const before = preamble.exec(text)![0];
  const condition = /^\/\/go:build (.*)$/m.exec(before);
  if (condition) return isTrue(condition[1]!);
  // The legacy +build syntax: a space means "or", a comma means "and", and a blank line must follow.
  return [...before.slice(0, before.lastIndexOf("\n\n") + 1).matchAll(/^\/\/\s*\+build (.*)$/gm)].every(([, line]) =>
    isTrue(line!.trim().replaceAll(",", "&&").replaceAll(/\s+/g, "||")),
  );
}

function isTrue(condition: string): boolean {
  let text = condition;
  while (inner.test(text)) text = text.replace(inner, (_, part: string) => String(isTrue(part)));
  return text.split("||").some((all) =>
    all.split("&&").every((term) => {
      const word = term.replaceAll(/[\s!]/g, ""),
        negated = term.split("!").length % 2 === 0;
      return setTags.test(word) !== negated;
    }),
  );
}
