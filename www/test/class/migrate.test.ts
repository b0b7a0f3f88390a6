// Shared computers as releases without people have left them. www/e2e/released.go describes the samples.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";

import { membershipOf, nameOf } from "../../src/class/student/memberships";
import { migrate } from "../../src/class/student/migrate";
import { allVersions, savedFileOf, workDatabase, type Version } from "../../src/coursework/work-database";
import { loadPaper } from "../../src/membership/paper";
import { classOf, guestId, people } from "../../src/membership/person";
import { remember, remembered } from "../../src/platform/web-storage";
import { progress } from "../../src/ui/progress";
import { IDBDatabase, IDBFactory, IDBKeyRange } from "../vendor/fake-indexeddb.mjs";
import { newStorage } from "./simulation/browsers";

interface Sample {
  localStorage: Record<string, string>;
  databases: { stores: { work?: { rows: [IDBValidKey, unknown][] } } }[];
}

/** How many more writes and transactions succeed before the page is closed. */
let writesLeft = Infinity;
function countWrite(): void {
  if (writesLeft-- <= 0) throw new Error("the page has closed");
}
const { transaction } = IDBDatabase.prototype;
IDBDatabase.prototype.transaction = function (...args) {
  countWrite();
  return transaction.apply(this, args);
};

async function open(name: string): Promise<void> {
  const file = readFileSync(`www/e2e/testdata/released/2d06a34f/origin-${name}.json.gz`);
  const sample = JSON.parse(gunzipSync(file).toString()) as Sample;
  const localStorage = Object.assign(newStorage(), sample.localStorage);
  const methods = Object.getPrototypeOf(localStorage) as Storage;
  const { setItem, removeItem } = methods;
  // Once the page has closed, its writes have no effect.
  methods.setItem = (key, value) => void (writesLeft-- > 0 && setItem(key, value));
  methods.removeItem = (key) => void (writesLeft-- > 0 && removeItem(key));
  Object.assign(globalThis, { localStorage, window: new EventTarget(), indexedDB: new IDBFactory(), IDBKeyRange });
  const rows = sample.databases.flatMap(({ stores }) => stores.work?.rows ?? []);
  await workDatabase("").run("readwrite", (store) => rows.forEach(([key, value]) => store.put(value, key)));
}

/** Returns each person's name, whether they are in a class, their lessons, and whose code they have anywhere. */
async function outcome(): Promise<string[]> {
  const lines = [];
  for (const { id, name } of [
    ...people().map((one) => ({ ...one, name: nameOf(one) })),
    { id: guestId(), name: "guest" },
  ]) {
    const versions = await workDatabase(id).read<Version[]>((store) => store.getAll(allVersions()));
    const code = [await savedFileOf(id), ...versions.map(({ archive }) => archive)].join();
    const authors = [...new Set(code.match(/by (Ann|Bob|Cy)\b/g))];
    lines.push(`${name}, ${classOf(id) ? "in" : "out"}, lessons [${progress(id).lessons}], code [${authors}]`);
  }
  return lines.sort();
}

// The teacher has confirmed Ann's work, so her key is gone. The teacher lacks Bob's lesson, and has not heard of Cy.
const expected = {
  "shared-arrived": [
    "Ann Lee, out, lessons [], code [by Ann]",
    "Bob Ray, in, lessons [2], code [by Bob]",
    "Cy Fox, in, lessons [3], code []",
    "guest, out, lessons [], code []",
  ],
  "shared-left": [
    "Ann Lee, out, lessons [], code [by Ann]",
    "Bob Ray, in, lessons [2], code [by Bob]",
    "Cy Fox, out, lessons [3], code [by Cy]",
    "guest, out, lessons [4], code []",
  ],
};

for (const [sample, wanted] of Object.entries(expected)) {
  test(`each student of the sample ${sample} gets their own work, wherever the migration is interrupted`, async () => {
    for (let writes = 0, isComplete = false; !isComplete; writes++) {
      await open(sample);
      writesLeft = writes;
      await migrate().catch(() => undefined);
      isComplete = writesLeft >= 0;
      writesLeft = Infinity;
      await migrate();
      assert.deepEqual(await outcome(), wanted, `after ${writes} writes`);
    }
  });
}

/** Returns the key and the value of the sample's membership. */
function oldMembership(): [string, { secret: string; unsent: { secret: string; facts: object }[] }] {
  const key = `tabraft.class.${remembered("tabraft.class")}`;
  return [key, JSON.parse(remembered(key)!)];
}

test("of two namesakes, neither row gets the code that is labeled with their name", async () => {
  await open("shared-arrived");
  const [key, old] = oldMembership();
  const namesake = { secret: "A".repeat(43), facts: { name: [1, "Bob Ray"] } };
  remember(key, JSON.stringify({ ...old, unsent: [...old.unsent, namesake] }));
  await migrate();
  assert.deepEqual(
    (await outcome()).filter((line) => line.startsWith("Bob")),
    [
      "Bob Ray, in, lessons [2], code []",
      "Bob Ray, in, lessons [], code []",
      "Bob Ray, out, lessons [], code [by Bob]",
    ],
  );
});

test("an earlier user's membership in another class becomes a person, although the name is the same", async () => {
  for (const user of [0, undefined]) {
    await open("shared-arrived");
    const secret = "A".repeat(43);
    remember("tabraft.class.BBBBBBBB", JSON.stringify({ ...oldMembership()[1], secret, user, unsent: [] }));
    await migrate();
    const holders = people().filter(({ id }) => membershipOf("BBBBBBBB", id));
    assert.deepEqual(
      holders.map(({ id }) => [id === "", membershipOf("BBBBBBBB", id)!.secret]),
      [[false, secret]],
    );
  }
});

test("the browser's one paper becomes that of the last user's class", async () => {
  await open("shared-arrived");
  const story = { servers: [], events: [], end: 0 };
  const questions = [{ kind: "a", story, text: "?", choices: ["yes", "no"], right: 0, why: "" }];
  const result = JSON.stringify({ test: "5", done: true, right: { a: true } });
  remember("tabraft.exam", JSON.stringify({ test: "5", questions, given: [0], done: true }));
  remember("tabraft.exam.result", result);
  await migrate();
  assert.deepEqual([(await loadPaper())?.questions, progress().quizResult], [questions, result]);
});
