// Mends characters that Go does not accept in code. They come from word processors, web pages, books, and keyboards of
// other languages. Comments and texts stay as they are.

const comment = /\/\/.*|\/\*[^]*?\*\//,
  text = /`[^`]*`|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'/;
/** A text in the quotes of a word processor. */
const quoted = /[“”„‟«»＂〝〞]([^“”„‟«»＂〝〞"\n]*)[“”„‟«»＂〝〞"]/;
const parts = new RegExp([comment, text, quoted, /[^\0-\x7f]/].map(({ source }) => source).join("|"), "gu");

/** What Go writes for signs, in pairs. */
const written = new Map(
  ["“\" ”\" „\" ‟\" «\" »\" ‘' ’' ‚' ‛' ‹' ›' ´' ′' ″\"", "−- ×* ÷/ ≤<= ≥>= ≠!= …... 。. 、, 【[ 】] 《< 》> ￥$"]
    .join(" ")
    .split(" ")
    .map((pair) => [pair[0]!, pair.slice(1)]),
);

/** Returns the code with the characters of an English keyboard. */
export function mend(code: string): string {
  return code.replace(parts, (part: string, inside: string | undefined, at: number) => {
    if (inside !== undefined) return `"${inside}"`;
    if (part.codePointAt(0)! < 0x80) return part; // a comment or a text
    if (/\p{Zs}/u.test(part)) return " ";
    if (/\p{Cf}/u.test(part)) return ""; // it cannot be seen
    // Word processors make one long dash of two short ones: i-- becomes i—
    if (part === "—") return /^[ \t]*(?:$|[\n;{)])/.test(code.slice(at + 1, at + 100)) ? "--" : "-";
    if (/\p{Pd}/u.test(part)) return "-";
    return written.get(part) ?? (/[！-～]/.test(part) ? String.fromCharCode(part.charCodeAt(0) - 0xfee0) : part);
  });
}
