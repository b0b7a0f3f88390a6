import assert from "node:assert/strict";
import test from "node:test";
import { forgetsSoon } from "./safari";

test("only Safari forgets, and not what is on the Home Screen", () => {
  assert.equal(forgetsSoon({ vendor: "Apple Computer, Inc." }), true); // also Chrome on an iPad
  assert.equal(forgetsSoon({ vendor: "Apple Computer, Inc.", standalone: false }), true);
  assert.equal(forgetsSoon({ vendor: "Apple Computer, Inc.", standalone: true }), false);
  assert.equal(forgetsSoon({ vendor: "Google Inc." }), false);
  assert.equal(forgetsSoon({ vendor: "" }), false); // Firefox
});
