// The parts of the lab after the Raft: a database on it, and then shards.

import type { Lab } from "../compile/compiler";
import { findGaps } from "./gaps";

/** The folder of the service with shards. */
export const sharded = "shardkv1";

/** The part in which a service is, by its folder. The Raft has the parts before. */
export function partOf(services: Lab["services"], folder: string): string {
  return services[folder]?.tests[0]?.part ?? "";
}

/** A service with gaps. name says in two words what it is. */
export interface NextService {
  folder: string;
  part: string;
  name: string;
}

const names: Record<string, string> = { E: "a database", F: "shards" };

/** Returns the service with gaps that comes after the present one. "" is the Raft without a service. */
export function nextService(services: Lab["services"], present: string): NextService | undefined {
  return withGaps(services).find(({ part }) => part > partOf(services, present));
}

/** Returns the service in which a gap is. */
export function serviceOfGap(services: Lab["services"], gap: number): NextService | undefined {
  return withGaps(services).find(({ folder }) =>
    findGaps(services[folder]!.files).some(({ number }) => number === gap),
  );
}

function withGaps(services: Lab["services"]): NextService[] {
  return Object.entries(services)
    .filter(([, { gaps }]) => gaps.length > 0)
    .map(([folder]) => ({ folder, part: partOf(services, folder) }))
    .map(({ folder, part }) => ({ folder, part, name: names[part] ?? folder }));
}
