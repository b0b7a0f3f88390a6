// Five members dispatch while they crash, are partitioned, lose messages and take snapshots. Then the history of all
// actions is checked against the final state. node_test.go runs this: node history.js SECONDS

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { createRoom } from "tabraft/testing";

const until = performance.now() + 1000 * Number(process.argv[2]);
const pick = (items) => items[Math.floor(Math.random() * items.length)];
const rules = {
  // `faults` counts the arrivals of present devices, and the actions and departures of absent ones.
  initial: { ids: [], present: [], faults: 0 },
  reduce({ ids, present, faults }, id, { device }) {
    if (id % 10 === 0) throw new Error("refused by the rules");
    return { ids: [...ids, id], present, faults: faults + !present.includes(device) };
  },
  onArrive: ({ ids, present, faults }, { device }) => ({
    ids,
    present: [...present, device],
    faults: faults + present.includes(device),
  }),
  onDepart: ({ ids, present, faults }, { device }) => ({
    ids,
    present: present.filter((other) => other !== device),
    faults: faults + !present.includes(device),
  }),
};

const room = await createRoom({ members: 5 });
const machines = room.members.map((member) => member.machine("history", rules));
const actions = [],
  seen = [],
  faults = {};
let clock = 0;

machines.forEach((machine, page) =>
  machine.subscribe(({ ids }) => seen.push({ page, length: ids.length, last: ids.at(-1) })),
);

async function client(page) {
  while (performance.now() < until) {
    const action = { id: actions.length + 1, page, began: ++clock };
    actions.push(action);
    await machines[page].dispatch(action.id).then(
      ({ ids }) => {
        [action.outcome, action.place] = ["applied", ids.length - 1];
      },
      ({ code }) => {
        action.outcome = code;
      },
    );
    action.ended = ++clock;
    await sleep(Math.random() * (action.outcome === "stopped" ? 500 : 50));
  }
}

const pause = () => sleep(Math.random() * 1500);
async function crash(...members) {
  await Promise.all(members.map(room.stop));
  await pause();
  await Promise.all(members.map(room.start));
}
const kinds = {
  "crash of the leader": async () => crash(await room.leader()),
  "crash of all": () => crash(...room.members),
  "leader cut off": async () => {
    await room.cutOff(await room.leader());
    await pause();
    await room.heal();
  },
  "snapshots without a member": async () => {
    await room.cutOff(pick(room.members));
    await sleep(1000 + Math.random() * 5000);
    await Promise.allSettled(room.members.map((member) => member.snapshot()));
    await room.heal();
  },
  "lost messages": async () => {
    const member = pick(room.members),
      others = room.members.filter((other) => other !== member);
    await Promise.all(others.map((other) => member.link(other.state().id, { drop: 0.3 })));
    await pause();
    await Promise.all(others.map((other) => member.link(other.state().id)));
  },
};

async function disturb() {
  while (performance.now() < until) {
    const kind = pick(Object.keys(kinds));
    faults[kind] = (faults[kind] ?? 0) + 1;
    await kinds[kind]();
    await pause();
  }
}

await Promise.all([disturb(), ...machines.flatMap((_, page) => [client(page), client(page), client(page)])]);
await room.leader();
await machines[0].dispatch(-1);
machines.push((await room.join()).machine("history", rules));
for (let i = 0; i < 100 && machines.at(-1).state.present.length !== machines.length; i++) await sleep(100);
await room.settled();
assert.deepEqual([machines[0].state.present.length, machines[0].state.faults], [machines.length, 0]);
assert.deepEqual(machines.map(({ error }) => error).filter(Boolean), []);
await room.close();

const { ids } = machines[0].state,
  places = new Map(ids.map((id, place) => [id, place])),
  outcomes = {};
for (const { state } of machines) assert.equal(state.ids.join(), ids.join(), "two members have different states");
assert.equal(places.size, ids.length, "an action was applied twice");
const applied = actions.filter(({ outcome }) => outcome === "applied").sort((a, b) => a.place - b.place);
assert.ok(applied.length > 0);
for (const { id, outcome, place } of actions) {
  outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
  if (outcome === "applied") assert.equal(places.get(id), place, `action ${id} is lost or has moved`);
  else if (id % 10 === 0 || !["uncertain", "stopped"].includes(outcome))
    assert.ok(!places.has(id), `${id}: ${outcome}`);
}

// The order of the log respects real time, and the order of each page's calls.
let latestBegin = 0;
const lastOfPage = [];
for (const { id, page, began, ended } of applied) {
  assert.ok(ended > latestBegin, `action ${id} comes after one that began when it had ended`);
  assert.ok(id > (lastOfPage[page] ?? 0), `action ${id} comes after a later one of its page`);
  [latestBegin, lastOfPage[page]] = [Math.max(latestBegin, began), id];
}

// Subscribers see prefixes of the final state, and never an older one.
const lengths = [];
for (const { page, length, last } of seen) {
  assert.ok(
    ids[length - 1] === last && length >= (lengths[page] ?? 0),
    `page ${page} saw a state that is not in the history`,
  );
  lengths[page] = length;
}
console.log(JSON.stringify({ actions: actions.length, outcomes, statesSeen: seen.length, faults }));
