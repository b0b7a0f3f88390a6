import assert from "node:assert/strict";
import { test } from "node:test";

import { studentsOf } from "./board";
import { quizzesOf, resultsOf } from "./marks";
import { mergeStoredClass } from "./migrate";
import type { ClassState } from "./state";
import type { Fact } from "../../membership/state";

const empty: ClassState = { said: {}, people: {} };
const lastQuiz: Fact = [20, '{"at":20,"ends":30}'];
const resultIn = (quiz: number): Fact => [quiz + 1, JSON.stringify({ test: String(quiz), done: true, right: {} })];
const weis = (...ids: string[]): ClassState => ({
  said: {},
  people: Object.fromEntries(ids.map((id) => [id, { name: [5, "Wei"] }])),
});
const labelsOf = (state: ClassState) => studentsOf(state, new Set(), 0).map(({ id, name }) => `${id}: ${name}`);

test("a class without a list of quizzes gets one from its students' latest results", () => {
  const people = { a: { exam: resultIn(10) }, b: { exam: resultIn(40) } }; // the second is from another class
  const state = mergeStoredClass(empty, { said: { exam: lastQuiz }, people });
  assert.deepEqual([quizzesOf(state), Object.keys(resultsOf(state.people["a"]!))], [["10", "20"], ["10"]]);
});

test("a quiz that the list has lost returns with its records", () => {
  const people = { a: { ".exam 10": resultIn(10), exam: resultIn(15) } };
  const state = mergeStoredClass(empty, { said: { exam: lastQuiz, exams: [20, "20"] }, people });
  assert.deepEqual(quizzesOf(state), ["10", "20"]);
});

test("namesakes without recorded names are numbered by their ids, and an older file changes no label", () => {
  const state = mergeStoredClass(empty, weis("d", "c", "b"));
  assert.deepEqual(labelsOf(state), ["b: Wei", "c: Wei 2", "d: Wei 3"]);
  assert.deepEqual(labelsOf(mergeStoredClass(state, weis("a", "d"))), [...labelsOf(state), "a: Wei 4"]);
});
