import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";

/** A Worker that only records its termination. */
class IdleWorker {
  static last: IdleWorker;
  onerror: (event: { message: string }) => void = () => {};
  onmessage: (event: { data: unknown }) => void = () => {};
  ended = false;
  constructor() {
    IdleWorker.last = this;
  }
  postMessage(): void {}
  terminate(): void {
    this.ended = true;
  }
  tell(told: object): void {
    this.onmessage({ data: JSON.stringify(told) });
  }
}

const page = Object.assign(new EventTarget(), { location: new URL("http://localhost/") });
Object.assign(globalThis, {
  PROGRAM: "./tab.wasm",
  WORKER: "",
  SIGNAL: "",
  Worker: IdleWorker,
  window: page,
  location: page.location,
  document: Object.assign(new EventTarget(), { hidden: false, baseURI: page.location.href }),
  sessionStorage: {},
});
const { join } = await import("./tabraft.module");

const empty = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);
const settled = () =>
  new Promise((done) => {
    setImmediate(done);
  });

/** Calls join() with mock timers and the given response for the program's download. Each test has its own URL. */
function joinWith(t: TestContext, program: Promise<Response>) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  return joinAgainWith(t, program);
}

async function joinAgainWith(t: TestContext, program: Promise<Response>) {
  t.mock.method(globalThis, "fetch", () => program);
  const joined = join({ storage: t.name, program: `${t.name}/program.wasm` });
  joined.catch(() => {});
  for (let i = 0; i < 20; i++) await settled(); // the program is compiled in another thread
  return joined;
}
const programResponse = () => Promise.resolve(new Response(empty, { headers: { "Content-Type": "application/wasm" } }));

test("join() rejects if the page's policy forbids the Worker, even while the program is loading", async (t) => {
  const joining = joinWith(t, new Promise(() => {}));
  await settled();
  IdleWorker.last.onerror({ message: "" });
  await assert.rejects(joining, /could not start.*\n.*worker-src blob:/);
});

test("join() rejects and terminates the Worker if the download fails", async (t) => {
  await assert.rejects(joinWith(t, Promise.reject(new TypeError("Failed to fetch"))), /Failed to fetch/);
  assert.equal(IdleWorker.last.ended, true);
});

const failedDownloads: Record<string, () => Promise<Response>> = {
  "no network": () => Promise.reject(new TypeError("Failed to fetch")),
  "a missing file": async () => new Response("", { status: 404 }),
  "a page in place of the file": async () => new Response("<p>", { headers: { "Content-Type": "text/html" } }),
  "half a file": async () => new Response(empty.subarray(0, 4)),
};
for (const [name, response] of Object.entries(failedDownloads)) {
  test(`join() names the file after ${name}, and downloads it again`, async (t) => {
    const message = /^tab\.wasm did not load from .*program\.wasm\. Check the network.* not copied node_modules/;
    await assert.rejects(joinWith(t, response()), { code: "failed", message });
    await assert.rejects(joinAgainWith(t, Promise.reject(new Error("second download"))), /second download/);
  });
}

test("join() rejects if the download hangs, and downloads again", async (t) => {
  const refused = assert.rejects(joinWith(t, new Promise(() => {})), /has not loaded within 5 minutes/);
  await settled();
  t.mock.timers.tick(300_000);
  await settled();
  t.mock.timers.tick(2000);
  await refused;
  await assert.rejects(joinAgainWith(t, Promise.reject(new Error("second download"))), /second download/);
});

test("join() rejects if the storage hangs", async (t) => {
  const joining = joinWith(t, programResponse());
  for (let i = 0; i < 30; i++) await settled();
  IdleWorker.last.tell({ state: { role: "stopped", problem: "storage", storage: { cause: "busy" }, members: [] } });
  const refused = assert.rejects(joining, {
    code: "storage",
    cause: "busy",
    message: /stopped another tab of this site/,
  });
  t.mock.timers.tick(30_000);
  await settled();
  t.mock.timers.tick(2000); // leave() times out, too
  await refused;
  assert.equal(IdleWorker.last.ended, true);
});

test("join() waits in a prerendered page, where no Worker starts, until the user opens it", async (t) => {
  Object.assign(document, { prerendering: true });
  t.after(() => Object.assign(document, { prerendering: false }));
  let hasFailed = false;
  const refused = assert.rejects(joinWith(t, programResponse()), { code: "storage" }).then(() => (hasFailed = true));
  const wait = async () => {
    for (const ms of [30_000, 2000, 0]) {
      for (let i = 0; i < 50; i++) await settled();
      t.mock.timers.tick(ms);
    }
  };
  await wait();
  assert.equal(hasFailed, false);
  document.dispatchEvent(new Event("prerenderingchange"));
  await wait();
  await refused;
});

const badOptions: [options: unknown, message: RegExp][] = [
  [undefined, /needs the option storage.*passes storage: "tabraft".*Only one application per origin/],
  [{ storage: "" }, /needs the option storage/],
  ["https://example.org/#room=a&key=b", /must be an object/],
  [{ storage: "app", Room: "a" }, /"Room" is unknown.*Did you mean "room"/],
  [{ storage: "app", signaling: "/" }, /Did you mean "signal"/],
  [{ storge: "app" }, /Did you mean "storage"/],
];
for (const [options, message] of badOptions) {
  test(`join() rejects the options ${JSON.stringify(options)}`, async () => {
    await assert.rejects(join(options as never), { code: "invalid", message });
  });
}
