// Facts are what is known of a person or a class: for each subject the latest word, and when it was
// said. Two sets of facts always merge into the same result, in any order and however often. So a page
// simply tells all that it knows, again after each loss of its connection, and nothing can be lost or
// counted twice.

/** When something was said, in milliseconds since 1970 by the teacher's clock, and what. */
export type Fact = readonly [at: number, word: string];
export type Facts = Readonly<Record<string, Fact>>;

/** The largest number of facts in one set, and the longest word, in characters. */
export const factsMost = 200;
const wordLongest = 1000;

/** Returns the facts with a new word on a subject. It is later than the present one, whatever the clock
 * says. */
export function put(facts: Facts, subject: string, word: string, now: number): Facts {
  const old = facts[subject];
  return old?.[1] === word ? facts : { ...facts, [subject]: [Math.max(now, (old?.[0] ?? 0) + 1), word] };
}

/** Returns the latest word on a subject, or "". */
export function word(facts: Facts, subject: string): string {
  return facts[subject]?.[1] ?? "";
}

/** Returns all facts of both. If more says nothing new, the result is facts itself. */
export function merge(facts: Facts, more: Facts): Facts {
  const news = Object.entries(more).filter(([subject, fact]) => isLater(fact, facts[subject]));
  return news.length === 0 ? facts : { ...facts, ...Object.fromEntries(news) };
}

function isLater([at, word]: Fact, than: Fact | undefined): boolean {
  return !than || at > than[0] || (at === than[0] && word > than[1]);
}

/** Reads facts that came from somebody else. It leaves out what is malformed, later than latest, or on
 * other subjects. */
export function readFacts(given: unknown, subjects: RegExp, latest: number, most = factsMost): Facts {
  if (typeof given !== "object" || given === null) return {};
  const facts: Record<string, Fact> = {};
  for (const [subject, fact] of Object.entries(given).slice(0, most)) {
    if (!subjects.test(subject) || !Array.isArray(fact)) continue;
    const [at, word] = fact as unknown[];
    if (
      Number.isSafeInteger(at) &&
      (at as number) > 0 &&
      (at as number) <= latest &&
      typeof word === "string" &&
      word.length <= wordLongest
    )
      facts[subject] = [at as number, word];
  }
  return facts;
}
