import assert from "node:assert/strict";
import { test } from "node:test";
import { fixCharacters } from "./characters";

test("typographic and full-width characters are replaced with ASCII", () => {
  for (const [typed, right] of [
    ["ｒf．term ：= max（a，b）；", "rf.term := max(a,b);"],
    ["x。y【１】、z", "x.y[1],z"],
    ["a\u3000+\u00a0b", "a + b"],
    ["rf.te\u00adrm\u200b == \ufeff1", "rf.term == 1"],
    ["len(log) – 1 − 2", "len(log) - 1 - 2"],
    ["for ; i > 0; i— {", "for ; i > 0; i-- {"],
    ["a — b", "a - b"],
    ["say(“hello — ‘you’”)", 'say("hello — ‘you’")'],
    ['say(”hello")', 'say("hello")'],
    ["‘a’ ≤ ‘b’", "'a' <= 'b'"],
    ["all…", "all..."],
  ])
    assert.equal(fixCharacters(typed!), right);
});

test("comments, strings and identifiers are unchanged", () => {
  for (const code of ["x := 1 // früher — “so”\n/* ；\n */", "`“”\n；`", '"“\\"；" + \'；\'', "größe, 票 := 1, 2", ""])
    assert.equal(fixCharacters(code), code);
});
