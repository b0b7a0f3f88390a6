import assert from "node:assert/strict";
import { test } from "node:test";
import { readVariant, writeVariant } from "./variant";

test("a link encodes a run and its changed messages", () => {
  const changes = [
    { call: 12, reply: false, late: 4e8 },
    { call: 3, reply: true, lost: true },
  ];
  const variant = { test: "SceneCut2C", seed: 7, changes };
  assert.equal(writeVariant(variant), "SceneCut2C.7.12q400.3rnever");
  assert.deepEqual(readVariant(writeVariant(variant)), variant);
  for (const bad of ["", "Scene", "Scene.0", "Scene.1.2", "Scene.1.2q", "<b>.1"]) {
    assert.equal(readVariant(bad), undefined, bad);
  }
});
