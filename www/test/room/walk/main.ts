// Walks in which a visitor does anything on the first page, in any order. After each step, the tour, the election's
// note, the ring and the replay are compared with the servers' own logs and states.
//
//	make test-lab PKG=./wasm/tab RUN=TestVisitorsWalk SEED=7 WALKS=100
//
// A walk runs the page's models (page.ts) on real servers in virtual time (browser.ts). visitor.ts has what a visitor
// does, and claims.ts and replay-claims.ts what must be true. It does not see the layout, the focus or real WebRTC.

import { request } from "./browser";
import { rareWalks } from "./rare";
import { matchCounts, type Finding } from "./screen";
import { acts, Visitor, type Step } from "./visitor";

// Importing node:process would make standard input non-blocking, which browser.ts cannot read.
const { process } = globalThis;

const stepsPerWalk = 30;
const hastyShare = 0.2;
/** A run of this many random walks, such as the nightly one, must meet every pattern of the claims. */
const walksForAllClaims = 300;

/** The first finding of its kind, and the steps that led to it. */
interface Failure extends Finding {
  seed: number;
  script: Step[];
}

let longestReplay: string[] = [];

/** Returns a generator of numbers from 0 to 1. */
function generator(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x9e3779b9) | 0;
    const mixed = Math.imul(state ^ (state >>> 16), 0x21f0aaad),
      remixed = Math.imul(mixed ^ (mixed >>> 15), 0x735a2d97);
    return ((remixed ^ (remixed >>> 15)) >>> 0) / 2 ** 32;
  };
}

/** Returns a script that opens three to seven tabs, and continues at random. Each script omits some kinds of acts. */
function scriptOf(seed: number): Step[] {
  const random = generator(seed),
    below = (n: number) => Math.floor(random() * n);
  const pool = Object.entries(acts)
    .filter(([act]) => act === "open" || random() < 0.75)
    .flatMap(([act, weight]) => new Array<Step["act"]>(weight).fill(act as Step["act"]));
  const opening = new Array<Step>([2, 2, 2, 3, 4, 4, 5, 6][below(8)]!).fill({ act: "open", choice: 0, isHasty: false });
  const rest = Array.from({ length: stepsPerWalk }, () => ({
    act: pool[below(pool.length)]!,
    choice: Math.max(0, below(10) - 3),
    isHasty: random() < hastyShare,
  }));
  return [...opening, ...rest];
}

function formatScript(script: readonly Step[]): string {
  return script.map(({ act, choice, isHasty }) => `${act}:${choice}${isHasty ? ":hasty" : ""}`).join(",");
}

function parseScript(text: string): Step[] {
  return text.split(",").map((step) => {
    const [act, choice, hasty] = step.split(":");
    return { act: act as Step["act"], choice: Number(choice), isHasty: hasty !== undefined };
  });
}

async function walk(seed: number, script: readonly Step[]): Promise<Failure[]> {
  const visitor = new Visitor(seed),
    failures = new Map<string, Failure>();
  for (const [i, step] of script.entries()) {
    await visitor.take(step);
    for (const finding of visitor.findings.splice(0))
      if (!failures.has(finding.kind)) failures.set(finding.kind, { ...finding, seed, script: script.slice(0, i + 1) });
  }
  request("end", {});
  if (visitor.longestReplay.length > longestReplay.length) longestReplay = visitor.longestReplay;
  return [...failures.values()];
}

/** Removes each step without which the walk still fails in the same way. */
async function shrink(failure: Failure): Promise<Failure> {
  for (let i = failure.script.length - 1; i >= 0; i = Math.min(i, failure.script.length) - 1) {
    const shorter = failure.script.filter((_, at) => at !== i);
    failure = (await walk(failure.seed, shorter)).find(({ kind }) => kind === failure.kind) ?? failure;
  }
  return failure;
}

const [first, count, given] = [Number(process.argv[2]), Number(process.argv[3]), process.argv[4]];
const randomWalks = Array.from({ length: count }, (_, i) => ({ seed: first * 10_000 + i, text: "" })),
  allWalks = given ? [{ seed: first, text: given }] : [...rareWalks, ...randomWalks];
const found = new Map<string, Failure & { afterSteps: number; walks: number }>();
let steps = 0;
for (const { seed, text } of allWalks) {
  const script = text ? parseScript(text) : scriptOf(seed);
  for (const failure of await walk(seed, script)) {
    const known = found.get(failure.kind) ?? { ...failure, afterSteps: steps + failure.script.length, walks: 0 };
    found.set(failure.kind, { ...known, walks: known.walks + 1 });
  }
  steps += script.length;
}
console.error(`${allWalks.length} walks, ${steps} steps. The longest replay has ${longestReplay.length} steps:`);
console.error(longestReplay.map((sentence) => `  ${sentence}`).join("\n"));
for (const { afterSteps, walks, ...failure } of found.values()) {
  const { kind, details, seed, script } = given ? failure : await shrink(failure);
  console.error(`FOUND after ${afterSteps} steps, and in ${walks} walks: ${kind}\n  ${details}`);
  console.error(`  SEED=${seed} SCRIPT=${formatScript(script)}`);
}
const unmatched = given || count < walksForAllClaims ? [] : [...matchCounts].filter(([, matches]) => matches === 0);
for (const [pattern] of unmatched) console.error(`NEVER MATCHED: ${pattern}`);
process.exitCode = found.size > 0 || unmatched.length > 0 ? 1 : 0;
