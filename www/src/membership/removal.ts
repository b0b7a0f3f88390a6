// Removes a person's data from the browser. A tab of theirs that is still open may store some of it again. So the id is
// marked as removed and never used again, and every page deletes what it finds of such people.

import { forget, remember, remembered, storedKeys } from "../platform/web-storage";
import { choose, guestId, personal, recordPrefix, removedPrefix } from "./person";

/** Matches the personal keys of the first person, which have no id. */
const plainKeys = /^tabraft\.(?:(?:learn|bugs|lab|place|failure|code|exam|spare-copy|unsaved)(?:\.|$)|class\.)/;
const databases = ["tabraft-work", "tabraft-program", "tabraft-papers"];
/** The value of a mark once the databases are gone. */
const done = "done";

/** Makes the guest current, and removes a person. Returns false if the storage is full. */
export function removePerson(id: string): boolean {
  const mark = () => choose(guestId()) && remember(removedPrefix + id, "");
  if (!mark()) {
    for (const key of keysOf(id, storedKeys())) forget(key); // the mark needs their space
    if (!mark()) return false;
  }
  deleteRemovedData();
  return true;
}

/** Returns those of some localStorage keys that have a person's work. */
function keysOf(id: string, keys: readonly string[]): string[] {
  return keys.filter((key) => (id === "" ? plainKeys.test(key) : key.startsWith(personal("", id))));
}

export function deleteRemovedData(): void {
  const keys = storedKeys();
  for (const mark of keys.filter((key) => key.startsWith(removedPrefix))) {
    const id = mark.slice(removedPrefix.length);
    const left = [...keysOf(id, keys), ...keys.filter((key) => key === recordPrefix + id)];
    // Each save of the work also writes a key: see lab/workspace/spare-copy.ts.
    if (left.length === 0 && remembered(mark) === done) continue;
    remember(mark, "");
    for (const key of left) forget(key);
    void Promise.all(databases.map((name) => deleteDatabase(personal(name, id)))).then(
      () => remember(mark, done),
      () => undefined, // the next page tries again
    );
  }
}

function deleteDatabase(name: string): Promise<unknown> {
  return new Promise((onsuccess, onerror) => Object.assign(indexedDB.deleteDatabase(name), { onsuccess, onerror }));
}
