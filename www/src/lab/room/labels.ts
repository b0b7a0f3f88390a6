// The texts of a lab room about servers and operations, and the syntax of its console.

import { splitWords } from "../../ui/console-syntax";
import { duration } from "../../ui/labels";
import { ownValue } from "../../ui/own";
import type { ClientRequest } from "./api";
import type { Operation, Raft, Seat } from "./state-json";
import { groupOf, type Network, silentAfter } from "./quorum";

/** The reason given for a server that the user has crashed. */
export const crashedByUser = "you crashed it";

/**
 * On the ring, a key and its value together take at most shortPair characters. However long the key is, the value gets
 * at least shortValue characters.
 */
const shortPair = 11,
  shortValue = 4;

export function roleOf({ leader, candidate }: Raft): "leader" | "candidate" | "follower" {
  return leader ? "leader" : candidate ? "candidate" : "follower";
}

/** Describes a server in a few words. */
export function status({ up, ageMs, digest }: Seat): string {
  // A tab that is stalled for long loses its connection, just as a closed one does.
  if (!up) return digest ? "away" : "not started";
  if (!digest?.raft) return digest?.trouble ? "crashed" : "starting";
  if (ageMs > silentAfter) return `silent for ${Math.round(ageMs / 1000)} s`;
  return digest.raft.blocked ? "GetState hangs" : roleOf(digest.raft);
}

/** Returns a Raft's variables, with the name of its role added to a numeric variable called role or state. */
export function withRoleName(raft: Raft): Record<string, string> {
  const named = ([name, value]: [string, string]): [string, string] => [
    name,
    /^(role|state)$/i.test(name) && /^\d$/.test(value) ? `${roleOf(raft)} (${value})` : value,
  ];
  return Object.fromEntries(Object.entries(raft.variables ?? {}).map(named));
}

/**
 * Explains why Start at a server has rejected a command. The last reports may be older than an election, so they cannot
 * show that Start was wrong to do so.
 */
export function refusal(network: Network, seat: number): string {
  const { leader, available } = groupOf(network);
  if (leader === seat) return `rejected: Start returned false at S${seat}, which was the leader at its last report`;
  if (leader >= 0) return `rejected: S${seat} is cut off from the leader, S${leader}`;
  return available ? "rejected: the majority has no leader yet" : "rejected: no server can reach a majority";
}

/** The syntax of each console command, for a database and for a sharded one. */
const forms = { put: "put KEY VALUE", append: "append KEY VALUE", get: "get KEY" };
const shardForms = { ...forms, join: "join GROUP", leave: "leave GROUP", move: "move SHARD GROUP" };

const meanings: Record<keyof typeof shardForms, string> = {
  put: "writes a key",
  append: "appends to the value of a key",
  get: "reads a key",
  join: "moves some shards to a group",
  leave: "moves all shards away from a group",
  move: "moves one shard",
};

/** Lists the console's commands in a room with a database. */
export function helpText(sharded: boolean): string {
  return Object.entries(sharded ? shardForms : forms)
    .map(([kind, form]) => `${form}: ${meanings[kind as keyof typeof shardForms]}`)
    .join("\n");
}

/** Parses a console line into a request for the student's Clerk or controller. */
export function parseRequest(line: string, sharded = false): ClientRequest {
  const [first = "", ...rest] = splitWords(line).map(({ text }) => text),
    kind = first.normalize("NFKC").toLowerCase();
  const known: Record<string, string> = sharded ? shardForms : forms;
  const form = ownValue(known, kind),
    all = Object.values(known);
  if (!form) throw new Error(`usage: ${all.slice(0, -1).join(", ")} or ${all.at(-1)}`);
  const [key, value = ""] = rest,
    want = form.split(" ").length - 1;
  if (!key || rest.length !== want) {
    const advice = rest.length > want && want === 2 && kind !== "move" ? " (put quotes around text with spaces)" : "";
    throw new Error(`usage: ${form}${advice}`);
  }
  return { kind: kind as ClientRequest["kind"], key, value };
}

/** Describes an operation: "append x 2". */
export function formatOperation({ kind, key, value, done, failed }: Operation): string {
  if (kind !== "get") return `${kind} ${key} ${value}`.trim();
  return done && !failed ? `get ${key}: ${value === "" ? "nothing" : value}` : `get ${key}`;
}

/** Formats the console's reply to a completed operation. */
export function formatReply(op: Operation): string {
  const { kind, key, value, by, waitedMs } = op;
  const did = {
    put: `${key} = ${JSON.stringify(value)}`,
    append: `appended to ${key}`,
    get: value === "" ? `${key} is empty` : `${key} = ${JSON.stringify(value)}`,
    join: `group ${key} has joined`,
    leave: `group ${key} has left`,
    move: `shard ${key} moved to group ${value}`,
  }[kind];
  return `${did}  ·  ${duration(waitedMs).replace(" ", "\u00a0")}${by < 0 ? "" : `, from S${by}`}`;
}

/** Checks a value to which the numbers 1 to n were appended. Returns the error, or "". */
export function checkAppends(key: string, value: string, n: number): string {
  const there = value.split(" ");
  for (let i = 1; i <= n; i++) {
    const times = there.filter((text) => text === String(i)).length;
    if (times === 0) return `The database lost a write: appending ${i} to ${key} succeeded, but ${i} is missing.`;
    if (times > 1)
      return `The database applied a duplicate: ${i} was appended to ${key} once, but appears ${times} times.`;
  }
  return "";
}

/** Lists a server's most recently changed keys or, for a bare Raft, its most recently applied commands. */
export function contents({ database, recent }: Raft): string {
  if (!database) return (recent ?? []).map(({ index, text }) => `${index}: ${text}`).join("   ");
  const latest = database.latest ?? [],
    more = database.keys - latest.length;
  return (
    latest.map(({ key, value }) => `${key}\u00a0=\u00a0${value}`).join("   ") + (more > 0 ? `   and ${more} more` : "")
  );
}

/** Formats a key and its value for the ring. A long value is cut at its start, so that appended text stays visible. */
export function shortPairText({ key, value }: { key: string; value: string }): string {
  const most = Math.max(shortValue, shortPair - key.length);
  return `${key} = ${value.length > most ? `…${value.slice(1 - most).trimStart()}` : value}`;
}
