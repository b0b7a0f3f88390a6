import assert from "node:assert/strict";
import { test } from "node:test";

import { laneName } from "../../pictures/steps";
import type { Timeline, TimelineEvent } from "../../pictures/timeline";
import { lanesOf, rowsOf, unfold, type Track } from "../../pictures/trace-rows";
import type { Outcome } from "../../coursework/outcome";
import { analyze, changedMessage, compare } from "../../coursework/evidence";
import { failureVerdict, resultsOf, splitSentence, whatIfVerdict } from "./verdict";

/** Returns the events of an RPC that arrives after `delay` milliseconds and succeeds. */
function rpc(at: number, call: number, from: number, to: number, type: string, delay = 1): TimelineEvent[] {
  const common = { kind: "sent", type, term: 1, text: "" } as const;
  return [
    { ...common, at, message: 2 * call, from, to },
    { at: at + delay, kind: "received", message: 2 * call },
    { ...common, at: at + delay, message: 2 * call + 1, from: to, to: from, reply: true, yes: true },
    { at: at + delay + 1, kind: "received", message: 2 * call + 1 },
  ];
}

const timeline = (events: TimelineEvent[]): Timeline => ({
  servers: ["S0", "S1", "S2", "S3", "S4"].map((name) => ({ id: name, name })),
  events,
  end: events.at(-1)!.at,
});
const outcome = (verdict: string, events: TimelineEvent[]) =>
  ({ verdict, line: "", story: timeline(events) }) as Outcome;

const beginning: TimelineEvent[] = [
  ...rpc(10, 1, 0, 2, "RequestVote"),
  ...rpc(20, 2, 0, 1, "AppendEntries"),
  ...rpc(30, 3, 3, 4, "RequestVote"),
  { at: 40, kind: "server", server: 2, up: false },
  { at: 50, kind: "server", server: 2, up: true },
];
const doubleVote = outcome("failed", [
  ...beginning,
  ...rpc(60, 4, 1, 2, "RequestVote").slice(0, 3),
  { at: 61, kind: "broken", server: 2, rule: "double-vote", text: "", proof: [2, 16], decisive: 8 },
]);

function lines(tracks: Track[]): string[] {
  return rowsOf(tracks).map(({ folded, slots }) => {
    const cells = slots[0]!.map((step, i) => {
      const { tags, timeline } = tracks[i]!;
      const parts = step && [tags.get(step)?.text, step.lane !== null && laneName(timeline, step.lane), step.text];
      return parts?.filter((part) => part).join(" ") ?? "";
    });
    return folded ? `(${slots.length})` : cells.join(" | ");
  });
}

test("a failure shows its evidence, and folds heartbeats and uninvolved servers", () => {
  const track = analyze(doubleVote);
  assert.deepEqual(lines([track]), [
    "S0 requests S2's vote for term 1",
    "Evidence S2 votes for S0 in term 1",
    "(7)",
    "S2 crashes",
    "S2 restarts",
    "S1 requests S2's vote for term 1",
    "Fault S2 votes for S1 in term 1",
  ]);
  assert.deepEqual([lanesOf(rowsOf([track])), track.decisive?.message], [[0, 1, 2], 8]);
  unfold([track], rowsOf([track])[2]!, false);
  assert.deepEqual([lanesOf(rowsOf([track])), lines([track])[3]], [[0, 1, 2, 3, 4], "(3)"]);
});

test("a failure without evidence shows the last steps and the end of the run", () => {
  assert.deepEqual(lines([analyze(outcome("failed", beginning))]).slice(-2), [
    "S2 restarts",
    "Fails The run ends here.",
  ]);
});

