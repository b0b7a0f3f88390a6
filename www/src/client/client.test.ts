import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { State } from "./api";
import { Client } from "./client";

/** Returns a client, and the batches that it sends to the server. */
function setUp() {
  const batches: string[][] = [];
  const client = new Client(() => {});
  client.open((batch) => {
    batches.push(JSON.parse(batch));
  });
  return { client, batches, receive: (told: object) => client.receive(JSON.stringify(told)) };
}

test("calls in one task are sent as one batch, and each gets its own answer", async () => {
  const { client, batches, receive } = setUp();
  const put = client.put("k", 1);
  const get = client.get("k");
  const gone = client.delete("k");
  await Promise.resolve();
  assert.deepEqual(batches, [["1", "put", "k", "1", "", "2", "get", "k", "", "", "3", "delete", "k", "", ""]]);
  receive({
    answers: [
      { id: 2, code: "timeout", message: "too late" },
      { id: 1, index: 7, term: 3 },
      { id: 3, index: 8, term: 3 },
    ],
  });
  assert.deepEqual(await put, { value: "1", index: 7, term: 3 });
  await assert.rejects(get, { code: "timeout", message: "too late" });
  assert.deepEqual(await gone, { value: null, index: 8, term: 3 });
});

test("the state reflects a call by the time it resolves", async () => {
  const { client, receive } = setUp();
  const crash = client.crash().then(() => client.state().role);
  await Promise.resolve();
  receive({ state: { role: "stopped" } as State, answers: [{ id: 1 }] });
  assert.equal(await crash, "stopped");
});

test("the newest entries arrive with the state, and older ones are requested", async () => {
  const { client, batches, receive } = setUp();
  const entry = (index: number) => ({ index, term: 1, kind: "command", text: `put k = ${index}` });
  receive({ state: { lastIndex: 9 } as State, log: [entry(7), entry(8), entry(9)] });
  assert.deepEqual(await client.entriesOf(8, 9), [entry(8), entry(9)]);
  assert.deepEqual(await client.entriesOf(10, 9), []);
  assert.deepEqual(batches, []);
  void client.entriesOf(6, 9);
  receive({ state: { lastIndex: 10 } as State });
  void client.entriesOf(8, 10);
  await Promise.resolve();
  assert.deepEqual(batches, [["1", "log", `{"from":6,"to":9}`, "", "", "2", "log", `{"from":8,"to":10}`, "", ""]]);
});

test("link() without a change, or with null, removes the fault", async () => {
  const { client, batches } = setUp();
  void client.link("a");
  void client.link("a", null);
  await Promise.resolve();
  assert.deepEqual(batches, [["1", "link", `{"id":"a"}`, "", "", "2", "link", `{"id":"a"}`, "", ""]]);
});

test("the server sends commit events only while the page listens", async () => {
  const { client, batches, receive } = setUp();
  const heard: number[] = [];
  const ends = [
    client.on("commit", ({ index }) => heard.push(index)),
    client.on("commit", ({ index }) => heard.push(-index)),
  ];
  receive({ events: [{ kind: "commit", data: { index: 5 } }] });
  for (const end of ends) end();
  receive({ events: [{ kind: "commit", data: { index: 6 } }] });
  await Promise.resolve();
  assert.deepEqual(heard, [5, -5]);
  assert.deepEqual(batches, [
    ["1", "listen", `{"kind":"commit","on":true}`, "", "", "2", "listen", `{"kind":"commit","on":false}`, "", ""],
  ]);
});

test("a watch gets the keys with its prefix, even after the server is replaced", async () => {
  const { client, batches, receive } = setUp();
  const seen: Record<string, string>[] = [];
  const end = client.watch("a/", (entries) => seen.push(entries));
  await Promise.resolve();
  receive({ map: { of: [{ id: 1, all: true, values: { "a/2": "two", "a/1": "one" } }] }, answers: [{ id: 1 }] });
  receive({ map: { of: [{ id: 1, values: { "a/1": null } }] } });
  receive({ map: { of: [{ id: 2, values: { b: "of a watch that has ended" } }] } });
  assert.deepEqual(seen.map(Object.entries), [
    [
      ["a/1", "one"],
      ["a/2", "two"],
    ],
    [["a/2", "two"]],
  ]);
  for (const values of [{ "a/2": "two" }, {}]) {
    client.open((batch) => {
      batches.push(JSON.parse(batch));
    });
    await Promise.resolve();
    receive({ map: { of: [{ id: 1, all: true, values }] } });
  }
  assert.deepEqual(seen.slice(2), [{}]);
  end();
  await Promise.resolve();
  assert.deepEqual(
    batches.flat().filter((text) => text.endsWith("watch")),
    ["watch", "watch", "watch", "unwatch"],
  );
});

