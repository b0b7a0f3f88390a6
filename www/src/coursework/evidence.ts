// Chooses which steps of a run the debugger shows, and which it folds away.

import { messageFields } from "../pictures/step-text";
import { stepsOf } from "../pictures/step-grouping";
import { isClient, stepAt, type Lane, type Message, type Step } from "../pictures/steps";
import type { Timeline, TimelineEvent } from "../pictures/timeline";
import { plainTrack, sameStep, type Tag, type Track } from "../pictures/trace-rows";
import { hasProblem, type Outcome } from "./outcome";
import type { Change } from "./protocol";

/** The debugger adds context steps to a failure only while the evidence takes fewer rows than this. */
const targetRows = 9;
/**
 * The maximum number of context steps of each kind: major events, such as elections and crashes, and steps of the
 * server at fault.
 */
const contextLimit = 3;
/** For a failure without evidence, the debugger shows this many of the run's last steps. */
const lastSteps = 12;
/**
 * When a run is compared with its "what if" run, the debugger shows the first few steps that differ at the changed
 * message's sender and receiver. This is the number of those steps.
 */
const maxConsequences = 3;

export interface Analysis extends Track {
  /** The step at which a failed run goes wrong or, if nothing singles out a step, the last one that matters. */
  fault?: Step;
  /** The message whose delivery led to the fault. */
  decisive?: Message;
}

/** Returns the track of a run that has a timeline. For a failure, it shows only the fault and the steps that led to
 * it. */
export function analyze({
  story: timeline,
  finding,
  ...run
}: Pick<Outcome, "story" | "verdict" | "beyond" | "finding">): Analysis {
  if (!hasProblem(run)) return plainTrack(timeline!);
  const steps = stepsOf(timeline!);
  const last = timeline!.events.at(-1);
  const broken = last?.kind === "broken" ? last : undefined;
  const proof = [...(broken?.proof ?? [])].sort((a, b) => a - b).flatMap((place) => stepAt(steps, place) ?? []);
  // In a service's test, the fault is not the last step of the proof: the wrong reply that reveals it comes later.
  const isCause = (event?: TimelineEvent) => event?.kind === "note" && event.service === "fault";
  const cause = proof.find(({ start }) => isCause(timeline!.events[start]));
  const chain = steps.filter(({ ran }) => ran.some(({ remarks }) => remarks));
  const singledOut = cause ?? proof.at(-1) ?? startingStep(timeline!, chain);
  const fault = singledOut ?? chain.at(-1) ?? addEnding(timeline!, steps, "The run ends here.");
  const before = steps.slice(0, steps.indexOf(fault));
  const evidence = [...proof, ...votesCounted(before, fault)];
  const decisive = deliveryOf(steps, broken?.decisive)?.received ?? fault.received;
  const causes = [...evidence, ...(decisive ? [decisive.receivedIn!] : [])].flatMap(causalChain);
  const recorded = chain.flatMap(causalChain);
  const lanes = causes.flatMap(({ lane }) => lane ?? []);
  if (new Set(lanes).size < 2) lanes.push(...(broken?.involved ?? []));
  const isInvolved = involvedIn(new Set(proof.length > 0 ? lanes : []));
  const notable = before.filter((step) => !step.routine && isInvolved(step));
  const relevant = cause ? notable.filter(({ major }) => major) : notable;
  const context = proof.length > 0 ? contextOf(relevant, [...causes, ...recorded], fault) : notable.slice(-lastSteps);
  const tags = new Map<Step, Tag>(
    [...evidence, ...chain].map((step) => [step, { kind: "evidence", text: singledOut ? "Evidence" : "Watched" }]),
  );
  const request = fault.received ? undefined : fault.sent[0]; // the inspector shows only delivered messages
  const text = finding?.certain === false && proof.length > 0 ? "Likely fault" : "Fault";
  if (singledOut) tags.set(fault, { kind: "fault", text, detail: request ? messageFields(request) : "" });
  else if (chain.length === 0) tags.set(fault, { kind: "fault", text: "Fails" });
  const visible = new Set([...causes, ...recorded, ...context, ...originOfApplied(timeline!, before, fault), fault]);
  return { timeline: timeline!, steps, visible, tags, fault, ...(decisive && { decisive }) };
}

/** Returns the step of the line at which the recording starts, among the steps that have its remarks. */
function startingStep({ recording }: Timeline, chain: readonly Step[]): Step | undefined {
  const { code, start = 0, chain: all = [] } = recording ?? {},
    index = all.findIndex(({ line }) => line === start);
  return code && (chain.find(({ ran }) => ran.some(({ remarks }) => remarks?.includes(index))) ?? chain.at(-1));
}

/**
 * Returns the steps to show as context for a fault: the major events, and the steps of the server at fault, that happen
 * after the first cause. If there are few causes, the last major event before the first cause is also included.
 */
function contextOf(notable: readonly Step[], causes: readonly Step[], fault: Step): Step[] {
  const start = Math.min(...causes.map((step) => step.start));
  const between = notable.filter((step) => step.start > start && !causes.includes(step));
  const spare = targetRows - new Set(causes).size;
  const last = (steps: Step[], n: number) => steps.slice(Math.max(0, steps.length - n));
  return [
    ...last(
      notable.filter((step) => step.major && step.start < start),
      spare > 4 ? 1 : 0,
    ),
    ...last(
      between.filter(({ major }) => major),
      Math.max(2, Math.min(spare, contextLimit)),
    ),
    ...last(
      between.filter(({ lane }) => lane === fault.lane),
      Math.min(spare, contextLimit),
    ),
  ];
}

