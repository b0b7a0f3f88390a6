import assert from "node:assert/strict";
import { test } from "node:test";

import forms from "../../../raft/input/testdata/links.json";
import { linkFields } from "./link";

test("a link's fields are parsed, however the link was copied", () => {
  const page = "http://localhost:8080/learn/",
    fields = "lesson=3&s=ab-Cd_eF0123&at=512.345";
  const opened = forms.filter((form) => form.startsWith("{page}#"));
  assert.ok(opened.length > 10);
  for (const form of opened) {
    const link = form
      .replaceAll("{page}", page)
      .replaceAll("{first}", fields.slice(0, 17))
      .replaceAll("{rest}", fields.slice(17));
    const found = linkFields(new URL(link).hash);
    assert.equal(found.get("lesson"), "3", link);
    assert.equal(found.get("s"), "ab-Cd_eF0123", link);
    assert.match(found.get("at")!, /^512\.345\b/, link);
  }
  assert.equal(linkFields("?Lesson=3).").get("lesson"), "3");
  for (const sign of ["&amp;", "&#38;", "\\u0026", "^&", "%26"])
    assert.equal(linkFields(`#lesson=3${sign}at=5`).get("at"), "5", sign);
  assert.equal(linkFields("#s=").get("s"), "");
  assert.equal(linkFields("").get("s"), undefined);
});
