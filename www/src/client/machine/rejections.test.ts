import assert from "node:assert/strict";
import { test } from "node:test";
import type { Rejected } from "./log";
import { Rejections } from "./rejections";

/** Records the log entry number `at`. `outcomes` has one letter for each action, and "x" marks a rejected action. */
function record(page: Rejections<null>, at: number, outcomes: string, isOwn: boolean, rejected?: Rejected): void {
  const entry = { version: 1, by: "", token: "", actions: [], notes: { device: "", rejected } };
  const results = [...outcomes].map((letter) => (letter === "x" ? { error: new Error() } : { state: null }));
  page.record({ at: at - 1, seq: 0, state: null }, entry, results, isOwn);
}

test("a page may write a snapshot unless its first difference from the author is a rejection", () => {
  const all = Array.from({ length: 16 }, (_, n) => n.toString(2).padStart(4, "0").replaceAll("1", "x"));
  for (const theirs of all) {
    for (const mine of all) {
      const [author, page] = [new Rejections<null>(), new Rejections<null>()];
      record(author, 1, theirs, true);
      record(page, 1, mine, false);
      record(page, 2, "", false, author.unreported);
      // "x" sorts after "0", so the greater string has the rejection at the first difference.
      assert.deepEqual([!page.beforeUnconfirmed, page.contestedAt > 0], [mine <= theirs, mine < theirs], theirs + mine);
    }
  }
});

test("a note stays pending until a log entry contains it", () => {
  const author = new Rejections<null>();
  record(author, 1, "x", true); // an entry that was reported as uncertain
  const note = author.unreported!;
  record(author, 2, "0", true);
  assert.deepEqual([note[0], author.unreported], [1, note]);
  record(author, 3, "", true, note);
  assert.equal(author.unreported, undefined);
});
