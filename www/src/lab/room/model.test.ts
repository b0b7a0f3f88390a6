import assert from "node:assert/strict";
import { mock, test } from "node:test";

import type { Asked, Operation, RoomState, Seat, ToProgram } from "./api";
import { RoomModel, type Parts } from "./model";

const seat = (term: number, leader: boolean, operations?: Partial<Operation>[], ageMs = 0) =>
  ({
    up: true,
    ageMs,
    digest: {
      program: { number: 1, size: 1 },
      trouble: "",
      raft: { term, leader, ...(operations && { database: { keys: 0, latest: [], operations } }) },
    },
  }) as unknown as Seat;

/** A room whose state has these seats. Its server answers as given. */
function begin(
  seats: Seat[],
  { answer = () => "", ...parts }: Partial<Parts> & { answer?: (word: string, command: string) => string } = {},
) {
  const told: ToProgram[] = [];
  const server = {
    runs: true,
    canRun: true,
    why: { line: "", text: "" },
    stop: () => {},
    ask: async (word: string, command = "") => answer(word, command),
  };
  const model = new RoomModel({
    server,
    tell: (asked) => told.push(asked),
    coming: "",
    signaling: true,
    webRTC: true,
    ...parts,
  });
  const learn = (news: Partial<RoomState> = {}) =>
    model.learn({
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
    });
  learn();
  return { model, told, learn, server };
}

test("one button cuts the leader of the highest term off, and then mends every link", () => {
  const { model, told, learn } = begin([seat(2, true), seat(3, false), seat(3, true)]);
  model.cutLeaderOrMend();
  assert.deepEqual(told.splice(0), [
    ["cut", 2, 0, true],
    ["cut", 2, 1, true],
  ]);
  assert.match(model.notice.text, /^Links are cut: S2 is alone, .* elect another leader\.$/); // before the others have done it
  learn({
    cuts: [
      [0, 2],
      [1, 2],
    ],
    seats: [seat(4, true), seat(4, false), seat(3, true)],
  });
  assert.match(model.notice.text, /^Links are cut: S2 is alone, .* S0 leads the others\.$/);
  model.cutLeaderOrMend();
  assert.deepEqual(told.splice(0), [
    ["cut", 0, 2, false],
    ["cut", 1, 2, false],
  ]);
  model.toggle(2, 0);
  assert.deepEqual(told, [["cut", 2, 0, true]]); // the page knows at once that all are mended
});

test("the operations of all clients stand in the order in which they began, after those that wait", () => {
  const { model } = begin([
    seat(1, true, [
      { kind: "put", key: "x", value: "1", ageMs: 9000, waitedMs: 20, done: true },
      { kind: "append", key: "x", value: "3", ageMs: 5000, waitedMs: 5000, done: false },
    ]),
    seat(1, false, [{ kind: "append", key: "x", value: "2", ageMs: 100, waitedMs: 30, done: true }], 4000),
  ]);
  assert.deepEqual(
    model.operations.map(({ client, value, waitedMs }) => [client, value, waitedMs]),
    [
      [0, "3", 5000],
      [1, "2", 30],
      [0, "1", 20],
    ],
  );
});

test("the console asks the student's Clerk, or Start of a Raft alone", async () => {
  const asked: string[] = [];
  const answer = (word: string, command: string) => {
    asked.push(`${word} ${command}`);
    return word === "start" ? "" : JSON.stringify({ ...(JSON.parse(command) as Asked), by: 1, waitedMs: 31 });
  };
  const { model } = begin([seat(1, false, [])], { answer });
  assert.equal(await model.carryOut('put x "a b"'), 'x = "a b"  ·  31\u00a0ms, from S1');
  assert.deepEqual(asked, ['ask {"kind":"put","key":"x","value":"a b"}']);
  for (const [line, why] of [
    ["put x", /write put KEY VALUE$/],
    ["put x a b", /quotes/],
    ["get", /get KEY/],
    ["delete x", /put KEY VALUE, append KEY VALUE or get KEY/],
  ] as const) {
    await assert.rejects(model.carryOut(line), why);
  }
  const alone = begin([seat(1, false), seat(1, true)], { answer });
  await assert.rejects(alone.model.carryOut("put x 1"), /not accepted: S1 leads. Send it there/);
  assert.equal(asked.at(-1), "start put x 1");
});

