import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import type { Page, State, Tabraft } from "./api";
import { scriptOf } from "../platform/program";
import { start } from "./tabraft";

/** A Worker that only records its messages. */
class IdleWorker {
  static all: IdleWorker[] = [];
  onmessage: (event: { data: unknown }) => void = () => {};
  heard: unknown[] = [];
  ended = false;
  constructor() {
    IdleWorker.all.push(this);
  }
  postMessage(message: unknown): void {
    this.heard.push(message);
  }
  terminate(): void {
    this.ended = true;
  }
  /** The description of the page, from the first message that the Worker received. */
  get page() {
    return (this.heard[0] as { page: Page }).page;
  }
  tell(told: object): void {
    this.onmessage({ data: JSON.stringify(told) });
  }
}

const stored: Record<string, string> = {};
const sessionStorage = Object.defineProperties(stored, {
  setItem: {
    value: (key: string, value: string) => {
      stored[key] = value;
    },
  },
  removeItem: {
    value: (key: string) => {
      delete stored[key];
    },
  },
});
const page = new EventTarget();
Object.assign(globalThis, {
  Worker: IdleWorker,
  window: page,
  document: Object.assign(new EventTarget(), { hidden: false }),
  sessionStorage,
  matchMedia: () => ({ matches: false }),
});
Object.defineProperty(globalThis, "navigator", { value: {}, configurable: true });

/** Keeps the closed pages of earlier tests from returning. */
function dropClosedPages(): void {
  for (const target of [page, document]) {
    for (const event of ["resume", "visibilitychange", "pageshow"]) {
      for (const fn of getEventListeners(target, event)) {
        target.removeEventListener(event, fn as EventListener, { capture: true });
      }
    }
  }
}

const setUp = () => {
  dropClosedPages();
  IdleWorker.all = [];
  const server = start(
    { script: scriptOf(""), program: {} as WebAssembly.Module },
    { signal: "", base: "http://localhost/", fragment: "#new", storage: "tabraft", settings: {}, extrasAtStart: false },
  );
  IdleWorker.all[0]!.tell({
    state: {
      id: "a",
      role: "follower",
      leader: "",
      members: [{ id: "a", self: true }],
      room: { name: "r", link: "http://localhost/#room=r&key=k" },
    } as State,
  });
  return server;
};

test("no new server starts after leave(), even if the page is restored from the back/forward cache", async () => {
  const left = setUp().leave();
  await Promise.resolve();
  IdleWorker.all[0]!.tell({ answers: [{ id: 1 }] });
  await left;
  page.dispatchEvent(new Event("pagehide"));
  page.dispatchEvent(new Event("pageshow"));
  assert.deepEqual(
    IdleWorker.all.map(({ ended }) => ended),
    [true],
  );
});

for (const steps of ["leave pagehide pageshow", "pagehide pageshow leave", "leave pagehide timeout pageshow"]) {
  test(`no server runs after: ${steps}`, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const client = setUp();
    let left: Promise<void> | undefined;
    for (const step of steps.split(" ")) {
      if (step === "leave") left = client.leave();
      else if (step === "timeout") t.mock.timers.runAll();
      else page.dispatchEvent(new Event(step));
      await new Promise(setImmediate);
    }
    assert.ok(IdleWorker.all.every(({ ended }) => ended));
    await left;
  });
}

test("a page restored from the back/forward cache restarts its server in the same room", () => {
  setUp();
  IdleWorker.all[0]!.tell({ events: [{ kind: "remember", data: { key: "tabraft/r", value: "id" } }] });
  page.dispatchEvent(new Event("pagehide"));
  assert.equal(IdleWorker.all[0]!.ended, true);
  assert.match(String(IdleWorker.all[0]!.heard.at(-1)), /"leave"/);
  page.dispatchEvent(new Event("pageshow"));
  assert.equal(IdleWorker.all.length, 2);
  assert.deepEqual(IdleWorker.all[1]!.page.memory, { "tabraft/r": "id" });
  assert.equal(IdleWorker.all[1]!.page.fragment, "#room=r&key=k");
  page.dispatchEvent(new Event("pagehide"));
});

test("only a load and Back count as a visit of the room", () => {
  setUp();
  for (const event of ["freeze", "resume"]) document.dispatchEvent(new Event(event));
  IdleWorker.all[1]!.tell({ events: [{ kind: "again" }] });
  for (const event of ["pagehide", "pageshow"]) page.dispatchEvent(new Event(event));
  IdleWorker.all[3]!.tell({ events: [{ kind: "extras", data: ["b"] }] });
  assert.deepEqual(
    IdleWorker.all.map((server) => server.page.continues),
    [false, true, true, false, true],
  );
  page.dispatchEvent(new Event("pagehide"));
});

