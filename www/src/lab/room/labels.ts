// What a tab of a lab room says about its servers and their clients.

import { words } from "../../ui/console-syntax";
import { duration } from "../../ui/labels";
import type { Asked, Operation, Raft, RoomState, Seat } from "./api";

/** A report that is older than this many milliseconds counts as old. */
const oldAfter = 2000;

/** The number of characters that a key and its value have beside a server on the ring. A longer value has at least
 * its last ones. */
const shortPair = 11,
  shortValue = 4;

/** Describes in few words what a server is doing. */
export function standing(seat: Seat): string {
  const digest = seat.digest,
    raft = digest?.raft;
  if (!seat.up) return digest ? "its tab is gone" : "no tab yet";
  if (!raft) return digest?.trouble ? "stopped" : "starting";
  if (seat.ageMs > oldAfter) return `silent for ${Math.round(seat.ageMs / 1000)} s`;
  // GetState does not distinguish a candidate from a follower.
  return raft.blocked ? "GetState does not return" : raft.leader ? "★ leader" : "does not lead";
}

/** Reports whether the link between two servers is cut. */
export function isCut({ cuts }: Pick<RoomState, "cuts">, a: number, b: number): boolean {
  return a !== b && (cuts ?? []).some((link) => link.includes(a) && link.includes(b));
}

/** Returns the server that leads, or -1. Of several, the one in the highest term counts. */
export function leaderOf(seats: readonly Seat[] | null): number {
  const terms = (seats ?? []).map(({ up, ageMs, digest }) =>
    up && ageMs <= oldAfter && digest?.raft?.leader ? digest.raft.term : -1,
  );
  const newest = Math.max(...terms);
  return newest < 0 ? -1 : terms.indexOf(newest);
}

/** Says why Start has refused a command in this tab. */
export function refusal({ me, seats }: Pick<RoomState, "me" | "seats">): string {
  const leader = leaderOf(seats);
  if (leader < 0) return "not accepted: no server leads";
  if (leader === me)
    return "Start returned false, but this server leads, as GetState says. Start is part B of the lab: it adds the command to the log and returns true";
  return `not accepted: S${leader} leads. Send it there`;
}

/** What clients of a database can ask, by name, and those of a service with shards. */
const forms = { put: "put KEY VALUE", append: "append KEY VALUE", get: "get KEY" };
const shardForms = { ...forms, join: "join GROUP", leave: "leave GROUP", move: "move SHARD GROUP" };

const meanings: Record<keyof typeof shardForms, string> = {
  put: "writes a key",
  append: "adds text to its value",
  get: "reads it",
  join: "gives shards to a group of this room",
  leave: "takes them from it, so that all its tabs can close",
  move: "moves one of the twelve shards",
};

/** Lists what the console can do in a room with a database. */
export function helpWords(sharded: boolean): string {
  return Object.entries(sharded ? shardForms : forms)
    .map(([kind, form]) => `${form}: ${meanings[kind as keyof typeof shardForms]}`)
    .join("\n");
}

/** Reads a line for the student's Clerk or, with shards, also for the controller. */
export function parseAsked(line: string, sharded = false): Asked {
  const [first = "", ...rest] = words(line).map(({ text }) => text),
    kind = first.normalize("NFKC").toLowerCase();
  const known: Partial<Record<string, string>> = sharded ? shardForms : forms;
  const form = known[kind],
    all = Object.values(known);
  if (!form) throw new Error(`write ${all.slice(0, -1).join(", ")} or ${all.at(-1)}`);
  const [key, value = ""] = rest,
    want = form.split(" ").length - 1;
  if (!key || rest.length !== want) {
    const advice = rest.length > want && want === 2 && kind !== "move" ? " (put quotes around text with spaces)" : "";
    throw new Error(`write ${form}${advice}`);
  }
  return { kind: kind as Asked["kind"], key, value };
}

/** Describes an operation: "append x 2". */
export function operationWords({ kind, key, value, done, failed }: Operation): string {
  if (kind !== "get") return `${kind} ${key} ${value}`.trim();
  return done && !failed ? `get ${key}: ${value === "" ? "nothing" : value}` : `get ${key}`;
}

/** Answers a line of the console. */
export function answerWords(op: Operation): string {
  const { kind, key, value, by, waitedMs } = op;
  const did = {
    put: `${key} = ${JSON.stringify(value)}`,
    append: `appended to ${key}`,
    get: value === "" ? `${key} is empty` : `${key} = ${JSON.stringify(value)}`,
    join: `group ${key} has joined`,
    leave: `group ${key} has left`,
    move: `shard ${key} is in group ${value}`,
  }[kind];
  return `${did}  ·  ${duration(waitedMs).replace(" ", "\u00a0")}${by < 0 ? "" : `, from S${by}`}`;
}

/** Says what is wrong with a value to which one client has appended the numbers from 1 to n, or returns "". */
export function lostWords(key: string, value: string, n: number): string {
  const there = value.split(" ");
  for (let i = 1; i <= n; i++) {
    const times = there.filter((text) => text === String(i)).length;
    if (times === 0)
      return `The database has lost a write: the client was told that ${i} is in ${key}, and it is not there any more.`;
    if (times > 1)
      return `The database has carried out a write twice: ${i} is in ${key} ${times} times, and was written once.`;
  }
  return "";
}

/** Describes what a server has carried out last: the keys that changed, or the commands. */
export function holds({ database, recent }: Raft): string {
  if (!database) return (recent ?? []).map(({ index, text }) => `${index}: ${text}`).join("   ");
  const latest = database.latest ?? [],
    more = database.keys - latest.length;
  return (
    latest.map(({ key, value }) => `${key}\u00a0=\u00a0${value}`).join("   ") + (more > 0 ? `   and ${more} more` : "")
  );
}

/** The same in a few words. Of a long value it has the end, where text is appended. */
export function newest({ database, index }: Raft): string {
  const [pair] = database?.latest ?? [];
  if (!pair) return database ? "" : `applied ${index}`;
  const { key, value } = pair,
    most = Math.max(shortValue, shortPair - key.length);
  return `${key} = ${value.length > most ? `…${value.slice(1 - most).trimStart()}` : value}`;
}
