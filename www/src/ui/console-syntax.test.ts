import assert from "node:assert/strict";
import { test } from "node:test";
import { findServer, matchNormalized, parse, splitWords } from "./console-syntax";

test("a slash before a command is ignored", () => {
  assert.deepEqual(parse("/get a"), { name: "get", key: "a" });
  assert.deepEqual(parse(" / get /a"), { name: "get", key: "/a" });
  assert.equal(parse("/"), undefined);
});

test("spaces separate words, but not inside quotes", () => {
  const texts = (line: string) => splitWords(line).map((word) => word.text);
  assert.deepEqual(texts("  put  a b "), ["put", "a", "b"]);
  assert.deepEqual(texts(`put "a key" 'it is "so"'`), ["put", "a key", 'it is "so"']);
  assert.deepEqual(texts(String.raw`put a "say \"hi\" \\"`), ["put", "a", String.raw`say "hi" \ `.trim()]);
  assert.deepEqual(texts(`put a ""`), ["put", "a", ""]);
  assert.deepEqual(texts(`put a b"c d"e`), ["put", "a", "bc de"]);
  assert.throws(() => splitWords(`put a "b`), /not closed/);
});

test("every command parses", () => {
  assert.deepEqual(parse("put k v"), { name: "put", key: "k", value: "v" });
  assert.deepEqual(parse("GET k"), { name: "get", key: "k" });
  assert.deepEqual(parse("cas k old new"), { name: "cas", key: "k", old: "old", value: "new" });
  assert.deepEqual(parse("delete k"), { name: "delete", key: "k" });
  assert.deepEqual(parse("remove brave otter"), { name: "remove", server: "brave otter" });
  assert.deepEqual(parse("transfer brave otter"), { name: "transfer", server: "brave otter" });
  assert.deepEqual(parse("snapshot"), { name: "snapshot" });
  assert.deepEqual(parse("removal 90"), { name: "removal", ms: 90_000 });
  assert.deepEqual(parse("removal 1.0004"), { name: "removal", ms: 1000 });
  assert.deepEqual(parse("removal OFF"), { name: "removal", ms: 0 });
  assert.deepEqual(parse("crash"), { name: "crash" });
  assert.equal(parse("   "), undefined);
});

test('cas takes nothing as an absent key, and "nothing" as a text', () => {
  assert.deepEqual(parse("cas k nothing v"), { name: "cas", key: "k", old: null, value: "v" });
  assert.deepEqual(parse(`cas k "nothing" v`), { name: "cas", key: "k", old: "nothing", value: "v" });
});

test("the error for an invalid command says what to write", () => {
  assert.throws(() => parse("put k"), /write: put KEY VALUE$/);
  assert.throws(() => parse("put k a b"), /write: put KEY VALUE \(put quotes/);
  assert.throws(() => parse("crash now"), /write: crash$/);
  assert.throws(() => parse("cut"), /write: cut NAME$/);
  assert.throws(() => parse("removal soon"), /write: removal SECONDS, at least 1, or removal off$/);
  assert.throws(() => parse("removal 0.5"), /at least 1/);
  for (const seconds of ["1e30", "Infinity"]) assert.throws(() => parse(`removal ${seconds}`), /more than a year/);
  assert.throws(() => parse("set k v"), /no command "set"/);
  assert.throws(() => parse("constructor"), /no command/);
});

test("a server is found by name or by the start of its id", () => {
  const servers = [
    { id: "aa01", name: "Brave Otter" },
    { id: "aa02", name: "Calm Lynx" },
  ];
  assert.equal(findServer(servers, "brave otter").id, "aa01");
  assert.equal(findServer(servers, "aa02").id, "aa02");
  assert.throws(() => findServer(servers, "aa"), /fits several/);
  assert.throws(() => findServer(servers, "wolf"), /no server is called "wolf"; there are Brave Otter, Calm Lynx/);
  assert.throws(() => findServer(servers, ""), /no server/);
});

test("typographic quotes work as quotes", () => {
  const value = (text: string) => (parse(`put k ${text}`) as { value: string }).value;
  for (const quoted of [
    "“bright green”",
    "„bright green“",
    "”bright green”",
    "«bright green»",
    "»bright green«",
    "‘bright green’",
    "‚bright green‘",
    "‹bright green›",
    '"bright green”',
    '“bright green"',
  ]) {
    assert.equal(value(quoted), "bright green", quoted);
  }
  assert.equal(value("«\u00a0bright green\u202f»"), "bright green");
  assert.equal(value('"say “hi” now"'), "say “hi” now");
  assert.deepEqual(parse("cas k “nothing” v"), { name: "cas", key: "k", old: "nothing", value: "v" });
});

test("an apostrophe is part of its word", () => {
  const texts = (line: string) => splitWords(line).map((word) => word.text);
  assert.deepEqual(texts("put note it’s"), ["put", "note", "it’s"]);
  assert.deepEqual(texts("put era ’90s"), ["put", "era", "’90s"]);
  assert.deepEqual(texts("put note ‘it’s fine’"), ["put", "note", "it’s fine"]);
  assert.deepEqual(texts("put ‘👍👍👍’ ‘so it is’"), ["put", "👍👍👍", "so it is"]);
  assert.deepEqual(texts("put it's Mia's"), ["put", "it's", "Mia's"]);
  assert.deepEqual(texts("put era '90s"), ["put", "era", "'90s"]);
  assert.deepEqual(texts("put note 'it's fine'"), ["put", "note", "it's fine"]);
  assert.deepEqual(texts("put note ''"), ["put", "note", ""]);
  assert.throws(() => splitWords("put a “b"), /a quote “ is not closed/);
});

test("full-width letters and spaces from a Japanese keyboard are accepted", () => {
  assert.deepEqual(parse("ｐｕｔ\u3000色\u3000緑"), { name: "put", key: "色", value: "緑" });
});

test("accented letters match regardless of their Unicode normalization", () => {
  const composed = "caf\u00e9",
    decomposed = "cafe\u0301";
  assert.equal(matchNormalized(decomposed, []), composed);
  assert.equal(matchNormalized(composed, ["a", decomposed]), decomposed);
  assert.equal(matchNormalized(decomposed, [composed, decomposed]), decomposed);
  assert.equal(matchNormalized("a", ["b"]), "a");
});
