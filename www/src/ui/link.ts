// Parses the fields of a URL's query or fragment. It tolerates the quotes, brackets, periods and line breaks that mail,
// chat and shells add to links. raft/input does the same in Go.

/** Punctuation that may surround a link or value without being part of it. */
const surroundingPunctuation = /^["'`“”„‟‘’‚‛«»‹›()[\]{}<>.,:;!?*|…]+|["'`“”„‟‘’‚‛«»‹›()[\]{}<>.,:;!?*|…]+$/g;

/** Returns the fields of the part of an address after # or ?. */
export function linkFields(part: string): Map<string, string> {
  const text = part
    .replace(/^[#?]/, "")
    .replace(/(?:%[0-9a-f]{2})+/gi, (codes) => {
      try {
        return decodeURIComponent(codes);
      } catch {
        return codes;
      }
    })
    .replace(/&amp;|&#38;|\\u0026|\^&/g, "&") // as escaped by HTML, JSON and cmd.exe
    .replace(/[\s\\>\u00ad\u200b-\u200f\u202a-\u202e\u2060\ufeff]/g, "")
    .replace(/[\u2010-\u2013\u2212]/g, "-")
    .replace(/[\uff01-\uff5e]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - 0xfee0));
  const fields = new Map<string, string>();
  for (const field of text.split("&")) {
    const [name = "", ...value] = field.split("=");
    const known = name.replace(surroundingPunctuation, "").toLowerCase();
    if (!fields.has(known)) fields.set(known, value.join("=").replace(surroundingPunctuation, ""));
  }
  return fields;
}
