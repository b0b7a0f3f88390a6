import assert from "node:assert/strict";
import { test } from "node:test";

import type { Configuration, RoomState, Seat } from "./api";
import { shardingOf, shardNotice } from "./sharding";

const all = [...Array(12).keys()];

/** A room of two groups. up are the seats whose servers run, and second are the shards of group 2. */
function room(
  up: readonly number[],
  second: readonly number[] = [],
  news: Partial<RoomState> & { next?: Configuration } = {},
): RoomState {
  const now = {
    number: 1,
    shards: all.map((n) => (second.includes(n) ? 2 : 1)),
    joined: second.length > 0 ? [1, 2] : [1],
  };
  const shardsOf = (n: number) => ({
    groups: [
      [0, 1, 2],
      [3, 4, 5],
    ],
    keys: [],
    latest: all.map((shard) => ({ key: `k${shard}`, value: `of ${n}` })),
    ...(n === 0 && { now, next: news.next }),
  });
  const seats = [0, 1, 2, 3, 4, 5].map(
    (n) =>
      ({
        up: up.includes(n),
        ageMs: 0,
        digest: {
          program: { number: 1, size: 1 },
          trouble: "",
          raft: { database: { keys: 0, latest: [], operations: [], shards: shardsOf(n) } },
        },
      }) as unknown as Seat,
  );
  return {
    me: 0,
    seats,
    cuts: [],
    arrived: 0,
    problem: "",
    room: "r",
    link: "",
    signaling: true,
    beyond: false,
    ended: "",
    ...news,
  };
}
const says = (state: RoomState) => shardNotice(shardingOf(state)!);

test("the keys of a group without a majority wait, and those of the other do not", () => {
  const sharding = shardingOf(room([0, 1, 2, 4], [0, 1, 2, 7]))!;
  assert.deepEqual(
    sharding.shards.filter(({ waits }) => waits).map(({ number }) => number),
    [0, 1, 2, 7],
  );
  assert.equal(sharding.shards[7]!.waits, "group 2 has 1 of 3 servers");
  assert.deepEqual(
    [sharding.shards[7]!.latest, sharding.shards[8]!.latest],
    [
      { key: "k7", value: "of 3" },
      { key: "k8", value: "of 0" },
    ],
  );
  assert.equal(
    shardNotice(sharding),
    "Shards 0, 1, 2 and 7 wait: group 2 has 1 of 3 servers. Open 2 tabs, and they go on.",
  );
  assert.equal(
    says(room([0, 1, 2, 4], [7])),
    "Shard 7 waits: group 2 has 1 of 3 servers. Open 2 tabs, and they go on.",
  );
  assert.equal(
    says(
      room([0, 1, 2, 3, 4, 5], [5], {
        cuts: [
          [3, 4],
          [3, 5],
          [4, 5],
        ],
      }),
    ),
    "Shard 5 waits: the links of group 2 are cut.",
  );
});

test("a server that has ended starts again in its tab, and no other tab helps", () => {
  const state = room([0, 1, 2, 3, 4, 5], [7]),
    seat = state.seats![4]!;
  seat.digest = { ...seat.digest!, raft: null, trouble: "it has ended" };
  assert.match(says(state), /^Each group serves its shards/);
  state.seats![3] = seat;
  assert.equal(says(state), "Shard 7 waits: group 2 has 1 of 3 servers. S3 and S4 ended: press Start again there.");
});

test("the page says what people can try next", () => {
  assert.equal(says(room([0])), "Shards 0 to 11 wait: group 1 has 1 of 3 servers. Open 2 tabs, and they go on.");
  assert.equal(says(room([0, 1, 2, 3])), "All shards are served. Open 2 more tabs for group 2.");
  assert.match(says(room([0, 1, 2, 3, 4, 5])), /^Group 2 is here, and has no shards yet\. Write join 2 /);
  assert.match(says(room([0, 1, 2, 3, 4, 5], [1])), /^Each group serves its shards\. Close 2 tabs of group 2: /);
  assert.match(
    says(room([1, 2, 3, 4, 5], [1])),
    /^S0 is closed, and with it the store of configurations: .* Open a tab/,
  );
});

test("a shard that cannot move waits for the group to which it is on its way", () => {
  const next = { number: 2, shards: all.map((n) => (n === 3 ? 2 : 1)), joined: [1, 2] };
  const moves = shardingOf(room([0, 1, 2, 3, 4], [], { next }))!.shards;
  assert.deepEqual(
    moves.map(({ to }) => to),
    all.map((n) => (n === 3 ? 2 : 0)),
  );
  assert.equal(moves[3]!.waits, "");
  assert.equal(shardingOf(room([0, 1, 2, 3], [], { next }))!.shards[3]!.waits, "group 2 has 1 of 3 servers");
});

test("a room without shards has none", () => {
  assert.equal(shardingOf(undefined), undefined);
  assert.equal(shardingOf({ ...room([]), seats: [{ up: false, ageMs: 0, digest: null }] }), undefined);
});
