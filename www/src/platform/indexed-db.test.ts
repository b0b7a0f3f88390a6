import assert from "node:assert/strict";
import { test } from "node:test";

import { causeOf } from "./indexed-db";

test("each browser's error for a full disk names the disk", () => {
  for (const name of ["QuotaExceededError", "AbortError"]) assert.match(causeOf(new DOMException("", name)), /disk/);
});
