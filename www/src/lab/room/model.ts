// The model of a lab room's tab: the state of the room's servers and clients, and the actions that a user can take. It
// does not touch the DOM.

import { Emitter } from "../../ui/emitter";
import type { ToProgram } from "./api";
import type { Operation, Raft, RoomState, Seat } from "./state-json";
import { RoomEvents } from "./events";
import { checkAppends, formatReply, helpText, parseRequest, refusal } from "./labels";
import { type ClientOperation, pendingText, type StartedCommand } from "./pending";
import { type Group, groupOf, isCut, raftOf } from "./quorum";
import type { RoomServer } from "./server";
import { type Sharding, shardingOf } from "./sharding";
import { Tour } from "./tour";

/** A message for the room's banner. */
export interface Status {
  text: string;
  details?: string;
  tone?: "warning" | "failed";
}

export type LocalServer = Pick<RoomServer, "runs" | "canRun" | "why" | "ask" | "forward" | "crash" | "start">;

/** The model's dependencies on the page. */
export interface RoomDependencies {
  /** This tab's own server, and the others that it runs, by seat. */
  server: LocalServer;
  extras: ReadonlyMap<number, LocalServer>;
  /**
   * Runs another server in this tab. It is defined only in a host tab, which runs all servers that have no tab of their
   * own.
   */
  startExtra?(seat: number): void;
  /** Opens a tab that takes over a server. */
  openTab(seat: number): void;
  /** Sends a message to the room's program. */
  send(message: ToProgram): void;
  /** The text to show until this tab has the student's program. */
  withoutProgram: string;
  /** Tabs of different browsers can connect only if the site has a signaling server and the browser has WebRTC. */
  signaling: boolean;
  webRTC: boolean;
}

const operationsShown = 5,
  pendingShown = 3;
/**
 * The continuous writer is the client that "Start writing" starts. It pauses for this many milliseconds between two
 * writes to a key. With shards it writes twelve keys, and pauses longer so that the load does not delay heartbeats.
 */
const writePause = { plain: 250, sharded: 1200 };
/** The writer stops after this many writes to a key, because people leave tabs open. */
const maxWrites = 200;
/** The writer reads its key back each time it has made this many writes. */
const readEvery = 10;
/** A cluster without faults counts as unstable if its term increases `terms` times within `within` milliseconds. */
const churn = { terms: 4, within: 20_000 };

/** A command waits for a leader for this many attempts, with a pause in milliseconds between them. */
const retries = { attempts: 20, pause: 250 };
/** A forwarded command waits this many milliseconds for its answer, like an RPC. */
const forwardTimeout = 7000;

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

export class RoomModel {
  state: RoomState | undefined;
  /** The groups and their shards, or undefined if the room has no shards. */
  sharding: Sharding | undefined;
  groups: readonly Group[] = [];
  /** The lost or duplicated write that the continuous writer has detected, or "". */
  lost = "";
  /** The latest command that was passed to Start, until all running servers have applied its index. */
  started: StartedCommand | undefined;
  /** The last report of each server, also of one that has stopped since. */
  lastKnown: (Raft | undefined)[] = [];
  /** The first unsolved gap of the room's Raft. Only the tabs of its author's browser know it. */
  unsolvedGap: number | undefined;
  /** The number of the program that the room runs, or 0. */
  program = 0;
  events = new RoomEvents();
  tour = new Tour();
  readonly changed = new Emitter();
  /** Emitted with a line that the console should run as if the user had typed it. */
  readonly entered = new Emitter<string>();
  /** Shown while there is no state. */
  status: Status = { text: "Joining the room…" };
  /** Identifies the current run of the continuous writer. */
  #writer: object | undefined;
  /** For each group, its highest term and the times at which the term rose while there was no fault. */
  #terms: { term: number; rose: number[] }[] = [];

  constructor(readonly parts: RoomDependencies) {}

  get seats(): readonly Seat[] {
    return this.state?.seats ?? [];
  }
  /** The report of this tab's own server. */
  get own(): Seat["digest"] {
    return this.seats[this.state?.me ?? -1]?.digest ?? null;
  }
  get hasDatabase(): boolean {
    return this.seats.some(({ up, digest }) => up && digest?.raft?.database);
  }
  get isCut(): boolean {
    return (this.state?.cuts ?? []).length > 0;
  }
  get writing(): boolean {
    return this.#writer !== undefined;
  }
  /** True if elections keep happening although no server is down or cut off. */
  get unstable(): boolean {
    return this.#terms.some(({ rose }) => rose.length >= churn.terms);
  }

  /** The running servers that are held up by slow saves. */
  get slowSavers(): number[] {
    return [...this.seats.keys()].filter((seat) => raftOf(this.state!, seat)?.slowSaveMs);
  }

  /** Returns the server on a seat, if it belongs to this tab. */
  local(seat: number): LocalServer | undefined {
    return seat === this.state?.me ? this.parts.server : this.parts.extras.get(seat);
  }
  get localSeats(): number[] {
    return [...this.seats.keys()].filter((seat) => this.local(seat));
  }

