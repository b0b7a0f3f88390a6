// The identity of a page on the signaling server.

/** An open page. All pages of one student, or of the teacher, have the same id. */
export interface Peer {
  id: string;
  incarnation: string;
  kind: "teacher" | "student";
}

/** Returns a random identifier for one load of a page. */
export function newIncarnation(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(8));
  return Array.from(bytes, (byte) => (byte | 1).toString(16).padStart(2, "0")).join("");
}
