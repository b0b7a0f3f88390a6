// A step is a row of a trace: everything that one server or client does at one instant. It receives at most one
// message, changes its state, and sends messages.

import type { Ran } from "./recording";
import type { MessageSent, ServerNow, Timeline } from "./timeline";

/** Identifies a column of a trace: a server's index, or clientLane(n) for a client. */
export type Lane = number;

const firstClientLane = 1000;
export const clientLane = (client: number): Lane => firstClientLane + client;
export const isClient = (lane: Lane): boolean => lane >= firstClientLane;

export function laneName({ servers }: Timeline, lane: Lane): string {
  return isClient(lane) ? `C${lane - firstClientLane}` : (servers[lane]?.name ?? "?");
}

/** Returns the subject of a step's sentence. */
export function actorName(timeline: Timeline, lane: Lane): string {
  return isClient(lane) ? `Client ${lane - firstClientLane}` : laneName(timeline, lane);
}

/** The part of a server's state that its lifeline shows. */
export type LaneState = Pick<ServerNow, "term" | "role" | "up" | "cut">;

export interface Message extends MessageSent {
  at: number;
  sentIn: Step;
  /** Undefined if the message is lost, or still in flight when the timeline ends. */
  receivedIn?: Step;
  lost?: boolean;
}

export interface Step {
  at: number;
  /** The server or client that acts; null for a remark of the test. */
  lane: Lane | null;
  /** The step consists of the timeline's events from start up to, but not including, end. */
  start: number;
  end: number;
  received?: Message;
  sent: Message[];
  /** The student's code that ran in the step, if it was recorded. */
  ran: Ran[];
  /** For a client's result: the step in which the client made the call. */
  call?: Step;
  /** The state of all servers after the step. */
  states: readonly LaneState[];
  /** A sentence without its subject: "grants its vote to S1 for term 3". */
  text: string;
  /**
   * True for heartbeats and undelivered retries that change no role, term or log, and for steps that consist only of
   * recorded code.
   */
  routine: boolean;
  /** True for a major event: a server becomes leader, crashes, restarts, disconnects or reconnects. */
  major: boolean;
}

/** Returns the step that contains the event with the given index, or else the last step before that event. */
export function stepAt(steps: readonly Step[], place: number): Step | undefined {
  return steps.filter(({ start }) => start <= place).at(-1);
}

/** Reports whether a step is worth showing even if nothing went wrong in it. */
export function isNotable({ routine, ran }: Step): boolean {
  return !routine || ran.some(({ printed }) => printed);
}
