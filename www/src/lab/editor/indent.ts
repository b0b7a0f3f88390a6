// Indents a line as gofmt would. It reads tokens instead of a syntax tree, because the code is unfinished.

const tokens =
  /\/\/.*|\/\*[^]*?(?:\*\/|$)|`[^`]*`?|"(?:\\.|[^"\\\n])*"?|'(?:\\.|[^'\\\n])*'?|\w+|\+\+|--|\n[ \t]*|\S/gu;

/** The code between two brackets. Indentations count tabs. */
interface Block {
  /** The indentation of the closing bracket. */
  outer: number;
  /** The first token of the unfinished statement or element, and the indentation of its line. */
  open?: { token: string; indent: number } | undefined;
}

/** Returns the number of tabs for a line that follows the text `before`, or null inside a comment or a raw string. */
export function indentAfter(before: string, line: string): number | null {
  const blocks: Block[] = [{ outer: -1 }];
  let indent = 0,
    last = "";
  for (const [token] of `\n${before}\n`.matchAll(tokens)) {
    const block = blocks.at(-1)!;
    if (token.startsWith("\n")) {
      indent = Math.floor(token.replaceAll("\t", "    ").slice(1).length / 4);
      if (!/^[-+*/%&|^<>=.,]$/.test(last)) block.open = undefined;
      continue;
    }
    if (token.endsWith("\n")) return null;
    if (/^\/[/*]/.test(token)) continue;
    last = token;
    block.open ??= { token, indent };
    if ("([{".includes(token)) {
      const endsHeader = token === "{" && /^(if|for|switch|func)$/.test(block.open.token);
      blocks.push({ outer: endsHeader ? block.open.indent : indent });
    } else if (")]}".includes(token) && blocks.length > 1) blocks.pop();
    else if (token === "," && !/^(if|for|switch|case|return|var)$/.test(block.open.token)) block.open = undefined;
  }
  const { outer, open } = blocks.at(-1)!;
  if (/^\s*([)\]}]|case\b|default\s*:|\w+:\s*$)/.test(line)) return Math.max(0, outer);
  return (open?.indent ?? outer) + 1;
}