  /** Updates the model with the room's latest state, or with an error status to show instead of a state. */
  update(news: RoomState | Status): void {
    if ("text" in news) [this.status, this.state] = [news, undefined];
    else this.state = news;
    const { state } = this;
    this.#followProgram();
    this.sharding = shardingOf(state, this.sharding?.configuration);
    this.groups = this.sharding?.groups ?? (state ? [groupOf(state)] : []);
    this.#terms = this.groups.map(({ seats, running }, i) => {
      const term = Math.max(0, ...running.map((seat) => raftOf(state!, seat)!.term)),
        before = this.#terms[i];
      if (!before || this.isCut || running.length < seats.length) return { term, rose: [] };
      const rose = before.rose.filter((at) => Date.now() - at < churn.within);
      return { term, rose: term > before.term ? [...rose, Date.now()] : rose };
    });
    if (state) {
      this.#followCommands(state);
      this.events.update(state, this.groups, this.lastKnown, pendingText(this, state, Date.now()) !== "");
      if (!this.sharding) this.#followTour(state);
    }
    this.changed.emit();
  }

  /** Forgets all that was known of a program once another one runs, which starts empty. */
  #followProgram(): void {
    const program = this.own?.program.number ?? this.program;
    if (program === this.program) return;
    this.program = program;
    this.lastKnown = [];
    this.#terms = [];
    this.lost = "";
    this.started = this.sharding = this.#writer = undefined;
    this.events = new RoomEvents();
    this.tour = new Tour();
  }

  #followCommands(state: RoomState): void {
    this.lastKnown = this.seats.map(({ digest }, seat) => digest?.raft ?? this.lastKnown[seat]);
    const { running, isolated } = this.groups[0]!,
      { index = 0, seat = -1 } = this.started ?? {};
    const connected = running.filter((other) => other === seat || !isolated.includes(other));
    // A command is lost for good if the only server that is known to have it stops.
    if (!running.includes(seat) || connected.every((other) => raftOf(state, other)!.index >= index))
      this.started = undefined;
  }

  #followTour(state: RoomState): void {
    const before = this.tour.stage;
    this.tour.update(this, state);
    if (this.tour.stage !== before) this.parts.send(["stage", this.program, this.tour.stage]);
  }

  /** The latest operations of all clients: pending ones first, then the newest. */
  get operations(): ClientOperation[] {
    return this.seats
      .flatMap(({ up, ageMs, digest }, client) =>
        (up ? (digest?.raft?.database?.operations ?? []) : []).map((op) => ({
          ...op,
          client,
          ageMs: op.ageMs + ageMs,
          waitedMs: op.waitedMs + (op.done ? 0 : ageMs),
        })),
      )
      .sort((a, b) => Number(a.done) - Number(b.done) || a.ageMs - b.ageMs)
      .filter((op, i, all) => op.done || i < pendingShown || !all.at(-1)!.done) // keep rows for finished operations
      .slice(0, operationsShown);
  }

  /** Runs a line of the console: an operation of the student's Clerk or, for a bare Raft, a command for Start. */
  async execute(line: string): Promise<string> {
    if (this.hasDatabase && /^(help|\?)$/i.test(line)) return helpText(this.sharding !== undefined);
    if (this.hasDatabase) return formatReply(await this.ask(line));
    // A refused command is in no log, so it is safe to try again while an election may be under way.
    for (let attempt = 1; ; attempt++) {
      const { seat, via } = this.#route,
        reported = raftOf(this.state!, seat)?.term ?? 0;
      const accepted = await (via === seat ? this.local(seat)!.ask("start", line) : this.#forward(line, via, seat));
      const { leader, available, isolated } = this.groups[0]!;
      if (accepted) {
        const [index = 0, term = 0] = (accepted.match(/-?\d+/g) ?? []).map(Number);
        // Start may return a wrong term, such as the skeleton's -1.
        this.started = { text: line, index, term: Math.max(term, reported), seat, at: Date.now() };
        if (via !== seat) return `${accepted}, forwarded to the leader, S${seat}`;
        const warning = isolated.includes(seat) ? ", which cannot commit it without a majority" : "";
        return `${accepted}, at S${seat}${warning}`;
      }
      const isCutOff = leader >= 0 ? this.#route.seat !== leader : !available;
      if (isCutOff || attempt === retries.attempts) throw new Error(refusal(this.state!, seat));
      await sleep(retries.pause);
    }
  }

  /** The seat whose Start gets a command, and this tab's seat that passes it on. They differ if it is forwarded. */
  get #route(): { seat: number; via: number } {
    const { leader } = this.groups[0]!,
      own = this.#clientSeat;
    if (this.local(leader)) return { seat: leader, via: leader };
    const via = [own, ...this.localSeats].find((seat) => leader >= 0 && !isCut(this.state!, seat, leader));
    return via === undefined ? { seat: own, via: own } : { seat: leader, via };
  }

  async #forward(line: string, via: number, leader: number): Promise<string> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const silence = new Promise<never>((_, reject) => {
      const text = `forwarded to S${leader}, which has not answered. The command may still be committed`;
      timer = setTimeout(() => reject(new Error(text)), forwardTimeout);
    });
    return Promise.race([this.local(via)!.forward(leader, line), silence]).finally(() => clearTimeout(timer));
  }

  /**
   * The seat whose client the console uses: this tab's own seat, unless another server in this tab is better connected.
   */
  get #clientSeat(): number {
    const { me, cuts } = this.state!,
      cutsAt = (seat: number) => (cuts ?? []).filter((link) => link.includes(seat)).length;
    const running = [me, ...this.localSeats].filter((seat) => this.local(seat)?.runs);
    return running.sort((a, b) => cutsAt(a) - cutsAt(b))[0] ?? me;
  }

  /** Runs an operation such as "put x 1" through the student's Clerk at a server. */
  async ask(line: string, server = this.local(this.#clientSeat)!): Promise<Operation> {
    const request = parseRequest(line, this.sharding !== undefined);
    const group = request.kind === "join" ? this.sharding?.groups[Number(request.key) - 1] : undefined;
    if (group && !group.available) {
      const missing = group.majority - group.running.length;
      const remedy = missing > 0 ? `start ${missing} more of its servers` : "heal the network";
      throw new Error(`group ${group.number} has no majority: ${remedy} first`);
    }
    return JSON.parse(await server.ask("ask", JSON.stringify(request))) as Operation;
  }

  canRestart(seat: number): boolean {
    const local = this.local(seat);
    return local ? local.canRun && !local.runs : this.parts.startExtra !== undefined && this.seats[seat]?.up === false;
  }

  restart(seat: number): void {
    if (this.local(seat)) void this.local(seat)!.start();
    else this.parts.startExtra?.(seat);
  }

  toggleLink(a: number, b: number): void {
    this.#setLinks([[a, b]], !isCut(this.state!, a, b));
  }

  /** Cuts or restores all links of a server. */
  disconnect(seat: number, cut: boolean): void {
    this.#setLinks(
      [...this.seats.keys()].filter((other) => other !== seat).map((other) => [seat, other]),
      cut,
    );
  }

  heal(): void {
    this.#setLinks(this.state?.cuts ?? [], false);
  }

  /** Changes links, and shows the change without waiting for the room to confirm it. */
  #setLinks(links: [number, number][], cut: boolean): void {
    for (const [a, b] of links) this.parts.send(["cut", a, b, cut]);
    const others = (this.state!.cuts ?? []).filter(([a, b]) => !isCut({ cuts: links }, a, b));
    this.update({ ...this.state!, cuts: cut ? [...others, ...links] : others });
  }

  /** Starts or stops a client that writes consecutive numbers and checks that none is lost or applied twice. With
   * shards it keeps one counter in each shard, so the counters of a group without a majority visibly stop. */
  async toggleWriting(): Promise<void> {
    const writer = (this.#writer = this.#writer ? undefined : {});
    this.changed.emit();
    if (!writer) return;
    this.lost = "";
    const seat = this.#clientSeat,
      keys = raftOf(this.state!, seat)?.database?.shards?.keys;
    const { program } = this;
    const repeat = async (delay: number, every: number, write: (n: number) => Promise<string>) => {
      if (delay > 0) await sleep(delay);
      for (let n = 1; this.#writer === writer && n <= maxWrites; n++) {
        const lost = await write(n);
        if (program === this.program) this.lost ||= lost;
        await sleep(every);
      }
    };
    const { plain, sharded } = writePause;
    const loops = keys?.map((key, i) => repeat((i * sharded) / keys.length, sharded, (n) => this.#put(key, n)));
    // Rejections are ignored here, because the list of operations shows them.
    await Promise.allSettled(loops ?? [repeat(0, plain, (n) => this.#append(`S${seat}`, n))]);
    if (this.#writer === writer) this.#writer = undefined;
    this.changed.emit();
  }

  /** Makes a write, and now and then a read. It returns what that read has found wrong, or "". */
  async #put(key: string, n: number): Promise<string> {
    await this.ask(`put ${key} ${n}`);
    if (n % readEvery > 0) return "";
    const { value } = await this.ask(`get ${key}`);
    if (value === String(n)) return "";
    return `The database lost a write: put ${key} ${n} succeeded, but ${key} is ${value || "empty"}.`;
  }

  /** Like #put, for a database without shards. */
  async #append(key: string, n: number): Promise<string> {
    await this.ask(n === 1 ? `put ${key} 1` : `append ${key} " ${n}"`);
    return n % readEvery > 0 ? "" : checkAppends(key, (await this.ask(`get ${key}`)).value, n);
  }
}
