// Finds and ranks the sections of the manual that match a query.

import type { Section } from "./section-json";

const stopWords = new Set(
  `a an and are be can do does for how i in is it me mean means my of on the there to what when where which who why with
  you`.split(/\s+/),
);

/** Words with which people ask for a limit. The manual calls it that, so they match "limit" too. */
const wordsForLimit = new Set("max maximum most many much large largest big size long".split(" "));

/** Returns a pattern for each word of a query. A pattern matches every word that begins with the query word's stem. */
export function patternsOf(query: string): RegExp[] {
  const words = query.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  const significant = words.filter((word) => !stopWords.has(word));
  return (significant.length > 0 ? significant : words).slice(0, 10).map((word) => {
    const stem = word.replace(/(?<=.{4})(ability|able|ation|ing|ies|ed|es|e|s|y)$/, "");
    const beginning = wordsForLimit.has(word) ? `(?:${stem}|limit)` : stem;
    return new RegExp(`(?<![\\p{L}\\p{N}])${beginning}[\\p{L}\\p{N}]*`, "giu");
  });
}

/**
 * Returns the sections that match the most patterns, best first. Titles, rare words and phrases weigh more, and most of
 * all a title that is just the query, such as a term of the glossary.
 */
export function rank(sections: Section[], patterns: RegExp[]): Section[] {
  const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;
  const results = sections.map((section) => ({ section, matched: 0, score: 0 }));
  for (const pattern of patterns) {
    const weights = sections.map(
      ({ page, heading, text }) =>
        4 * count(heading || page, pattern) + 2 * count(page, pattern) + Math.log2(1 + count(text, pattern)),
    );
    const rarity = Math.log(1 + sections.length / weights.filter((weight) => weight > 0).length);
    results.forEach((result, i) => {
      if (!weights[i]) return;
      result.matched++;
      result.score += weights[i] * rarity;
    });
  }
  const words = patterns.map(({ source }) => source).join(".{1,3}"),
    phrase = new RegExp(words, "iu"),
    title = new RegExp(`^${words}$`, "iu");
  for (const result of results) {
    const { page, heading, text } = result.section;
    if (patterns.length > 1 && phrase.test(`${heading} ${text}`)) result.score *= 3;
    if (title.test(heading || page)) result.score *= 3;
  }
  return results
    .filter(({ matched }) => matched > 0)
    .sort((a, b) => b.matched - a.matched || b.score - a.score)
    .map(({ section }) => section);
}

/** Returns the text around the first match, split so that the parts at odd positions are matches. */
export function excerpt(text: string, patterns: RegExp[]): string[] {
  const any = new RegExp(`(${patterns.map(({ source }) => source).join("|")})`, "iu");
  const first = text.search(any);
  const start = first > 50 ? text.lastIndexOf(" ", first - 40) + 1 : 0;
  const end = text.indexOf(" ", start + 150);
  return `${start > 0 ? "… " : ""}${end < 0 ? text.slice(start) : `${text.slice(start, end)} …`}`.split(any);
}
