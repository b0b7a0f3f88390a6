// Reads the fields in a page's address. Mail and chat programs, shells and people put quotes,
// brackets, a full stop, line breaks or other text around and into links. raft/util/input does the same for
// invitations, and for links that are not in an address.

/** Characters that stand around links and values, and are no part of them. */
const around = /^["'`“”„‟‘’‚‛«»‹›()[\]{}<>.,:;!?*|…]+|["'`“”„‟‘’‚‛«»‹›()[\]{}<>.,:;!?*|…]+$/g;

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
    .replace(/&amp;|&#38;|\\u0026|\^&/g, "&") // web pages, JSON and the command prompt of Windows write it so
    .replace(/[\s\\>\u00ad\u200b-\u200f\u202a-\u202e\u2060\ufeff]/g, "")
    .replace(/[\u2010-\u2013\u2212]/g, "-")
    .replace(/[\uff01-\uff5e]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - 0xfee0));
  const fields = new Map<string, string>();
  for (const field of text.split("&")) {
    const [name = "", ...value] = field.split("=");
    const known = name.replace(around, "").toLowerCase();
    if (!fields.has(known)) fields.set(known, value.join("=").replace(around, ""));
  }
  return fields;
}
