import assert from "node:assert/strict";
import { test } from "node:test";

import type { Raft, Seat } from "./api";
import { newest, refusal } from "./labels";

test("a leader whose Start returns false hears that Start is not written yet, and others where to send", () => {
  const seat = (term: number, leader: boolean) => ({ up: true, ageMs: 0, digest: { raft: { term, leader } } }) as Seat;
  const seats = [seat(2, false), seat(1, true), seat(2, true)];
  assert.match(refusal({ me: 2, seats }), /this server leads, as GetState says. Start is part B/);
  assert.equal(refusal({ me: 0, seats }), "not accepted: S2 leads. Send it there");
  assert.equal(refusal({ me: 0, seats: [seat(2, false)] }), "not accepted: no server leads");
});

test("beside a server on the ring stands the end of a long value", () => {
  const last = (key: string, value: string) => newest({ database: { keys: 1, latest: [{ key, value }] } } as Raft);
  assert.deepEqual(
    [last("x", "12"), last("S0", "1 2 3 4 5 6"), last("my favourite", "green")],
    ["x = 12", "S0 = …3 4 5 6", "my favourite = …een"],
  );
});
