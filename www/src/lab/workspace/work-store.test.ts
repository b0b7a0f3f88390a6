import assert from "node:assert/strict";
import { test } from "node:test";

import { fromLink, repeats, surplus } from "./work-store";

const archive = (text: string) => `-- raft.go --\n${text}\n`;

test("earlier passes are deleted first, and the latest pass of a part never", () => {
  const all = Array.from({ length: 102 }, (_, at) => ({
    at,
    why: "",
    archive: "",
    part: ["A", "", "B", "B"][at] ?? "",
  }));
  assert.deepEqual(surplus(all), [all[2], all[1]]);
});

test("sittings push out only older sittings, and other versions push out no sitting", () => {
  const passes = Array.from({ length: 100 }, (_, at) => ({ at, why: "", archive: "", part: "A" }));
  const sittings = Array.from({ length: 52 }, (_, at) => ({ at, why: "", archive: "", sitting: true as const }));
  assert.deepEqual(surplus([...passes, ...sittings]), sittings.slice(0, 2));
  assert.deepEqual(surplus([sittings[0]!, ...passes, passes[99]!]), [passes[0]]);
});

test("the same text is kept again for another reason, but not for the same one or for a sitting", () => {
  const last = { at: 0, why: "before an earlier version", archive: archive("") };
  assert.deepEqual(
    [{ why: "before a link was opened" }, {}, { why: "as you left it", sitting: true as const }].map((change) =>
      repeats({ ...last, ...change }, last),
    ),
    [false, true, true],
  );
});

test("the code of links does not push out the student's own", () => {
  const own = { at: 0, why: "before a link was opened", archive: "" },
    links = Array.from({ length: 102 }, (_, at) => ({ at: at + 1, why: fromLink, archive: "" }));
  assert.deepEqual(surplus([own, ...links]), links.slice(0, 3));
});
