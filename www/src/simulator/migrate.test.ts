import assert from "node:assert/strict";
import { test } from "node:test";
import { migrateScenario } from "./migrate";

test("the command flaw becomes bug, after any line end", () => {
  const migrated = migrateScenario("flaw a\nflaw b off\r\n  flaw c\rflaw d");
  assert.equal(migrated, "bug a\nbug b off\r\n  bug c\rbug d");
});

test("the word flaw stays in comments and in values", () => {
  const text = "# flaw ahead\nnew 1 2 3\npropose 1 flaw\nbug read-at-once\n";
  assert.equal(migrateScenario(text), text);
});
