// Replaces typographic characters that are illegal in Go code, such as curly quotes pasted from a word processor.
// Comments and string literals are left alone.

const comment = /\/\/.*|\/\*[^]*?\*\//,
  text = /`[^`]*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/;
/** A string in typographic quotes. */
const quoted = /[“”„‟«»＂〝〞]([^“”„‟«»＂〝〞"\n]*)[“”„‟«»＂〝〞"]/;
const parts = new RegExp([comment, text, quoted, /[^\0-\x7f]/].map(({ source }) => source).join("|"), "gu");

/** The ASCII replacement of each symbol. */
const replacements = new Map(
  ["“\" ”\" „\" ‟\" «\" »\" ‘' ’' ‚' ‛' ‹' ›' ´' ′' ″\"", "−- ×* ÷/ ≤<= ≥>= ≠!= …... 。. 、, 【[ 】] 《< 》> ￥$"]
    .join(" ")
    .split(" ")
    .map((pair) => [pair[0]!, pair.slice(1)]),
);

/** Returns the code with ASCII in place of typographic characters. */
export function fixCharacters(code: string): string {
  return code.replace(parts, (part: string, inside: string | undefined, at: number) => {
    if (inside !== undefined) return `"${inside}"`;
    if (part.codePointAt(0)! < 0x80) return part; // a comment or a string literal
    if (/\p{Zs}/u.test(part)) return " ";
    if (/\p{Cf}/u.test(part)) return ""; // an invisible formatting character
    // Word processors turn two hyphens into a dash: i-- becomes i—
    if (part === "—") return /^[ \t]*(?:$|[\n;{)])/.test(code.slice(at + 1, at + 100)) ? "--" : "-";
    if (/\p{Pd}/u.test(part)) return "-";
    return replacements.get(part) ?? (/[！-～]/.test(part) ? String.fromCharCode(part.charCodeAt(0) - 0xfee0) : part);
  });
}
