// The pages of a class, as they know one another.

/** An open page of a person. All pages of one person have the same id. */
export interface Peer {
  id: string;
  incarnation: string;
  kind: "teacher" | "student";
}

/** Returns a new name for one run of a page. */
export function newIncarnation(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(8));
  return Array.from(bytes, (byte) => (byte | 1).toString(16).padStart(2, "0")).join("");
}
