// Puts stories into links: the commands are compressed, and written with letters that are allowed
// in addresses.

import { deflate, fromText, inflate, toLink } from "../ui/bytes";

/** The longest text of a link in bytes, since a link can come from anybody. It is the same as
 * maxText in raft/stage/story.go. */
const longest = 64 * 1024;

export async function pack(text: string): Promise<string> {
  return toLink(await deflate(text));
}

/** Rejects if packed does not begin with a result of pack, or if the text has more than `most` bytes. */
export async function unpack(packed: string, most = longest): Promise<string> {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(await inflate(fromText(/^[\w-]*/.exec(packed)![0]), most));
  } catch {
    throw new Error("This link is damaged: the story in it cannot be read. Copy it again, to its end.");
  }
}
