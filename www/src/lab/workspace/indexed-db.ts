// An IndexedDB database with one store, version 1. If what is stored changes, the version changes,
// and #open moves the old data. An older page then leaves the new data as it is.

/** Is thrown if a newer version of the page has stored the data. */
export class NewerData extends Error {
  override message =
    "a newer tabraft has stored this data. Use a newer tabraft: reload the page. If that does not help, ask the people who serve it to update it";
}

export class Database {
  #opened: Promise<IDBDatabase> | undefined;

  constructor(
    readonly name: string,
    readonly store: string,
  ) {}

  /** Runs a transaction. Resolves when its changes are durable. */
  async run(mode: IDBTransactionMode, body: (store: IDBObjectStore) => void): Promise<void> {
    const begin = async () =>
      (await (this.#opened ??= this.#open())).transaction(this.store, mode, { durability: "strict" });
    const transaction = await begin().catch(() => {
      this.#opened = undefined; // the browser may have closed the database
      return begin();
    });
    return new Promise((resolve, reject) => {
      transaction.oncomplete = () => resolve();
      transaction.onabort = () => reject(transaction.error ?? new Error("the transaction was aborted"));
      body(transaction.objectStore(this.store));
    });
  }

  #open(): Promise<IDBDatabase> {
    return new Promise((resolve, reject) => {
      const request = indexedDB.open(this.name, 1);
      request.onupgradeneeded = () => {
        request.result.createObjectStore(this.store);
      };
      request.onerror = () => reject(request.error?.name === "VersionError" ? new NewerData() : request.error);
      request.onblocked = () => reject(new Error("another tab holds an older version of the storage open"));
      request.onsuccess = () => {
        // Somebody deletes the database, or a newer page opens it. Neither must wait for this connection.
        request.result.onversionchange = () => request.result.close();
        resolve(request.result);
      };
    });
  }
}
