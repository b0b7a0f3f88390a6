// The question of a poll.

/**
 * A poll question. `about` is its introduction. Once the answer is revealed, `right` is the index of the correct
 * choice, and `why` is the explanation.
 */
export interface Question {
  lesson: number;
  about: string;
  text: string;
  choices: string[];
  right?: number;
  why?: string;
}

/** The extra choice that every poll offers, and the value that represents it in a student's facts. */
export const unknownText = "I do not know";
export const unknownGuess = -1;

/** Parses a Question, or returns undefined if it is malformed. */
export function readQuestion(text: string): Question | undefined {
  try {
    const { lesson, about, text: asked, choices, right, why } = JSON.parse(text) as Question;
    if (typeof lesson !== "number" || typeof asked !== "string" || !Array.isArray(choices)) return undefined;
    const answer = typeof right === "number" && { right, why: String(why) };
    return { lesson, about: String(about), text: asked, choices: choices.map(String), ...answer };
  } catch {
    return undefined;
  }
}
