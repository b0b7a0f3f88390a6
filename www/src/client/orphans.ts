// Deletes orphans, which are logs that the storage's list of servers lacks. Earlier releases left them when a deletion
// was interrupted. wasm/internal/disk describes the storage.
//
// A server that is being created is not in the list either, but its files are still empty then, and its database does
// not exist yet. So a log is an orphan if it is first seen with data, and is found missing from the list after that.
//
// This runs in a Worker, because a page that is frozen within a transaction would block the other tabs.

import { readDatabase, resultOf } from "./storage-database";

/** The version of the database that this file understands. */
const schemaVersion = 7;

/** A server's file or database. */
interface StoredLog {
  server: string;
  hasData(): Promise<boolean>;
  remove(): Promise<unknown>;
}

/** Never rejects, because the next page tries again, and the server reports a storage that has failed. */
export async function deleteOrphans(storage: string): Promise<void> {
  await Promise.allSettled([filesOf, databasesOf].map(async (list) => deleteUnlisted(storage, await list(storage))));
}

async function deleteUnlisted(storage: string, logs: StoredLog[]): Promise<void> {
  if (logs.length === 0) return;
  const listed = await listServers(storage),
    suspects = new Set<string>();
  for (const log of logs) if (!listed.includes(log.server) && (await log.hasData())) suspects.add(log.server);
  if (suspects.size === 0) return;
  for (const server of await listServers(storage)) suspects.delete(server);
  await Promise.allSettled(logs.filter(({ server }) => suspects.has(server)).map((log) => log.remove()));
}

async function filesOf(storage: string): Promise<StoredLog[]> {
  const folder = await (await navigator.storage.getDirectory()).getDirectoryHandle(storage),
    logs: StoredLog[] = [];
  for await (const name of (folder as unknown as { keys(): AsyncIterable<string> }).keys()) {
    const server = /^([\da-f]{16})-[ab]$/.exec(name)?.[1];
    const hasData = async () => (await (await folder.getFileHandle(name)).getFile()).size > 0;
    if (server)
      logs.push({ server, hasData: () => hasData().catch(() => false), remove: () => folder.removeEntry(name) });
  }
  return logs;
}

async function databasesOf(storage: string): Promise<StoredLog[]> {
  return (await indexedDB.databases()).flatMap(({ name = "" }) => {
    const server = name.slice(`${storage}/`.length),
      isLog = name === `${storage}/${server}` && /^[\da-f]{16}$/.test(server);
    return isLog ? [{ server, hasData: async () => true, remove: async () => indexedDB.deleteDatabase(name) }] : [];
  });
}

/** Resolves to the IDs of the storage's servers. Rejects if the database is missing, or of another version. */
async function listServers(storage: string): Promise<string[]> {
  const servers = await readDatabase(storage, async (database) => {
    if (database.version !== schemaVersion) throw new Error("the storage is of another version");
    return resultOf(database.transaction("servers").objectStore("servers").getAllKeys());
  });
  if (!servers) throw new Error("the storage has no database");
  return servers as string[];
}
