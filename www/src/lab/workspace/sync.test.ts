import assert from "node:assert/strict";
import { mock, test } from "node:test";

import { Files } from "../editor/files";
import type { StoredResult } from "../run/test-runs";
import { migrateStored } from "./migrate";
import { endedSitting } from "./sittings";
import { Sync } from "./sync";
import { writeArchive } from "../../coursework/archive";
import type { SharedStore } from "./work-store";
import type { Version } from "../../coursework/work-database";
import type { Stored } from "./stored-work";

mock.timers.enable({ apis: ["setTimeout", "Date"] });

/** A store whose transactions run one at a time, and only when the test says so, as IndexedDB's may. */
class Store implements SharedStore {
  work: Stored | undefined;
  versions: Version[] = [];
  steps: ((fails: boolean) => void)[] = [];

  update: SharedStore["update"] = (change) =>
    new Promise((resolve, reject) => {
      let result: ReturnType<typeof change>;
      this.steps.push(
        () => (result = structuredClone(change(structuredClone(this.work)))),
        (fails) => {
          if (fails) return reject(new Error("aborted"));
          this.work = result?.work ?? this.work;
          this.versions.push(...(result?.versions ?? []));
          resolve();
        },
      );
    });

  async step(fails = false) {
    this.steps.shift()?.(fails);
    for (let i = 0; i < 3; i++) await Promise.resolve();
  }
}

const starter = ["0.go", "1.go", "2.go"].map((name) => ({ name, text: "package raft\n" }));
const lab = {
  starts: [{ title: "", files: starter }],
  tests: ["A1", "B1", "B2"].map((id) => ({ id, name: id, part: id[0]!, title: "", servers: 3 })),
  services: {},
};

class Tab {
  files = new Files();
  sync: Sync;
  results: StoredResult[] = [];
  closed = false;

  constructor(store: Store, previous?: Tab) {
    this.sync = new Sync(
      { update: (change) => store.update((stored) => (this.closed ? undefined : change(stored))) },
      {
        work: () => ({ files: this.files.list, open: "", results: this.results, selected: "", linked: {} }),
        show: (files) => this.files.update(files),
        endedSitting: (stored) => endedSitting(stored, lab),
        versionsAdded: () => undefined,
      },
    );
    this.files.replace(previous?.files.list ?? starter);
    this.sync.setBase(starter);
    if (!previous) return;
    previous.closed = true;
    this.sync.known = structuredClone(previous.sync.known);
  }
}

/**
 * Plays random steps in three tabs. Each tab has files of its own, unless `shared` is true. At the step `clearAt`, the
 * site's data is cleared, and a new tab replaces one of the three.
 */
async function play(seed: number, shared: boolean, clearAt?: number) {
  const random = (n: number) => (seed = (seed * 48271) % 0x7fffffff) % n;
  const store = new Store(),
    tabs = [new Tab(store), new Tab(store), new Tab(store)];
  const written = new Set<string>(),
    deleted = new Set<string>();
  const discard = (text = "") => text.match(/edit \d+;/g)?.forEach((edit) => written.delete(edit) && deleted.add(edit));
  for (let step = 0; step < 120; step++) {
    if (step === clearAt) {
      while (store.steps.length > 0) await store.step();
      store.work = undefined;
      store.versions = [];
      tabs[0] = new Tab(store);
      for (const edit of written) if (!tabs.some(({ files }) => files.text.includes(edit))) written.delete(edit);
    }
    const i = random(3),
      { files, sync } = tabs[i]!;
    const own = files.list.filter(({ name }) => shared || name.startsWith(String(i)));
    const fresh = `${i}-${step}.go`,
      name = own[random(own.length + 1)]?.name ?? fresh;
    const edit = (before = "") => {
      written.add(`edit ${step};`);
      files.write(name, `${before}edit ${step};\n`);
    };
    const kind = random(20);
    if (kind < 4) edit(files.read(name));
    else if (kind === 4) files.rename(name, fresh);
    else if (kind === 5) {
      discard(files.read(name));
      if (random(2) === 0) files.remove(name);
      else edit(); // an import overwrites the file
    } else if (kind === 6)
      tabs[i] = new Tab(store, tabs[i]); // a reload
    else if (kind < 11)
      sync.run(random(2) === 0).catch(() => {}); // a timer, a tab switch or a broadcast
    else await store.step(random(8) === 0);
  }
  for (const { sync } of [...tabs, ...tabs]) {
    void sync.run(false);
    while (store.steps.length > 0) await store.step();
  }
  const text = writeArchive(store.work!.files);
  for (const { files } of tabs) assert.equal(files.text, text);
  const kept = text + store.versions.map(({ archive }) => archive).join();
  for (const edit of written) assert.ok(kept.includes(edit), `${edit} is lost`);
  if (shared) return;
  assert.deepEqual(store.versions, []);
  for (const edit of deleted) assert.ok(!text.includes(edit), `${edit} has come back`);
}