test("watches of one prefix share its keys, and can subscribe to changes only", async () => {
  const { client, batches, receive } = setUp();
  const whole: object[] = [],
    changes: object[] = [],
    first = JSON.parse(`{"__proto__": "x", "a": "1"}`) as object;
  client.watch("", (entries) => whole.push(entries));
  receive({ map: { of: [{ id: 1, all: true, values: first }] } });
  client.watch("", (changed) => changes.push(changed), { changes: true });
  client.watch("", () => assert.fail("it has ended"))();
  await Promise.resolve();
  receive({ map: { of: [{ id: 1, values: { a: null, b: "2", never: null } }] } });
  assert.deepEqual(changes, [first, { a: null, b: "2" }]);
  assert.deepEqual(whole.map(Object.keys), [
    ["__proto__", "a"],
    ["__proto__", "b"],
  ]);
  assert.equal(batches.flat().filter((text) => text === "watch").length, 1);
});

test("calls work through a Proxy and when they are destructured", async () => {
  const { client, receive } = setUp(),
    { get } = client;
  const answers = [get("k"), new Proxy(client, {}).get("k")];
  receive({
    answers: [
      { id: 1, value: "v" },
      { id: 2, value: "v" },
    ],
  });
  assert.deepEqual(
    (await Promise.all(answers)).map(({ value }) => value),
    ["v", "v"],
  );
});

test("pending and later calls are rejected once the server has stopped", async () => {
  const { client, batches, receive } = setUp();
  const submitted = client.put("k", "v");
  await Promise.resolve();
  const waiting = client.get("k");
  client.end("the program ended", "exit code 2");
  for (const call of [submitted, waiting, client.delete("k"), client.cas("k", null, "v"), client.crash()]) {
    await assert.rejects(call, { code: "stopped", message: "the program ended" });
  }
  assert.equal(batches.length, 1);
  receive({ answers: [{ id: 1, value: "v", index: 1, term: 1 }] });
});

test("a large store arrives in parts, and is delivered only when complete", async () => {
  const { client, receive } = setUp();
  const seen: Record<string, string>[] = [];
  client.watch("", (entries) => seen.push(entries));
  const entries = client.entries();
  await Promise.resolve();
  receive({ answers: [{ id: 2, index: 1 }] }); // the read that entries() waits for
  await new Promise(setImmediate);
  receive({
    map: { of: [{ id: 1, all: true, values: { a: "1" } }], more: true },
    answers: [{ id: 3, result: { a: "1" }, more: true }],
  });
  receive({ map: { of: [{ id: 1, all: true, values: { b: "2" } }], more: true } });
  assert.deepEqual(seen, []);
  receive({
    map: { of: [{ id: 1, all: true, values: { c: "3" } }] },
    answers: [{ id: 3, result: { b: "2", c: "3" } }],
  });
  assert.deepEqual(seen, [{ a: "1", b: "2", c: "3" }]);
  assert.deepEqual(await entries, { a: "1", b: "2", c: "3" });
  receive({ map: { of: [{ id: 1, values: { a: null } }] } });
  assert.deepEqual(seen[1], { b: "2", c: "3" });
});

/** Returns a client with mock timers, and functions that answer its latest call and advance time by a second. */
function setUpWithTimers(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { client, batches, receive } = setUp();
  const settled = () =>
    new Promise((done) => {
      setImmediate(done);
    });
  const answer = async (fields: object) => {
    await settled();
    receive({ answers: [{ id: Number(batches.at(-1)!.at(-5)), ...fields }] });
    await settled();
  };
  const second = async () => {
    t.mock.timers.tick(1000);
    await settled();
  };
  /** Returns the checks and writes of the updates sent so far. */
  const updates = () =>
    batches
      .flat()
      .filter((text) => text.startsWith("{"))
      .map((text) => JSON.parse(text) as { checks?: object; writes: object });
  return { client, batches, answer, second, updates };
}

test("putWhileOpen() retries until the key is committed", async (t) => {
  const { client, answer, second, updates } = setUpWithTimers(t);
  const here = client.putWhileOpen("here/mia", "Mia");
  for (const code of ["no-leader", "stopped", "uncertain"]) {
    await answer({ code, message: "not now" });
    await second();
  }
  await answer({ index: 9, term: 2 });
  assert.deepEqual(await here, { value: "Mia", index: 9, term: 2 });
  await second();
  assert.equal(updates().length, 4);
});

test("putWhileOpen() stops retrying after another write to the key, or a permanent failure", async (t) => {
  const { client, answer, second, updates } = setUpWithTimers(t);
  client.putWhileOpen("cursor", "1").catch(() => {});
  const ended = assert.rejects(client.putWhileOpen("cursor", "2"), { code: "no-leader" });
  await answer({ code: "no-leader", message: "not now" });
  void client.delete("cursor").catch(() => {});
  await second();
  await ended;
  assert.equal(updates().length, 2);
  const refused = assert.rejects(client.putWhileOpen("k".repeat(2000), ""), { code: "invalid" });
  await answer({ code: "invalid", message: "too long" });
  await refused;
});

