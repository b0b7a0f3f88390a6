import assert from "node:assert/strict";
import { test } from "node:test";
import { remember } from "../platform/web-storage";
import { ownPaper, readQuestions, resultOf, loadPaper } from "./paper";
import { keepRecord } from "./person";
import type { Question } from "./question-json";
import { readQuiz } from "./quiz";
import { meanOf, readResult } from "./result";

const timeline = { servers: [], events: [], end: 0 };
const question = (kind: string, text: string): Question => ({
  kind,
  story: timeline,
  text,
  choices: ["a", "b"],
  right: 1,
  why: "",
});

test("malformed questions from a student's program are dropped", () => {
  const whole = question("votes", "?");
  const wrong = [
    null,
    7,
    {},
    { ...whole, right: 2 },
    { ...whole, choices: "ab" },
    { ...whole, story: null },
    { ...whole, choices: Array(99).fill("a") },
  ];
  assert.deepEqual(readQuestions([...wrong, whole]), [whole]);
  assert.deepEqual(readQuestions("nonsense"), []);
});

test("the teacher receives only which kinds of questions were answered correctly", () => {
  const questions = [question("votes", "?"), question("logs", "?")];
  const result = resultOf({ test: "5", own: true, done: true, questions, given: [1, null] });
  assert.deepEqual(result, { test: "5", done: true, right: { votes: true, logs: false }, open: ["logs"] });
  assert.deepEqual(readResult(JSON.stringify(result)), result);
  assert.equal(readResult("damaged"), undefined);
  assert.deepEqual([readQuiz(`{"at":5,"ends":9}`), readQuiz("")], [{ at: 5, ends: 9 }, undefined]);
});

test("a quiz that an earlier version has begun is marked by its own key, also for a kind that is gone", async () => {
  const questions = [question("two leaders", "?"), { ...question("line that sends", "?"), own: true }];
  remember("tabraft.exam", JSON.stringify({ test: "5", own: true, questions, given: [1, 0], done: true }));
  const kept = (await loadPaper())!;
  assert.deepEqual(kept.questions, questions);
  assert.deepEqual(readResult(JSON.stringify(resultOf(kept)))!.right, {
    "two leaders": true,
    "line that sends": false,
  });
});

test("in a quiz, a paper about a student's own Raft has eight questions, or is not used", () => {
  const common = [..."abcdefgh"].map((kind) => question(kind, "?"));
  const ofCode = { ...question("heartbeat interval", "?"), own: true };
  const lengths = () => [8, 7, 4].map((n) => ownPaper([...common.slice(0, n), ofCode])?.questions.length);
  assert.deepEqual(lengths(), [9, 8, undefined]);
  keepRecord({ id: "", code: "CODE", usedAt: 0 });
  remember("tabraft.class.CODE", JSON.stringify({ exam: JSON.stringify({ at: 5, ends: 8e15, ended: false }) }));
  assert.deepEqual(lengths(), [8, undefined, undefined]);
});

test("the mean of stored papers of different lengths is that of their shares", () => {
  const results = (...papers: string[]) =>
    papers.map((marks) => ({
      test: "5",
      done: true,
      right: Object.fromEntries([...marks].map((m, i) => [i, m === "+"])),
    }));
  assert.deepEqual([meanOf(results("++", "+-")), meanOf(results("++", "++--"))], ["1.5", "75%"]);
});
