// The model of a tab of a lab room: what is known of the room's servers and clients, and what people ask of
// them. The page shows it (room-page.ts), and calls it when people press something. It touches no element.

import { Emitter } from "../../ui/emitter";
import { count } from "../../ui/labels";
import type { Operation, RoomState, Seat, ToProgram } from "./api";
import type { RoomServer } from "./server";
import { missingTabs, shardingOf, shardNotice, whyStuck, type Sharding } from "./sharding";
import { answerWords, helpWords, isCut, leaderOf, lostWords, parseAsked, refusal } from "./labels";

/** What the room's page says above all else: a line, and perhaps details. waits is true if keys wait. */
export interface Notice {
  text: string;
  details: string;
  failed: boolean;
  waits?: boolean;
}

/** An operation of the client in a tab. */
export interface ClientOperation extends Operation {
  client: number;
}

/** What the model needs of the page. */
export interface Parts {
  /** The server in this tab. */
  server: Pick<RoomServer, "runs" | "canRun" | "why" | "ask" | "stop">;
  /** Sends a message to the room's program. */
  tell(asked: ToProgram): void;
  /** Says from where a program is about to come; "" if none is. */
  coming: string;
  /** The site's signaling server and the browser's WebRTC connect tabs of several browsers. */
  signaling: boolean;
  webRTC: boolean;
}

/** The number of operations that are shown. */
const operationsShown = 6;
/** A client that writes on and on pauses between two writes, in milliseconds. It stops after so many, since
 * people leave tabs open. */
const pause = 250;
const mostWrites = 200;
/** After so many writes it reads what it has written. */
const readEvery = 10;

export class RoomModel {
  /** The latest state of the room. */
  state: RoomState | undefined;
  /** True while this tab's client writes on and on. */
  writing = false;
  /** What this client has found wrong with its own writes, or "". */
  lost = "";
  readonly changed = new Emitter();
  /** Takes the place of what is known of the room. */
  #notice: Notice | undefined;

  constructor(readonly parts: Parts) {}

  get seats(): readonly Seat[] {
    return this.state?.seats ?? [];
  }
  /** What the tab on this seat reports about itself. */
  get own(): Seat["digest"] {
    return this.seats[this.state?.me ?? -1]?.digest ?? null;
  }
  get leader(): number {
    return leaderOf(this.seats);
  }
  /** True if a database is on the room's Raft. */
  get hasDatabase(): boolean {
    return this.seats.some(({ up, digest }) => up && digest?.raft?.database);
  }
  /** The groups and their shards, or undefined if the database has none. */
  get sharding(): Sharding | undefined {
    return shardingOf(this.state);
  }
  get isCut(): boolean {
    return (this.state?.cuts ?? []).length > 0;
  }

