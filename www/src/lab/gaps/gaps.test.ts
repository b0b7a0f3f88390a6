import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";

import { findGaps, GapList } from "../../coursework/gap-list";
import { withGivenFunctions } from "./given-functions";
import { Ticks } from "./ticks";

const file = (vote: string, term: string, count: string) => [
  {
    name: "election.go",
    text: `package raft

func (rf *Raft) becomeLeaderWith(votes int) {
	// GAP 3: Count the votes. Then run ManyElections.
	// A majority.
${count}
}

func (rf *Raft) RequestVote() {
	// GAP 1: When to vote. Then run InitialElection.
${vote}
}
`,
  },
  {
    name: "raft.go",
    text: `package raft

func (rf *Raft) observeTerm() {
	// GAP 2: A new term. Then run ReElection.
${term}
}
`,
  },
];
const given = findGaps(file("\tgrant := false", "\treturn true", "\tif votes < 2 {"));
const rules = [["vote-refused", "double-vote"], ["vote-refused"], ["elected-without-majority"]];
const list = (vote: string, term: string, count: string) => new GapList(file(vote, term, count), given, rules);
const suspects = (of: GapList, test: string, rule: string) => of.suspects({ test, rule }).map(({ number }) => number);

test("a gap counts as changed only if the code of its own function differs", () => {
  const some = list("\tgrant := args.Term == rf.currentTerm", "\treturn  true\n", "\tif votes < 2 {");
  assert.deepEqual(
    some.gaps.map((gap) => [gap.number, gap.file, gap.line, some.changed(gap)]),
    [
      [1, "election.go", 10, true],
      [2, "raft.go", 4, false],
      [3, "election.go", 4, false],
    ],
  );
});

test("a comment after a line's code is no answer, but slashes in a literal are code", () => {
  const isChanged = (vote: string) => {
    const some = list(vote, "\treturn true", "\tif votes < 2 {");
    return some.changed(some.find(1)!);
  };
  assert.equal(isChanged(`\tgrant := false // it's "later"`), false);
  const textOf = (vote: string) => list(vote, "", "").find(1)!.text;
  assert.equal(textOf(`\tf("//", '"', \`//\`, "\\"//") // why`), `f("//",'"',\`//\`,"\\"//")`);
});

test("a tick that an older version has stored with a comment stays", () => {
  const gap = list("\tgrant := true // always", "", "").find(1)!;
  assert.ok(new Ticks({ right: { 1: "grant:=true//always" } }).has(gap));
});

test("the gaps of each released version are found, with their tests", () => {
  const folder = "www/e2e/testdata/released",
    names = readdirSync(folder).map((release) => `${folder}/${release}/myraft.txtar`);
  assert.ok(names.some(existsSync));
  for (const name of names.filter(existsSync)) {
    const text = readFileSync(name, "utf8"),
      gaps = findGaps([{ name, text }], () => "the test of the lab's help");
    const test = text.includes("When to vote. Then run") ? "InitialElection" : "the test of the lab's help";
    assert.equal(gaps.length, text.match(/\/\/ GAP /g)!.length, name);
    assert.deepEqual([gaps[0]!.title, gaps[0]!.test], ["When to vote", test], name);
  }
});

test("a student's own comment about a gap is not taken for one", () => {
  const some = list("\t// GAP 1: done. Next is gap 2.\n\tgrant := true", "\treturn true", "\tif votes < 2 {");
  assert.deepEqual(
    some.gaps.map(({ number }) => number),
    [1, 2, 3],
  );
});

test("a gap is still found after its comment is deleted", () => {
  const tidy = file("\tgrant := true", "\treturn true", "\tif votes < 2 {").map(({ name, text }) => ({
    name,
    text: text.replace(/.*GAP 1.*\n/, ""),
  }));
  const some = new GapList(tidy, given, rules);
  assert.deepEqual(
    some.gaps.map((gap) => [gap.number, gap.file, gap.line, some.changed(gap)]),
    [
      [1, "election.go", 9, true],
      [2, "raft.go", 4, false],
      [3, "election.go", 4, false],
    ],
  );
  const own = [{ name: "election.go", text: "package raft\n\nfunc (rf *Raft) RequestVote() {\n}\n" }];
  assert.deepEqual(new GapList(own, given, rules).gaps, []);
});

test("a copied comment neither adds a gap nor moves one", () => {
  const copy = "\t// GAP 1: When to vote. Then run InitialElection.";
  const some = list(`${copy}\n\tgrant := true`, `${copy}\n\treturn true`, `${copy}\n\tif votes < 2 {`);
  assert.deepEqual(
    some.gaps.map((gap) => [gap.number, gap.within.name, some.changed(gap)]),
    [
      [1, "Raft.RequestVote", true],
      [2, "Raft.observeTerm", false],
      [3, "Raft.becomeLeaderWith", false],
    ],
  );
});

test("a violation is attributed to an unsolved gap, never to one after the failed test's gap", () => {
  const first = list("\tgrant := true", "\treturn true", "\tif votes < 2 {");
  assert.deepEqual(suspects(first, "InitialElection", "vote-refused"), [1]);
  assert.deepEqual(suspects(first, "ReElection", "vote-refused"), [2]);
  assert.deepEqual(suspects(first, "ManyElections", "elected-without-majority"), [3]);
  assert.deepEqual(suspects(first, "ManyElections", "double-vote"), [1]);
  const all = list("\tgrant := true", "\trf.votedFor = nobody", "\tif votes < 4 {");
  assert.deepEqual(suspects(all, "ReElection", "vote-refused"), [2]);
  assert.deepEqual(suspects(all, "ManyElections", "vote-refused"), [1, 2]);
  assert.deepEqual(suspects(all, "Rejoin", "log-not-checked"), []);
});

test("given functions are restored, while answers and the student's own functions stay", () => {
  const source = (last: string, before: string, answer: string, own = "") => [
    {
      name: "raft.go",
      text: `package raft

func (rf *Raft) lastIndex() int ${last}

func (rf *Raft) observeTerm() {
\t${before}
\t// GAP 2: A new term. Then run ReElection.
\t${answer}
}
${own}`,
    },
  ];
  const right = "{ return len(rf.log) - 1 }",
    starter = source(right, "check()", "return"),
    own = "\nfunc mine() {\n\tanswer()\n}\n";
  assert.deepEqual(
    withGivenFunctions(source("{\n\treturn len(rf.log)\n}", "skip()", "mine()", own), starter),
    source(right, "check()", "mine()", own),
  );
  assert.equal(withGivenFunctions(source(right, "check() // why?", "mine()", own), starter), undefined);
});
