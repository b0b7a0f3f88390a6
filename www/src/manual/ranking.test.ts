import assert from "node:assert/strict";
import { test } from "node:test";

import { excerpt, patternsOf, rank } from "./ranking";
import type { Section } from "./section-json";

const sections: Section[] = [
  { page: "Go guide", heading: "Reads", address: "reads", text: "A linearizable read. See also the backup." },
  { page: "Go cluster", heading: "Backups", address: "backups", text: "Restore with -accept-loss." },
  { page: "Lessons", heading: "", address: "lessons", text: "Nonlinear text." },
];
const find = (query: string): string[] => rank(sections, patternsOf(query)).map(({ address }) => address);

test("a heading ranks above body text, and a full match above a partial one", () => {
  assert.deepEqual(find("backup"), ["backups", "reads"]);
  assert.deepEqual(find("How do I read a backup?"), ["reads", "backups"]);
});

test("the search finds inflected words, flags and function calls", () => {
  assert.deepEqual(find("Linearizability"), ["reads"]);
  assert.deepEqual(find("-accept-loss"), ["backups"]);
  assert.deepEqual(find("restore()"), ["backups"]);
});

test("a query without words finds nothing", () => {
  assert.deepEqual(find(" (*[ "), []);
});

test("an excerpt starts near the match and marks it", () => {
  const parts = excerpt(`${"word ".repeat(100)}fencing token`, patternsOf("fence"));
  assert.deepEqual(parts.slice(1), ["fencing", " token"]);
  assert.match(parts[0]!, /^… (word ){1,12}$/);
});
