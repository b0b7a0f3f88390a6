import assert from "node:assert/strict";
import { mock, test } from "node:test";

import { Files } from "../editor/files";
import { Sync } from "./sync";
import { writeArchive } from "./work";
import type { SharedStore, Stored, Version } from "./work-store";

mock.timers.enable({ apis: ["setTimeout"] });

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
          if (result?.version) this.versions.push(result.version);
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

class Tab {
  files = new Files();
  sync: Sync;
  closed = false;

  constructor(store: Store, previous?: Tab) {
    this.sync = new Sync(
      { update: (change) => store.update((stored) => (this.closed ? undefined : change(stored))) },
      { work: () => ({ files: this.files.list, open: "", results: [] }), show: (files) => this.files.update(files) },
    );
    this.files.replace(previous?.files.list ?? starter);
    this.sync.setBase(starter);
    if (!previous) return;
    previous.closed = true;
    this.sync.known = structuredClone(previous.sync.known);
  }
}

/** Plays random steps in three tabs. Each tab has files of its own, unless `shared` is true. */
async function play(seed: number, shared: boolean) {
  const random = (n: number) => (seed = (seed * 48271) % 0x7fffffff) % n;
  const store = new Store(),
    tabs = [new Tab(store), new Tab(store), new Tab(store)];
  const written = new Set<string>(),
    deleted = new Set<string>();
  const discard = (text = "") => text.match(/edit \d+;/g)?.forEach((edit) => written.delete(edit) && deleted.add(edit));
  for (let step = 0; step < 120; step++) {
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

for (const [claim, shared] of [
  ["tabs that change different files end with all changes, and without a conflict", false],
  ["tabs that change the same files keep every edit, in a file or in a version", true],
] as const)
  test(claim, async () => {
    for (let seed = 1; seed <= 200; seed++) await assert.doesNotReject(play(seed, shared), `seed ${seed}`);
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
    store.work = { files: files(theirs), open: "", results: [], page: 2 };
    tab.files.replace(files(mine));
    tab.sync.known = { page: 1, text: writeArchive(files("old")) };
    void tab.sync.run(false);
    while (store.steps.length > 0) await store.step();
    assert.deepEqual([tab.files.list, store.work.files, store.versions.length], [files(want), files(want), versions]);
  }
});
