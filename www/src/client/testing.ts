// tabraft/testing: an in-memory room for unit tests in Node. Each member runs the real tab.wasm and client; only
// storage and network are simulated. All members share the test's thread.

import { readFile } from "node:fs/promises";
import { clearTimeout, setImmediate, setTimeout } from "node:timers"; // fake timers replace only the global ones
import type { Page, Tabraft, Voting } from "./api";
import { Client } from "./client";
import { runGo, type GoRuntime } from "../platform/go";
import type { OpenMachine } from "./machine/machine";
import { machineFailure } from "./machine/rules";
import { checkNames, checkQuorum, joinOptions } from "./options";
import { failure } from "./store";
import type { Room, RoomOptions } from "./testing-api";

/** The text of wasm_exec.js, which www/dev/pack fills in. */
declare const RUNTIME: string;

/** A wait longer than this many milliseconds counts as a hang. */
const hangTimeout = 30_000;
const maxVoters = 5;
const maxMembers = 64;
/** settled() stops waiting for an idle room after this many passes, because an application may never stop writing. */
const maxPasses = 20;

let program: Promise<WebAssembly.Module> | undefined;

/** Returns how many of the given number of members vote once the room has settled. */
function votersAmong(members: number, quorum: Voting["quorum"]): number {
  if (quorum === "host") return 1;
  const mustBeOdd = quorum === "dynamic" && members % 2 === 0;
  return Math.min(maxVoters, mustBeOdd ? members - 1 : members);
}

export async function createRoom(options: RoomOptions = {}): Promise<Room> {
  if (typeof options !== "object" || options === null) throw failure("invalid", "write createRoom({ members: 3 })");
  checkNames("the options of createRoom()", options, ["members", ...joinOptions]);
  const { members: count = 3, quorum = "fixed" } = options;
  checkQuorum(quorum);
  if (!Number.isInteger(count) || count < 1 || count > maxMembers) {
    throw failure("invalid", `write createRoom({ members: 3 }), with 1 to ${maxMembers} members`);
  }
  const module = await (program ??= readFile(new URL("./tab.wasm", import.meta.url)).then(WebAssembly.compile));
  const members: Tabraft[] = [],
    away = new Set<Tabraft>(),
    isolated = new Set<Tabraft>(),
    ends: (() => void)[] = [];
  const network = new Network();
  const connected = () => members.filter((member) => !away.has(member) && !isolated.has(member));
  let fragment = "";

  async function add(): Promise<Tabraft> {
    const { client, end } = await startMember(module, network, { fragment, quorum });
    ends.push(end);
    fragment ||= new URL(client.state().room.link).hash;
    members.push(client);
    client.on("end", () => away.add(client));
    return client;
  }

  /** Waits until the connected members have joined, and the set of voters is complete. */
  const admitted = () =>
    until("the members to join", async () => {
      const states = await Promise.all(connected().map((member) => member.fresh()));
      return states.every(
        ({ leader, role, voting, configuration: { voters, outgoing, committed } }) =>
          leader !== "" &&
          voting.quorum === quorum &&
          committed &&
          outgoing.length === 0 &&
          voters.length >= votersAmong(states.length, quorum) &&
          role !== "joining" &&
          (role !== "learner" || quorum !== "fixed"),
      );
    });

  const known = (member: Tabraft) => {
    if (!members.includes(member)) throw failure("invalid", "this is not one of room.members");
    return member;
  };

  const room: Room = {
    members,
    async join() {
      const member = await add();
      await admitted();
      return member;
    },
    async leader() {
      let found: Tabraft | undefined;
      await until("a leader", async () => {
        const all = connected(),
          states = await Promise.all(all.map((member) => member.fresh()));
        found = all.find((_, i) => states.every(({ leader }) => leader === states[i]!.id));
        return found !== undefined;
      });
      return found!;
    },
    async stop(member) {
      away.add(known(member));
      await member.crash();
    },
    async start(member) {
      await known(member).restart();
      away.delete(member);
      if (isolated.has(member)) await member.isolate(true); // a crash clears injected faults
    },
    async cutOff(member) {
      isolated.add(known(member));
      await member.isolate(true);
    },
    async heal() {
      await Promise.all([...isolated].filter((member) => !away.has(member)).map((member) => member.isolate(false)));
      isolated.clear();
    },
    async settled() {
      let found: Progress = "busy";
      for (let pass = 0; pass < maxPasses && found === "busy"; pass++) {
        await until("the members to settle", async () => (found = await catchUp(connected() as Client[])) !== "behind");
      }
      compareStates((connected() as Client[]).flatMap((member) => member.openMachines()));
    },
    async close() {
      for (const end of ends.splice(0)) end();
    },
  };
  try {
    for (let i = 0; i < count; i++) await add();
    await admitted();
  } catch (error) {
    await room.close();
    throw error;
  }
  return room;
}

/** "busy" means that the members have caught up, but that something else has happened meanwhile. */
type Progress = "behind" | "busy" | "idle";

/**
 * Lets members catch up with every acknowledged write. They are idle if none has made a call meanwhile, and no log has
 * grown. Each step of an arrival, a departure or a lock does one or the other.
 */
