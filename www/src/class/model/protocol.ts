// The number of the class's protocol, which each StudentMessage and TeacherMessage (member.ts) carries.
//
// A release works with the previous one, so pages accept each other if their numbers differ by at most one. Otherwise
// each ignores the other's messages, and says which page to reload. The teacher's page then replies with only its
// number.

/** Raise this when the messages change in a way that a page must adapt to. */
export const protocol = 3;

/** The release of a refused page, compared with that of this page. */
export type Mismatch = "older" | "newer";

/** Returns why the sender of a message is refused. It returns undefined if it is accepted, or if this is no message. */
export function mismatchOf(message: unknown): Mismatch | undefined {
  const theirs = protocolOf(message) ?? protocol;
  if (theirs < protocol - 1) return "older";
  return theirs > protocol + 1 ? "newer" : undefined;
}

function protocolOf(message: unknown): number | undefined {
  const { protocol: number, told, said } = (message ?? {}) as Record<string, unknown>;
  if (typeof number === "number") return number;
  return told || said ? 0 : undefined; // a student's or a teacher's message without a number is too old
}