test("a frozen page releases its server, and passes its ephemeral keys to the next one", () => {
  setUp();
  const held = { value: "Mia" },
    changes = [
      { key: "a", held },
      { key: "b", held },
      { key: "a", held: null },
    ];
  const [own] = IdleWorker.all;
  own!.tell({ events: changes.map((data) => ({ kind: "ephemeral", data })) });
  document.dispatchEvent(new Event("freeze"));
  assert.equal(own!.ended, true);
  document.dispatchEvent(new Event("resume"));
  assert.deepEqual(IdleWorker.all[1]!.page.ephemeral, { b: held });
  page.dispatchEvent(new Event("pagehide"));
});

for (const [target, ...events] of [
  [document, "freeze", "resume"],
  [page, "pagehide", "pageshow"],
] as const) {
  test(`after ${events.join(" and ")}, a page does not claim the role of its old server`, () => {
    const client = setUp();
    IdleWorker.all[0]!.tell({ state: { ...client.state(), role: "leader", leader: "a" } });
    for (const event of events) target.dispatchEvent(new Event(event));
    assert.deepEqual([client.state().role, client.state().leader], ["stopped", ""]);
    page.dispatchEvent(new Event("pagehide"));
  });
}

for (const events of [
  ["resume", "visibilitychange", "pageshow"], // Chromium
  ["visibilitychange", "pageshow"],
  ["pageshow", "visibilitychange"],
]) {
  test(`after Back, calls in ${events.join(", ")} go to one new server`, async () => {
    const client = setUp();
    page.dispatchEvent(new Event("pagehide"));
    Object.assign(document, { hidden: true }).dispatchEvent(new Event("visibilitychange"));
    assert.equal(IdleWorker.all.length, 1, "a page that is leaving starts no server");
    Object.assign(document, { hidden: false });
    const calls = [];
    for (const event of events) {
      (event === "pageshow" ? page : document).dispatchEvent(new Event(event));
      calls.push(client.put(event, "v"));
      await Promise.resolve();
    }
    assert.equal(IdleWorker.all.length, 2);
    const server = IdleWorker.all[1]!,
      ids = [...server.heard.join().matchAll(/"(\d+)","put"/g)].map((match) => Number(match[1]));
    server.tell({ answers: ids.map((id) => ({ id })) });
    await Promise.all(calls);
    page.dispatchEvent(new Event("pagehide"));
  });
}

for (const problem of ["crashed", "removed"]) {
  test(`a thaw does not restart a server that was ${problem}`, () => {
    setUp();
    IdleWorker.all[0]!.tell({ state: { role: "stopped", problem, waiting: { helps: false }, members: [] } });
    for (const event of ["freeze", "resume"]) document.dispatchEvent(new Event(event));
    assert.equal(IdleWorker.all.length, 1);
    page.dispatchEvent(new Event("pagehide"));
  });
}

const show = (isVisible: boolean) =>
  Object.assign(document, { hidden: !isVisible }).dispatchEvent(new Event("visibilitychange"));

function failStorage(client: Tabraft, cause: string): void {
  IdleWorker.all
    .at(-1)!
    .tell({ state: { ...client.state(), role: "stopped", problem: "storage", storage: { cause } } });
}

for (const cause of ["closed", "other", "cleared", "damaged", "denied", "newer", "full", "busy"]) {
  const recovers = cause === "closed" || cause === "other";
  for (const isReportedLate of [false, true]) {
    const when = isReportedLate ? "after" : "before";
    test(`a storage that is "${cause}" ${when} the page returns gets ${recovers ? "one" : "no"} recovery`, () => {
      const client = setUp();
      show(false);
      if (!isReportedLate) failStorage(client, cause);
      assert.equal(IdleWorker.all.length, 1);
      show(true);
      if (isReportedLate) failStorage(client, cause);
      const started = () => IdleWorker.all.slice(1).map((server) => server.page.recovers);
      assert.deepEqual(started(), recovers ? [true] : []);
      failStorage(client, cause);
      assert.deepEqual(started(), recovers ? [true] : []);
      page.dispatchEvent(new Event("pagehide"));
    });
  }
}

for (const [how, write] of Object.entries({
  put: (server: Tabraft) => server.put("k", "v"),
  "cas of a key that is not there": (server: Tabraft) => server.cas("k", null, "v"),
})) {
  test(`the first successful write requests persistent storage: ${how}`, async () => {
    let asked = 0;
    Object.defineProperty(globalThis, "navigator", {
      value: {
        storage: {
          persist: async () => {
            asked++;
            return true;
          },
        },
      },
      configurable: true,
    });
    const server = setUp();
    const answered = async (command: Promise<unknown>, id: number, code?: string) => {
      await Promise.resolve();
      IdleWorker.all[0]!.tell({ answers: [{ id, code }] });
      await command.catch(() => {});
      return asked;
    };
    assert.equal(await answered(server.get("k"), 1), 0);
    assert.equal(await answered(write(server), 2, "no-leader"), 0);
    assert.equal(await answered(write(server), 3), 1);
    assert.equal(await answered(server.cas("k", "v", "w"), 4), 1);
    page.dispatchEvent(new Event("pagehide"));
  });
}