test("a what-if run shares the time axis with the original, and its answer comes first", () => {
  const later = outcome("passed", [...beginning, ...rpc(60, 4, 1, 2, "RequestVote", 401)]);
  const change = { call: 4, late: 4e8 };
  const tracks = compare(doubleVote, later, change);
  assert.deepEqual(lines(tracks).slice(-5), [
    "S1 requests S2's vote for term 1 | S1 requests S2's vote for term 1",
    "Fault S2 votes for S1 in term 1 | ",
    " | Late S2 votes for S1 in term 1",
    " | S1 receives S2's vote for term 1",
    " | Passes The run ends.",
  ]);
  const answer = (whatIf: Outcome) => whatIfVerdict(doubleVote, whatIf, change, changedMessage(tracks[0], change))[0];
  assert.equal(answer(later), "Now passes if S1's vote request to S2 in term 1 arrives 0.4 s later.");
  assert.match(answer(doubleVote), /^Still fails if /);
});

test("a what-if run shows the new term that made the message stale", () => {
  const vote = rpc(60, 4, 1, 2, "RequestVote");
  const stale: TimelineEvent[] = [
    ...vote.slice(0, 3),
    { at: 70, kind: "server", server: 1, role: "candidate", term: 2 },
    { at: 80, kind: "received", message: 9 },
  ];
  const broken: TimelineEvent = { at: 80, kind: "broken", server: 1, rule: "stale", text: "", proof: [4] };
  const change = { call: 4, reply: true, lost: true };
  const tracks = compare(outcome("failed", [...stale, broken]), outcome("passed", stale.slice(0, -1)), change);
  for (const { visible } of tracks) assert.ok([...visible].some(({ at, lane }) => at === 70 && lane === 1));
});

/** Returns the lines at the top of a failure's report. */
function report(run: object): string[] {
  const results = resultsOf(run as Outcome).map(({ source, label, headline, detail }) =>
    [source, `[${label}]`, headline, detail].filter((part) => part).join(" "),
  );
  return [...failureVerdict(run as Outcome).filter((line) => line), ...results];
}

test("the test's own message comes first, however certain the finding is", () => {
  const line = "servers 0 and 1 both lead in term 2";
  const finding = { text: "server 2 voted twice in term 2; it voted for both" };
  for (const [certain, harm, label] of [
    [true, line, "Broken"],
    [true, undefined, "Suspected"],
    [false, line, "Suspected"],
  ] as const)
    assert.deepEqual(report({ line, course: "failed", harm, diagnosis: { ...finding, certain } }), [
      "Servers 0 and 1 both lead in term 2.",
      `[${label}] S2 voted twice in term 2. It voted for both.`,
    ]);
});

test("a failure says that its seed had delays, or what has not happened", () => {
  const delays = "this seed delays some goroutines, as a busy computer does.";
  assert.deepEqual(report({ line: "the counter is 78", course: "failed", delays }), [
    "The counter is 78.",
    "[Delays] This seed delays some goroutines, as a busy computer does.",
  ]);
  assert.deepEqual(report({ line: "no agreement", course: "failed", notYet: { text: "no server has applied" } }), [
    "No agreement.",
    "[Note] No server has applied.",
  ]);
});

test("the headline of a crash is its panic", () => {
  const panic = "panic: runtime error: index out of range [2] with length 2, at raft.(*Raft).apply (apply.go:46)";
  assert.deepEqual(report({ line: `the program ended: server 2: ${panic} (test BasicAgree2B, seed 1)` }), [
    "S2 panicked: index out of range [2] with length 2.",
    "At raft.(*Raft).apply (apply.go:46).",
  ]);
});

test("a recorded deadlock is a fact, and spells the function as the code does", () => {
  const summary = "ticker returned at election.go:96 without unlocking; server 2 has held that lock since 0.842 s";
  const line = "GetState of server 2 has not returned for 5s";
  const diagnosis = { text: summary, label: "Deadlock", rule: "lock-not-released" };
  assert.deepEqual(report({ line, course: "failed", diagnosis, finding: { text: "a guess" } }), [
    "GetState of S2 has not returned for 5s.",
    "[Deadlock] ticker returned at election.go:96 without unlocking. S2 has held that lock since 0.842 s.",
  ]);
});

