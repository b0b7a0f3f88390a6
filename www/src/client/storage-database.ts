// Reads the database in which a storage lists its rooms and servers. wasm/internal/disk describes and writes it.

/** Calls `read` with a storage's database, and closes it afterwards. Resolves to undefined if there is none. */
export async function readDatabase<T>(storage: string, read: (database: IDBDatabase) => Promise<T>) {
  let isMissing = false;
  const opening = indexedDB.open(storage);
  opening.onupgradeneeded = () => {
    isMissing = true;
    opening.transaction!.abort();
  };
  const database = await resultOf(opening).catch((error: unknown) => {
    if (!isMissing) throw error;
  });
  try {
    return database ? await read(database) : undefined;
  } finally {
    database?.close();
  }
}

export function resultOf<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = (event) => {
      event.preventDefault(); // otherwise Firefox also reports it as an error of the page or the Worker
      reject(request.error);
    };
  });
}
