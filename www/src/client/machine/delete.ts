// cluster.deleteMachine(): one command replaces the snapshot by a tombstone, which stops all replicas. Further commands
// free the space.

import type { Failure } from "../api";
import type { Update } from "../store";
import { Log, type Snapshot } from "./log";
import type { Host } from "./machine";
import { checkName } from "./rules";

export async function deleteMachine(host: Host, name: string): Promise<void> {
  checkName(name);
  const log = new Log(name);
  for (;;) {
    const [snapshot, length] = await Promise.all([host.get(log.head), host.get(log.key)]);
    if (snapshot === null) return;
    if (!(await succeeds(host, log.tombstone(snapshot, Number(length))))) continue;
    for (const command of await cleanup(host, log, JSON.parse(snapshot) as Snapshot)) await succeeds(host, command);
    return;
  }
}

/** Sends a command, and reports whether its conditions held. */
async function succeeds(host: Host, command: Update): Promise<boolean> {
  try {
    await host.write(command);
    return true;
  } catch (error) {
    if ((error as Failure).code === "mismatch") return false;
    throw error;
  }
}

/**
 * Waits until the page's copy of the log no longer has the deleted machine, so that a later machine() cannot load it.
 * Returns the commands that delete the machine's remaining keys.
 */
async function cleanup(host: Host, log: Log, deleted: Snapshot): Promise<Update[]> {
  const ends: (() => void)[] = [];
  try {
    return await new Promise((resolve, reject) => {
      ends.push(host.onServerChange(() => resolve([]), reject));
      ends.push(
        host.watch(log.prefix, (values) => {
          log.values = values;
          const { snapshot } = log;
          if (snapshot?.deleted) resolve(log.cleanup());
          else if (snapshot && snapshot.seed !== deleted.seed) resolve([]); // another page has recreated the machine
        }),
      );
    });
  } finally {
    for (const end of ends) end();
  }
}
