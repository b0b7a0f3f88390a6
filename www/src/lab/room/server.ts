// One server that runs in this tab. The student's program runs in the sandbox, and the room's program
// (wasm/cmd/labroom) carries the server's RPCs and stores its persistent state.

import { Requests } from "../../platform/requests";
import { inflate } from "../../ui/bytes";
import type { ProgramOutput } from "../../coursework/outcome";
import { Program } from "../run/program";
import { Sandbox } from "../run/sandbox";
import type { ToProgram } from "./api";
import { crashedByUser } from "./labels";
import type { Seat } from "../../coursework/protocol";

/** The size limit of an unpacked program, in bytes. */
const maxProgram = 64 << 20;

/** The student's program. It is compiled once for all servers in this tab. */
export class SharedProgram {
  #sandbox: Sandbox;
  #latest: { number: number; loaded: Promise<Program> } | undefined;

  constructor(scripts: Promise<string[]>) {
    this.#sandbox = new Sandbox(scripts);
  }

  /** Loads a student's program, unless the same or a newer program has already been loaded. */
  load(number: number, packed: Uint8Array<ArrayBuffer>): Promise<Program> {
    if (this.#latest && this.#latest.number >= number) return this.#latest.loaded;
    const loaded = inflate(packed, maxProgram).then(async ({ buffer }) => {
      if (this.#latest!.number === number) await this.#sandbox.load(buffer);
      return new Program(this.#sandbox, "");
    });
    this.#latest = { number, loaded };
    return loaded;
  }
}

export class RoomServer {
  #program: Program | undefined;
  #programNumber = 0;
  /** Aborting this controller stops the server. It is undefined while the server is not running. */
  #running: AbortController | undefined;
  #requests = new Requests<string>();
  /** Why the server is not running: a one-line summary, and the full text. */
  why = { line: "", text: "" };
  printed: ProgramOutput = { text: "", dropped: 0 };

  /** `send` passes a message to the room's program. `seats` returns this server's number and the size of the room. */
  constructor(
    readonly shared: SharedProgram,
    readonly send: (message: ToProgram, transfer?: Transferable[]) => void,
    readonly seats: () => Seat,
  ) {}

  get runs(): boolean {
    return this.#running !== undefined;
  }
  get canRun(): boolean {
    return this.#program !== undefined;
  }

  /** Replaces the program, and starts it. */
  async run(number: number, packed: Uint8Array<ArrayBuffer>): Promise<void> {
    this.#programNumber = number;
    this.stop("");
    this.#program = undefined;
    this.printed = { text: "", dropped: 0 };
    try {
      const program = await this.shared.load(number, packed);
      if (this.#programNumber !== number) return; // a newer program has arrived
      this.#program = program;
      await this.start();
    } catch (error) {
      this.#end(`the program cannot be read: ${String(error)}`);
    }
  }

  /** Starts the server from its persistent state. */
  async start(): Promise<void> {
    const program = this.#program;
    if (this.#running || !program) return;
    const running = (this.#running = new AbortController());
    const { port1, port2 } = new MessageChannel();
    this.send(["begin", this.#programNumber, port1], [port1]);
    try {
      const why = await program.serve(
        this.seats(),
        {
          port: port2,
          printed: (output) => {
            this.printed = output;
          },
          ended: () => this.#end("its program has exited"),
        },
        running.signal,
      );
      if (!this.runs && program === this.#program) this.#end(why.line, why.text);
    } catch (error) {
      if (!running.signal.aborted) this.#end(String(error));
    }
  }

  /** Crashes the server at the user's request. */
  crash(): void {
    this.stop(crashedByUser);
  }

  /** Stops the server abruptly. Only its persistent state survives. */
  stop(why: string): void {
    this.#running?.abort();
    this.#end(why);
  }

  /** Calls Start or Snapshot on a bare Raft, or passes an operation to the student's Clerk. Resolves to the reply. */
  ask(method: "start" | "snapshot" | "ask", command = ""): Promise<string> {
    if (!this.runs) return Promise.reject(new Error("no server is running in this tab"));
    return this.#requests.ask((number) => this.send([method, number, command]));
  }

  /** Calls Start on the server of another seat, even if this one is stopped. It never settles if a message is lost. */
  forward(seat: number, command: string): Promise<string> {
    return this.#requests.ask((number) => this.send(["forward", number, command, seat]));
  }

  answered(number: number, text: string, failed: boolean): void {
    this.#requests.answer(number, failed ? new Error(text) : text);
  }

  #end(line: string, text = ""): void {
    this.#running = undefined;
    this.why = { line, text };
    this.send(["end", line]);
    this.#requests.drop(new Error("the server has stopped"));
  }
}
