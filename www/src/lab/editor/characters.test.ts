import assert from "node:assert/strict";
import { test } from "node:test";
import { fixCharacters } from "./characters";

test("characters of other keyboards and of word processors become those of Go", () => {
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

test("comments, texts and names stay as they are", () => {
  for (const code of ["x := 1 // früher — “so”\n/* ；\n */", "`“”\n；`", '"“\\"；" + \'；\'', "größe, 票 := 1, 2", ""])
    assert.equal(fixCharacters(code), code);
});