test("a retry of putWhileOpen() does not overtake a later cas() with whileOpen", async (t) => {
  const { client, answer, second, updates } = setUpWithTimers(t);
  client.putWhileOpen("seat", "old").catch(() => {});
  await answer({ code: "no-leader", message: "not now" });
  const seat = client.cas("seat", null, "new", { whileOpen: true });
  await answer({ index: 3, term: 1 });
  await seat;
  await second();
  assert.deepEqual(updates().at(-1)?.writes, { seat: "new" });
});

test("putWhileOpen() stays uncertain although its retry was not executed", async (t) => {
  const { client, answer, second } = setUpWithTimers(t);
  const ended = assert.rejects(client.putWhileOpen("here", "yes"), { code: "uncertain" });
  await answer({ code: "uncertain", message: "no answer" });
  await second();
  client.end("this page has left", "");
  await ended;
});

test("cas() with whileOpen is one conditional write of an ephemeral key", async (t) => {
  const { client, answer, updates } = setUpWithTimers(t);
  const seat = client.cas("seat/1", null, "mia", { whileOpen: true });
  await answer({ index: 3, term: 1 });
  assert.deepEqual(await seat, { value: "mia", index: 3, term: 1 });
  assert.deepEqual(updates(), [{ checks: { "seat/1": null }, writes: { "seat/1": "mia" }, whileOpen: true }]);
});

test("a resumed page reads its copy only after its new server has caught up, or has failed to", async (t) => {
  const { client, batches, answer, second } = setUpWithTimers(t);
  const names = () => batches.flat().filter((_, i) => i % 5 === 1);
  client.watch("", () => {});
  for (const result of [{ index: 7 }, { code: "no-leader" }]) {
    batches.length = 0;
    client.open((batch) => void batches.push(JSON.parse(batch)), true);
    await second();
    assert.deepEqual(names(), ["get"]);
    await answer(result);
    assert.deepEqual(names(), ["get", "watch"]);
  }
});

test("entries() waits for one read at each new server", async (t) => {
  const { client, batches, answer } = setUpWithTimers(t);
  for (let server = 0; server < 2; server++) {
    batches.length = 0;
    client.open((batch) => void batches.push(JSON.parse(batch)));
    const first = client.entries();
    await answer({ index: 7 });
    await answer({ result: { a: "1" } });
    const second = client.entries();
    await answer({ result: { a: "2" } });
    assert.deepEqual([await first, await second], [{ a: "1" }, { a: "2" }]);
    assert.deepEqual(
      batches.map(([, name]) => name),
      ["get", "entries", "entries"],
    );
  }
});

test("entries() gives a member's copy if its leader does not answer, and waits only once", async (t) => {
  const { client, batches, answer } = setUpWithTimers(t);
  const first = client.entries();
  client.receive(JSON.stringify({ state: { id: "a", role: "follower", leader: "b", waiting: null } }));
  await answer({ code: "no-leader", message: "no leader with a majority answered" });
  await answer({});
  await answer({ result: { a: "1" } });
  const second = client.entries();
  await answer({ result: { a: "2" } });
  assert.deepEqual(
    batches.map(([, name]) => name),
    ["get", "fresh", "entries", "entries"],
  );
  assert.deepEqual([await first, await second], [{ a: "1" }, { a: "2" }]);
});

test("lock() passes its timeout to the server", async (t) => {
  const { client, answer, batches } = setUpWithTimers(t);
  const refused = assert.rejects(
    client.lock("printer", () => assert.fail(), { waitMs: 0 }),
    { code: "taken" },
  );
  await answer({ result: "key" });
  assert.deepEqual(batches.at(-1)!.slice(1, 3), ["held", `{"name":"key","waitMs":0}`]);
  await answer({ code: "taken", message: "another page has the lock" });
  await answer({});
  await refused;
});

test("an event reaches only the listeners that were there before it, and still are", () => {
  const { client, receive } = setUp();
  const heard: string[] = [];
  client.on("state", () => {
    heard.push("first");
    stopSecond();
    client.on("state", () => heard.push("added"));
  });
  const stopSecond = client.on("state", () => heard.push("removed"));
  receive({ state: {} });
  assert.deepEqual(heard, ["first"]);
});

test("updateAll() reads all its keys with one call, so that they are of one moment", async () => {
  const { client, batches } = setUp();
  void client.updateAll(["a", "b"], () => undefined);
  await Promise.resolve();
  assert.deepEqual(batches, [["1", "getAll", `{"keys":["a","b"]}`, "", ""]]);
});
