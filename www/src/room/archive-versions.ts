// Turns a browser's archives into the versions of the room among which a person chooses. Each tab has a server, so one
// version is often archived several times.

import type { Kept } from "../client/api";
import { count } from "../ui/labels";
import { differences, type Entries } from "./differences";

/** An archive, and its keys. A string says why they cannot be read. */
export interface Archive {
  kept: Kept;
  entries: Entries | string;
}

export interface Version {
  /** The archive to restore. */
  id: string;
  title: string;
  /** Its keys or, if there are other versions, those that differ. */
  lines: string[];
}

/** Returns the versions in the order of their archives. Of equal archives, the longest log stands for all. */
export function versionsOf(archives: Archive[]): Version[] {
  const distinct = new Map<string, Archive>();
  for (const archive of archives) {
    const content = contentOf(archive),
      equal = distinct.get(content);
    if (!equal || archive.kept.lastIndex > equal.kept.lastIndex) distinct.set(content, archive);
  }
  const readable = [...distinct.values()].map(({ entries }) => entries).filter((all) => typeof all !== "string"),
    compared = readable.length > 1 ? readable : [...readable, {}];
  return [...distinct.values()].map(({ kept, entries }) => {
    const when = `archived ${new Date(kept.at).toLocaleString("en")}`;
    return typeof entries === "string"
      ? { id: kept.id, title: `${kept.name}, ${when}`, lines: [`It cannot be shown: ${entries}.`] }
      : {
          id: kept.id,
          title: `${count(Object.keys(entries).length, "key")}, ${when}`,
          lines: differences(entries, compared),
        };
  });
}

/** Archives without keys may still differ, because an application's machines are hidden. */
function contentOf({ kept, entries }: Archive): string {
  const hasKeys = typeof entries !== "string" && Object.keys(entries).length > 0;
  return hasKeys ? JSON.stringify(Object.entries(entries).sort()) : kept.id;
}
