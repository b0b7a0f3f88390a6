// The lab's workspace in simulated tabs, whose transactions take time and end with their page.

import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

import { Navigation } from "../../src/lab/gaps/navigation";
import type { Notice } from "../../src/lab/workspace/notices";
import { repeats, type Store } from "../../src/lab/workspace/work-store";
import type { GivenFiles, Workspace } from "../../src/lab/workspace/workspace";
import { recordProgress } from "../../src/lab/gaps/progress";
import { choose, keepRecord } from "../../src/membership/person";
import { progress } from "../../src/ui/progress";
import {
  Browser,
  inPage,
  later,
  newStorage,
  now,
  Page,
  runUntil,
  startBrowsers,
  storeInMemory,
} from "../class/simulation/browsers";
import { fileName, lab, newWorkspace, sourceOf } from "../class/simulation/small-lab";

const transactionTime = 20;
const wait = (ms = 2000) => runUntil(now + ms);

let browser: Browser;
let isFull: boolean;
beforeEach(() => {
  startBrowsers();
  [browser, isFull] = [new Browser(), false];
});

const slowly = <T>(run: () => Promise<T>) => new Promise((done) => setTimeout(done, transactionTime)).then(run);
const store: Store = {
  ...storeInMemory,
  read: () => storeInMemory.read().then((stored) => slowly(async () => stored)),
  update: (change) => slowly(() => storeInMemory.update(change)),
  addVersion: async (version) => {
    if (isFull) throw new Error("full");
    const [last] = browser.database().versions;
    if (!last || !repeats(version, last)) await storeInMemory.addVersion(version);
  },
};

function serviceIn(folder: string) {
  const files = [{ name: `${folder}/client.go`, text: "starter\n" }];
  return { title: folder, program: "", files, tests: [], gaps: [] };
}
const services = { kvraft: serviceIn("kvraft"), shardkv1: serviceIn("shardkv1") };
const [databaseFile, shardsFile] = ["kvraft/client.go", "shardkv1/client.go"];

class Tab {
  page!: Page;
  workspace!: Workspace;
  #session = newStorage();

  constructor(readonly ownStore = store) {}

