// One page of library_test.go. It uses the whole library at random, cancels calls and throws from callbacks. It checks
// what one page can see, and records events for library_check_test.go, which compares the pages.

import { join } from "tabraft";

const { signal, quorum, seed, visit, rotates } = Object.fromEntries(new URLSearchParams(location.search));
const events = [];
const record = (kind, began, fields) => events.push({ kind, visit, began, ended: Date.now(), ...fields });
const expect = (holds, text) => holds || record("violation", Date.now(), { text });
const sleep = (ms) => new Promise((done) => void setTimeout(done, ms));

let count = 0;
const newID = () => `${visit}.${String(++count).padStart(6, "0")}`;

/** Returns a seeded function that picks an integer below its argument. */
function generator(state) {
  return (n) => Math.floor(((state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32) * n);
}

const oddValues = [
  () => undefined,
  () => null,
  () => Symbol("odd"),
  () => Object.create(null),
  () => ({ message: Object.create(null) }),
  () => new DOMException("denied", "NotAllowedError"),
  () => Object.freeze(new Error("frozen")),
  () => new Proxy({}, { get: () => JSON.parse("") }),
];
const oddValue = (pick) => oddValues[pick(oddValues.length)]();

const logged = [];
console.error = (value) => logged.push(value);
addEventListener("unhandledrejection", ({ reason }) => expect(false, `an unhandled rejection: ${reason?.stack}`));

// A stall is a time in which the page did not run, whether the test or a busy computer has caused it.
let tickedAt = Date.now();
function tick() {
  if (Date.now() - tickedAt > 1000) record("stall", tickedAt);
  tickedAt = Date.now();
}
setInterval(tick, 100);

// While the page is offline, its connections may use only relays, and the room has none.
const connections = [];
let isOnline = true;
window.RTCPeerConnection = class extends RTCPeerConnection {
  constructor(options) {
    super(isOnline ? options : { iceTransportPolicy: "relay" });
    connections.push(this);
  }
};
function setOnline(online) {
  isOnline = online;
  for (const connection of connections.splice(0)) {
    connection.close();
    Object.defineProperty(connection, "connectionState", { value: "failed" });
    connection.onconnectionstatechange?.();
  }
  if (online) dispatchEvent(new Event("online"));
}

// While heldCalls is set, the page's calls to its servers wait in it. They are the only messages that are strings.
let heldCalls;
window.Worker = class extends Worker {
  postMessage(...message) {
    if (heldCalls && typeof message[0] === "string") heldCalls.push(() => super.postMessage(...message));
    else super.postMessage(...message);
  }
};
function releaseCalls() {
  for (const post of heldCalls ?? []) post();
  heldCalls = undefined;
}

const cluster = await join({
  storage: "library",
  signal,
  quorum,
  ...Object.fromEntries(new URLSearchParams(location.hash.slice(1))),
});
const { device } = cluster.state();
let isRunning = true,
  isRecording = true,
  hasLeft = false,
  avoidsTable = false;
cluster.on("end", () => (hasLeft = true));

/** Makes a call, and records it with the fields that it returns, or with the code of its failure. */
async function recordCall(kind, call, fields = {}) {
  if (!isRecording) return;
  const event = { kind, visit, began: Date.now(), code: "uncertain", ...fields }; // in case the page ends first
  events.push(event);
  const outcome = await call().catch((error) => ({ code: error.code ?? error.stack }));
  Object.assign(event, { ended: Date.now(), code: "" }, outcome);
}

async function hold(name, { fence, update }, pick) {
  tick();
  record("hold", Date.now(), { name, number: fence });
  expect(!hasLeft, "a lock's function has started after leave()");
  await sleep(pick(4) ? pick(100) : 2000);
  const write = (last) => {
    expect(Number(last) <= fence, `an update with the token ${fence} has run after one with ${last}`);
    return String(fence);
  };
  await recordCall("fenced", async () => void (await update(`token/${name}`, write)), { name, number: fence });
}

async function expectLost({ update }) {
  const { code } = await update("any key", () => undefined).catch((error) => error);
  expect(code === "lost", `the update of a released lock has ended with ${code}`);
}

async function lock(pick) {
  const thrown = oddValue(pick);
  let held;
  const use = async (mine) => {
    await hold("lock", (held = mine), pick);
    if (pick(3) === 0) throw thrown;
  };
  try {
    await cluster.lock("lock", use, pick(6) ? {} : { waitMs: pick(2) * 100 });
  } catch (error) {
    expect(held ? error === thrown : typeof error.code === "string", "lock() has rejected with another value");
  }
  if (held) await expectLost(held);
}

/** Leads for a random time of at most `longest` milliseconds, which may end while the grant is on its way. */
async function lead(name, longest, pick) {
  let hasResigned = false,
    held;
  const resign = cluster.lead(name, async (mine) => {
    expect(!hasResigned && !mine.signal.aborted, "lead() has called its function after the end");
    await hold(name, (held = mine), pick);
    if (pick(2) || mine.signal.aborted) return;
    const thrown = oddValue(pick),
      from = logged.length;
    setTimeout(() => expect(logged.includes(thrown, from), "lead() has not logged an exception"), 2000);
    throw thrown;
  });
  await sleep(pick(longest));
  hasResigned = true;
  resign();
  if (held) await expectLost(held);
}

// Transfers keep the sum of the accounts at 0, and count themselves.
const accounts = ["bank/a", "bank/b", "bank/c"],
  counter = "bank/transfers";
const isBalanced = (values) => accounts.reduce((sum, key) => sum + Number(values[key] ?? 0), 0) === 0;

/** How long the answer to a committed write waits for the page's own copy, in milliseconds. */
const longestWaitForOwnWrite = 5000;

function transfer(pick) {
  const [from, to] = accounts.toSpliced(pick(3), 1);
  return recordCall("transfer", async () => {
    const began = Date.now();
    const { values } = await cluster.updateAll([from, to, counter], (now) => ({
      [from]: Number(now[from]) - 1,
      [to]: Number(now[to]) + 1,
      [counter]: Number(now[counter]) + 1,
    }));
    const number = Number(values[counter]),
      local = await cluster.entries().catch(() => values);
    const hasWaited = Date.now() - began >= longestWaitForOwnWrite;
    expect(Number(local[counter]) >= number || hasWaited, "entries() lacks an acknowledged write of its page");
    return { number };
  });
}

function audit() {
  const look = (values) => void expect(isBalanced(values), "updateAll() has seen part of a transaction");
  return recordCall("audit", async () => {
    const { values } = await cluster.updateAll([...accounts, counter], look);
    return { number: Number(values[counter]) };
  });
}

async function listen(pick) {
  const stopWatching = cluster.watch("bank/", (values) => {
    expect(isBalanced(values), "watch() has shown part of a transaction");
    if (pick(10) === 0) throw oddValue(pick);
  });
  let last;
  let stopListening = cluster.on("state", function listener(state) {
    stopListening();
    if (state === last) return void expect(false, "a listener has got an event twice");
    last = state;
    stopListening = cluster.on("state", listener);
    if (pick(10) === 0) throw oddValue(pick);
  });
  await sleep(pick(3000));
  stopWatching();
  stopListening();
}

// The table is a machine whose state lists all that has happened in it.
const tableRules = {
  initial: [],
  onArrive: (all, { device }) => [...all, { kind: "arrival", device }],
  onDepart: (all, { device }) => [...all, { kind: "departure", device }],
  reduce(all, { name, throws }, { device }) {
    if (throws < oddValues.length) throw oddValues[throws]();
    return [...all, { kind: "action", device, name }];
  },
};

function act(table, pick) {
  const action = { name: newID(), throws: pick(10 * oddValues.length) };
  const dispatch = () =>
    table.dispatch(action).then(
      (all) => ({ number: all.length - 1 }),
      ({ code }) => ({ code: action.throws < oddValues.length ? "rejected" : code }),
    );
  return recordCall("action", dispatch, { name: action.name, device });
}

/**
 * Opens the table for a while. The room deletes all ephemeral keys of a page at once, and the page never gets a lock
 * back. So for as long as it holds this one, it has been present without a break.
 */
async function sitAtTable(pick) {
  if (avoidsTable) return;
  const table = cluster.machine("table", tableRules),
    end = Date.now() + pick(20_000);
  table.subscribe(() => {
    if (pick(20) === 0) throw oddValue(pick);
  });
  const stay = async ({ update }) => {
    let since;
    while (isRunning && !avoidsTable && Date.now() < end) {
      await Promise.all(Array.from({ length: 1 + pick(2) }, () => act(table, pick)));
      const ended = Date.now();
      await update(`seat/${device}`, newID);
      if (since) record("presence", since, { device, ended });
      else if (table.status.present.includes(device)) since = Date.now();
      await sleep(pick(500));
    }
  };
  await cluster.lock(`seat/${device}`, stay).catch(() => {});
  expect(hasLeft || !table.error, `the table has stopped: ${table.error?.message}`);
  table.close();
}

/** Uses a machine that is deleted now and then. Its state names the call of machine() that has created it. */
async function play(pick) {
  const opened = Date.now(),
    game = cluster.machine("game", { initial: newID(), reduce: (creator) => creator });
  game.subscribe(
    () => {},
    ({ code }) => hasLeft || record("game over", opened, { code }),
  );
  let first;
  for (let moves = pick(20); moves > 0 && isRunning && !game.error; moves--) {
    const name = await game.dispatch(null).catch(() => undefined);
    if (name) {
      record("move", opened, { name });
      expect(name === (first ??= name), "a machine has gone on after its deletion");
    }
    await sleep(pick(500));
  }
  game.close();
  if (pick(2) === 0) await recordCall("deletion", () => cluster.deleteMachine("game"));
}

async function rotate() {
  const { link } = cluster.state().room;
  const check = () => expect(cluster.state().room.link !== link, "newLink() has kept the link");
  await cluster.newLink().then(check, () => {});
}

/** The names of the loops that have not ended. One that stays here waits for a promise that never settles. */
const unfinished = new Set();

async function repeat(name, step) {
  const pick = generator(Math.imul(Number(seed) + unfinished.size, 0x9e3779b9));
  unfinished.add(name);
  while (isRunning) {
    await step(pick);
    await sleep(pick(300));
  }
  unfinished.delete(name);
}

const rotation = rotates && rotate();
cluster.putWhileOpen(`online/${visit}`, "").catch(() => {});
const loops = {
  lock,
  lead: (pick) => lead("lead", 3000, pick),
  resign: (pick) => lead(`lead/${visit}`, 30, pick),
  transfer,
  audit,
  listen,
  sitAtTable,
  play,
};
for (const [name, step] of Object.entries(loops)) void repeat(name, step);
await rotation;

window.workload = {
  setOnline,
  rotate,
  unfinished,
  avoidTable: (avoids) => void (avoidsTable = avoids),
  stop: () => void (isRunning = false),
  holdCalls: () => void (heldCalls = []),
  releaseCalls,
  /**
   * Makes the page read as soon as it resumes from a suspension, as from an overdue timer. The read comes before the
   * held calls, because a write among them would find the takeover first.
   */
  auditOnResume() {
    let ranAt = Date.now();
    const timer = setInterval(() => {
      if (Date.now() - ranAt < 4000) return void (ranAt = Date.now());
      clearInterval(timer);
      const earlier = heldCalls;
      heldCalls = undefined;
      void audit().then(() => earlier.forEach((post) => post()));
    }, 10);
  },
  /** Returns the events. The page then makes no further call that they would have to include. */
  takeEvents() {
    isRecording = false;
    return events;
  },
  async leave() {
    isRunning = false;
    await cluster.leave();
  },
  /** Writes so much that an absent page catches up in several steps. */
  async writeMuch() {
    await Promise.allSettled(Array.from({ length: 25 }, () => cluster.put("filler", "x".repeat(50_000))));
    await cluster.delete("filler").catch(() => {});
  },
  /** Resolves to the table's state after one more action, or to no items if the table has stopped. */
  async finalTable() {
    const table = cluster.machine("table", tableRules);
    await audit();
    const failed = () => (table.error ? [] : undefined);
    return table.dispatch({ name: newID() }).catch(failed).finally(table.close);
  },
};
