import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogEntry, LogWrite, Member, State } from "../client/api";
import { RecentCommands, type WaitingWrite } from "./recent-commands";

/** A tab with the server A, beside the members B and C. Its log is a list of texts, of term 2 unless they say "3:". */
class Tab {
  commands = new RecentCommands();
  log: string[] = [];
  reads = 0;

  async show(own: Partial<State>, b: Partial<Member> = {}, c: Partial<Member> = {}) {
    const lastIndex = this.log.length;
    const standing = { role: "follower", term: 2, lastIndex, durableIndex: lastIndex, commitIndex: lastIndex };
    const member = (id: string, change: object) => ({ ...standing, id, reachable: true, ageMs: 0, ...change });
    const members = [member("A", { ...own, self: true }), member("B", b), member("C", c)];
    const state = { ...standing, id: "A", cluster: "1", firstIndex: 1, leader: "", members, ...own } as State;
    state.lastApplied = state.commitIndex;
    this.commands.observe(state);
    await this.commands.follow(state, (from, to) => {
      this.reads++;
      return Promise.resolve(this.log.map(entryOf).slice(from - 1, to));
    });
    return ["A", "B", "C"].map((id) =>
      this.commands
        .of(id)
        .map(({ text, mark }) => `${text} ${mark ?? "?"}`)
        .join(", "),
    );
  }
}

