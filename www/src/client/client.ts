// Client is the page's end of its server, which runs in a Worker. It sends calls, and receives
// answers, events and pictures of the state. The server's end is wasm/cmd/tab/page.go.
//
// A message costs more than most of its contents. So all calls of one task of the page go in one
// message, and so does everything that one round of the server changes.

import type { Definition, Events, Failure, Held, LogEntry, Machine, Result, State, Tabraft } from "./api";
import { Questions } from "./requests";
import { machine, type Host } from "./machine/machine";
import { failure, guarded, lead, lock, persist, text, update, updateAll, type Server, type Update } from "./store";
import { sorted, Watches, type Changes } from "./watch";

/** One message of the server. */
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

/** The beginning of the map: how many keys there are, and the first ones with their values. Long values
 * are shortened. */
export interface Top {
  count: number;
  entries: [key: string, value: string][];
}

/** The server sends these events only while the page listens, since they come thousands of times a
 * second. `go generate ./wasm/cmd/tab` writes the list. */
const frequent = ["apply", "commit", "message"];

/** How long a server may take to say goodbye, in milliseconds. Then its Worker is ended. */
const longestLeave = 2000;

/** A key that ends with this page. isSet is false until the cluster has it. */
interface Kept {
  value: string;
  isSet: boolean;
}

/** Events between server and page, besides the public Events. */
interface Inner extends Events {
  remember: { key: string; value: string };
  /** This server cannot go on, but a new one can. */
  again: null;
  /** The page should run these servers beside its own: see extras.ts. */
  extras: string[];
  /** The page should end the servers that it runs beside its own. */
  "no extras": null;
  /** This page has stored its first value. */
  stored: null;
  /** A new server has taken the place of the one before. */
  replaced: null;
}

