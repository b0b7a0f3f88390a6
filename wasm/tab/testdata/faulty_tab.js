// The Worker of a tab whose storage has a fault: see storage_faults_js_test.go. It counts the program's steps, and
// injects the fault at one of them. The browser's own storage does all the work, and reports all errors of space.

const stores = IDBObjectStore.prototype;
const files = self.FileSystemSyncAccessHandle?.prototype;
const folders = self.FileSystemDirectoryHandle?.prototype;

let job;
let steps = -Infinity; // no step counts before arm()
let resume;
let resumed = Promise.resolve();

/** Counts a step, and reports whether it is the one with the fault. */
function reachesFault() {
  if (++steps === job.Step) postMessage(["fault"]);
  return steps === job.Step;
}

/** Replaces a method, if this browser has it. The replacement gets a function that calls the original. */
function intercept(prototype, name, replacement) {
  const original = prototype?.[name];
  if (!original) return;
  prototype[name] = function (...args) {
    return replacement(original.bind(this), ...args);
  };
}

/** Returns more bytes than the quota allows. They are random, because browsers compress. */
function ballast() {
  const bytes = new Uint8Array(job.Quota + 65536);
  for (let i = 0; i < bytes.length; i += 65536) crypto.getRandomValues(bytes.subarray(i, i + 65536));
  return bytes;
}

let isSuspended = false;
function suspend() {
  isSuspended = true;
  resumed = new Promise((resolve) => (resume = resolve)).then(() => (isSuspended = false));
}

const faults = {
  // One write does not fit. The later ones do, as small writes often do after a large one has failed.
  full() {
    const enlarged = (value) => (value instanceof Uint8Array ? ballast() : { ...value, ballast: ballast() });
    for (const name of ["add", "put"]) {
      intercept(stores, name, (write, value, ...key) => write(reachesFault() ? enlarged(value) : value, ...key));
    }
    intercept(files, "write", (write, bytes, place) => write(bytes, reachesFault() ? { at: 2 * job.Quota } : place));
  },

  // The tab is suspended between two transactions, until the test resumes it.
  takeover() {
    intercept(IDBDatabase.prototype, "transaction", (begin, ...args) => {
      const transaction = begin(...args);
      transaction.addEventListener("complete", (event) => {
        if (reachesFault()) suspend();
        if (!isSuspended) return;
        event.stopImmediatePropagation();
        resumed.then(() => transaction.oncomplete?.(event));
      });
      return transaction;
    });
  },

  // The Worker ends. The test needs a moment to terminate it, in which no call may reach the storage.
  end() {
    const methods = [
      [IDBFactory.prototype, "open", "deleteDatabase"],
      [IDBDatabase.prototype, "transaction"],
      [stores, "add", "put", "delete"],
      [files, "write", "truncate", "flush"],
      [folders, "getFileHandle", "removeEntry"],
    ];
    for (const [prototype, ...names] of methods) {
      for (const name of names) {
        intercept(prototype, name, (call, ...args) => {
          if (reachesFault() || steps > job.Step) throw new Error("the Worker has ended");
          return call(...args);
        });
      }
    }
  },
};

/** Starts to count steps. The program waits for the result, so a takeover can also precede the first transaction. */
function arm() {
  steps = 0;
  if (job.Fault === "takeover" && reachesFault()) suspend();
  return resumed;
}

/** Stops counting steps. The result settles when the tab is not suspended. */
function disarm() {
  if (steps < job.Step) steps = -Infinity;
  return resumed;
}

/**
 * Makes the other tabs take this one for closed, and keeps it from hearing that they have taken its server. So only the
 * storage protects the log. The tab can still find out which servers the others run.
 */
function hideFromOtherTabs() {
  intercept(LockManager.prototype, "request", async (_, name, options, granted) => granted());
  intercept(BroadcastChannel.prototype, "postMessage", (post, message) => message === "who runs" && post(message));
  BroadcastChannel = class extends BroadcastChannel {
    constructor(name) {
      super(name);
      this.addEventListener("message", (event) => /^runs /.test(event.data) || event.stopImmediatePropagation());
    }
  };
}

onmessage = async ({ data }) => {
  if (data === "resume") return resume();
  job = JSON.parse(data.job);
  faults[job.Fault]();
  if (!job.InFiles) delete self.FileSystemFileHandle;
  hideFromOtherTabs();
  self.faultyTab = { job: data.job, arm, disarm };

  importScripts(`${location.origin}/wasm_exec.js`);
  const decoder = new TextDecoder();
  fs.writeSync = (_, bytes) => (postMessage(["output", decoder.decode(bytes)]), bytes.length);
  const go = new Go();
  go.argv = ["test.wasm", "-test.run=^TestFaultyTab$"];
  go.exit = (code) => postMessage(["exit", String(code)]);
  await go.run(await WebAssembly.instantiate(data.program, go.importObject));
};
