// Groups the events of a timeline into steps.

import { describeStep } from "./step-text";
import { clientLane, type Lane, type LaneState, type Message, type Step } from "./steps";
import { momentOf, type Moment, type Timeline, type TimelineEvent } from "./timeline";
import { isHeartbeat } from "./words";

/** Returns the steps of a timeline, in order. */
export function stepsOf(timeline: Timeline): Step[] {
  const initial = initialEvents(timeline);
  const steps = group(timeline, initial);
  let moment = momentOf(timeline, 0);
  let states = laneStates(timeline, moment);
  for (const step of steps) {
    if (moment.place < initial.end && step.start >= initial.end) {
      moment = momentOf(timeline, initial.end, moment);
      states = laneStates(timeline, moment);
    }
    const events = timeline.events.slice(step.start, step.end).filter(({ kind }) => kind !== "lost");
    const before = step.lane === null ? undefined : states[step.lane];
    moment = momentOf(timeline, step.end, moment);
    const after = step.lane === null ? undefined : moment.servers[step.lane];
    if (events.some(({ kind }) => kind === "server")) states = laneStates(timeline, moment);
    step.states = states;
    step.routine = isRoutine(step, events);
    step.major =
      !!before &&
      !!after &&
      (before.up !== after.up || before.cut !== after.cut || (after.role === "leader" && before.role !== "leader"));
    step.text = describeStep(timeline, step, events, before, after);
  }
  return steps.filter(({ text }) => text !== "");
}

function laneStates(timeline: Timeline, { servers }: Moment): LaneState[] {
  return servers
    .filter((_, i) => !timeline.servers[i]!.notRaft)
    .map(({ term, role, up, cut }) => ({ term, role, up, cut }));
}

function isRoutine({ received, sent }: Step, events: readonly TimelineEvent[]): boolean {
  return (
    events.every(({ kind }) => kind === "sent" || kind === "received" || kind === "ran") &&
    (received ? isHeartbeat(received) && sent.every(isHeartbeat) : sent.every((m) => isHeartbeat(m) || !m.receivedIn))
  );
}

/** Splits the events into steps, and links each message to the steps that send and receive it. */
function group(timeline: Timeline, initial: Span): Step[] {
  const steps: Step[] = [];
  const messages = new Map<number, Message>();
  const calls = new Map<number, Step>();
  const laneOf = (event: TimelineEvent): Lane | null => {
    if (event.kind === "sent") return event.from;
    if (event.kind === "received" || event.kind === "lost") return messages.get(event.message)?.to ?? null;
    if (event.kind === "asked") return clientLane(event.client);
    if (event.kind === "answered") return calls.get(event.operation)?.lane ?? null;
    return event.server;
  };
  for (let place = 0; place < timeline.events.length; place++) {
    if (place >= initial.start && place < initial.end) continue;
    const event = timeline.events[place]!;
    if (event.kind === "lost" && messages.has(event.message)) messages.get(event.message)!.lost = true;
    if (event.kind === "lost" || event.kind === "broken") continue;
    const lane = laneOf(event);
    let step = steps.at(-1);
    if (step?.at !== event.at || step.lane !== lane || lane === null || startsStep(event, step)) {
      step = {
        at: event.at,
        lane,
        start: place,
        end: place,
        sent: [],
        ran: [],
        states: [],
        text: "",
        routine: false,
        major: false,
      };
      steps.push(step);
    }
    step.end = place + 1;
    if (event.kind === "sent") {
      const message = { ...event, sentIn: step };
      messages.set(event.message, message);
      step.sent.push(message);
    } else if (event.kind === "received" && messages.has(event.message)) {
      step.received = messages.get(event.message)!;
      step.received.receivedIn = step;
    } else if (event.kind === "ran") step.ran.push(event);
    else if (event.kind === "asked") calls.set(event.operation, step);
    else if (event.kind === "answered" && calls.has(event.operation)) step.call = calls.get(event.operation)!;
  }
  return steps;
}

/** Reports whether an event starts a new step, even though the same server has just acted at the same instant. */
function startsStep(event: TimelineEvent, last: Step): boolean {
  if (event.kind === "note") return event.service !== undefined;
  if (event.kind === "server") return event.up !== undefined || event.cut !== undefined;
  // A log change that no request caused comes from a call of Start.
  if (event.kind === "log") return !last.received || last.received.reply === true;
  return event.kind === "received" || event.kind === "asked" || event.kind === "answered";
}

type Span = Pick<Step, "start" | "end">;

/**
 * Returns the events that only give the servers' initial state. The timeline of a long run omits its beginning, and
 * opens with several servers' states at one instant. The only events that can precede those states are client
 * operations and notes about a service.
 */
function initialEvents({ events }: Timeline): Span {
  const isEvidence = (event: TimelineEvent) =>
    event.kind === "asked" || event.kind === "answered" || (event.kind === "note" && event.service !== undefined);
  const start = Math.max(
    0,
    events.findIndex((event) => !isEvidence(event)),
  );
  const rest = events.slice(start);
  const length = rest.findIndex(({ at, kind }) => at !== rest[0]!.at || (kind !== "server" && kind !== "log"));
  const servers = new Set(rest.slice(0, Math.max(0, length)).map((event) => "server" in event && event.server));
  return servers.size > 1 ? { start, end: start + length } : { start: 0, end: 0 };
}