  /** Loads a page, in place of any that the tab has had. `opened` runs as soon as the work is shown. */
  async load(opened?: (workspace: Workspace) => void): Promise<this> {
    this.page = new Page(browser, this.#session);
    await this.do(async () => {
      this.workspace = newWorkspace(this.ownStore, services);
      await this.workspace.open();
      opened?.(this.workspace);
    });
    return this;
  }

  /** Runs a function in the page, and lets some time pass. */
  do(action: (workspace: Workspace) => unknown, ms?: number): Promise<void> {
    later(this.page, 0, () => action(this.workspace));
    return wait(ms);
  }

  write(name: string, text: string, ms?: number): Promise<void> {
    return this.do(({ model }) => model.files.write(name, `${text}\n`), ms);
  }

  close(): Promise<void> {
    return this.do(() => this.page.close(), 0);
  }

  press(notice: Notice | undefined, label: string): Promise<void> {
    const action = notice?.more.find((part) => typeof part !== "string" && part.label === label);
    assert.ok(typeof action === "object" && "run" in action, `there is no button ${label}`);
    return this.do(() => action.run());
  }

  read(name = fileName): string | undefined {
    return this.workspace.model.files.read(name)?.trim();
  }
}

const linkTo = (text: string) => ({ files: [{ name: fileName, text: `${text}\n` }] });

test("after any number of links and a reload, one button brings back the student's own code", async () => {
  const tab = await new Tab().load();
  await tab.write(fileName, "mine");
  for (const text of ["first", "second"]) await tab.do((workspace) => workspace.openLink(linkTo(text)));
  await tab.close();
  await tab.load();
  assert.equal(tab.read(), "second");
  await tab.press(tab.workspace.notices.link, "Restore it");
  assert.deepEqual([tab.read(), tab.workspace.notices.link], ["mine", undefined]);
});

test("Restore it brings back the student's own latest work, both in the Raft and in the database", async () => {
  const tab = await new Tab().load();
  const graded = linkTo("graded");
  const friend = { files: [...linkTo("friend").files, { name: databaseFile, text: "friend's database\n" }] };
  const code = () => [tab.read(), tab.read(databaseFile)];
  const open = async (link: GivenFiles) => {
    await tab.do((workspace) => workspace.openLink(link));
    assert.ok(tab.workspace.notices.link);
    return code();
  };
  const restore = async () => {
    await tab.press(tab.workspace.notices.link, "Restore it");
    return code();
  };

  await tab.write(fileName, "own");
  await tab.write(databaseFile, "database");
  assert.deepEqual(await open(graded), ["graded", "database"]);
  await tab.write(databaseFile, "later database");
  assert.deepEqual(await open(friend), ["friend", "friend's database"]);
  await tab.close();
  await tab.load();
  assert.deepEqual(await open(graded), ["graded", "friend's database"]);
  assert.deepEqual(await restore(), ["own", "later database"]);

  assert.deepEqual(await open(graded), ["graded", "later database"]);
  await tab.write(fileName, "edited");
  assert.deepEqual(await open(friend), ["friend", "friend's database"]);
  assert.deepEqual(await restore(), ["edited", "later database"]);

  // The link's version has the same text as the one that starting over has kept.
  await tab.write(fileName, "latest");
  await tab.do((workspace) => workspace.startOver(1));
  assert.deepEqual(code(), ["package raft", "later database"]);
  await tab.do((workspace) => workspace.restore(workspace.versions[0]!));
  assert.deepEqual(code(), ["latest", "later database"]);
  assert.deepEqual(await open(graded), ["graded", "later database"]);
  assert.deepEqual(await restore(), ["latest", "later database"]);

  // It has the same text as the newest version.
  await tab.write(fileName, "passing");
  await tab.do((workspace) => workspace.keepPassedVersion("A", workspace.model.files.text));
  assert.deepEqual(await open(graded), ["graded", "later database"]);
  assert.deepEqual(await restore(), ["passing", "later database"]);
});

const replacements: Record<string, (workspace: Workspace) => Promise<unknown>> = {
  "starting over": (workspace) => workspace.startOver(1),
  "a link": (workspace) => workspace.openLink(linkTo("linked")),
  "an earlier version": (workspace) => workspace.restore(workspace.versions.at(-1)!),
};
for (const [what, replace] of Object.entries(replacements)) {
  test(`${what} replaces the Raft, keeps the services, says so, and shows the new Raft`, async () => {
    const tab = await new Tab().load();
    await tab.write(fileName, "first");
    await tab.do((workspace) => workspace.startOver(1)); // the oldest version has no service
    for (const name of ["old.go", databaseFile, shardsFile]) await tab.write(name, "mine");
    await tab.do(({ model }) => model.files.choose(databaseFile));
    await tab.do(replace);
    assert.deepEqual([tab.read("old.go"), tab.read(databaseFile), tab.read(shardsFile)], [undefined, "mine", "mine"]);
    assert.match(tab.workspace.notices.current!.words, /kvraft\/ and shardkv1\/ were kept/);
    assert.equal(tab.workspace.model.files.folder, "");
  });
}

// Older versions of the page kept one service at a time, and moved the other one into a version.
test("opening a service that an older page has set aside restores its files, and keeps that version", async () => {
  const tab = await new Tab().load();
  await tab.write(fileName, "current");
  await tab.close();
  const why = "before shards, with 5 gaps";
  browser
    .database()
    .versions.push({ at: 1, why, archive: `-- ${fileName} --\nolder\n-- ${databaseFile} --\nsolved\n` });
  await tab.load();
  await tab.do((workspace) => new Navigation(workspace).openService("kvraft"));
  assert.deepEqual([tab.read(), tab.read(databaseFile)], ["current", "solved"]);
  assert.ok(tab.workspace.versions.some((version) => version.why === why));
});

test("files of which no version can be kept are not replaced", async () => {
  const tab = await new Tab().load();
  await tab.write(fileName, "mine");
  isFull = true;
  await tab.do((workspace) => workspace.startOver(0));
  const { failed, words } = tab.workspace.notices.current!;
  assert.deepEqual([tab.read(), failed], ["mine", true]);
  assert.match(words, /cannot keep a version/);
});

test("starting over with a Raft without gaps begins at part A", async () => {
  const tab = await new Tab().load();
  await tab.do(({ model }) => model.gaps.go(3));
  assert.equal(tab.workspace.model.runs.part, "B");
  await tab.do((workspace) => workspace.startOver(1));
  assert.equal(tab.workspace.model.runs.part, "A");
});

test("a notice that only confirms an action disappears", async () => {
  const tab = await new Tab().load();
  await tab.do((workspace) => workspace.startOver(0));
  assert.equal(tab.workspace.notices.current?.words, "You have started over.");
  await wait(8000);
  assert.equal(tab.workspace.notices.current, undefined);
});

/** Returns the lab of a student of a class, which records her progress. */
async function studentsTab(tab = new Tab()): Promise<Tab> {
  inPage(new Page(browser), () => keepRecord({ id: "", code: "CODE", usedAt: 0 }));
  await tab.load(({ model }) => recordProgress(model));
  await tab.do(({ model }) => model.warmUp(), 20_000);
  return tab;
}

const solving = (...answers: ("open" | "right")[]) => ({ files: [{ name: fileName, text: sourceOf(answers) }] });
const solved = solving("right", "right", "open");

/** Checks the gaps, and returns all that have ever been recorded as solved in a tab's person's progress. */
async function creditedGaps(tab: Tab): Promise<number[]> {
  await tab.do(({ model }) => model.gaps.check(), 20_000);
  return [...new Set([...everCredited, ...inPage(tab.page, () => progress().gaps)])];
}

let everCredited: number[] = [];
function watchCredit(...tabs: Tab[]): void {
  everCredited = [];
  for (const { page } of tabs) page.addEventListener("tabraft-noted", () => everCredited.push(...progress().gaps));
}

const ways: Record<string, (workspace: Workspace) => Promise<unknown>> = {
  "a link": (workspace) => workspace.openLink(solved),
  "a file": (workspace) => workspace.replaceRaft({ ...solved, outside: [""] }, "before a file", ""),
};
for (const [way, open] of Object.entries(ways)) {
  test(`code from ${way} earns no credit after an edit, a reload or in another tab, until it is claimed`, async () => {
    const [tab, beside] = [await studentsTab(), await studentsTab()];
    watchCredit(tab, beside);
    await tab.do(open);
    await tab.write("notes.go", "an edit");
    await beside.do((workspace) => workspace.persist());
    assert.deepEqual([await creditedGaps(tab), await creditedGaps(beside)], [[], []]);
    await tab.close();
    await studentsTab(tab);
    assert.deepEqual(await creditedGaps(tab), []);
    await tab.press(tab.workspace.notices.link, "This is my work");
    await beside.do((workspace) => workspace.persist(true));
    assert.deepEqual([await creditedGaps(tab), beside.workspace.notices.link], [[1, 2], undefined]);
  });

  test(`after ${way}, one button brings back the student's own code, and the other code stays marked`, async () => {
    const tab = await studentsTab();
    watchCredit(tab);
    await tab.write(fileName, sourceOf(["right", "open", "open"]).trim());
    await tab.do(open);
    assert.ok(!(await creditedGaps(tab)).includes(2));
    await tab.press(tab.workspace.notices.link, "Back to my code");
    assert.deepEqual([await creditedGaps(tab), tab.workspace.notices.link], [[1], undefined]);
    await tab.do((workspace) => workspace.restore(workspace.versions[0]!));
    assert.deepEqual([tab.read(), await creditedGaps(tab)], [solved.files[0]!.text.trim(), [1]]);
  });
}

test("a student who had written nothing gets the starter code back after a link", async () => {
  const tab = await studentsTab();
  await tab.do((workspace) => workspace.openLink(solved));
  await tab.press(tab.workspace.notices.link, "Back to my code");
  assert.deepEqual(tab.workspace.model.files.list, lab.starts[0]!.files);
});

test("a visitor who is in no class gets no question about a link's code", async () => {
  const tab = await new Tab().load(({ model }) => recordProgress(model));
  watchCredit(tab);
  await tab.do((workspace) => workspace.openLink(solved), 20_000);
  assert.deepEqual([await creditedGaps(tab), tab.workspace.notices.link], [[1, 2], undefined]);
});

test("an edit is stored after one transaction, also without pagehide, and only one save is in flight", async () => {
  let [running, most] = [0, 0];
  const update: Store["update"] = (change) => {
    most = Math.max(most, ++running);
    return store.update(change).finally(() => running--);
  };
  const tab = await new Tab({ ...store, update }).load();
  const stored = () => browser.database().work?.files[0]?.text;
  await tab.write(fileName, "first", transactionTime);
  assert.equal(stored(), "first\n");
  for (let key = 0; key < 50; key++) await tab.write(fileName, `key ${key}`, 1);
  await wait(2 * transactionTime);
  assert.deepEqual([stored(), most], ["key 49\n", 1]);
});

test("a tab that left with an unsaved edit takes back nothing after any number of other pages", async () => {
  const leaving = await new Tab().load();
  await leaving.write(fileName, "last edit", 0);
  await leaving.close();
  for (let load = 1; load <= 40; load++) {
    const tab = await new Tab().load();
    await tab.write(fileName, `edit ${load}`);
    await tab.close();
  }
  await leaving.load();
  assert.deepEqual([leaving.read(), browser.database().versions], ["edit 40", []]);
});

test("without a database, the edits outlast any number of reloads in one copy", async () => {
  const fail = () => Promise.reject(new Error("no database"));
  const tab = new Tab({ read: fail, update: fail, versions: fail, addVersion: fail });
  for (const text of ["first", "second", "third"]) {
    await (await tab.load()).write(`${text}.go`, text);
    await tab.close();
  }
  assert.equal(Object.keys(browser.localStorage).filter((key) => key.includes("unsaved")).length, 1);
  const next = await new Tab().load();
  assert.deepEqual([next.read("first.go"), next.read("third.go")], ["first", "third"]);
});

test("what an earlier release has left in sessionStorage is stored, and only for the first person", async () => {
  const tab = await new Tab().load();
  await tab.close();
  const work = { files: linkTo("stashed").files, open: fileName, results: [] };
  const known = { page: browser.database().work!.page, text: "" };
  tab.page.sessionStorage.setItem("tabraft-work", JSON.stringify({ work, known }));
  for (const id of ["bob", ""]) {
    inPage(new Page(browser), () => choose(id));
    await tab.load();
    assert.equal(tab.read() === "stashed", id === "");
    await tab.close();
  }
});

test("a tab that left with an unsaved edit takes back nothing after a long sitting in another tab", async () => {
  const [beside, leaving] = [await new Tab().load(), await new Tab().load()];
  await leaving.write(fileName, "last edit", 0);
  await leaving.close();
  await beside.do((workspace) => workspace.followStorage());
  for (let edit = 1; edit <= 100; edit++) await beside.write(fileName, `edit ${edit}`);
  await leaving.load();
  assert.deepEqual([leaving.read(), browser.database().versions], ["edit 100", []]);
});

// These pauses end before the save, during its transaction, and after it.
for (const pause of [0, transactionTime / 2, 150]) {
  for (const other of ["no other tab", "a tab that is told", "a frozen tab"]) {
    test(`an edit ${pause} ms before its tab closes is kept, beside ${other}`, async () => {
      const beside = other === "no other tab" ? undefined : await new Tab().load();
      const closing = await new Tab().load();
      await closing.write(fileName, "last edit", pause);
      await closing.close();
      if (other === "a tab that is told")
        await beside!.do((workspace) => (workspace.followStorage(), workspace.persist()));
      await beside?.write("notes.go", "later edit");
      if (beside) assert.equal(beside.read(), "last edit");
      await beside?.close();
      const next = await new Tab().load();
      assert.deepEqual([next.read(), next.read("notes.go")], ["last edit", beside && "later edit"]);
      assert.deepEqual(browser.database().versions, []);
      assert.doesNotMatch(Object.keys(browser.localStorage).join(), /unsaved/);
    });
  }
}

test("if another tab has changed the same file, a closed tab's edit and that change are both kept", async () => {
  const [beside, closing] = [await new Tab().load(), await new Tab().load()];
  await closing.write(fileName, "last edit", 0);
  await beside.write(fileName, "other edit", 0);
  await closing.close();
  await beside.do((workspace) => workspace.followStorage());
  const kept = [beside.read(), ...beside.workspace.versions.map(({ archive }) => archive)].join();
  assert.ok(kept.includes("last edit") && kept.includes("other edit"), kept);
  assert.match(beside.workspace.notices.current!.words, /Two tabs changed raft.go/);
});

test("a closed tab that is reopened does not take back what was written after its last edit", async () => {
  const [beside, closing] = [await new Tab().load(), await new Tab().load()];
  await closing.write(fileName, "last edit", 0);
  await closing.close();
  await beside.do((workspace) => workspace.followStorage());
  assert.equal(beside.read(), "last edit");
  await beside.write(fileName, "last edit, continued");
  await closing.load();
  assert.deepEqual([closing.read(), browser.database().versions], ["last edit, continued", []]);
});

for (const [first, next] of [
  ["", "bob"],
  ["ann", ""],
  ["ann", "ann2"],
] as const) {
  test(`the last edit of the person "${first}" waits for her, while "${next}" uses the same tab`, async () => {
    const tab = new Tab();
    const load = (id: string) => (inPage(new Page(browser), () => choose(id)), tab.load());
    await (await load(first)).write(fileName, "by Ann", 0);
    await tab.close();
    await load(next);
    assert.deepEqual([tab.workspace.model.files.list, tab.workspace.versions], [lab.starts[0]!.files, []]);
    await tab.close();
    assert.equal((await load(first)).read(), "by Ann");
  });
}

test("a damaged copy of a closed tab's edits stops no save", async () => {
  browser.localStorage.setItem("tabraft.unsaved.1", JSON.stringify({ work: {}, known: { left: {} } }));
  const tab = await new Tab().load();
  await tab.write(fileName, "mine");
  assert.deepEqual([browser.database().work?.files[0]?.text, tab.workspace.notices.current], ["mine\n", undefined]);
});
