import assert from "node:assert/strict";
import { test } from "node:test";
import { remember } from "../platform/web-storage";
import { dismissNotice, isNoticeDismissed } from "./archive-notices";

test("dismissing a notice does not bring back another, nor one that an earlier version has stored", () => {
  remember("tabraft.kept", "a1");
  dismissNotice("b2");
  dismissNotice("c3");
  assert.deepEqual(["a1", "b2", "c3", "d4"].map(isNoticeDismissed), [true, true, true, false]);
});