export class Client implements Tabraft {
  #stop: () => void;
  #post: (calls: string) => void = () => {};
  #state: State | undefined;
  #newest: LogEntry[] = [];
  #questions = new Questions<Answer>();
  #stored = false;
  /** The next batch, with five texts for each call: its number, its name, and then the key, value
   * and expected value of a command. Another call has its arguments as a JSON object instead.
   * Commands come by the thousand, and Go reads a list of texts four times as fast as objects. */
  #queue: string[] = [];
  #listeners = new Map<string, Set<(data: never) => void>>();
  /** Parts of answers that are not complete. */
  #parts = new Map<number, object>();
  #watches = new Watches((name, args) => this.#quietly(name, args));
  /** The keys that end with this page. A server that takes the place of another one sets them again. */
  #whileOpen = new Map<string, Kept>();
  #server: Server = {
    get: (key) => this.get(key),
    call: (name, args) => this.#call(name, args),
    write: (writes) => this.#update(writes),
  };
  #host: Host = {
    id: () => this.state().id,
    append: async (log, entry) => {
      const { value } = await this.#send("append", log, entry, "");
      this.#noteStored();
      return Number(value);
    },
    write: (writes) => this.#update(writes),
    watch: (prefix, listener) => this.#watches.add(prefix, listener),
    follow: (replaced, ended) => {
      const end = () => ended(failure("stopped", this.#over!));
      const all = [this.on("replaced", replaced), this.on("end", end)];
      if (this.#over !== undefined) queueMicrotask(end);
      return () => {
        for (const off of all) off();
      };
    },
  };
  /** The reason why there are no more answers. */
  #over: string | undefined;

  /** stop ends the server's Worker, and its connections. */
  constructor(stop: () => void) {
    this.#stop = stop;
    // Private fields need the real `this`, also if a call is destructured or made through a Proxy, as in Vue.
    const methods = this as unknown as Record<string, () => unknown>;
    for (const name of Object.getOwnPropertyNames(Client.prototype)) {
      if (name !== "constructor") methods[name] = methods[name]!.bind(this);
    }
  }

  /** Connects to a new server. post sends it a batch of calls. */
  open(post: (calls: string) => void): void {
    this.#drop("a new server has taken the place of the one that was asked");
    this.#post = post;
    for (const kind of frequent) if (this.#listeners.get(kind)?.size) this.#quietly("listen", { kind, on: true });
    this.#watches.reopen();
    this.#emit("replaced", null);
    for (const [key, kept] of this.#whileOpen) if (kept.isSet) void this.#setAgain(key, kept);
  }

  /** Has a new server set a key of the one before, unless somebody else has set it. */
  async #setAgain(key: string, kept: Kept): Promise<void> {
    const post = this.#post,
      { value } = kept;
    const isWanted = () => this.#whileOpen.get(key) === kept && this.#post === post;
    for (const old of [null, value]) {
      // the key of the server before may not have ended yet
      try {
        await persist(
          () => this.#update({ checks: { [key]: old }, writes: { [key]: value }, whileOpen: true }),
          isWanted,
        );
        return;
      } catch {
        if (!isWanted()) return;
      }
    }
    this.#whileOpen.delete(key);
  }

  /** Takes a message of the server. The state comes first, since answers and events refer to it. */
  hear(text: string): void {
    const batch = JSON.parse(text) as Batch;
    if (batch.log) this.#newest = batch.log;
    if (batch.state) {
      this.#state = batch.state;
      this.#emit("state", batch.state);
    }
    if (batch.map) this.#watches.hear(batch.map);
    for (const { kind, data } of batch.events ?? []) this.#emit(kind, data);
    for (const answer of batch.answers ?? []) {
      if (answer.more || this.#parts.has(answer.id)) {
        answer.result = Object.assign(this.#parts.get(answer.id) ?? {}, answer.result);
        if (answer.more) {
          this.#parts.set(answer.id, answer.result as object);
          continue;
        }
        this.#parts.delete(answer.id);
      }
      this.#questions.answer(
        answer.id,
        answer.code === undefined ? answer : failure(answer.code, answer.message ?? ""),
      );
    }
  }

  /** The server has ended. All calls are rejected as stopped, both those that wait for an answer
   * and later ones. Those that waited may have taken effect. */
  end(message: string, details: string): void {
    this.#over = message;
    this.#drop(message);
    this.#emit("end", { message, details });
  }

  /** Rejects all calls that wait for an answer. */
  #drop(message: string): void {
    this.#queue = [];
    this.#questions.drop(failure("stopped", message));
    this.#parts.clear();
  }

  state(): State {
    return this.#state!;
  }
  async fresh(): Promise<State> {
    await this.#call("fresh");
    return this.state();
  }

  log(from = 1, to = Number.MAX_SAFE_INTEGER) {
    return this.#call("log", { from, to }) as ReturnType<Tabraft["log"]>;
  }
  /** Returns the entries from..to, both included, as the latest state has them. The newest ones came with it. */
  async entriesOf(from: number, to: number): Promise<LogEntry[]> {
    const [first] = this.#newest,
      isHere = first !== undefined && first.index <= from && this.#newest.at(-1)!.index === to;
    return isHere ? this.#newest.slice(from - first.index) : this.log(from, to);
  }
  entries() {
    return this.#call("entries") as ReturnType<Tabraft["entries"]>;
  }
  first() {
    return this.#call("first") as Promise<Top>;
  }

  put(key: unknown, value: unknown) {
    return this.#write("put", key, value);
  }
  get(key: unknown) {
    return this.#command("get", key);
  }
  async cas(key: unknown, old: unknown, value: unknown, { whileOpen = false } = {}): Promise<Result> {
    if (!whileOpen) return this.#write(old == null ? "create" : "cas", key, value, old ?? "");
    const seat = text(key),
      kept: Kept = { value: text(value), isSet: true };
    const checks = { [seat]: old == null ? null : text(old) };
    const result = await this.#server.write({ checks, writes: { [seat]: kept.value }, whileOpen });
    this.#whileOpen.set(seat, kept);
    return { ...result, value: kept.value };
  }
  delete(key: unknown) {
    return this.#command("delete", key);
  }
  update(key: unknown, fn: Parameters<Tabraft["update"]>[1]) {
    return update(this.#server, text(key), fn);
  }
  updateAll(keys: unknown[], fn: Parameters<Tabraft["updateAll"]>[1]) {
    return updateAll(this.#server, keys.map(text), fn);
  }
  lock<T>(name: unknown, fn: (held: Held) => T | Promise<T>, { waitMs }: { waitMs?: number } = {}) {
    return lock(this.#server, text(name), fn, { waitMs });
  }
  lead(name: unknown, fn: (held: Held) => unknown) {
    return lead(this.#server, text(name), fn);
  }
  async putWhileOpen(given: unknown, is: unknown): Promise<Result> {
    const key = text(given),
      value = text(is),
      kept: Kept = { value, isSet: false };
    this.#whileOpen.set(key, kept);
    const isWanted = () => this.#whileOpen.get(key) === kept && this.#over === undefined;
    try {
      const result = await persist(() => this.#server.write({ writes: { [key]: value }, whileOpen: true }), isWanted);
      kept.isSet = true;
      return { ...result, value };
    } catch (error) {
      if (isWanted()) this.#whileOpen.delete(key); // no key can be like this
      throw error;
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
  async found(id?: string) {
    await this.#call("found", { id });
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

  on<K extends keyof Inner>(kind: K, fn: (event: Inner[K]) => void): () => void {
    const all = this.#listeners.get(kind) ?? new Set();
    this.#listeners.set(kind, all);
    const heard = (data: Inner[K]) => fn(data); // fn may listen twice
    all.add(heard);
    if (all.size === 1 && frequent.includes(kind)) this.#quietly("listen", { kind, on: true });
    return () => {
      if (all.delete(heard) && all.size === 0 && frequent.includes(kind)) this.#quietly("listen", { kind, on: false });
    };
  }

  watch(prefix: unknown, fn: (entries: never) => void, { changes = false } = {}): () => void {
    if (typeof fn !== "function") throw failure("invalid", "write watch(prefix, fn), with a function");
    return this.#watches.add(text(prefix), (values, changed) => fn(sorted(changes ? changed : values) as never));
  }

  machine<S, A>(name: string, definition: Definition<S, A>): Machine<S, A> {
    return machine(this.#host, name, definition);
  }

  /** Reports whether the watches show all that the server has sent. */
  isSettled(): boolean {
    return this.#watches.isSettled;
  }

  async leave(): Promise<void> {
    let timer = 0;
    const late = new Promise((done) => {
      timer = setTimeout(done, longestLeave);
    });
    await Promise.race([this.#call("leave"), late]).finally(() => clearTimeout(timer));
    this.#stop();
    this.end("this page has left the cluster", "");
  }

  /** Tells the server about its page: "hidden", "retry" or "leave". */
  tell(what: string, args?: object): void {
    this.#quietly(what, args);
    this.#flush();
  }

  /** Calls without waiting for the answer. */
  #quietly(name: string, args?: object): void {
    this.#call(name, args).catch(() => {});
  }

  #emit(kind: string, data: unknown): void {
    for (const fn of this.#listeners.get(kind) ?? []) guarded(() => fn(data as never));
  }

  /** Sends a command. The answer has the value that it found. */
  async #command(name: string, key: unknown, value = "", old: unknown = ""): Promise<Result> {
    if (name !== "get") this.#whileOpen.delete(text(key));
    const { value: found = null, index = 0, term = 0 } = await this.#send(name, text(key), value, text(old));
    return { value: found, index, term };
  }

  /** Sends writes of several keys. */
  async #update(all: Update): Promise<{ index: number; term: number }> {
    if (!all.whileOpen) for (const key of Object.keys(all.writes)) this.#whileOpen.delete(key);
    const { index = 0, term = 0 } = await this.#send("update", JSON.stringify(all), "", "");
    return { index, term };
  }

  /** Sends a command that stores a value. */
  async #write(name: string, key: unknown, given: unknown, old?: unknown): Promise<Result> {
    const value = text(given);
    const result = await this.#command(name, key, value, old);
    this.#noteStored();
    return { ...result, value };
  }

  #noteStored(): void {
    if (this.#stored) return;
    this.#stored = true;
    this.#emit("stored", null);
  }

  async #call(name: string, args = {}): Promise<unknown> {
    return (await this.#send(name, JSON.stringify(args), "", "")).result;
  }

  #send(name: string, ...texts: [string, string, string]): Promise<Answer> {
    return this.#questions.ask((id) => {
      if (this.#over !== undefined) throw failure("stopped", this.#over);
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
