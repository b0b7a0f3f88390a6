import assert from "node:assert/strict";
import test from "node:test";
import { evictsStorage } from "./safari";

test("only Safari evicts storage, except for Home Screen apps", () => {
  assert.equal(evictsStorage({ vendor: "Apple Computer, Inc." }), true); // Safari, or Chrome on an iPad
  assert.equal(evictsStorage({ vendor: "Apple Computer, Inc.", standalone: false }), true);
  assert.equal(evictsStorage({ vendor: "Apple Computer, Inc.", standalone: true }), false);
  assert.equal(evictsStorage({ vendor: "Google Inc." }), false);
  assert.equal(evictsStorage({ vendor: "" }), false); // Firefox
});
