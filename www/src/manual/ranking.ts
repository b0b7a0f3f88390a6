// Finds and ranks the sections of the manual that match a query.

import type { Section } from "./section-json";

const stopWords = new Set(
  `a an and are be can do does for how i in is it me mean means my of on the there to what when where which who why with
  you`.split(/\s+/),
);

/** What may stand between two words of a phrase. A query has lost its stop words, as in "disk is full". */
const betweenWords = `.{1,3}(?:(?:${[...stopWords].join("|")}) )?`;

/** Words with which people ask for a limit. The manual calls it that, so they match "limit" too. */
const wordsForLimit = new Set("max maximum most many much large largest big size long".split(" "));

/** BM25's k1: the weighted count at which a word earns half of its highest score. */
const saturation = 2;
/** BM25's b: how far the count in a text is scaled to the average length, from 0 (not at all) to 1 (fully). */
const lengthScaling = 0.75;
/** The pages for contributors mention every feature, but seldom say how to use it. */
const internals = "docs/internals/";

/** Returns the words of a text without its stop words, unless it has no others. */
function significantWords(text: string): string[] {
  const words = text.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  const significant = words.filter((word) => !stopWords.has(word));
  return significant.length > 0 ? significant : words;
}

/**
 * Returns a pattern for each word of a query. A pattern matches every word that begins with the query word's stem,
 * except that a number does not match a longer number.
 */
export function patternsOf(query: string): RegExp[] {
  const words = significantWords(query).slice(0, 10);
  return words.map((word) => {
    const stem = word.replace(/(?<=.{4})(ability|able|ation|ing|ies|ed|es|e|s|y)$/, "");
    const beginning = wordsForLimit.has(word) ? `(?:${stem}|limit)` : stem;
    const endOfNumber = /^\d+$/.test(word) ? "(?!\\d)" : "";
    return new RegExp(`(?<![\\p{L}\\p{N}])${beginning}${endOfNumber}[\\p{L}\\p{N}]*`, "giu");
  });
}

/**
 * Returns the sections that match any pattern, best first. The score is a form of BM25, so rare words weigh more, and a
 * long section does not win just because it contains many words. Titles and phrases weigh more too, and most of all a
 * title that is just the query, such as a term of the glossary.
 */
export function rank(sections: Section[], patterns: RegExp[]): Section[] {
  const count = (text: string, pattern: RegExp): number => text.match(pattern)?.length ?? 0;
  const averageLength = sections.reduce((sum, { text }) => sum + text.length, 0) / sections.length;
  const results = sections.map((section) => ({ section, score: 0 }));
  for (const pattern of patterns) {
    const weights = sections.map(({ page, heading, text }) => {
      const inTitles = 4 * Math.min(1, count(heading || page, pattern)) + 2 * count(page, pattern);
      const relativeLength = 1 - lengthScaling + (lengthScaling * text.length) / averageLength;
      return inTitles + count(text, pattern) / relativeLength;
    });
    const rarity = Math.log(1 + sections.length / weights.filter((weight) => weight > 0).length);
    results.forEach((result, i) => {
      const weight = weights[i];
      if (weight) result.score += (rarity * weight) / (weight + saturation);
    });
  }
  const words = patterns.map(({ source }) => source).join(betweenWords),
    phrase = new RegExp(words, "iu"),
    title = new RegExp(`^${words}$`, "iu");
  for (const result of results) {
    const { page, heading, address, text } = result.section;
    if (patterns.length > 1 && phrase.test(`${heading} ${text}`)) result.score *= 3;
    if (title.test(significantWords(heading || page).join(" "))) result.score *= 3;
    if (address.startsWith(internals)) result.score /= 2;
  }
  return results
    .filter(({ score }) => score > 0)
    .sort((a, b) => b.score - a.score)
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
