import assert from "node:assert/strict";
import { test } from "node:test";
import { Traffic } from "./traffic";

test("a flood of entries is not animated, but the next single entry is", (t) => {
  const addEventListener = () => {};
  Object.assign(globalThis, {
    document: { hidden: false, addEventListener },
    window: { matchMedia: () => ({ matches: false, addEventListener }), setTimeout: () => 0 },
  });
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const traffic = new Traffic(() => {});
  /** Sends messages at an interval, and returns how many of them are animated. */
  const animated = (count: number, interval: number, entries: number[]) => {
    traffic.moment.flights.clear();
    for (let i = 0; i < count; i++, now += interval)
      traffic.send({ type: "AppendEntries", reply: false, term: 1, from: 0, to: 1, entries });
    return traffic.moment.flights.size;
  };
  assert.equal(animated(5, 500, [1]), 5);
  assert.equal(animated(1000, 5, [1]), 1);
  animated(40, 25, []); // heartbeats are no flood
  assert.equal(animated(1, 0, [1]), 1);
});
