import { equal } from "node:assert/strict";
import { test } from "node:test";
import { describePlan, readPlan, stepAt } from "./disclosure";

const plan = readPlan(`[{"step":"result"},{"step":"diagram","from":"2027-02-10T00:00:00+01:00"}]`);
const before = Date.parse("2027-02-09T22:59:00Z"),
  day = Date.parse("2027-02-09T23:00:00Z");

test("disclosure levels take effect on their dates, by the teacher's clock", () => {
  equal(stepAt(plan, before), "result");
  equal(stepAt(plan, day), "diagram");
  equal(stepAt([], day), "everything");
  equal(stepAt(readPlan("damaged"), day), "everything");
});

test("students are told what is withheld, and until when", () => {
  equal(describePlan([], day), "");
  equal(
    describePlan(plan, day),
    "Your teacher lets you see whether a test passed; the seed that repeats a run, and how it failed; " +
      "the diagram of what happened. Closed: the rule that was broken; the line of code, and hints.",
  );
  const start = /^Your teacher lets you see whether a test passed\. From \d+ February 2027: the seed/;
  equal(start.test(describePlan(plan, before)), true);
});