  /** Takes a new state, or a notice in its place. */
  learn(news: RoomState | Notice): void {
    if ("text" in news) [this.#notice, this.state] = [news, undefined];
    else [this.#notice, this.state] = [undefined, news];
    this.changed.emit();
  }

  /** The last operations of all clients, the newest first. Those that wait come before the others. */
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
      .slice(0, operationsShown);
  }

  /** Carries out a line of the console: an operation of the student's Clerk or, without a database, a command
   * for Start. */
  async carryOut(line: string): Promise<string> {
    if (this.hasDatabase && /^(help|\?)$/i.test(line)) return helpWords(this.sharding !== undefined);
    if (this.hasDatabase) return answerWords(await this.ask(line));
    const accepted = await this.parts.server.ask("start", line);
    if (!accepted) throw new Error(refusal(this.state!));
    return accepted;
  }

  /** Lets the student's Clerk carry out "put x 1", "append x 2" or "get x". */
  async ask(line: string): Promise<Operation> {
    const asked = parseAsked(line, this.sharding !== undefined),
      { kind, key } = asked;
    const group = kind === "join" ? this.sharding?.groups[Number(key) - 1] : undefined;
    if (group && !group.works) {
      const missing = missingTabs(group),
        advice = missing > 0 ? `: open ${count(missing, "more tab")} first` : "";
      throw new Error(`${whyStuck(group)}${advice}`);
    }
    return JSON.parse(await this.parts.server.ask("ask", JSON.stringify(asked))) as Operation;
  }

  /** Cuts a link between two servers, or mends it. */
  toggle(a: number, b: number): void {
    this.parts.tell(["cut", a, b, !isCut(this.state!, a, b)]);
  }

  /** Cuts the leader off from all other servers. If anything is cut, mends everything instead. The page shows it at
   * once, although it takes the other tabs a moment. */
  cutLeaderOrMend(): void {
    const { state, leader } = this,
      mended = state?.cuts ?? [];
    if (!state || (mended.length === 0 && leader < 0)) return;
    const cuts =
      mended.length > 0
        ? []
        : this.seats.flatMap((_, other): [number, number][] => (other === leader ? [] : [[leader, other]]));
    for (const [a, b] of mended) this.parts.tell(["cut", a, b, false]);
    for (const [a, b] of cuts) this.parts.tell(["cut", a, b, true]);
    this.learn({ ...state, cuts });
  }

  /** Starts or stops a client that appends one number after another to a key of its own. So everybody sees
   * whether a number is missing, or there twice. With shards it counts in each of them at the same time: those of a
   * group that has lost its majority stand still. */
  async writeOnAndOn(): Promise<void> {
    this.writing = !this.writing;
    if (this.writing) this.lost = "";
    this.changed.emit();
    const shards = this.own?.raft?.database?.shards;
    await (shards ? Promise.all(shards.keys.map((key) => this.#count(key))) : this.#append(`S${this.state?.me}`));
    this.writing = false;
    this.changed.emit();
  }

  /** Writes 1, 2, 3, … to a key, one after another. */
  async #count(key: string): Promise<void> {
    try {
      for (let n = 1; this.writing && n <= mostWrites; n++) {
        await this.ask(`put ${key} ${n}`);
        if (n % readEvery === 0) {
          const { value } = await this.ask(`get ${key}`),
            is = value || "not there";
          if (value !== String(n)) {
            this.lost ||= `The database has lost a write: the client was told that ${key} is ${n}, and it is ${is}.`;
          }
        }
        await new Promise((resolve) => setTimeout(resolve, pause));
      }
    } catch {
      // the list of operations says why
    }
  }

  /** Appends 1, 2, 3, … to a key. */
  async #append(key: string): Promise<void> {
    try {
      for (let n = 1; this.writing && n <= mostWrites; n++) {
        await this.ask(n === 1 ? `put ${key} 1` : `append ${key} " ${n}"`);
        if (n % readEvery === 0) this.lost ||= lostWords(key, (await this.ask(`get ${key}`)).value, n);
        await new Promise((resolve) => setTimeout(resolve, pause));
      }
    } catch {
      // the list of operations says why
    }
  }

  /** The state of the room, or what is wrong and what people can do. */
  get notice(): Notice {
    const {
        state,
        seats,
        parts: { server, coming },
      } = this,
      { own } = this;
    const good = (text: string, details = ""): Notice => ({ text, details, failed: false }),
      bad = (text: string, details = ""): Notice => ({ text, details, failed: true });
    if (!state) return this.#notice ?? good("Entering the room…");
    if (state.ended) return bad(`This tab is not in the room: ${state.ended}.`);
    if (!server.canRun && state.arrived > 0)
      return good(`The program of this room is coming from another tab: ${Math.round(100 * state.arrived)} %.`);
    if (!server.why.line && !server.runs && own?.program.number) return good("Starting your program…");
    if (!server.canRun && !server.why.line) {
      return good(
        coming || "This room has no Raft yet. Press Run it in tabs in the editor, or open a tab that has it.",
      );
    }
    if (!server.runs)
      return bad(
        `S${state.me} has stopped: ${server.why.line}. After a restart it has what it had saved, and nothing else.`,
        server.why.text,
      );
    const complaints = (own?.raft?.complaints ?? []).join("\n");
    if (state.problem || this.lost) return bad(state.problem || this.lost, complaints);
    const { sharding } = this;
    if (sharding) {
      return { ...good(shardNotice(sharding), complaints), waits: sharding.shards.some(({ waits }) => waits) };
    }
    const missing = seats.filter((seat) => !seat.up).length;
    if (missing > 0)
      return good(
        `${seats.length - missing} of ${seats.length} servers are here. Open ${missing === 1 ? "one more tab" : `${missing} more tabs`}.${this.#away(state)}`,
        complaints,
      );
    const all = [...seats.keys()],
      alone = all.find((n) => all.every((other) => n === other || isCut(state, n, other))),
      { leader } = this;
    if (alone !== undefined && seats.length > 2) {
      return good(
        `Links are cut: S${alone} is alone, and commits nothing. ${leader === alone || leader < 0 ? "The others soon miss its heartbeats, and elect another leader." : `S${leader} leads the others.`}`,
        complaints,
      );
    }
    if (this.isCut)
      return good(
        "Links are cut. A server that reaches no majority cannot commit anything until they are mended.",
        complaints,
      );
    return good(
      `All ${seats.length} servers are here, with your ${this.hasDatabase ? "database" : "Raft"} of ${new Date(own!.program.number).toLocaleTimeString()}.`,
      complaints,
    );
  }

  /** Says why a tab of another browser may not come. */
  #away({ beyond, signaling }: RoomState): string {
    if (!this.parts.signaling) return " This site has no signaling server, so they have to be tabs of this browser.";
    if (!this.parts.webRTC) return " This browser has no WebRTC, so they have to be its own tabs.";
    if (beyond) return " A tab of another browser cannot take part, since that browser has no WebRTC.";
    return signaling ? "" : " The signaling server does not answer.";
  }
}
