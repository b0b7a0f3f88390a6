// The parts of the lab that build on the student's Raft: a database, and then shards.

import { findGaps } from "./gap-list";
import type { Lab } from "./protocol";

/** The folder of the sharded service. */
export const sharded = "shardkv1";

/** Returns the letter of the part that tests the service in a folder. */
export function partOf(services: Lab["services"], folder: string): string {
  return services[folder]?.tests[0]?.part ?? "";
}

/** A service that comes with gaps. */
export interface GuidedService {
  folder: string;
  part: string;
  /** For use in a sentence: "a database". */
  name: string;
  /** For a tab or heading: "Database". */
  title: string;
}

/** Returns the services that come with gaps, in the order of the lab. */
export function guidedServices(services: Lab["services"]): GuidedService[] {
  return Object.keys(services)
    .filter((folder) => services[folder]!.gaps.length > 0)
    .map((folder) => ({
      folder,
      part: partOf(services, folder),
      ...(folder === sharded ? { name: "shards", title: "Shards" } : { name: "a database", title: "Database" }),
    }));
}

/** Returns the guided service that follows the one in a folder. The folder "" stands for the Raft itself. */
export function nextService(services: Lab["services"], folder: string): GuidedService | undefined {
  return guidedServices(services).find(({ part }) => part > partOf(services, folder));
}

/** Returns the folder of the service that contains a gap, or "" for a gap in the Raft. */
export function folderOfGap(services: Lab["services"], gap: number): string {
  const hasGap = (folder: string) => findGaps(services[folder]!.files).some(({ number }) => number === gap);
  return Object.keys(services).find(hasGap) ?? "";
}