for (const [claim, shared, clearAt] of [
  ["tabs that change different files end with all changes, and without a conflict", false],
  ["tabs that change the same files keep every edit, in a file or in a version", true],
  ["after the site's data is cleared, every edit that an open tab still has is kept", true, 80],
] as const)
  test(claim, async () => {
    for (let seed = 1; seed <= 200; seed++) await assert.doesNotReject(play(seed, shared, clearAt), `seed ${seed}`);
  });

test("the work that an older page left at a reload is merged", async () => {
  for (const [mine, theirs, want, versions] of [
    ["new", "old", "new", 0],
    ["old", "other", "other", 0],
    ["new", "other", "new", 1],
  ] as const) {
    const files = (text: string) => [{ name: "raft.go", text }];
    const store = new Store(),
      tab = new Tab(store);
    store.work = migrateStored({ files: files(theirs), open: "", results: [], page: 2 });
    tab.files.replace(files(mine));
    tab.sync.known = { page: 1, text: writeArchive(files("old")) };
    void tab.sync.run(false);
    while (store.steps.length > 0) await store.step();
    const ofConflicts = store.versions.filter(({ conflict }) => conflict);
    assert.deepEqual([tab.files.list, store.work.files, ofConflicts.length], [files(want), files(want), versions]);
  }
});

test("the first edit after a pause keeps the last sitting's code, with its time and its results", async () => {
  const [minute, day] = [60_000, 86_400_000];
  const store = new Store();
  const save = async (tab: Tab, text?: string) => {
    if (text) tab.files.write("0.go", text);
    const saving = tab.sync.run(true);
    while (store.steps.length > 0) await store.step();
    await saving;
  };
  const result = (test: string, passed: number) => ({ shown: { test }, runs: 1, passed }) as StoredResult;
  const kept = () => store.versions.map(({ archive }) => /Monday \d|Tuesday|Wednesday/.exec(archive)?.[0]);

  const tab = new Tab(store);
  await save(tab);
  mock.timers.tick(day);
  for (const text of ["Monday 1", "Monday 2", "Monday 3"]) {
    mock.timers.tick(50 * minute);
    await save(tab, text);
  }
  const lastEdit = Date.now();
  tab.results = [result("A1", 1), result("B1", 1), result("B2", 0)];
  mock.timers.tick(day);
  await save(tab);
  assert.deepEqual(kept(), [], "neither the starter files nor a save without an edit");

  await save(tab, "Tuesday");
  assert.deepEqual(kept(), ["Monday 3"], "in a tab that stayed open");
  assert.equal(store.versions[0]!.at, lastEdit);
  assert.equal(store.versions[0]!.why, "as you left it (part A: 1 passed; part B: 1 passed, 1 failed)");

  mock.timers.tick(day);
  await save(new Tab(store, tab), "Wednesday");
  assert.deepEqual(kept(), ["Monday 3", "Tuesday"], "in a new tab");
});
