import assert from "node:assert/strict";
import { test } from "node:test";

import { Requests } from "./requests";

test("each request gets its own response, in any order", async () => {
  const questions = new Requests<string>();
  const sent: number[] = [];
  const ask = () => questions.ask((number) => sent.push(number));
  const [first, second, third] = [ask(), ask(), ask()];
  assert.deepEqual(sent, [1, 2, 3]);
  questions.answer(2, "two");
  questions.answer(1, new Error("no"));
  questions.answer(1, "late");
  questions.answer(9, "of nobody");
  questions.drop(new Error("the Worker has ended"));
  assert.equal(await second, "two");
  await assert.rejects(first, { message: "no" });
  await assert.rejects(third, { message: "the Worker has ended" });
});

test("a request that cannot be sent is rejected immediately", async () => {
  const questions = new Requests<string>();
  await assert.rejects(
    questions.ask(() => {
      throw new Error("cannot be cloned");
    }),
    { message: "cannot be cloned" },
  );
});
