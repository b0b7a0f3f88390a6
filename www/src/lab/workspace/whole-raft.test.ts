import assert from "node:assert/strict";
import { test } from "node:test";
import { isWholeRaft } from "./whole-raft";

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
