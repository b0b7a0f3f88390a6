// An IndexedDB database with one object store. A change of the stored format needs a new version and a migration in
// #open. An older version of the page then refuses to touch the data.

/** Thrown if a newer version of the page has stored the data. */
export class NewerData extends Error {
  override message =
    "a newer tabraft has stored this data. Use a newer tabraft: reload the page. " +
    "If that does not help, ask the site's owner to update it";
}

// A frozen page still gets other tabs' messages, but not the results of its requests. So its transaction would never
// end, and would block the database for all tabs. The page therefore aborts its transactions when it is frozen, and
// begins none until it resumes.
const running = new Set<IDBTransaction>();
let resumed: Promise<unknown> | undefined;

globalThis.document?.addEventListener("freeze", () => {
  resumed = new Promise((resolve) => document.addEventListener("resume", resolve, { once: true }));
  for (const transaction of running) {
    try {
      transaction.abort();
    } catch {
      // It is committing, which the browser finishes by itself.
    }
  }
});

export class Database {
  #opened: Promise<IDBDatabase> | undefined;

  constructor(
    readonly name: string,
    readonly store: string,
  ) {}

  /** Runs a transaction. Resolves when its changes are durable. */
  async run(mode: IDBTransactionMode, body: (store: IDBObjectStore) => void): Promise<void> {
    await resumed;
    const begin = async () =>
      (await (this.#opened ??= this.#open())).transaction(this.store, mode, { durability: "strict" });
    const transaction = await begin().catch(() => {
      this.#opened = undefined; // the browser may have closed the database
      return begin();
    });
    running.add(transaction);
    return new Promise<void>((resolve, reject) => {
      transaction.oncomplete = () => resolve();
      transaction.onabort = () => reject(transaction.error ?? new Error("the transaction was aborted"));
      body(transaction.objectStore(this.store));
    }).finally(() => running.delete(transaction));
  }

  /** Returns the result of one request. */
  async read<T>(ask: (store: IDBObjectStore) => IDBRequest): Promise<T> {
    let request: IDBRequest | undefined;
    await this.run("readonly", (store) => (request = ask(store)));
    return request!.result as T;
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
        // Close the connection so that it does not block a deletion or a newer page's upgrade.
        request.result.onversionchange = () => request.result.close();
        resolve(request.result);
      };
    });
  }
}

/** Says why the storage has failed. */
export function causeOf(error: unknown): string {
  if (error instanceof DOMException && error.name === "QuotaExceededError") return "its storage or the disk is full";
  // Firefox reports a full disk in this way.
  if (error instanceof DOMException && error.name === "AbortError") return "a write failed, perhaps on a full disk";
  return error instanceof NewerData ? error.message : String(error);
}
