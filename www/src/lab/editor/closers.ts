// Finds the bracket that the editor has already added, for a student who also types the end of a block. CodeMirror
// does that only within a line.

const commentsAndLiterals = /\/\/.*|\/\*[^]*?\*\/|`[^`]*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/g;

const openers: Readonly<Record<string, string>> = { ")": "(", "]": "[", "}": "{" };

/** Returns the distance from an offset to the next closing bracket, if typing that bracket at the offset would leave
 * the brackets unbalanced. */
export function distanceToCloser(text: string, at: number, closer: string): number | undefined {
  const before = text.slice(text.lastIndexOf("\n", at - 1) + 1, at);
  if (!/^[\s)\]}]*$/.test(before)) return undefined;
  const distance = before.trim() === "" ? (/^[ \t]*\n[ \t]*/.exec(text.slice(at))?.[0].length ?? 0) : 0;
  if (text[at + distance] !== closer) return undefined;
  const code = text.replace(commentsAndLiterals, "");
  return code.split(closer).length === code.split(openers[closer]!).length ? distance : undefined;
}