test("with shards the console also changes the configuration", async () => {
  const seats = [0, 1, 2, 3].map((n) => seat(1, n === 0, []));
  for (const { digest } of seats) {
    digest!.raft!.database!.shards = {
      groups: [
        [0, 1, 2],
        [3, 4, 5],
      ],
      keys: [],
      latest: [],
    };
  }
  const { model } = begin(seats, {
    answer: (_, command) => JSON.stringify({ ...(JSON.parse(command) as Asked), by: -1, waitedMs: 200 }),
  });
  assert.equal(await model.carryOut("move 7 2"), "shard 7 is in group 2  ·  200\u00a0ms");
  assert.equal(await model.carryOut("leave 1"), "group 1 has left  ·  200\u00a0ms");
  assert.match(
    await model.carryOut("help"),
    /^put KEY VALUE: writes a key\n.*\nmove SHARD GROUP: moves one of the twelve shards$/s,
  );
  const refused = [
    ["join 2", /group 2 has 1 of 3 servers: open 2 more tabs/],
    ["move 7", /write move SHARD GROUP$/],
    ["split 1", /join GROUP, leave GROUP or move SHARD GROUP$/],
  ] as const;
  for (const [line, why] of refused) {
    await assert.rejects(model.carryOut(line), why);
  }
});

test("a client that writes on and on appends to its own key until it is stopped or its server ends", async () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const values: string[] = [];
  const { model } = begin([seat(1, true, [])], {
    answer: (_, command) => {
      const { kind, key, value } = JSON.parse(command) as Asked;
      values.push(`${kind} ${key}${value}`);
      if (values.length === 5) throw new Error("the server has ended");
      return command;
    },
  });
  const settle = () => new Promise((resolve) => setImmediate(resolve));
  const pass = async () => {
    await settle();
    mock.timers.tick(1000);
    await settle();
  };
  const first = model.writeOnAndOn();
  await pass();
  void model.writeOnAndOn(); // stops it
  await pass();
  await first;
  assert.deepEqual([values, model.writing], [["put S01", "append S0 2"], false]);
  const second = model.writeOnAndOn();
  for (let i = 0; i < 3; i++) await pass();
  await second;
  assert.deepEqual([values.length, model.writing], [5, false]);
  mock.timers.reset();
});

test("a client that writes on and on says if one of its writes is lost or there twice", async () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  for (const [value, said] of [
    ["1 2 3 4 5 6 7 8 9 10", /^All 1 servers/],
    ["1 2 3 4 5 6 8 9 10", /lost a write: .* 7 is in S0,/],
    ["1 2 3 3 4 5 6 7 8 9 10", /twice: 3 is in S0 2 times/],
  ] as const) {
    const { model } = begin([seat(1, true, [])], {
      answer: (_, command) => JSON.stringify({ ...(JSON.parse(command) as Asked), value }),
    });
    const writes = model.writeOnAndOn();
    for (let i = 0; i < 11; i++) {
      await new Promise((resolve) => setImmediate(resolve));
      mock.timers.tick(1000);
    }
    void model.writeOnAndOn(); // stops it
    await new Promise((resolve) => setImmediate(resolve));
    mock.timers.tick(1000);
    await writes;
    assert.match(model.notice.text, said);
  }
  mock.timers.reset();
});

test("the notice says what people can do", () => {
  const { model, learn, server } = begin([seat(1, true), { up: false, ageMs: 0, digest: null }]);
  assert.match(model.notice.text, /^1 of 2 servers are here. Open one more tab\.$/);
  learn({ problem: "servers 0 and 1 both lead in term 1" });
  assert.deepEqual([model.notice.text, model.notice.failed], ["servers 0 and 1 both lead in term 1", true]);
  server.runs = false;
  server.why = { line: "you crashed it", text: "" };
  assert.match(model.notice.text, /S0 has stopped: you crashed it\. After a restart/);
  learn({ ended: "all seats are taken" });
  assert.match(model.notice.text, /not in the room: all seats are taken/);
  model.learn({ text: "Reload the tab.", details: "", failed: true });
  assert.equal(model.notice.text, "Reload the tab.");
  assert.match(
    begin([seat(1, true), { up: false, ageMs: 0, digest: null }], { signaling: false }).model.notice.text,
    /no signaling server/,
  );
});
