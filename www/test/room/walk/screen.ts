// What a tab shows, and how a walk reads its sentences.

import type { ShownCommand } from "../../../src/pictures/ring-commands";
import type { Step } from "../../../src/room/tour";
import type { Truth } from "./truth";

export interface Screen {
  card: Step | undefined;
  note: string | undefined;
  ring: { id: string; label: string; term: number; commands: readonly ShownCommand[] }[];
  /** Presses "Replay the election". It resolves to undefined if nothing opens. */
  openReplay(): Promise<ReplayFrame[] | undefined>;
}

/** A step of a replay, with its picture. */
export interface ReplayFrame {
  /** On the clock of the truth. */
  atMs: number;
  sentence: string;
  servers: { id: string; label: string; term: number }[];
  messages: { from: string; to: string; type: string; term: number; isLost: boolean }[];
}

/** Something false or useless on a screen. `kind` is the same for all findings that have the same cause. */
export interface Finding {
  kind: string;
  details: string;
}

/** The placeholders of a claim's pattern, in the order of their appearance. `servers` has the IDs of all names. */
export interface Parts {
  servers: string[];
  numbers: number[];
  quote: string;
}

/**
 * The test of each claim, by a regular expression for a part of a sentence. In it, NAME stands for a server, NAMES for
 * a list of them, N for a number, and “” for a write.
 */
export type Claims = Record<string, (parts: Parts) => boolean>;

/** How often each pattern has matched. One that never does may belong to a sentence that has been reworded. */
export const matchCounts = new Map<string, number>();

/** Checks each claim that a text makes. A name that no pattern covers is a finding, too. */
export function checkText(where: string, text: string, claims: Claims, truth: Truth): Finding[] {
  const ids = new Map(truth.ids.map((id) => [truth.name(id), id])),
    name = `(?:${[...ids.keys()].join("|")})`;
  const findings: Finding[] = [];
  const unchecked = text.split("");
  for (const [pattern, holds] of Object.entries(claims)) {
    const source = pattern
      .replace(/\bN\b/g, "\\d+")
      .replace("“”", "“.*?”")
      .replaceAll("NAMES", `${name}(?:(?:, and |, | and )${name})*`)
      .replaceAll("NAME", name);
    const kind = `${where}: ${pattern}`,
      matches = [...text.matchAll(new RegExp(source, "g"))];
    matchCounts.set(kind, (matchCounts.get(kind) ?? 0) + matches.length);
    for (const { 0: said, index } of matches) {
      const servers = (said.match(new RegExp(name, "g")) ?? []).map((found) => ids.get(found)!),
        numbers = (said.match(/\d+/g) ?? []).map(Number),
        quote = /“(.*)”/.exec(said)?.[1] ?? "";
      if (!holds({ servers, numbers, quote })) findings.push({ kind, details: text });
      unchecked.fill("_", index, index + said.length);
    }
  }
  if (new RegExp(`${name}|\\b[0-9a-f]{8}\\b`).test(unchecked.join("")))
    findings.push({ kind: `${where}: the walk cannot check a claim`, details: unchecked.join("") });
  return findings;
}