test("a server that fails to start does not change the next server's room or settings", () => {
  setUp();
  const again = (server: number) => IdleWorker.all[server]!.tell({ events: [{ kind: "again", data: null }] });
  IdleWorker.all[0]!.tell({
    state: {
      members: [],
      room: { link: "http://localhost/#room=r&key=k" },
      settings: { removeAfterMs: 0, handOver: false },
    },
  });
  again(0);
  IdleWorker.all[1]!.tell({
    state: { role: "stopped", members: [], room: { link: "" }, settings: { removeAfterMs: 60_000, handOver: true } },
  });
  again(1);
  const { fragment, settings } = IdleWorker.all[2]!.page;
  assert.deepEqual([fragment, settings], ["#room=r&key=k", { removeAfterMs: 0, handOver: false }]);
  page.dispatchEvent(new Event("pagehide"));
});

test("a server that cannot continue is replaced", () => {
  setUp();
  IdleWorker.all[0]!.tell({ events: [{ kind: "again", data: null }] });
  assert.deepEqual(
    IdleWorker.all.map(({ ended }) => ended),
    [true, false],
  );
  page.dispatchEvent(new Event("pagehide"));
});

test("the last answers of a replaced server count", async () => {
  const client = setUp();
  const [rotated, written] = [client.newLink(), client.put("k", "v")];
  IdleWorker.all[0]!.tell({ events: [{ kind: "again", data: null }], answers: [{ id: 1 }] });
  await Promise.all([rotated, assert.rejects(written, { code: "stopped" })]);
  page.dispatchEvent(new Event("pagehide"));
});

test("the page runs the servers of closed tabs until other tabs take them over", () => {
  setUp();
  const [own] = IdleWorker.all;
  own!.tell({ events: [{ kind: "extras", data: ["b", "c"] }] });
  own!.tell({ events: [{ kind: "extras", data: ["b", "c", "d", "e", "f"] }] });
  const pages = () =>
    IdleWorker.all.slice(1).map(({ page: { extra, host, fragment } }) => `${extra} of ${host} in ${fragment}`);
  assert.deepEqual(
    pages(),
    ["b", "c", "d", "e"].map((id) => `${id} of a in #room=r&key=k`),
  );
  IdleWorker.all[1]!.tell({ events: [{ kind: "over", data: null }] });
  assert.deepEqual(
    IdleWorker.all.map(({ ended }) => ended),
    [false, true, false, false, false],
  );
  page.dispatchEvent(new Event("pagehide"));
  assert.deepEqual(
    IdleWorker.all.map(({ ended }) => ended),
    [true, true, true, true, true],
  );
  assert.match(String(IdleWorker.all[2]!.heard.at(-1)), /"leave"/);
});

/** A connection that reports when it is closed. */
class Connection extends EventTarget {
  static closed = (): void => {};
  createDataChannel() {
    return {};
  }
  close(): void {
    Connection.closed();
  }
}

for (const [how, transferable, want] of [
  ["has handed its channel over", true, ["leave", "closed"]],
  ["relays its channel", false, ["closed", "failed", "leave", "closed"]],
] as const) {
  test(`a closing page lets its server notify its peers if it ${how}`, (context) => {
    Object.assign(page, { RTCPeerConnection: Connection });
    setUp();
    const [own] = IdleWorker.all;
    const ports: MessagePort[] = [];
    // An open port would keep Node running.
    context.after(() => {
      for (const port of ports) port.close();
    });
    const done: string[] = [];
    own!.postMessage = (message: string | { state?: string }, hand: unknown[] = []) => {
      const relays = hand.filter((one) => one instanceof MessagePort);
      if (!transferable && relays.length < hand.length) throw new Error("a channel cannot be transferred");
      ports.push(...relays);
      done.push(
        typeof message !== "string"
          ? (message.state ?? "handed over")
          : message.includes('"leave"')
            ? "leave"
            : message,
      );
    };
    own!.onmessage({ data: { request: { connection: 1, make: {} } } });
    own!.onmessage({ data: { request: { connection: 1, channel: 0, label: "raft", options: {} } } });
    assert.deepEqual(done.splice(0), ["handed over"]);
    Connection.closed = () => done.push("closed");
    page.dispatchEvent(new Event("pagehide"));
    assert.deepEqual(done, want);
  });
}
