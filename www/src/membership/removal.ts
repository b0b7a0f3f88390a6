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
  if (!choose(guestId()) || !remember(removedPrefix + id, "")) return false;
  deleteRemovedData();
  return true;
}

export function deleteRemovedData(): void {
  const keys = storedKeys();
  for (const mark of keys.filter((key) => key.startsWith(removedPrefix))) {
    const id = mark.slice(removedPrefix.length);
    const isOwn = (key: string) => (id === "" ? plainKeys.test(key) : key.startsWith(personal("", id)));
    const left = keys.filter((key) => isOwn(key) || key === recordPrefix + id);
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
