import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import type { Held } from "./api";
import { lead, lock } from "./lock";
import { failure, update, updateAll, type Server } from "./store";

/** A page's entry in the queue of a lock. */
interface QueueEntry {
  key: string;
  held: () => void;
  lost: () => void;
  isHeld: Promise<void>;
  isLost: Promise<void>;
}

/** A fake server with a key-value store and a queue for each lock, shared by all pages. */
class Cluster {
  values = new Map<string, string>();
  #index = 0;
  #queue: QueueEntry[] = [];

  set(key: string, value: string | null): void {
    if (value === null) this.values.delete(key);
    else this.values.set(key, value);
  }

  server(left = new AbortController().signal): Server {
    return {
      left,
      getAll: async (keys) => {
        const values = Object.fromEntries(keys.map((key) => [key, this.values.get(key) ?? null]));
        return { values, index: this.#index, term: 1 };
      },
      get: async (key) => ({ value: this.values.get(key) ?? null, index: this.#index, term: 1 }),
      write: async ({ checks = {}, writes }) => {
        for (const [key, value] of Object.entries(checks)) {
          if ((this.values.get(key) ?? null) !== value) throw failure("mismatch", key);
        }
        for (const [key, value] of Object.entries(writes)) this.set(key, value);
        return { index: ++this.#index, term: 1 };
      },
      call: async (name, args) => {
        const { name: key } = args as { name: string };
        const place = this.#queue.find((p) => p.key === key);
        if (name === "lock") return this.#wait(key);
        if (name === "held" && !place) throw failure("lost", key);
        if (name === "held") return place!.isHeld.then(() => Number(key.split(" ")[1]));
        if (name === "lost" || name === "renew") return place?.isLost;
        this.end(key);
        return undefined;
      },
    };
  }

  #wait(name: string): string {
    const key = `${name} ${++this.#index}`,
      place = { key, held() {}, lost() {} } as QueueEntry;
    place.isHeld = new Promise((done) => {
      place.held = done;
    });
    place.isLost = new Promise((done) => {
      place.lost = done;
    });
    this.values.set(key, "");
    this.#queue.push(place);
    this.#queue[0]!.held();
    return key;
  }

  /** Removes the queue entry with this key, or by default the first one. */
  end(key = this.#queue[0]?.key): void {
    const at = this.#queue.findIndex((p) => p.key === key);
    if (at < 0) return;
    this.values.delete(key!);
    this.#queue.splice(at, 1)[0]!.lost();
    this.#queue[0]?.held();
  }
}

test("update() calls its function again after a conflict", async () => {
  const cluster = new Cluster(),
    server = cluster.server();
  const seen: (string | null)[] = [];
  const result = await update(server, "n", (n) => {
    seen.push(n);
    if (seen.length < 3) cluster.set("n", String(seen.length * 10));
    return String(Number(n) + 1);
  });
  assert.deepEqual(seen, [null, "10", "20"]);
  assert.equal(result.value, "21");
  assert.equal((await update(server, "n", () => undefined)).value, "21");
  assert.equal((await update(server, "n", () => null)).value, null);
  assert.equal(cluster.values.has("n"), false);
});

test("update() converts numbers to strings", async () => {
  const cluster = new Cluster();
  const result = await update(cluster.server(), "n", (n) => (Number(n) + 1) as unknown as string);
  assert.deepEqual([result.value, cluster.values.get("n")], ["1", "1"]);
});

test("concurrent updates are never lost", async () => {
  const cluster = new Cluster();
  await Promise.all(Array.from({ length: 20 }, () => update(cluster.server(), "n", (n) => String(Number(n) + 1))));
  assert.equal(cluster.values.get("n"), "20");
});

test("a page's updates of one key take one read, and one write each, in the order of the calls", async (t) => {
  const cluster = new Cluster(),
    server = cluster.server(),
    reads = t.mock.method(server, "getAll"),
    writes = t.mock.method(server, "write");
  await Promise.all([..."abcde"].map((letter) => update(server, "word", (word) => (word ?? "") + letter)));
  assert.deepEqual([cluster.values.get("word"), reads.mock.callCount(), writes.mock.callCount()], ["abcde", 1, 5]);
});

test("an update that has waited for another one never ends on a stale value", async () => {
  const endings: ((n: string | null) => string | undefined)[] = [
    (n) => `${n}!`,
    () => undefined,
    (n) => n!,
    (n) => (n === "stale" ? assert.fail("the caller must not see this") : n!),
  ];
  for (const fn of endings) {
    const cluster = new Cluster(),
      server = cluster.server(),
      { write } = server;
    server.write = async (what) => {
      const answer = await write(what);
      if (what.writes["n"] === "stale") cluster.set("n", "fresh"); // another page writes before the answer arrives
      return answer;
    };
    const [, { value }] = await Promise.all([update(server, "n", () => "stale"), update(server, "n", fn)]);
    assert.match(value!, /^fresh/);
  }
});

test("an update does not wait for an earlier one's asynchronous function", async () => {
  const server = new Cluster().server();
  void update(server, "n", () => new Promise(() => {}));
  const { value } = await update(server, "n", async (n) => n ?? (await update(server, "n", () => "nested")).value);
  assert.equal(value, "nested");
});

test("after a failure, the waiting updates do not fail one after another", async () => {
  const fail: (() => void)[] = [];
  const server: Server = {
    ...new Cluster().server(),
    getAll: () => new Promise((_, reject) => fail.push(() => reject(failure("no-leader", "")))),
  };
  const results = Promise.allSettled([1, 2, 3, 4].map(() => update(server, "n", () => "1")));
  await nextTask();
  fail.pop()!();
  await nextTask();
  assert.equal(fail.length, 3);
  fail.forEach((reject) => reject());
  await results;
});

test("updateAll() writes all keys or none, and other errors reach the caller", async () => {
  const cluster = new Cluster(),
    server = cluster.server();
  cluster.set("from", "10");
  let calls = 0;
  const { values } = await updateAll(server, ["from", "to"], ({ from, to }) => {
    if (++calls === 1) cluster.set("from", "8");
    return { from: String(Number(from) - 3), to: String(Number(to) + 3) };
  });
  assert.deepEqual(values, { from: "5", to: "3" });
  assert.deepEqual(Object.fromEntries(cluster.values), { from: "5", to: "3" });
  await assert.rejects(
    updateAll({ ...server, write: () => Promise.reject(failure("no-leader", "")) }, ["a"], () => ({ a: "1" })),
    { code: "no-leader" },
  );
});

test("lock() admits one page at a time, and releases the lock after an error", async () => {
  const cluster = new Cluster();
  let inside = 0;
  const fences: number[] = [];
  const use = async ({ fence }: Held) => {
    assert.equal(++inside, 1);
    fences.push(fence);
    await new Promise((done) => {
      setTimeout(done, 1);
    });
    inside--;
    if (fences.length === 2) throw new Error("my own");
  };
  const results = await Promise.allSettled(Array.from({ length: 5 }, () => lock(cluster.server(), "l", use)));
  assert.deepEqual(
    results.map((r) => r.status),
    ["fulfilled", "rejected", "fulfilled", "fulfilled", "fulfilled"],
  );
  assert.deepEqual(
    fences,
    [...fences].sort((a, b) => a - b),
  );
  assert.equal(cluster.values.size, 0);
});

test("a page that has lost its lock is notified, and its writes fail", async () => {
  const cluster = new Cluster();
  cluster.set("job", "1");
  await assert.rejects(
    lock(cluster.server(), "l", async ({ signal, update }) => {
      await update("job", () => "2");
      cluster.end();
      await assert.rejects(
        update("job", () => "3"),
        { code: "lost" },
      );
      assert.equal(signal.aborted, true);
      signal.throwIfAborted();
    }),
    { code: "lost" },
  );
  assert.equal(cluster.values.get("job"), "2");
});

test("lead() runs in one page at a time, and fails over to the next", async () => {
  const cluster = new Cluster();
  const log: string[] = [];
  let tell = (): void => {};
  const next = () =>
    new Promise<void>((done) => {
      tell = done;
    });
  const page = (name: string) =>
    lead(cluster.server(), "poll", ({ signal }) => {
      log.push(name);
      signal.addEventListener("abort", () => log.push(`${name} ends`));
      tell();
    });
  let changed = next();
  const endA = page("a");
  const endB = page("b");
  await changed;
  changed = next();
  cluster.end(); // a loses the lock, as if suspended, and queues again behind b
  await changed;
  changed = next();
  endB();
  await changed;
  endA();
  await new Promise((done) => {
    setTimeout(done);
  });
  assert.deepEqual(log, ["a", "a ends", "b", "b ends", "a", "a ends"]);
  assert.equal(cluster.values.size, 0);
});

const nextTask = () => new Promise(setImmediate);

test("lead() logs whatever its function throws, and calls it again", async (t) => {
  const logged = t.mock.method(console, "error", () => undefined);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  for (const thrown of [failure("invalid", "no key"), undefined, null, new DOMException("", "AbortError"), proxy]) {
    let calls = 0;
    const resign = lead(new Cluster().server(), "poll", () => {
      if (++calls === 1) throw thrown;
    });
    await nextTask();
    t.mock.timers.tick(1000);
    await nextTask();
    assert.equal(calls, 2);
    assert.ok(logged.mock.calls.some(({ arguments: [value] }) => value === thrown));
    resign();
  }
});

test("lead() does not log the abort that its resignation causes", async (t) => {
  const logged = t.mock.method(console, "error", () => undefined);
  const resign = lead(new Cluster().server(), "poll", ({ signal }) => {
    return new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  });
  await nextTask();
  resign();
  await nextTask();
  assert.equal(logged.mock.callCount(), 0);
});

test("many calls of lead() share one listener, so that Node warns of no leak", () => {
  const left = new AbortController(),
    server = new Cluster().server(left.signal);
  for (let i = 0; i < 20; i++) lead(server, `job ${i}`, () => {});
  assert.equal(getEventListeners(left.signal, "abort").length, 1);
  left.abort();
});

test("no function starts after its page has resigned or left, at any step of the acquisition", async () => {
  const ways: Record<string, (server: Server, fn: () => void, leave: () => void) => () => void> = {
    resign: (server, fn) => lead(server, "l", fn),
    "leave during lead()": (server, fn, leave) => {
      lead(server, "l", fn);
      return leave;
    },
    "leave during lock()": (server, fn, leave) => {
      lock(server, "l", fn).catch(() => {});
      return leave;
    },
  };
  for (const [way, begin] of Object.entries(ways)) {
    for (let steps = 0, hasStarted = false; !hasStarted; steps++) {
      const cluster = new Cluster(),
        left = new AbortController();
      const start = () => void (hasStarted = true);
      const end = begin(cluster.server(left.signal), start, () => left.abort());
      for (let i = 0; i < steps; i++) await undefined;
      const hadStarted: boolean = hasStarted;
      end();
      await nextTask();
      assert.deepEqual([hasStarted, cluster.values.size], [hadStarted, 0], `${way} after ${steps} steps`);
    }
  }
});

test("a lock that only a stale copy grants is lost before its function starts", async () => {
  const cluster = new Cluster();
  const acquired = lock(cluster.server(), "l", () => assert.fail("the function has started"));
  cluster.values.clear(); // the room has deleted the entry, and the server's queue still has it
  await assert.rejects(acquired, { code: "lost" });
});

test("an update that writes nothing also fails once its lock is lost", async () => {
  const cluster = new Cluster();
  const acquired = lock(cluster.server(), "l", ({ update }) => {
    cluster.values.clear();
    return update("job", () => undefined);
  });
  await assert.rejects(acquired, { code: "lost" });
});

test("updateAll() refuses a Map, whose entries it would not write", async () => {
  const writes = new Map([["x", "9"]]) as never;
  await assert.rejects(
    updateAll(new Cluster().server(), ["x"], () => writes),
    { code: "invalid" },
  );
});
