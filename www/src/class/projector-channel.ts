// The messages between the teacher's page and the projector window, over a BroadcastChannel.

import type { Story } from "../pictures/story";
import type { ProjectorState } from "./board";

export const projectorChannel = "tabraft.projector";

/** The projector's new state, or a run to show until it is closed. */
export type ToProjector = { picture: ProjectorState } | { run: { title: string; story: Story } };

/** The projector has just opened, or it requests a run that violated a rule. */
export type ToTeacher = { opened: true } | { show: string };
