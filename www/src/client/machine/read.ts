// cluster.read(): computes a machine's state from a copy of its keys, without writing anything.

import type { Definition } from "../api";
import { Log, type Position } from "./log";
import { parseState } from "./references";
import { applyEntry, checkDefinition, machineFailure, migrateState } from "./rules";

export async function readMachine<S, A>(
  readKeys: (prefix: string) => Promise<Record<string, string>>,
  name: string,
  definition: Definition<S, A>,
): Promise<S> {
  const rules = checkDefinition(name, definition),
    log = new Log(name);
  log.values = new Map(Object.entries(await readKeys(log.prefix)));
  const { snapshot } = log;
  if (!snapshot || snapshot.deleted) return rules.initial;
  const { version, seed } = snapshot,
    stored = [log.text(snapshot), log.references(snapshot)] as const;
  if (version > rules.version) {
    throw machineFailure(rules, "outdated", `has version ${version} in that history: reload the page`);
  }
  const state = version < rules.version ? migrateState(rules, ...stored, version) : (parseState(...stored) as S);
  let now: Position<S> = { ...snapshot, state };
  while (now.at < log.length) now = applyEntry(rules, seed, now, log.entry(now.at + 1)!, { oldest: version }).after;
  return now.state;
}
