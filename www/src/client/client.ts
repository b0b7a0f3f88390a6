// Client is the page's end of the connection to its server, which runs in a Worker. It sends calls, and receives
// answers, events and state updates. The server's end is wasm/cmd/tab/page.go.
//
// Each message has a high fixed cost, so all calls made in one event loop task go into one message, and so do all
// results of one iteration of the server's loop.

import type {
  Definition,
  Events,
  Failure,
  Held,
  Kept,
  LogEntry,
  Machine,
  Result,
  State,
  Tabraft,
  Updated,
} from "./api";
import { Freshness } from "./freshness";
import { inspect } from "./inspect";
import { lead, lock } from "./lock";
import { Requests } from "../platform/requests";
import { deleteMachine } from "./machine/delete";
import { machine, type Host, type OpenMachine } from "./machine/machine";
import { readMachine } from "./machine/read";
import { untilUsable } from "./next-history";
import { checkNames } from "./options";
import { Replacements } from "./status";
import { failure, callGuarded, retry, toText, update, updateAll, type Server, type Update } from "./store";
import { toSortedObject, Watches, type Changes, type Listener } from "./watch";

/** One message from the server. */
interface Batch {
  events?: { kind: string; data: unknown }[];
  state?: State;
  /** The newest entries of the log, if it has changed. */
  log?: LogEntry[];
  map?: Changes;
  answers?: Answer[];
}

/** The answer to a command has the fields of a Result. The answer to any other call has
 * `result`. */
type Answer = { id: number; result?: unknown; more?: boolean } & Partial<Result & Failure>;

/** A preview of the key-value store: the number of keys, and the first entries. Long values are truncated. */
export interface Preview {
  count: number;
  entries: [key: string, value: string][];
}

/**
 * The events that the server sends only while the page has a listener for them, since there can be thousands per
 * second. `go generate ./wasm/cmd/tab` writes this list.
 */
const frequent = ["apply", "commit", "message"];

/** The most entries that one call of log() returns: see Log in wasm/tab. */
const maxLogEntries = 10_000;

/** How long leave() waits for the server before terminating its Worker, in milliseconds. */
const leaveTimeout = 2000;
/** How long leave() waits for the server to hand over its vote before leaving. The server itself gives up after 3 s. */
const resignTimeout = 4000;

