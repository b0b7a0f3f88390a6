// Lets a student type over a closing bracket that the editor has already inserted. CodeMirror does that itself only if
// the bracket is on the same line.

const commentsAndLiterals = /\/\/.*|\/\*[^]*?\*\/|`[^`]*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/g;

const openers: Readonly<Record<string, string>> = { ")": "(", "]": "[", "}": "{" };

/**
 * Returns the distance from `at` to the existing bracket that the typed `closer` should skip over, or undefined if
 * `closer` should be inserted. A bracket is skipped only if another one would unbalance the brackets.
 */
export function distanceToCloser(text: string, at: number, closer: string): number | undefined {
  const before = text.slice(text.lastIndexOf("\n", at - 1) + 1, at);
  if (!/^[\s)\]}]*$/.test(before)) return undefined;
  const distance = before.trim() === "" ? (/^[ \t]*\n[ \t]*/.exec(text.slice(at))?.[0].length ?? 0) : 0;
  if (text[at + distance] !== closer) return undefined;
  const code = text.replace(commentsAndLiterals, "");
  return code.split(closer).length === code.split(openers[closer]!).length ? distance : undefined;
}
