import assert from "node:assert/strict";
import { test } from "node:test";

import { packagesInOrder, registrationSource, serviceIn } from "./packages";

const files = [
  { name: "kvraft/server.go", text: 'package kvraft\n\nimport raft "myraft"\nimport "myraft/kvraft/codec"\n' },
  { name: "kvraft/codec/codec.go", text: "package codec\n" },
  { name: "raft.go", text: 'package raft\n\nimport "myraft/clock"\n' },
  { name: "clock/clock.go", text: "package clock\n" },
  { name: "unused/unused.go", text: "package unused\n" },
];

test("a service is compiled after its Raft, and only if it is present", () => {
  const paths = (service: string) => packagesInOrder(files, service).map(({ path }) => path);
  assert.deepEqual(paths(serviceIn(files, ["kvraft1", "kvraft"])), [
    "myraft/clock",
    "myraft",
    "myraft/kvraft/codec",
    "myraft/kvraft",
  ]);
  assert.equal(serviceIn(files.slice(2), ["kvraft"]), "");
  assert.deepEqual(paths(""), ["myraft/clock", "myraft"]);
});

test("a package may be named like a property of every object", () => {
  for (const name of Object.getOwnPropertyNames(Object.prototype))
    assert.equal(registrationSource({ path: `myraft/${name}`, sources: [] }, {}), undefined, name);
});
