// Encodes a scenario for a URL: its commands are deflated and written in base64url.

import { deflate, fromBase64, inflate, toLink } from "../ui/bytes";

/** The limit on the decoded text in bytes, because links are untrusted. It equals maxText in raft/stage/story.go. */
const maxScenarioBytes = 64 * 1024;

export async function pack(text: string): Promise<string> {
  return toLink(await deflate(text));
}

/**
 * Decodes a scenario from a link. Rejects if `packed` does not begin with the output of pack, or if the decoded text
 * has more than `most` bytes.
 */
export async function unpack(packed: string, most = maxScenarioBytes): Promise<string> {
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(
      await inflate(fromBase64(/^[\w-]*/.exec(packed)![0]), most),
    );
  } catch {
    throw new Error("This link is damaged: its scenario cannot be read. Copy the whole link again.");
  }
}
