// Facts are a last-writer-wins map, a CRDT: each key has its latest value and a timestamp. Merging is commutative and
// idempotent, so a page simply sends its whole state after every reconnect, and no update is lost or counted twice.

/** A timestamp, in milliseconds since 1970 on the teacher's clock, and a value. */
export type Fact = readonly [at: number, value: string];
export type Facts = Readonly<Record<string, Fact>>;

/** The maximum number of keys in one map, and the maximum length of a value. */
export const maxFacts = 200;
const maxValueLength = 1000;

/** Returns the facts with a new value for a key. The new timestamp exceeds the old one even if the clock is behind. */
export function put(facts: Facts, key: string, value: string, now: number): Facts {
  const old = facts[key];
  return old?.[1] === value ? facts : { ...facts, [key]: [Math.max(now, (old?.[0] ?? 0) + 1), value] };
}

/** Returns the value of a key, or "". */
export function getValue(facts: Facts, key: string): string {
  return facts[key]?.[1] ?? "";
}

/** Merges two maps, keeping the newer value of each key. If `more` has no newer value, it returns `facts` itself. */
export function merge(facts: Facts, more: Facts): Facts {
  const news = Object.entries(more).filter(([key, fact]) => isLater(fact, facts[key]));
  return news.length === 0 ? facts : { ...facts, ...Object.fromEntries(news) };
}

function isLater([at, value]: Fact, than: Fact | undefined): boolean {
  return !than || at > than[0] || (at === than[0] && value > than[1]);
}

/**
 * Validates facts from an untrusted source. It drops a fact if it is malformed, its timestamp is after `latest`, or its
 * key does not match `keys`.
 */
export function readFacts(given: unknown, keys: RegExp, latest: number, most = maxFacts): Facts {
  if (typeof given !== "object" || given === null) return {};
  const facts: Record<string, Fact> = {};
  for (const [key, fact] of Object.entries(given).slice(0, most)) {
    if (!keys.test(key) || !Array.isArray(fact)) continue;
    const [at, value] = fact as unknown[];
    if (
      Number.isSafeInteger(at) &&
      (at as number) > 0 &&
      (at as number) <= latest &&
      typeof value === "string" &&
      value.length <= maxValueLength
    )
      facts[key] = [at as number, value];
  }
  return facts;
}