/**
 * If a server applies an entry in the fault's step, returns the step in which a leader last appended an entry at that
 * index.
 */
function originOfApplied({ events }: Timeline, before: readonly Step[], fault: Step): Step[] {
  const index = appliedIndex(events, fault);
  const appends = (event?: TimelineEvent) => event?.kind === "log" && event.from === index;
  return before.filter(({ start }) => appends(events[start])).slice(-1);
}

/** Returns the first index that a step applies, if any. */
export function appliedIndex(events: readonly TimelineEvent[], { start, end }: Step): number | undefined {
  return events.slice(start, end).flatMap((event) => (event.kind === "server" ? (event.lastApplied ?? []) : []))[0];
}

/**
 * Returns a predicate that selects the steps of the given lanes, or all steps if the set is empty. If the set has only
 * clients, it also selects the servers' major events, because a change of leader usually explains a wrong reply.
 */
function involvedIn(lanes: ReadonlySet<Lane>): (step: Step) => boolean {
  const onlyClients = [...lanes].every(isClient);
  return ({ lane, received, major }) =>
    lanes.size === 0 ||
    (onlyClients && major) ||
    (lane !== null && lanes.has(lane) && (!received || lanes.has(received.from)));
}

/**
 * Returns a step and the steps that triggered it. For a received message, that is the step that sent it and, for a
 * reply, also the step that sent the request. For a client's result, it is the client's call.
 */
function causalChain(step: Step): Step[] {
  const sender = step.received?.sentIn;
  const requester = step.received?.reply ? sender?.received?.sentIn : undefined;
  return [requester, sender, step.call, step].filter((one) => one !== undefined);
}

/** If the fault is that a server became leader, returns the steps in which it received votes as a candidate. */
function votesCounted(before: readonly Step[], { lane, major, states }: Step): Step[] {
  if (lane === null || !major || states[lane]?.role !== "leader") return [];
  const { term } = states[lane];
  return before.filter(
    (step) =>
      step.lane === lane &&
      step.states[lane]!.term === term &&
      step.received?.type === "RequestVote" &&
      step.received.yes,
  );
}

function deliveryOf(steps: readonly Step[], message: number | undefined): Step | undefined {
  return steps.find(({ received }) => received !== undefined && received.message === message);
}

/** Appends a step that marks the end of the run, and returns it. */
function addEnding({ end, events }: Timeline, steps: Step[], text: string): Step {
  const place = { start: events.length, end: events.length };
  const states = steps.at(-1)?.states ?? [];
  steps.push({ at: end, lane: null, ...place, sent: [], ran: [], states, text, routine: false, major: false });
  return steps.at(-1)!;
}

/** Returns the message that a "what if" change delays or drops, if the track contains it. */
export function changedMessage({ steps }: Track, { call, reply }: Change): Message | undefined {
  return steps.flatMap(({ sent }) => sent).find(({ message }) => message === 2 * call + (reply ? 1 : 0));
}

/** Returns the last step in which a message's receiver changed its term while the message was in flight, if any. */
function termChangeBefore(steps: readonly Step[], message: Message | undefined): Step | undefined {
  if (!message?.receivedIn) return undefined;
  const { to, sentIn, receivedIn } = message;
  const inFlight = steps.slice(steps.indexOf(sentIn), steps.indexOf(receivedIn));
  return inFlight.filter(({ states }, i) => i > 0 && states[to]?.term !== inFlight[i - 1]!.states[to]?.term).at(-1);
}

/**
 * Returns the tracks of a run and of its "what if" run, both of which must have a timeline. The tracks show the changed
 * message, its first consequences, and how each run ends.
 */
export function compare(original: Outcome, whatIf: Outcome, change: Change): [Analysis, Analysis] {
  const [left, right] = [analyze(original), analyze(whatIf)];
  left.title = "Original run";
  right.title = change.lost ? "With the message lost" : "With the message delayed";
  const onTime = changedMessage(left, change);
  const termChange = termChangeBefore(left.steps, onTime);
  for (const track of [left, right]) {
    const message = changedMessage(track, change);
    const ending = track.fault ?? addEnding(track.timeline, track.steps as Step[], "The run ends.");
    if (!track.fault) track.tags.set(ending, { kind: "passed", text: "Passes" });
    track.visible = new Set([...causalChain(ending), ...track.tags.keys()]);
    if (!message) continue;
    const arrival = message.receivedIn;
    track.visible.add(message.sentIn).add(arrival ?? message.sentIn);
    for (const step of track.steps) if (termChange && sameStep(step, termChange)) track.visible.add(step);
    const undelivered = `${change.reply ? "Reply" : "Request"} ${change.lost ? "lost" : "delayed"}`;
    const text = track === left ? "On time" : arrival ? "Late" : undelivered;
    const marked = arrival ?? message.sentIn;
    if (marked !== track.fault) track.tags.set(marked, { kind: "changed", text });
  }
  const from = onTime?.receivedIn?.at ?? 0;
  const known = left.steps.filter(({ at }) => at >= from);
  const news = right.steps.filter(
    ({ at, routine, lane }) => at >= from && !routine && (lane === onTime?.from || lane === onTime?.to),
  );
  const differing = news.slice(0, 200).filter((step) => !known.some((other) => sameStep(step, other)));
  for (const step of differing.slice(0, maxConsequences)) right.visible.add(step);
  return [left, right];
}
