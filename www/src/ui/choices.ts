// The order in which the answers to a lesson's question are shown. Stored guesses and polls refer to an answer by its
// index in the lesson's file, so that order cannot change.

/** Returns the items in an order that depends only on the answers' texts, and is thus the same on every screen. */
export function inDisplayOrder<T>(items: readonly T[], answers: readonly string[]): T[] {
  const hash = (text: string) =>
    [...text.replace(/\d/g, "")].reduce((sum, c) => (sum * 77 + c.charCodeAt(0)) % 65521, 0);
  const first = hash(answers.join()) % items.length;
  return [...items.slice(first), ...items.slice(0, first)];
}
