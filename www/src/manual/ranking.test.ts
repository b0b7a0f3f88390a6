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

/** Searches sections that differ only in their addresses and texts. */
function findIn(texts: Record<string, string>, query: string): string[] {
  const all = Object.entries(texts).map(([address, text]) => ({ page: "Page", heading: "", address, text }));
  return rank(all, patternsOf(query)).map(({ address }) => address);
}

test("a short section ranks above a long one that mentions the word in passing", () => {
  const texts = { long: `Rewind. ${"Something else. ".repeat(100)} Rewind.`, short: "Rewind with the slider." };
  assert.deepEqual(findIn(texts, "rewind"), ["short", "long"]);
});

test("a section for users ranks above an equal one for contributors", () => {
  const texts = { "docs/internals/testing/": "Drop a message.", "docs/learn/lessons/": "Drop a message." };
  assert.deepEqual(findIn(texts, "drop"), ["docs/learn/lessons/", "docs/internals/testing/"]);
});

test("a heading that is just the query ranks first, although it has stop words", () => {
  const all = [
    { page: "Page", heading: "Rules of a change", address: "other", text: "Text." },
    { page: "Page", heading: "Change the rules", address: "exact", text: "Text." },
  ];
  assert.equal(rank(all, patternsOf("change the rules"))[0]?.address, "exact");
});

test("a number does not match a longer number", () => {
  assert.deepEqual(findIn({ port: "Port 8080.", figure: "Figure 8." }, "8"), ["figure"]);
});

test("a query without words finds nothing", () => {
  assert.deepEqual(find(" (*[ "), []);
});

test("an excerpt starts near the match and marks it", () => {
  const parts = excerpt(`${"word ".repeat(100)}fencing token`, patternsOf("fence"));
  assert.deepEqual(parts.slice(1), ["fencing", " token"]);
  assert.match(parts[0]!, /^… (word ){1,12}$/);
});
