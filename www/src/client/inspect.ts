// cluster.inspect(): describes what a page's server has, including what entries() hides.

import type { Inspection, Participant, State } from "./api";
import { Log, machinesPrefix } from "./machine/log";
import type { OpenMachine } from "./machine/machine";

/** A lock's key is this prefix, its name, a NUL and a ticket: see raft/kv/lock.go. */
const locksPrefix = "\0lock/";
/** The name of an ephemeral key's owner begins with the ID of its server. */
const idLength = 16;

interface Owned {
  Key: string;
  Owner: string;
}

export async function inspect(
  call: (name: string, args?: object) => Promise<unknown>,
  state: State,
  open: OpenMachine[],
): Promise<Inspection> {
  const [entries, machineKeys, lockKeys] = (await Promise.all([
    call("entries"),
    state.cluster ? call("read", { id: state.cluster, prefix: machinesPrefix }) : {},
    call("owned", { prefix: locksPrefix }),
  ])) as [Record<string, string>, Record<string, string>, Owned[] | null];
  return {
    entries,
    machines: describeMachines(new Map(Object.entries(machineKeys)), open),
    locks: describeLocks(lockKeys ?? [], state),
    voters: state.members.filter(({ voter }) => voter).map(({ id }) => participant(state, id)),
  };
}

const nameIn = (key: string, prefix: string) => key.slice(prefix.length).split("\0")[0]!;

function participant({ members }: State, id: string): Participant {
  const { name = "", device = "", self = false } = members.find((member) => member.id === id) ?? {};
  return { id, name, device, self };
}

function describeMachines(values: Map<string, string>, open: OpenMachine[]): Inspection["machines"] {
  const machines = new Map<string, Inspection["machines"][string]>();
  for (const name of new Set([...values.keys()].map((key) => nameIn(key, machinesPrefix)))) {
    const log = new Log(name);
    log.values = values;
    const { snapshot } = log;
    if (!snapshot || snapshot.deleted) continue;
    const { version } = snapshot,
      running = open.find(({ rules, position }) => rules.name === name && rules.version === version && position),
      { at, state } = running?.position ?? { at: snapshot.at, state: JSON.parse(log.text(snapshot)) as unknown };
    const later = Array.from({ length: log.length - at }, (_, i) => log.entry(at + 1 + i));
    machines.set(name, { version, state, unapplied: later.flatMap((entry) => entry?.actions ?? []) });
  }
  return Object.fromEntries(machines);
}

/** The first key of each lock is its holder's. */
function describeLocks(keys: Owned[], state: State): Inspection["locks"] {
  const locks = new Map<string, Inspection["locks"][string]>();
  for (const { Key: key, Owner: owner } of keys) {
    const name = nameIn(key, locksPrefix),
      server = participant(state, owner.slice(0, idLength)),
      lock = locks.get(name);
    if (lock) lock.waiting.push(server);
    else locks.set(name, { holder: server, waiting: [] });
  }
  return Object.fromEntries(locks);
}
