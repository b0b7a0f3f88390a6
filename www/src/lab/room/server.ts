// The server in a room's tab. The student's program runs in its sandbox. The room's program
// (wasm/cmd/labroom) carries its calls and stores the state that it saves.

import { Requests } from "../../client/requests";
import { Program, type Seats, type Printed } from "../run/program";
import type { ToProgram } from "./api";
import { Sandbox } from "../run/sandbox";
import { inflate } from "../../ui/bytes";

/** The largest unpacked program, in bytes. */
const programMost = 64 << 20;

export class RoomServer {
  #sandbox: Sandbox;
  #program: Program | undefined;
  #number = 0;
  /** Ends the server; undefined if no server runs. */
  #running: AbortController | undefined;
  #asked = new Requests<string>();
  /** The reason why no server runs, in one line and in full. */
  why = { line: "", text: "" };
  printed: Printed = { text: "", dropped: 0 };

  /** tell sends a message to the room's program. seats returns the seat of this tab. */
  constructor(
    scripts: Promise<string[]>,
    readonly tell: (asked: ToProgram, hand?: Transferable[]) => void,
    readonly seats: () => Seats,
  ) {
    this.#sandbox = new Sandbox(scripts);
  }

  get runs(): boolean {
    return this.#running !== undefined;
  }
  get canRun(): boolean {
    return this.#program !== undefined;
  }

  /** Replaces the program, and starts it. */
  async run(number: number, packed: Uint8Array<ArrayBuffer>): Promise<void> {
    this.#number = number;
    this.stop("");
    this.#program = undefined;
    try {
      const program = await inflate(packed, programMost);
      if (this.#number === number) await this.#sandbox.load(program.buffer);
      if (this.#number !== number) return; // a newer program has arrived
      this.#program = new Program(this.#sandbox, "");
      await this.start();
    } catch (error) {
      this.#end(`the program cannot be read: ${String(error)}`);
    }
  }

  /** Starts the server with its saved state. */
  async start(): Promise<void> {
    const program = this.#program;
    if (this.#running || !program) return;
    const running = (this.#running = new AbortController());
    const { port1, port2 } = new MessageChannel();
    this.tell(["begin", this.#number, port1], [port1]);
    try {
      const why = await program.serve(
        this.seats(),
        {
          port: port2,
          printed: (output) => {
            this.printed = output;
          },
          ended: () => this.#end("its program has ended"),
        },
        running.signal,
      );
      if (!this.runs) this.#end(why.line, why.text);
    } catch (error) {
      if (!running.signal.aborted) this.#end(String(error));
    }
  }

  /** Ends the server because a person wants it to crash. */
  crash(): void {
    this.stop("you crashed it");
  }

  /** Ends the server as a crash would. */
  stop(why: string): void {
    this.#running?.abort();
    this.#end(why);
  }

  /** Calls Start or Snapshot of a Raft alone, or lets the student's Clerk carry out an operation. Resolves
   * to the answer. */
  ask(word: "start" | "snapshot" | "ask", command = ""): Promise<string> {
    if (!this.runs) return Promise.reject(new Error("no server runs in this tab"));
    return this.#asked.ask((number) => this.tell([word, number, command]));
  }

  /** Handles an answer. It can be anything, since a stranger may have written the program. */
  answered(number: number, text: string, failed: boolean): void {
    this.#asked.answer(number, failed ? new Error(String(text)) : String(text));
  }

  #end(line: string, text = ""): void {
    this.#running = undefined;
    this.why = { line, text };
    this.tell(["end", line]);
    this.#asked.drop(new Error("the server has ended"));
  }
}
