// The messages between the teacher's page and the projector window, over a BroadcastChannel.

import type { Timeline } from "../../pictures/timeline";
import type { ProjectorState } from "../model/board";

/** Each class has its own channel, on which all its tabs and projectors get each other's messages. */
export function projectorChannel(code: string): BroadcastChannel {
  return new BroadcastChannel(`tabraft.projector.${code}`);
}

/** A message to the projector: its new state, a test run to show, or the command to close that run. */
export type ToProjector =
  { picture: ProjectorState } | { run: { title: string; story: Timeline } } | { closeRun: true };

/** A message from the projector: it has just opened, it has received a run, or it requests one that violated a rule. */
export type ToTeacher = { opened: true } | { received: true } | { show: string };