test("a finding splits into a headline and a reason", () => {
  assert.deepEqual(splitSentence("server 0 votes for server 2 in term 3; it voted for server 1 at 2.110 s"), [
    "S0 votes for S2 in term 3.",
    "It voted for S1 at 2.110 s.",
  ]);
  assert.deepEqual(splitSentence("panic: index out of range"), ["Panic: index out of range.", ""]);
});

test("the two verdicts are shown only if they differ, and a finding is broken only if harm was observed", () => {
  const found = { line: "x", course: "passed", finding: { text: "x", certain: true } };
  assert.deepEqual(report(found), ["X.", "Course test [Passes]", "Lab check [Suspected] No harm was observed."]);
  assert.equal(report({ ...found, harm: "two leaders" }).at(-1), "Lab check [Broken] Two leaders.");
  for (const harm of [undefined, "x"]) assert.deepEqual(report({ ...found, course: "failed", harm }), ["X."]);
});

test("a service's fault has its own row, even if it precedes the servers' first events", () => {
  const note = { kind: "note", server: 0, by: "test" } as const;
  const duplicate = outcome("failed", [
    { at: 1, kind: "asked", operation: 0, client: 0, text: "append x a" },
    { ...note, at: 2, text: "logs append x a again at index 2", service: "evidence" },
    { ...note, at: 2, text: "server 0 executed append x a twice", service: "fault" },
    { at: 5, kind: "server", server: 0, role: "leader", term: 1 },
    { at: 5, kind: "server", server: 1, term: 1 },
    { at: 6, kind: "asked", operation: 1, client: 0, text: "get x" },
    { at: 7, kind: "answered", operation: 1, text: "aa" },
    { at: 7, kind: "broken", server: 0, rule: "not linearizable", text: "", proof: [0, 1, 2, 5, 6] },
  ]);
  assert.deepEqual(lines([analyze(duplicate)]), [
    "Evidence C0 calls append x a",
    "Evidence S0 logs append x a again at index 2",
    "Fault S0 executed append x a twice",
    "Evidence C0 calls get x",
    "Evidence C0 gets aa from get x",
  ]);
});

test("the headline of a crash has Go's whole message", () => {
  const at = "at raft.(*Raft).ticker (raft.go:7)",
    detail = "At raft.(*Raft).ticker (raft.go:7).";
  const verdictOf = (line: string) => failureVerdict({ line } as Outcome);
  assert.deepEqual(verdictOf(`server 2: fatal error: sync: unlock of unlocked mutex, ${at} (test First2A, seed 3)`), [
    "S2 unlocked a mutex that was not locked.",
    `Go reports “sync: unlock of unlocked mutex”, ${at}.`,
  ]);
  assert.deepEqual(verdictOf(`server 0 panicked in Make: runtime error: invalid memory address, ${at}`), [
    "S0 panicked in Make: invalid memory address.",
    detail,
  ]);
  assert.deepEqual(verdictOf(`server 1: panic: sync: negative WaitGroup counter, ${at} (test First2A, seed 3)`), [
    "S1 panicked: sync: negative WaitGroup counter.",
    detail,
  ]);
});

test("only a step that the evidence singles out is the fault", () => {
  const ran = (at: number, remark: number) => ({ at, kind: "ran", server: 0, step: at, site: 0, remarks: [remark] });
  const code = { file: "raft.go", line: 1, func: "ticker" },
    chain = [10, 20].map((at) => ({ at, server: "S0", text: "ran", code, line: at }));
  const tagsOf = (start: object) => {
    const story = {
      servers: [{ name: "S0" }, { name: "S1" }],
      end: 30,
      events: [ran(10, 0), ran(20, 1)],
      recording: { chain, sites: [code], ...start },
    };
    const { tags } = analyze({ verdict: "failed", story } as unknown as Outcome);
    return [...tags].map(([{ at }, { text }]) => `${at} ${text}`);
  };
  assert.deepEqual(tagsOf({ code, start: 10 }), ["10 Fault", "20 Evidence"]);
  assert.deepEqual(tagsOf({}), ["10 Watched", "20 Watched"]);
});
