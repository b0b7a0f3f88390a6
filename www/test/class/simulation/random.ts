/** Returns a seeded generator of numbers in [0, 1), using mulberry32. */
export function random(seed: number): () => number {
  return () => {
    seed = (seed + 0x6d2b79f5) | 0;
    let mixed = Math.imul(seed ^ (seed >>> 15), 1 | seed);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** Returns the items in a random order. */
export function shuffle<T>(items: readonly T[], chance: () => number): T[] {
  const rest = [...items];
  return items.map(() => rest.splice(Math.floor(chance() * rest.length), 1)[0]!);
}