/** Only a put, a cas and an update have a write. A line that ends in "#N" retries the write at index N. */
function entryOf(line: string, i: number): LogEntry {
  const [, newTerm, text = "", first = i + 1] = /^(3:)?(.*?)(?: #(\d+))?$/.exec(line)!,
    entry: LogEntry = { index: i + 1, term: newTerm ? 3 : 2, kind: text === "no-op" ? "noop" : "command", text };
  const [, op, key = "", old = null, value = ""] = /^(put|cas|update) (.*?)(?: = |: (.*) -> )(.*)$/.exec(text) ?? [];
  const write: LogWrite = {
    id: String(first),
    op: op as LogWrite["op"],
    key,
    value: value.slice(0, 40),
    old: old?.slice(0, 40) ?? null,
    valueTruncated: value.length > 40,
    oldTruncated: old !== null && old.length > 40,
  };
  return op ? { ...entry, write } : entry;
}

const everywhere = (text: string) => [text, text, text];

test("Raft's own entries never push out a user's commands", async () => {
  const internal = ["no-op", "client session opened", "new link", "a retry without effect"];
  const tab = new Tab();
  tab.log = ["put x = 1"];
  for (let round = 0; round < 100; round++) {
    tab.log.push(...internal);
    assert.deepEqual(await tab.show({}), everywhere("x = 1 committed"));
  }
  assert.ok(tab.reads <= 101, "committed entries are read once");
  const reloaded = Object.assign(new Tab(), { log: tab.log });
  assert.deepEqual(await reloaded.show({}), everywhere("x = 1 committed"));
});

test("a stopped server shows its commands only if the page has read the newest ones", async () => {
  const tab = new Tab();
  tab.log = ["put x = 1"];
  await tab.show({});
  assert.equal((await tab.show({ role: "stopped" }))[0], "x = 1 committed");
  tab.log.push("put x = 2");
  assert.equal((await tab.show({ role: "stopped" }))[0], "");
  assert.equal((await tab.show({}))[0], "x = 1 committed, x = 2 committed");
});

test("a closed server keeps what it had, lacks later writes, and gets them when it returns", async () => {
  const tab = new Tab();
  tab.log = ["put x = 1"];
  await tab.show({});
  // Its last report is even older than the first write.
  const closed = { reachable: false, lastIndex: 0, commitIndex: 0 };
  await tab.show({}, {}, closed);
  tab.log.push("3:no-op", "3:put y = 2");
  const both = "x = 1 committed, y = 2 committed";
  assert.deepEqual(await tab.show({ term: 3 }, { term: 3 }, closed), [both, both, "x = 1 committed, y = 2 missing"]);
  assert.deepEqual(await tab.show({ term: 3 }, { term: 3 }, { term: 3 }), everywhere(both));
});

test("nothing is claimed about a server without a report, or about a connected one whose report is late", async () => {
  const tab = new Tab();
  tab.log = ["put x = 1"];
  const empty = { lastIndex: 0, commitIndex: 0 };
  assert.deepEqual(await tab.show({}, empty, { ...empty, reachable: false, ageMs: null }), [
    "x = 1 committed",
    "x = 1 ?",
    "x = 1 ?",
  ]);
});

test("the entry of a leader that is cut off is its own, although the others commit another at that index", async () => {
  const tab = new Tab();
  tab.log = ["put a = 1", "put b = 1", "put c = 1", "put x = 1"];
  const others = { reachable: false, term: 3, lastIndex: 9, commitIndex: 9 };
  const before = "b = 1 committed, c = 1 committed";
  assert.deepEqual(await tab.show({ role: "leader", commitIndex: 3 }, others, others), [
    `${before}, x = 1 stored`,
    `${before}, x = 1 ?`,
    `${before}, x = 1 ?`,
  ]);
  tab.log[3] = "3:no-op"; // the new leader overwrites it
  assert.deepEqual(await tab.show({ term: 3 }), everywhere(`a = 1 committed, ${before}`));
});

test("a write waits until it is in the log, and is then shown once", async () => {
  const tab = new Tab();
  tab.log = ["put a b = 1"];
  tab.commands.waiting.add({ op: "put", key: "a b", value: "1", old: null, after: 1 });
  assert.equal((await tab.show({}))[0], "a b = 1 committed, a b = 1 waiting");
  tab.log.push("put a b = 1");
  assert.equal((await tab.show({ commitIndex: 1 }))[0], "a b = 1 committed, a b = 1 stored");
});

test("a write that was retried is drawn once, also before the retry is applied", async () => {
  const tab = Object.assign(new Tab(), { log: ["put x = 1", "3:no-op", "3:put x = 1 #1"] });
  assert.equal((await tab.show({ commitIndex: 0 }))[0], "x = 1 stored");
  tab.log.push("3:put x = 1");
  assert.equal((await tab.show({}))[0], "x = 1 committed, x = 1 committed", "the same text, entered again");
});

test("a write from just before a server left is not called missing, because its last report may be older", async () => {
  const tab = Object.assign(new Tab(), { log: ["put x = 1"] });
  assert.equal((await tab.show({}, {}, { reachable: false, lastIndex: 0, commitIndex: 0 }))[2], "x = 1 ?");
});

test("a server that has returned and left again is no longer said to lack a write", async () => {
  const tab = new Tab(),
    closed = { reachable: false, lastIndex: 0, commitIndex: 0 };
  await tab.show({}, {}, closed);
  tab.log.push("put x = 1");
  assert.equal((await tab.show({}, {}, closed))[2], "x = 1 missing");
  assert.equal((await tab.show({}, {}, { ...closed, lastIndex: 1 }))[2], "x = 1 ?");
});

test("a server that has returned and left between two states may have any write of that time", async () => {
  const closed = { reachable: false, lastIndex: 0, commitIndex: 0 };
  const reportsBefore = [{ ageMs: null }, { term: 1 }, { lastIndex: 0 }];
  for (const before of reportsBefore) {
    const tab = Object.assign(new Tab(), { log: ["no-op"] });
    await tab.show({}, {}, { ...closed, lastIndex: 1, ...before });
    tab.log.push("put x = 1");
    assert.equal((await tab.show({}, {}, { ...closed, lastIndex: 1 }))[2], "x = 1 ?", JSON.stringify(before));
    tab.log.push("put y = 2");
    assert.equal((await tab.show({}, {}, { ...closed, lastIndex: 1 }))[2], "x = 1 ?, y = 2 missing");
  }
});

test("an old leader in a later term is no longer said to store its uncommitted write", async () => {
  const tab = Object.assign(new Tab(), { log: ["put x = 1"] }),
    uncommitted = { commitIndex: 0 };
  assert.equal((await tab.show(uncommitted, { ...uncommitted, role: "leader" }))[1], "x = 1 stored");
  assert.equal((await tab.show(uncommitted, { ...uncommitted, term: 3 }))[1], "x = 1 ?");
});

test("a value cannot pass for another kind of entry, or for other words", async () => {
  const tab = Object.assign(new Tab(), { log: ["put x = 1 (repeated, no effect)", "put y = ", "put z = a\u202eb"] });
  assert.equal(
    (await tab.show({}))[0],
    'x = 1 (repeated, no effect) committed, y = "" committed, z = "a\ufffdb" committed',
  );
});

test("a stopped server keeps its commands, and another cluster has none of them", async () => {
  const tab = new Tab();
  tab.log = ["put x = 1"];
  await tab.show({});
  tab.log = [];
  assert.equal((await tab.show({ role: "stopped", lastIndex: 1 }))[0], "x = 1 committed");
  assert.deepEqual(await tab.show({ cluster: "2" }), everywhere(""));
});

test("a cas is worded as a condition, because a committed one may have changed nothing", async () => {
  const tab = Object.assign(new Tab(), { log: ["cas color: red -> blue"] });
  assert.deepEqual(await tab.show({}), everywhere("if color is red: blue committed"));
});

test("a long key is shortened", async () => {
  const tab = Object.assign(new Tab(), { log: [`put ${"k".repeat(1024)} = 1`] });
  assert.deepEqual(await tab.show({}), everywhere(`${"k".repeat(40)}… = 1 committed`));
});

test("a value that its entry has only in part ends in an ellipsis", async () => {
  const forty = "v".repeat(40),
    log = [`put a = ${forty}`, `put b = ${forty}v`, `cas c: ${forty}v -> ${forty}`];
  assert.equal(
    (await Object.assign(new Tab(), { log }).show({}))[0],
    `a = ${forty} committed, b = ${forty}… committed, if c is ${forty}…: ${forty} committed`,
  );
});

test("a waiting write is not taken for an entry whose value is only its beginning", async () => {
  const tab = Object.assign(new Tab(), { log: ["put x = 1"] });
  tab.commands.waiting.add({ op: "put", key: "x", value: "12", old: null, after: 0 });
  assert.equal((await tab.show({}))[0], "x = 1 committed, x = 12 waiting");
});

test("a write is known to have been sent again only if this tab has seen its entry replaced", async () => {
  const pending = ["no-op", "put w = minority"];
  for (const [what, before, after, discarded] of [
    ["it was replaced", pending, ["no-op", "3:no-op", "3:put w = majority", "3:put w = minority #2"], 2],
    ["the log has become shorter", ["no-op", ...pending], ["3:no-op", "3:put w = minority #3"], 3],
    ["it was committed", pending, pending, undefined],
    ["the new leader has kept it", pending, [...pending, "3:no-op", "3:put w = minority #2"], undefined],
    ["it was another write", pending, ["no-op", "3:no-op", "3:put w = minority"], undefined],
    ["it had no entry", ["no-op"], ["no-op", "3:no-op", "3:put w = minority"], undefined],
  ] as const) {
    const tab = Object.assign(new Tab(), { log: [...before] }),
      write: WaitingWrite = { op: "put", key: "w", value: "minority", old: null, after: 1 };
    tab.commands.waiting.add(write);
    await tab.show({ commitIndex: 1 });
    tab.log = [...after];
    await tab.show({ term: 3 });
    const log = after.map(entryOf),
      entry = await tab.commands.discardedEntry(write, log.at(-1)!, async (from, to) => log.slice(from - 1, to));
    assert.equal(entry?.index, discarded, what);
  }
});
