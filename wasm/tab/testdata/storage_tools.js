// What storage_faults_js_test.go does to a storage from outside. name is the storage's name.
(() => {
  const answer = (request) =>
    new Promise((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });
  const folderOf = async (name) => (await navigator.storage.getDirectory()).getDirectoryHandle(name);

  return {
    compile: () => WebAssembly.compileStreaming(fetch("/test.wasm")),

    startWorker: (source) => new Worker(URL.createObjectURL(new Blob([source], { type: "text/javascript" }))),

    /** Resolves when the browser has closed the files of a terminated Worker. */
    async awaitClosedFiles(name) {
      const folder = await folderOf(name).catch(() => []);
      for await (const file of folder.values()) {
        let handle;
        while (!handle) handle = await file.createSyncAccessHandle().catch(() => undefined);
        handle.close();
      }
    },

    /** Stores a room with one server and one save, as version 2 of the database did. */
    async makeVersion2(name, room, server, savesName, save) {
      const request = indexedDB.open(name, 2);
      request.onupgradeneeded = () => {
        const database = request.result;
        database.createObjectStore("rooms", { keyPath: "token" }).add(room);
        database.createObjectStore("servers", { keyPath: "id" }).add(server);
        for (let i = 0; i < 32; i++) database.createObjectStore(`saves ${String(i).padStart(2, "0")}`);
        const saves = request.transaction.objectStore(savesName);
        saves.add(save, [server.id, 1]);
        saves.add("a tab", [server.id, "owner"]);
        saves.add(1, [server.id, "last"]);
      };
      (await answer(request)).close();
    },

    /** Resolves to the names of the files or databases that hold the servers' logs. */
    async logs(name, inFiles) {
      if (inFiles) return Array.fromAsync((await folderOf(name)).keys());
      return (await indexedDB.databases()).map((database) => database.name).filter((own) => own.startsWith(`${name}/`));
    },

    /** Deletes a storage, so that it does not use up the quota. */
    async remove(name, inFiles) {
      for (const database of await indexedDB.databases()) {
        if (database.name.startsWith(name)) await answer(indexedDB.deleteDatabase(database.name));
      }
      if (!inFiles) return;
      await (await navigator.storage.getDirectory()).removeEntry(name, { recursive: true });
    },
  };
})();
