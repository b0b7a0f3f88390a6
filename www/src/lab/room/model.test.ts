import assert from "node:assert/strict";
import { mock, test } from "node:test";

import { advise } from "./advice";
import { pendingAfter, pendingText } from "./pending";
import type { ClientRequest, ToProgram } from "./api";
import type { Configuration, Operation, RoomState, Seat } from "./state-json";
import { commandsOf } from "./commands";
import { RoomModel, type RoomDependencies } from "./model";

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

const vacant: Seat = { up: false, ageMs: 0, digest: null };

/** Returns the model of a room with these seats. The option `answer` provides the replies of the tab's server. */
function setUp(
  seats: Seat[],
  {
    answer = () => "",
    ...parts
  }: Partial<RoomDependencies> & { answer?: (word: string, command: string) => string } = {},
) {
  const told: ToProgram[] = [];
  const server = {
    runs: true,
    canRun: true,
    why: { line: "", text: "" },
    crash: () => {},
    start: async () => {},
    ask: async (word: string, command = "") => answer(word, command),
    forward: async (to: number, command: string) => answer(`forward to S${to}`, command),
  };
  const model = new RoomModel({
    server,
    extras: new Map(),
    openTab: () => {},
    send: (message) => told.push(message),
    withoutProgram: "",
    signaling: true,
    webRTC: true,
    ...parts,
  });
  const update = (news: Partial<RoomState> = {}) =>
    model.update({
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
  update();
  return { model, told, update, server };
}

test("the advice follows a leader that is cut off, until the network is healed", () => {
  const { model, told, update } = setUp([seat(2, true), seat(3, false), seat(3, true)]);
  model.disconnect(2, true);
  assert.deepEqual(told.splice(0), [
    ["cut", 2, 0, true],
    ["cut", 2, 1, true],
  ]);
  const cuts = model.state!.cuts;
  update({ cuts, seats: [seat(3, false), seat(3, false), seat(3, true)] });
  assert.equal(
    advise(model).text,
    "S2 is cut off. The majority has no leader yet. S2 can still act as leader, but cannot commit.",
  );
  update({ cuts, seats: [seat(4, true), seat(4, false), seat(3, true)] });
  assert.match(advise(model).text, /^S0 leads the majority in term 4\. S2 is cut off\./);
  advise(model).action!.run();
  assert.deepEqual(told.splice(0), [
    ["cut", 2, 0, false],
    ["cut", 2, 1, false],
  ]);
  model.toggleLink(2, 0);
  assert.deepEqual(told, [["cut", 2, 0, true]]);
});

test("the advice asks for exactly as many servers as a majority needs", () => {
  for (const [size, running, missing] of [
    [3, 1, 1],
    [4, 2, 1],
    [5, 1, 2],
    [5, 2, 1],
    [7, 1, 3],
    [3, 2, 0],
    [5, 3, 0],
  ] as const) {
    const { model } = setUp(Array.from({ length: size }, (_, n) => (n < running ? seat(1, false) : vacant)));
    const advice = advise(model);
    assert.match(advice.text, missing > 0 ? new RegExp(`needs ${missing} more for a majority`) : /servers are running/);
    assert.equal(advice.action?.label, `Open a tab for S${running}`);
  }
});

test("rising terms are explained, with and without a fault", () => {
  const candidate = seat(9, false);
  candidate.digest!.raft!.candidate = true;
  assert.match(advise(setUp([candidate, vacant, vacant]).model).text, /term rises because S0 cannot win an election/);
  const { model, update } = setUp([seat(1, true), seat(1, false), seat(1, false)]);
  const unstable = [2, 3, 4, 5].map((term) => {
    update({ seats: [seat(term, true), seat(term, false), seat(term, false)] });
    return advise(model).text.includes("Terms keep rising");
  });
  assert.deepEqual(unstable, [false, false, false, true]);
});

test("an unsolved gap that the tour needs is named, in place of a guess about heartbeats", () => {
  const { model, update } = setUp([seat(1, false), seat(1, false), seat(1, false)]);
  for (const term of [2, 3, 4, 5]) update({ seats: [seat(term, false), seat(term, false), seat(term, false)] });
  model.unsolvedGap = 5;
  assert.match(advise(model).text, /no leader yet\. Gap 5 is unsolved, .* needs gaps 1 to 5\.$/);
  model.unsolvedGap = 6;
  assert.match(advise(model).text, /no leader yet\. Terms keep rising/);
});

/** Returns the seats of two groups of three. `running` lists the running servers, and `second` the shards of group
 * 2. */
function sharded(running: number[], second: number[], next?: Configuration): Seat[] {
  const shards = Array.from({ length: 12 }, (_, n) => (second.includes(n) ? 2 : 1));
  const now = { number: 1, shards, joined: second.length > 0 ? [1, 2] : [1] };
  return [0, 1, 2, 3, 4, 5].map((n) => {
    const one = seat(1, n % 3 === 1, []),
      latest = shards.map((_, shard) => ({ key: `k${shard}`, value: `of ${n}` }));
    one.digest!.raft!.database!.shards = {
      groups: [
        [0, 1, 2],
        [3, 4, 5],
      ],
      keys: [],
      latest,
      ...(n === 0 && { now, next: next ?? null }),
    };
    return running.includes(n) ? one : { ...one, digest: { ...one.digest!, raft: null, trouble: "you crashed it" } };
  });
}
const everyone = [0, 1, 2, 3, 4, 5];

test("only the shards of a group without a majority are unavailable", () => {
  const { model, update } = setUp(sharded([0, 1, 2, 4], [0, 1, 2, 7]));
  const blocked = () => model.sharding!.shards.filter(({ blockedBy }) => blockedBy).map(({ number }) => number);
  assert.deepEqual(blocked(), [0, 1, 2, 7]);
  assert.deepEqual(
    [7, 8].map((n) => model.sharding!.shards[n]!.latest?.value),
    ["of 4", "of 1"],
  );
  assert.match(
    advise(model).text,
    /^Group 2 has 1 of 3 servers running and needs 1 more for a majority. Shards 0, 1, 2 and 7 are unavailable\..* Restart S3 in/,
  );
  update({
    seats: sharded(everyone, [5]),
    cuts: [
      [3, 4],
      [3, 5],
      [4, 5],
    ],
  });
  assert.match(advise(model).text, /^Group 2 is partitioned, and no side has a majority. Shard 5 is unavailable/);
  const next = { number: 2, shards: Array.from({ length: 12 }, (_, n) => (n === 3 ? 2 : 1)), joined: [1, 2] };
  update({ seats: sharded([0, 1, 2, 3, 4], [], next) });
  assert.deepEqual([blocked(), model.sharding!.shards[3]!.to], [[], 2]);
  update({ seats: sharded([0, 1, 2, 3], [], next) });
  assert.deepEqual(blocked(), [3]);
});

test("the shards stay on the page while S0, which stores the configuration, is down", () => {
  const { model, update, server } = setUp(sharded(everyone, []));
  assert.equal(advise(model).action?.label, "Add group 2");
  update({ seats: sharded(everyone, [1]) });
  assert.equal(advise(model).action?.label, "Start writing");
  Object.assign(server, { runs: false, why: { line: "you crashed it", text: "" } });
  update({ seats: sharded([1, 2, 3, 4, 5], [1]) });
  assert.match(advise(model).text, /Group 1 has 2 of 3 servers running.* S0 also stores the configuration/);
  assert.deepEqual([model.sharding!.shards.length, advise(model).action?.label], [12, "Restart S0"]);
});

test("the console sends a command to the leader if this tab runs it", async () => {
  const { server } = setUp([], { answer: () => "index 1, term 1" });
  const { model } = setUp([seat(1, false), seat(1, true), seat(1, false)], { extras: new Map([[1, server]]) });
  assert.equal(await model.execute("hello"), "index 1, term 1, at S1");
});

test("a tab without the leader forwards a command, unless it is cut off from the leader", async () => {
  const { model, update } = setUp([seat(1, false), seat(1, true), seat(1, false)], {
    answer: (word) => (word === "forward to S1" ? "index 1, term 1" : ""),
  });
  assert.equal(await model.execute("hello"), "index 1, term 1, forwarded to the leader, S1");
  assert.equal(model.started?.seat, 1);
  update({ cuts: [[0, 1]] });
  await assert.rejects(model.execute("hello"), /S0 is cut off from the leader, S1/);
});

/** Lets mocked time pass in small steps, so that promises settle in between. */
async function pass(ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 50) {
    await new Promise((resolve) => setImmediate(resolve));
    mock.timers.tick(50);
  }
}

test("a command waits for an election, but neither for a leader nor for its answer forever", async (t) => {
  mock.timers.enable({ apis: ["setTimeout"] });
  t.after(() => mock.timers.reset());
  const { model, update, server } = setUp([seat(1, false), seat(1, false), vacant], {
    answer: (word) => (word === "start" ? "" : "index 1, term 2"),
  });
  await Promise.all([assert.rejects(model.execute("early"), /has no leader yet/), pass(6000)]);
  const reply = model.execute("hello");
  await pass(1000);
  update({ seats: [seat(2, false), seat(2, true), vacant] });
  await pass(500);
  assert.match(await reply, /forwarded to the leader, S1/);
  server.forward = () => new Promise(() => {});
  await Promise.all([assert.rejects(model.execute("lost"), /has not answered.*may still be committed/), pass(8000)]);
});

test("operations of all clients are sorted by start time, with pending ones first", () => {
  const { model } = setUp([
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

test("the console calls the student's Clerk, or Start if there is no service", async () => {
  const asked: string[] = [];
  const answer = (word: string, command: string) => {
    asked.push(`${word} ${command}`);
    return word === "start" ? "" : JSON.stringify({ ...(JSON.parse(command) as ClientRequest), by: 1, waitedMs: 31 });
  };
  const { model } = setUp([seat(1, false, [])], { answer });
  assert.equal(await model.execute('put x "a b"'), 'x = "a b"  ·  31\u00a0ms, from S1');
  assert.deepEqual(asked, ['ask {"kind":"put","key":"x","value":"a b"}']);
  for (const [line, why] of [
    ["put x", /usage: put KEY VALUE$/],
    ["put x a b", /quotes/],
    ["get", /get KEY/],
    ["delete x", /put KEY VALUE, append KEY VALUE or get KEY/],
  ] as const) {
    await assert.rejects(model.execute(line), why);
  }
  const alone = setUp([seat(1, false), vacant], { answer });
  await assert.rejects(alone.model.execute("put x 1"), /rejected: no server can reach a majority/);
  assert.equal(asked.at(-1), "start put x 1");
});

test("with shards, the console can also change the configuration", async () => {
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
  const { model } = setUp(seats, {
    answer: (_, command) => JSON.stringify({ ...(JSON.parse(command) as ClientRequest), by: -1, waitedMs: 200 }),
  });
  assert.equal(await model.execute("move 7 2"), "shard 7 moved to group 2  ·  200\u00a0ms");
  assert.equal(await model.execute("leave 1"), "group 1 has left  ·  200\u00a0ms");
  assert.match(await model.execute("help"), /^put KEY VALUE: writes a key\n.*\nmove SHARD GROUP: moves one shard$/s);
  const refused = [
    ["join 2", /group 2 has no majority: start 1 more of its servers/],
    ["move 7", /usage: move SHARD GROUP$/],
    ["split 1", /join GROUP, leave GROUP or move SHARD GROUP$/],
  ] as const;
  for (const [line, why] of refused) {
    await assert.rejects(model.execute(line), why);
  }
});

test("the continuous writer appends to its own key until it is stopped or its server ends", async () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  const values: string[] = [];
  const { model } = setUp([seat(1, true, [])], {
    answer: (_, command) => {
      const { kind, key, value } = JSON.parse(command) as ClientRequest;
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
  const first = model.toggleWriting();
  await pass();
  void model.toggleWriting(); // stops the writer
  await pass();
  await first;
  assert.deepEqual([values, model.writing], [["put S01", "append S0 2"], false]);
  const second = model.toggleWriting();
  for (let i = 0; i < 3; i++) await pass();
  await second;
  assert.deepEqual([values.length, model.writing], [5, false]);
  mock.timers.reset();
});

test("the continuous writer reports a lost or duplicated write", async () => {
  mock.timers.enable({ apis: ["setTimeout"] });
  for (const [value, said] of [
    ["1 2 3 4 5 6 7 8 9 10", /^S0 is the leader/],
    ["1 2 3 4 5 6 8 9 10", /lost a write: appending 7 to S0/],
    ["1 2 3 3 4 5 6 7 8 9 10", /duplicate: 3 was appended to S0 once, but appears 2 times/],
  ] as const) {
    const { model } = setUp([seat(1, true, [])], {
      answer: (_, command) => JSON.stringify({ ...(JSON.parse(command) as ClientRequest), value }),
    });
    const writes = model.toggleWriting();
    for (let i = 0; i < 11; i++) {
      await new Promise((resolve) => setImmediate(resolve));
      mock.timers.tick(1000);
    }
    void model.toggleWriting(); // stops the writer
    await new Promise((resolve) => setImmediate(resolve));
    mock.timers.tick(1000);
    await writes;
    assert.match(advise(model).text, said);
  }
  mock.timers.reset();
});

test("a new program clears what was said of the old one, and stops its writer", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const running = (number: number, term: number) => {
    const one = seat(term, true, []);
    one.digest!.program.number = number;
    return { seats: [one] };
  };
  // The new program arrives after the finding, or while the writer waits for the read that would make it.
  for (const isDuringRead of [false, true]) {
    const { model, update } = setUp(running(1, 1).seats, {
      answer: (_, command) => {
        const request = JSON.parse(command) as ClientRequest;
        if (request.kind === "get" && isDuringRead) update(running(2, 1));
        return JSON.stringify({ ...request, value: "" });
      },
    });
    for (const term of [2, 3, 4, 5]) update(running(1, term));
    void model.toggleWriting();
    for (let i = 0; i < 11; i++) {
      await new Promise((resolve) => setImmediate(resolve));
      t.mock.timers.tick(1000);
    }
    assert.deepEqual([model.lost !== "", model.unstable], [!isDuringRead, !isDuringRead]);
    update(running(2, 1));
    assert.deepEqual([model.lost, model.unstable, model.writing], ["", false, false]);
  }
});

test("errors take precedence over advice", () => {
  const { model, update, server } = setUp([seat(1, true), vacant], { signaling: false });
  assert.match(advise(model).text, /needs 1 more .* no signaling server/);
  update({ problem: "S0 and S1 are both leader in term 1" });
  assert.deepEqual([advise(model).text, advise(model).tone], ["S0 and S1 are both leader in term 1", "failed"]);
  Object.assign(server, { runs: false, why: { line: "panic: index out of range", text: "" } });
  assert.deepEqual(
    [advise(model).text, advise(model).action?.label],
    ["S0 has stopped: panic: index out of range.", "Restart S0"],
  );
  update({ ended: "it is full" });
  assert.match(advise(model).text, /could not join the room: it is full/);
  model.update({ text: "Reload the tab.", tone: "failed" });
  assert.equal(advise(model).text, "Reload the tab.");
  assert.equal(model.sharding, undefined);
});

/** Returns a running server of a bare Raft that has applied some commands. */
function applied(leader: boolean, commands: string[], more = {}): Seat {
  const running = seat(1, leader),
    recent = commands.map((text, i) => ({ index: i + 1, text }));
  Object.assign(running.digest!.raft!, { index: commands.length, recent, ...more });
  return running;
}

const drawn = (model: RoomModel) =>
  commandsOf(model, model.state!).map((all) => all.map(({ text, mark }) => `${text} ${mark ?? "?"}`).join(", "));

const asExtra = (seat: Seat): Seat => ({ ...seat, digest: { ...seat.digest!, extra: true } });
const closed = (seat: Seat): Seat => ({ ...seat, up: false });

/** Returns a running server of a database that has applied some commands, such as "x = 1". */
function stored(leader: boolean, commands: string[], more = {}): Seat {
  const latest = commands.map((text) => ({ key: text[0], value: text.at(-1) })).reverse();
  return applied(leader, [], { database: { keys: latest.length, latest, operations: [] }, ...more });
}

/** A tab of a room. `after` gives it a state, and returns its banner and then the label of its button. */
function tabOf(me: number) {
  const { model, update, told } = setUp([]);
  const lines: string[] = [];
  model.entered.on((line) => lines.push(line));
  const after = (...seats: Seat[]) => {
    update({ seats, me });
    const { step = "", text, action, tone } = advise(model);
    if (action && /^(Send|Write)/.test(action.label)) action.run();
    return `${step} ${text} [${action?.label ?? ""}]${tone ? ` ${tone}` : ""}`;
  };
  return { model, after, lines, told };
}

test("the advice leads from a command to closing the leader", () => {
  const [leader, follower, empty] = [applied(true, ["hello"]), applied(false, ["hello"]), applied(false, [])];
  for (const me of [0, 1]) {
    const { after } = tabOf(me);
    assert.match(after(empty, empty, asExtra(applied(true, []))), /^Send a command.*\[Send a command\]$/);
    const unsaved = applied(true, [], { state: 0 });
    assert.match(after(empty, empty, asExtra(unsaved)), /^Give each server a tab.*\[Open a tab for S2\]$/);
    assert.match(after(empty, empty, unsaved), /^Send a command.*\[Send a command\]$/);
    assert.match(after(follower, follower, asExtra(leader)), /^Give each server a tab.*\[Open a tab for S2\]$/);
    assert.match(after(leader, follower, follower), me === 0 ? /^Close this tab/ : /^Close the tab that has a ★/);
  }
});

test("the others commit before the leader is reopened, and the steps end in every tab once it has caught up", () => {
  for (const [server, first, second, line] of [
    [applied, "hello", "world", "world"],
    [stored, "x = 1", "y = 2", "put y 2"],
  ] as const)
    for (const forgot of [false, true]) {
      const { after, lines, told } = tabOf(0),
        [old, follower] = [server(true, [first]), server(false, [first], { forgot })];
      after(follower, follower, old);
      assert.match(after(follower, follower, closed(old)), /^Wait for an election\.(?!.*enough).*\[\]$/);
      const asking = after(follower, server(true, [first], { term: 2, forgot }), closed(old));
      assert.match(asking, /^\w+ another \w+, to see whether the others can commit it without S2\. S1 leads/);
      assert.match(asking, new RegExp(`are running. “${first}” has survived. \\[\\w+ another \\w+\\]$`));
      assert.deepEqual(lines, [line]);

      const ahead = [false, true].map((leader) => server(leader, [first, second], { term: 2, forgot }));
      const lacking = new RegExp(`^Reopen S2.* enough to commit “${second}”, which S2 lacks. \\[Reopen S2\\]$`);
      assert.match(after(...ahead, closed(old)), lacking);
      const [, , stage] = told.at(-1) as ["stage", number, number],
        reports = ahead.map((seat) => ({ ...seat, digest: { ...seat.digest!, stage } }));
      for (const tab of [after, tabOf(2).after]) {
        const waiting = new RegExp(`^Wait until “${second}” reaches S2.(?!.*persist).*\\[\\]$`);
        assert.match(tab(...reports, server(false, forgot ? [] : [first], { forgot })), waiting);
        assert.match(tab(...reports, server(false, [first, second], { forgot })), /^Go on in the lab's tab.*\[\]$/);
      }
    }
});

test("two servers are not called enough for a command that is older than the third one's stop", () => {
  const { after } = tabOf(0),
    behind = applied(false, [], { forgot: true }),
    rest = [applied(true, ["hello"]), applied(false, ["hello"])];
  after(...rest, behind);
  assert.doesNotMatch(after(...rest, closed(behind)), /enough/);
  const late = tabOf(0);
  late.after(applied(false, []), vacant, vacant);
  assert.doesNotMatch(late.after(...rest, vacant), /enough/);
});

test("only a closed leader starts the tour's second command, and a pending one offers no step", async (t) => {
  const [leader, follower] = [applied(true, ["hello"]), applied(false, ["hello"])];
  const banner = (third: Seat) => {
    const { after } = tabOf(0);
    after(third === leader ? follower : leader, follower, third);
    return after(applied(true, ["hello"], { term: 2 }), follower, closed(third));
  };
  assert.match(banner(follower), /^Reopen S2\./);
  assert.match(banner(asExtra(leader)), /^Reopen S2\./);
  assert.match(banner(leader), /^Send another command/);

  t.mock.timers.enable({ apis: ["Date"] });
  const { model, update } = setUp([follower, follower, leader], { answer: () => "index 2, term 2" });
  update({ seats: [applied(true, ["hello"], { term: 2 }), follower, closed(leader)] });
  await model.execute("world");
  t.mock.timers.tick(pendingAfter);
  update({ seats: model.state!.seats });
  const { step, text, action } = advise(model);
  assert.deepEqual([step, action], [undefined, undefined]);
  assert.match(text, /^“world”, at index 2, waits for the leader.*tests of part B(?!.*enough)/);
});

test("a command is said to have survived only if the new leader has applied it", () => {
  const { after } = tabOf(0),
    follower = applied(false, ["hello"]);
  after(follower, follower, applied(true, ["hello"]));
  assert.doesNotMatch(after(follower, follower, vacant), /survived/);
  assert.doesNotMatch(after(applied(true, [], { term: 2 }), follower, vacant), /survived/);
  assert.match(after(applied(true, ["hello"], { term: 2 }), follower, vacant), /“hello” has survived/);
});

test("a server that moves to its tab before part C is no incident, also while a later command is on its way", () => {
  const { model, after } = tabOf(1),
    moved = (commands: string[], term = 1) => applied(false, commands, { forgot: true, state: 0, term });
  const unsaved = (commands: string[]) => applied(true, commands, { state: 0 });
  assert.match(after(unsaved([]), moved([], 0), asExtra(applied(false, []))), /^Give each(?!.*persist).*S2\]$/);
  assert.match(after(unsaved([]), moved([]), moved([], 0)), /^Send a command(?!.*persist).*\]$/);
  assert.match(after(unsaved(["hello"]), moved([]), moved([])), /^Close the tab(?!.*persist).*\[\]$/);
  assert.deepEqual(drawn(model), ["hello committed", "hello ?", "hello ?"]);
});

test("a command that stays pending says what it waits for", async () => {
  const { model, update } = setUp([applied(true, []), applied(false, []), applied(false, [])], {
    answer: () => "index 1, term 1",
  });
  await model.execute("hello");
  const later = () => pendingText(model, model.state!, Date.now() + pendingAfter);
  assert.equal(pendingText(model, model.state!, model.started!.at), "");
  assert.match(later(), /“hello”, at index 1, waits for the leader, S0, to replicate it, commit it/);
  assert.deepEqual(drawn(model), ["hello stored", "", ""]);
  update({ seats: [applied(true, []), vacant, vacant] });
  assert.match(later(), /waits until S0 reaches a majority/);
  update({ seats: [applied(false, []), applied(true, []), applied(false, [])] });
  assert.match(later(), /by S0 in term 1, which has ended/);
  update({ seats: [applied(true, [], { term: 2 }), applied(false, []), applied(false, [])] });
  assert.match(later(), /by S0 in term 1, which has ended/);
  update({ seats: [applied(true, ["hello"]), applied(false, ["hello"]), applied(false, [])] });
  assert.match(later(), /is committed, and waits for S2 to apply it/);
  update({ seats: [true, false, false].map((leader) => applied(leader, ["hello"])) });
  assert.equal(later(), "");
});

test("an operation that stays pending says what it waits for", () => {
  const reason = (
    leader: boolean,
    progress: Partial<Operation>,
    others = [seat(1, leader, []), seat(1, false, [])],
  ) => {
    const operation = { kind: "put", key: "x", value: "1", done: false, waitedMs: 3000, ageMs: 3000, ...progress };
    return advise(setUp([seat(1, false, [operation as Operation]), ...others]).model).text;
  };
  assert.match(reason(true, { asked: [0] }), /^“put x 1” waits for your Clerk to call the leader, S1.* only S0/);
  assert.match(reason(true, { asked: [0, 1], unanswered: 1 }), /leader, S1, whose handler has not returned/);
  assert.match(reason(true, { asked: [0, 1, 2], unanswered: 2 }), /has not accepted any reply/);
  assert.match(reason(false, { asked: [0, 1, 2] }), /waits for a leader/);
  assert.match(reason(false, { asked: [0] }, [vacant, vacant]), /waits for a majority.*needs 1 more/);
  assert.doesNotMatch(reason(true, { waitedMs: 100 }), /waits/);
});

test("a stopped server keeps its commands, and one that has not persisted says that it forgot them", () => {
  const { model, update } = setUp([true, false, false].map((leader) => applied(leader, ["a"])));
  const ahead = [applied(true, ["a", "b"]), applied(false, ["a", "b"])],
    both = "a committed, b committed";
  update({ seats: [...ahead, vacant] });
  assert.deepEqual(drawn(model), [both, both, "a committed, b missing"]);
  update({ seats: [...ahead, applied(false, [], { forgot: true })] });
  assert.deepEqual(drawn(model), [both, both, "a missing, b missing"]);
  assert.match(advise(model).text, /^S2 restarted without having persisted anything.*Part C of the lab fixes this/);
});

test("a server that hangs is reported in place of its last role", () => {
  const { model } = setUp([applied(true, [], { blocked: true }), applied(false, []), vacant]);
  assert.match(advise(model).text, /^GetState does not return on S0/);
  assert.doesNotMatch(advise(model).text, /leads/);
});

test("a slow disk is named, and the student's code is not blamed for what it delays", async () => {
  const slow = (term: number) => [true, false, false].map((leader) => applied(leader, [], { term, slowSaveMs: 700 }));
  const { model, update } = setUp(slow(1), { answer: () => "index 1, term 9" });
  for (let term = 2; term < 10; term++) update({ seats: slow(term) });
  assert.match(advise(model).text, /The disk is slow: Save has taken up to 700.ms on S0, S1 and S2\./);
  assert.doesNotMatch(advise(model).text, /lock|heartbeats/);
  await model.execute("hello");
  assert.doesNotMatch(pendingText(model, model.state!, Date.now() + pendingAfter), /part B/);
  update({ seats: [applied(true, [], { blocked: true, slowSaveMs: 700 }), ...slow(9).slice(1)] });
  assert.match(advise(model).text, /^GetState does not return on S0/);
  update({ seats: [{ ...slow(9)[0]!, up: false }, ...slow(9).slice(1)] });
  assert.match(advise(model).text, /^The disk is slow.* S0 is not responding\.$/);
  update({ seats: [{ ...vacant, up: true }, ...slow(9).slice(1)] });
  assert.equal(advise(model).text, "Starting S0…");
  update({ seats: [true, false, false].map((leader) => applied(leader, ["hello"], { term: 9 })) });
  assert.doesNotMatch(advise(model).text, /disk/);
});

test("a command's term is not said to have ended because Start returned a wrong one", async () => {
  const seats = [true, false, false].map((leader) => applied(leader, [], { term: 3 }));
  const { model } = setUp(seats, { answer: () => "index 1, term -1" });
  await model.execute("hello");
  assert.match(pendingText(model, model.state!, Date.now() + pendingAfter), /waits for the leader, S0/);
});

test("the banner reports the latest event first, and drops what is no longer true", () => {
  const leader = applied(true, ["a"]),
    follower = applied(false, ["a"]);
  const { model, update } = setUp([leader, follower, follower]);
  const after = (...seats: Seat[]) => {
    update({ seats, me: 2 });
    return advise(model).text;
  };
  const restarted = (commands: string[], more = {}) => applied(false, commands, { forgot: true, ...more });
  assert.match(after(leader, vacant, follower), /^Only 2 of 3 servers are running. S0 leads/);
  assert.match(after(leader, restarted([]), follower), /^S1 restarted .* forgot everything/);
  assert.match(after(leader, restarted(["a"]), follower), /^S0 is the leader of term 1\. What happens without it\?$/);
  assert.equal(advise(model).tone, undefined);
  assert.match(after(vacant, restarted(["a"]), restarted([])), /^S2 restarted .* forgot everything.* no leader yet\./);
  assert.match(
    after(vacant, restarted(["a"], { term: 2, leader: true }), restarted([], { term: 2 })),
    /^S1 leads the majority in term 2\. S2 restarted/,
  );
  assert.equal(
    after(vacant, restarted(["a"], { term: 2, leader: true }), restarted(["a"], { term: 2 })),
    "S1 leads the majority in term 2. Only 2 of 3 servers are running. “a” has survived.",
  );
});

test("an election comes first even if the old leader's end is noticed after it", () => {
  const { model, update } = setUp([seat(1, false), seat(1, false), seat(1, true)]);
  update({ seats: [seat(2, true), seat(2, false), seat(1, true)] });
  update({ seats: [seat(2, true), seat(2, false), { ...seat(1, true), up: false }] });
  assert.match(advise(model).text, /^S0 leads the majority in term 2\. Only 2 of 3 servers are running/);
});