async function catchUp(members: Client[]): Promise<Progress> {
  const countCalls = () => members.reduce((sum, member) => sum + member.callCount(), 0),
    ownCalls = 3 * members.length,
    callsIfIdle = countCalls() + ownCalls;
  // A linearizable read returns once the member has applied all earlier commits. The watches may still be delivering an
  // earlier round of changes at that point, so a second read is needed.
  const read = (member: Client) =>
    member.get("settled").then(
      ({ index }) => (member.isSettled() ? index : undefined),
      () => undefined,
    );
  const applied = await Promise.all(members.map(read));
  if (applied.includes(undefined) || (await Promise.all(members.map(read))).includes(undefined)) return "behind";
  const lastIndexes = await Promise.all(members.map(lastIndexOf));
  await new Promise(setImmediate); // lets the members react to what came with these answers
  return countCalls() === callsIfIdle && new Set([...applied, ...lastIndexes]).size <= 1 ? "idle" : "busy";
}

/** Throws if machines differ after the same actions. Pages find that out only at the next snapshot. */
function compareStates(machines: OpenMachine[]): void {
  const states = new Map<string, string>();
  for (const { rules, position, error } of machines) {
    if (error) throw error;
    if (!position) continue;
    const place = JSON.stringify([rules.name, rules.version, position.at]),
      state = JSON.stringify(position.state),
      other = states.get(place) ?? state;
    if (state !== other) {
      throw machineFailure(
        rules,
        "diverged",
        `has different states after the same actions: ${showDifference(other, state)}. ` +
          "Its functions must be deterministic, so they must not use Math.random(), Date.now() or variables that " +
          "change. Put such values into the action, or use random() from the third argument.",
      );
    }
    states.set(place, state);
  }
}

/** Shows two different texts around their first difference. */
function showDifference(a: string, b: string): string {
  const context = 60;
  let at = 0;
  while (a[at] === b[at]) at++;
  return [a, b].map((text) => text.slice(Math.max(0, at - context), at + context)).join(" and ");
}

/** Resolves to the last index of a member's log, or to undefined if the member has just left. */
const lastIndexOf = (member: Client): Promise<number | undefined> =>
  member.fresh().then(
    ({ lastIndex }) => lastIndex,
    () => undefined,
  );

async function until(what: string, done: () => Promise<boolean>): Promise<void> {
  for (
    const began = now();
    !(await done());
    await new Promise<void>((next) => {
      setTimeout(next, 5);
    })
  ) {
    if (now() - began > hangTimeout) {
      throw failure("no-leader", `waited ${hangTimeout / 1000} s for ${what}: are most members connected?`);
    }
  }
}

const now = performance.now.bind(performance);

/** Starts a server with its own global object. */
async function startMember(module: WebAssembly.Module, network: Network, room: Pick<Page, "fragment" | "quorum">) {
  let isOver = false,
    hear: (calls: string) => void = () => {};
  const timers = new Set<NodeJS.Timeout>(),
    channels = new Set<Channel>();
  const later = (run: () => void) => {
    setImmediate(() => {
      if (!isOver) run();
    });
  };
  const end = (why = "the room is closed") => {
    if (isOver) return;
    isOver = true;
    for (const timer of timers) clearTimeout(timer);
    for (const channel of channels) channel.close();
    client.end(why, "");
  };
  const client = new Client(() => end("this member has left the cluster"));
  const page = { ...room, signal: "", base: "memory:", volatile: true, settings: { removeAfterMs: 0 } };
  const set = (run: () => void, ms = 0) => {
    const timer = setTimeout(() => {
      timers.delete(timer);
      run();
    }, ms);
    timers.add(timer);
    return timer;
  };
  const clear = (timer: NodeJS.Timeout) => {
    timers.delete(timer);
    clearTimeout(timer);
  };
  const world = {
    Object,
    Array,
    Uint8Array,
    JSON,
    Date,
    TextEncoder,
    TextDecoder,
    console,
    crypto,
    performance: { now },
    setTimeout: set,
    clearTimeout: clear,
    BroadcastChannel: function (name: string) {
      const channel = network.open(name, later);
      channels.add(channel);
      return channel;
    },
    tabraftRuns: { live: () => () => {}, onOver: () => () => {} },
    tabraftHost: {
      page: JSON.stringify(page),
      tell: (batch: string) => later(() => client.receive(batch)),
      up: (take: typeof hear) => {
        hear = take;
      },
    },
  } as object as { Go: new () => GoRuntime };
  new Function("globalThis", `with (globalThis) { ${RUNTIME} }`)(world);
  const go = new world.Go(),
    instance = await WebAssembly.instantiate(module, go.importObject);
  client.open((calls) => later(() => hear(calls)));
  await new Promise<void>((resolve, reject) => {
    client.on("state", () => resolve());
    client.on("end", ({ message }) => reject(failure("failed", message)));
    runGo(go, instance).then(
      () => end("the member's program has ended"),
      (error) => end(String(error)),
    );
  });
  return { client, end };
}

/** The subset of BroadcastChannel that a server uses. */
interface Channel {
  onmessage: ((event: { data: unknown }) => void) | null;
  postMessage(data: unknown): void;
  close(): void;
}

/** The BroadcastChannels of a room. */
class Network {
  #byName = new Map<string, Set<(data: unknown) => void>>();

  /** Opens a channel. `later` schedules a function on the event loop, on behalf of the member that owns the channel. */
  open(name: string, later: (run: () => void) => void): Channel {
    const all = this.#byName.get(name) ?? new Set();
    this.#byName.set(name, all);
    const receive = (data: unknown) => later(() => channel.onmessage?.({ data }));
    const channel: Channel = {
      onmessage: null,
      postMessage: (data) => {
        for (const other of all) if (other !== receive) other(data);
      },
      close: () => void all.delete(receive),
    };
    all.add(receive);
    return channel;
  }
}