/** Waits for a promise, but for at most `ms` milliseconds. */
async function atMost(ms: number, promise: Promise<unknown>): Promise<void> {
  let timer: ReturnType<typeof setTimeout>;
  const late = new Promise((done) => {
    timer = setTimeout(done, ms);
  });
  await Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

/** The public Events, plus those used only between server and page. */
interface InternalEvents extends Events {
  remember: { key: string; value: string };
  /** A change of Page.ephemeral. `held` is null if the page no longer has the key. */
  ephemeral: { key: string; held: object | null };
  /** This server cannot continue, so the page should start a new one. */
  again: null;
  /** The page should run these extra servers: see extras.ts. */
  extras: string[];
  /** The page should stop its extra servers. */
  "no extras": null;
  /** leave() was called, so the extra servers should hand over their votes. */
  resigning: null;
  /** This page has stored its first value. */
  stored: null;
  /** A new server has replaced the previous one. */
  replaced: null;
}

export class Client implements Tabraft {
  #stop: () => void;
  #post: (calls: string) => void = () => {};
  #state: State | undefined;
  #logTail: LogEntry[] = [];
  #requests = new Requests<Answer>();
  #replacements = new Replacements();
  #hasStored = false;
  /**
   * The next batch, with five strings per call: its ID, its name, and a command's key, value and expected value.
   * Other calls pass a JSON object in place of the key. Go parses strings four times as fast as objects, which
   * matters with thousands of commands.
   */
  #queue: string[] = [];
  #listeners = new Map<string, Set<(data: never) => void>>();
  /** The parts received so far of multi-part answers. */
  #parts = new Map<number, object>();
  /** Local reads of a resumed page wait for this, because its new server may lack writes that the page has seen. */
  #catchingUp: Promise<unknown> | undefined;
  #watches = new Watches((name, args) => void this.#readLocally(name, args).catch(() => {}));
  #freshness = new Freshness(this, () => this.#watches.repeat(this.#staleListeners));
  /** The listeners of watch() whose last call said that the copy may be stale. */
  #staleListeners = new Set<Listener>();
  /** The unfinished putWhileOpen() of each key. A later write of the key ends its retries, which would overtake it. */
  #retrying = new Map<string, Update>();
  #left = new AbortController();
  /** True from the replacement of the server until the new one has sent its first message. */
  #isRestarting = false;
  #server: Server = {
    left: this.#left.signal,
    get: (key) => this.get(key),
    getAll: (keys) => this.#getAll(keys),
    call: (name, args) => this.#call(name, args),
    write: (writes) => this.#update(writes),
  };
  #host: Host = {
    cluster: this,
    machines: new Set(),
    state: () => this.#state,
    onState: (changed) => this.on("state", changed),
    get: async (key) => (await this.get(key)).value,
    getPrefixed: async (prefix) => ((await this.#call("getAll", { prefix })) as Updated).values,
    append: async (log, entry) => {
      const { value } = await this.#send("append", log, entry, "");
      this.#noteStored();
      return Number(value);
    },
    write: (writes) => this.#update(writes),
    hold: (key) => {
      const isRunning = () => this.#stopReason === undefined;
      this.putWhileOpen(key, "").catch(() => {});
      return () => void retry(() => this.delete(key), isRunning).catch(() => {});
    },
    watch: (prefix, listener) => this.#watches.add(prefix, listener),
    onServerChange: (replaced, ended) => {
      const end = () => ended(failure("stopped", this.#stopReason!));
      const all = [this.on("replaced", replaced), this.on("end", end)];
      if (this.#stopReason !== undefined) queueMicrotask(end);
      return () => {
        for (const off of all) off();
      };
    },
  };
  /** The reason why the server has stopped permanently, or undefined if it has not. */
  #stopReason: string | undefined;

  /** `stop` terminates the server's Worker and closes its connections. */
  constructor(stop: () => void) {
    this.#stop = stop;
    // Bind the methods, because private fields need the real `this` even if a method is destructured or called
    // through a Proxy, as in Vue.
    const methods = this as unknown as Record<string, () => unknown>;
    for (const name of Object.getOwnPropertyNames(Client.prototype)) {
      if (name !== "constructor") methods[name] = methods[name]!.bind(this);
    }
  }

  /** Connects to a new server. `post` sends a batch of calls to that server. */
  open(post: (calls: string) => void, isResumed = false): void {
    this.#rejectPending("a new server has taken the place of the one that was asked");
    this.#post = post;
    this.#freshness.update();
    this.#isRestarting = this.#state !== undefined;
    // The last state may be hours old, and another tab may have taken that server over.
    if (isResumed) this.#state &&= { ...this.#state, role: "stopped", leader: "" };
    for (const kind of frequent) if (this.#listeners.get(kind)?.size) this.#callAndForget("listen", { kind, on: true });
    this.#catchingUp = isResumed ? this.get("any key").catch(() => {}) : undefined;
    this.#watches.reopen();
    this.#emit("replaced", null);
  }

  /** Handles a message from the server. The state is applied first, since answers and events refer to it. */
  receive(text: string): void {
    const batch = JSON.parse(text) as Batch;
    this.#isRestarting = false;
    if (batch.log) this.#logTail = batch.log;
    if (batch.state) {
      this.#state = batch.state;
      this.#freshness.update(batch.state);
      if (this.#staleListeners.size > 0) this.#freshness.confirm();
      this.#emit("state", batch.state);
      if (this.#replacements.update(batch.state)) this.#watches.replace(this.#replacements.last!);
    }
    if (batch.map) this.#watches.receive(batch.map);
    for (const answer of batch.answers ?? []) {
      if (answer.more || this.#parts.has(answer.id)) {
        answer.result = Object.assign(this.#parts.get(answer.id) ?? {}, answer.result);
        if (answer.more) {
          this.#parts.set(answer.id, answer.result as object);
          continue;
        }
        this.#parts.delete(answer.id);
      }
      this.#requests.answer(answer.id, answer.code === undefined ? answer : failure(answer.code, answer.message ?? ""));
    }
    // Events come last, because "again" rejects the calls that are still pending. Listeners run before promises anyway.
    for (const { kind, data } of batch.events ?? []) this.#emit(kind, data);
  }

  /** Marks the server as stopped, and rejects all pending and future calls. Pending ones may have taken effect. */
  end(message: string, details: string): void {
    this.#stopReason = message;
    this.#left.abort(failure("stopped", message));
    this.#rejectPending(message);
    this.#emit("end", { message, details });
  }

  /** Rejects all pending calls. */
  #rejectPending(message: string): void {
    this.#queue = [];
    this.#requests.drop(failure("stopped", message));
    this.#parts.clear();
  }

  state(): State {
    return this.#state!;
  }
  async fresh(): Promise<State> {
    await this.#call("fresh");
    return this.state();
  }

  async log(from?: number, to = Number.MAX_SAFE_INTEGER) {
    from ??= Math.max(1, Math.min(to, (await this.fresh()).lastIndex) - maxLogEntries + 1);
    return this.#call("log", { from, to }) as ReturnType<Tabraft["log"]>;
  }
  /**
   * Returns the log entries from..to inclusive. It skips the server call if the latest update included those entries.
   */
  async entriesOf(from: number, to: number): Promise<LogEntry[]> {
    const [first] = this.#logTail,
      isHere = first !== undefined && first.index <= from && this.#logTail.at(-1)!.index === to;
    return isHere ? this.#logTail.slice(from - first.index) : this.log(from, to);
  }
  async entries() {
    await this.#freshness.catchUp();
    return this.#readLocally("entries") as ReturnType<Tabraft["entries"]>;
  }
  async inspect() {
    return inspect((name, args) => this.#readLocally(name, args), await this.fresh(), this.openMachines());
  }
  first() {
    return this.#call("first") as Promise<Preview>;
  }
  /** Resolves to the record of the last election: see room/replay/record.ts. */
  electionRecord(): Promise<unknown> {
    return this.#call("election");
  }

  put(key: unknown, value: unknown) {
    return this.#write("put", key, value);
  }
  get(key: unknown) {
    return this.#command("get", key);
  }
  async cas(key: unknown, old: unknown, value: unknown, options: { whileOpen?: boolean } = {}): Promise<Result> {
    checkNames("the options of cas()", options, ["whileOpen"]);
    if (!options.whileOpen) return this.#write(old == null ? "create" : "cas", key, value, old ?? "");
    const [name, text] = [toText(key), toText(value)],
      checks = { [name]: old == null ? null : toText(old) };
    this.#retrying.delete(name);
    return { ...(await this.#update({ checks, writes: { [name]: text }, whileOpen: true })), value: text };
  }
  delete(key: unknown) {
    return this.#command("delete", key);
  }
  update(key: unknown, fn: Parameters<Tabraft["update"]>[1]) {
    return update(this.#server, toText(key), fn);
  }
  updateAll(keys: unknown[], fn: Parameters<Tabraft["updateAll"]>[1]) {
    return updateAll(this.#server, keys.map(toText), fn);
  }
  async lock<T>(name: unknown, fn: (held: Held) => T | Promise<T>, options: { waitMs?: number } = {}) {
    if (typeof fn !== "function") throw failure("invalid", "write lock(name, fn), or lock(name, fn, { waitMs })");
    checkNames("the options of lock()", options, ["waitMs"]);
    return lock(this.#server, toText(name), fn, { waitMs: options.waitMs });
  }
  lead(name: unknown, fn: (held: Held) => unknown) {
    return lead(this.#server, toText(name), fn);
  }
  async putWhileOpen(key: unknown, value: unknown): Promise<Result> {
    const [name, text] = [toText(key), toText(value)],
      write = { writes: { [name]: text }, whileOpen: true };
    const isWanted = () => this.#retrying.get(name) === write && this.#stopReason === undefined;
    this.#retrying.set(name, write);
    try {
      return { ...(await retry(() => this.#update(write), isWanted)), value: text };
    } finally {
      if (isWanted()) this.#retrying.delete(name);
    }
  }

  async crash() {
    await this.#call("crash");
  }
  async restart() {
    await this.#call("restart");
  }
  async link(id: string, change?: unknown) {
    await this.#call("link", { id, change: change ?? undefined });
  }
  async isolate(cut: unknown = true) {
    await this.#call("isolate", { on: Boolean(cut) });
  }
  async teach(change: unknown = {}) {
    await this.#call("teach", { change });
  }
  async partition(groups: string[][] = []) {
    await this.#call("partition", { groups });
  }
  async campaign(...ids: string[]) {
    await this.#call("campaign", { ids });
  }
  async remove(id: string) {
    await this.#call("remove", { id });
  }
  async newLink() {
    await this.#call("newLink");
  }
  found(id?: string) {
    return this.#changeHistory("found", id);
  }
  choose(id?: string) {
    return this.#changeHistory("choose", id);
  }
  async #changeHistory(call: string, id: string | undefined): Promise<void> {
    const own = this.#state?.cluster;
    await this.#call(call, { id });
    await untilUsable(this.#server, () => this.state(), id && id !== own ? own : undefined);
  }
  read(id: string): Promise<Record<string, string>>;
  read<S, A>(id: string, name: string, definition: Definition<S, A>): Promise<S>;
  read<S, A>(id: string, name?: string, definition?: Definition<S, A>) {
    const keys = (prefix: string) => this.#call("read", { id, prefix }) as Promise<Record<string, string>>;
    return name === undefined ? keys("") : readMachine(keys, name, definition!);
  }
  async transfer(id: string) {
    await this.#call("transfer", { id });
  }
  snapshot() {
    return this.#call("snapshot") as ReturnType<Tabraft["snapshot"]>;
  }
  settings(change?: unknown) {
    return this.#call("settings", { change }) as ReturnType<Tabraft["settings"]>;
  }

  on<K extends keyof InternalEvents>(kind: K, fn: (event: InternalEvents[K]) => void): () => void {
    const all = this.#listeners.get(kind) ?? new Set();
    this.#listeners.set(kind, all);
    const listener = (data: InternalEvents[K]) => fn(data); // a wrapper, so that fn can be registered twice
    all.add(listener);
    if (all.size === 1 && frequent.includes(kind)) this.#callAndForget("listen", { kind, on: true });
    return () => {
      if (all.delete(listener) && all.size === 0 && frequent.includes(kind))
        this.#callAndForget("listen", { kind, on: false });
    };
  }

  watch(
    prefix: unknown,
    fn: (entries: never, replaced: Kept | undefined, stale: boolean) => void,
    options: { changes?: boolean } = {},
  ): () => void {
    if (typeof fn !== "function") throw failure("invalid", "write watch(prefix, fn), with a function");
    checkNames("the options of watch()", options, ["changes"]);
    const { changes } = options;
    const listener: Listener = (values, changed, replaced) => {
      const isStale = !this.#freshness.isCurrent;
      if (isStale) {
        this.#staleListeners.add(listener);
        this.#freshness.confirm();
      } else this.#staleListeners.delete(listener);
      fn(toSortedObject(changes ? changed : values) as never, replaced, isStale);
    };
    const unwatch = this.#watches.add(toText(prefix), listener);
    return () => {
      this.#staleListeners.delete(listener);
      unwatch();
    };
  }

  machine<S, A>(name: string, definition: Definition<S, A>): Machine<S, A> {
    return machine(this.#host, name, definition);
  }
  deleteMachine(name: string): Promise<void> {
    return deleteMachine(this.#host, name);
  }

  /** Reports whether the watches reflect everything that the server has sent. */
  isSettled(): boolean {
    return this.#watches.isSettled;
  }

  openMachines(): OpenMachine[] {
    return [...this.#host.machines];
  }

  /** Returns the number of calls that the page has sent to its servers. */
  callCount(): number {
    return this.#requests.count;
  }

  async leave(): Promise<void> {
    const message = "this page has left the cluster";
    this.#left.abort(failure("stopped", message));
    // A new server can replace this one at any moment, as on a return from the back/forward cache. Then these calls
    // fail, and the new server is stopped before it has entered the room.
    if (this.#state?.voting?.host && !this.#isRestarting) {
      this.#emit("resigning", null);
      await atMost(resignTimeout, this.#call("resign")).catch(() => {});
    }
    if (!this.#isRestarting) await atMost(leaveTimeout, this.#call("leave")).catch(() => {});
    this.#stop();
    if (this.#stopReason === undefined) this.end(message, "");
  }

  /** Immediately notifies the server of a page event: "hidden", "retry" or "leave". */
  notify(what: string, args?: object): void {
    this.#callAndForget(what, args);
    this.#flush();
  }

  async #readLocally(name: string, args?: object): Promise<unknown> {
    if (this.#catchingUp) await this.#catchingUp;
    return this.#call(name, args);
  }

  /** Makes a call and ignores its answer. */
  #callAndForget(name: string, args?: object): void {
    this.#call(name, args).catch(() => {});
  }

  #emit(kind: string, data: unknown): void {
    const all = this.#listeners.get(kind);
    if (!all) return;
    // A listener that is added meanwhile must not get this event, or one that subscribes again would get it forever.
    for (const fn of [...all]) if (all.has(fn)) callGuarded(() => fn(data as never));
  }

  async #getAll(keys: string[]): Promise<Updated> {
    if (keys.length === 0) return { values: {}, index: 0, term: 0 };
    if (keys.length > 1) return (await this.#call("getAll", { keys })) as Updated;
    const { value, index, term } = await this.get(keys[0]); // a command is cheaper than a call: see #queue
    return { values: { [keys[0]!]: value }, index, term };
  }

  /** Sends a key-value command. The answer contains the value that the command found under the key. */
  async #command(name: string, key: unknown, value = "", old: unknown = ""): Promise<Result> {
    if (name !== "get") this.#retrying.delete(toText(key));
    const { value: found = null, index = 0, term = 0 } = await this.#send(name, toText(key), value, toText(old));
    return { value: found, index, term };
  }

  /** Sends a multi-key transaction. */
  async #update(all: Update): Promise<{ index: number; term: number }> {
    if (!all.whileOpen) for (const key of Object.keys(all.writes)) this.#retrying.delete(key);
    const { index = 0, term = 0 } = await this.#send("update", JSON.stringify(all), "", "");
    return { index, term };
  }

  /** Sends a command that stores a value. */
  async #write(name: string, key: unknown, given: unknown, old?: unknown): Promise<Result> {
    const value = toText(given);
    const result = await this.#command(name, key, value, old);
    this.#noteStored();
    return { ...result, value };
  }

  #noteStored(): void {
    if (this.#hasStored) return;
    this.#hasStored = true;
    this.#emit("stored", null);
  }

  async #call(name: string, args = {}): Promise<unknown> {
    return (await this.#send(name, JSON.stringify(args), "", "")).result;
  }

  #send(name: string, ...texts: [string, string, string]): Promise<Answer> {
    return this.#requests.ask((id) => {
      if (this.#stopReason !== undefined) throw failure("stopped", this.#stopReason);
      if (this.#queue.length === 0) queueMicrotask(() => this.#flush());
      this.#queue.push(String(id), name, ...texts);
    });
  }

  #flush(): void {
    const calls = this.#queue;
    this.#queue = [];
    if (calls.length > 0) this.#post(JSON.stringify(calls));
  }
}
