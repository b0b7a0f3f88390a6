import assert from "node:assert/strict";
import { test } from "node:test";
import { fileOfMake, isWholeRaft } from "./whole-raft";

test("a complete Raft in one file is distinguished from a single file of a Raft", () => {
  const make = "package raft\n\nfunc Make() {}\n",
    vote = "func (rf *Raft) vote() {}\n";
  const args = "type Args struct {\n}\n\nvar votes int\n";
  const mine = [
    { name: "raft.go", text: make },
    { name: "election.go", text: vote + args },
  ];
  const whole = (text: string, name = "raft.go") => isWholeRaft([{ name, text }], mine);
  assert.equal(whole(make + vote + args), true);
  assert.equal(whole(make + vote + args, "mine.go"), true);
  assert.equal(whole(make + vote), false);
  assert.equal(whole(make + vote.replace("*Raft", "*Log") + args), false);
  assert.equal(whole(vote + args), false);
});

test("the file of Make is the Raft's, and is compiled", () => {
  const make = "package raft\n\nfunc Make() {}\n";
  const files = [
    { name: "kvraft/client.go", text: make },
    { name: "old.go", text: `//go:build ignore\n\n${make}` },
    { name: "persister.go", text: "package raft\n\nfunc MakePersister() {}\n" },
    { name: "server.go", text: `//go:build go1.21\n\n${make}` },
  ];
  assert.equal(fileOfMake(files), "server.go");
  assert.equal(fileOfMake(files.slice(0, 1)), "");
});
