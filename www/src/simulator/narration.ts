// The sentence below the picture. It depends only on the moment shown, and on whether time is passing.

import { placeAt, type Moment, type ServerNow, type Timeline, type TimelineEvent } from "../pictures/timeline";
import { lastSentence, sentences } from "../pictures/words";
import type { View } from "./view";

/** Older events than this many are not mentioned, so that a frame costs the same after a long, quiet time. */
const maxAge = 5000;

/**
 * Describes the last step while paused. While playing, or if that step was a heartbeat, it describes the last important
 * event instead. A lesson's caption stays until the next important event.
 */
export function narration(whole: Timeline, moment: Moment, view: View, playing: boolean): string {
  const timeline = { ...whole, events: whole.events.slice(Math.max(0, moment.place - maxAge), moment.place) };
  const { events } = timeline;
  const important = (event: TimelineEvent) => isImportant(event, moment);
  const lastStep = playing || view.stands ? "" : describeLastStep(whole, moment.place);
  const sinceCaption = view.caption ? events.slice(placeAt(timeline, view.captionAt)) : undefined;
  if (!lastStep && sinceCaption && sinceCaption.length < maxAge && !sinceCaption.some(important)) return view.caption;
  const words = lastStep || lastSentence(timeline, events.length, important);
  return words === "" ? view.stands : `${withoutPeriod(words)}. ${view.stands}`.trim();
}

/** Returns the last two sentences about the input before an event index. */
function describeLastStep(timeline: Timeline, place: number): string {
  const { events } = timeline;
  let first = place;
  while (first > 0 && events[first - 1]!.at === events[place - 1]!.at) first--;
  const last = events[place - 1];
  // A story's note stands alone. One that begins with its part, such as "(b)", says what is about to happen.
  if (last?.kind === "note" && last.by === "test") return last.text.replace(/^\(/, "Next: (");
  return sentences(timeline, first, place, (event) => event.kind !== "note" || event.by !== "person")
    .slice(-2)
    .map(withoutPeriod)
    .join(". ");
}

/** A story's notes end with a period, unlike the sentences about events. */
function withoutPeriod(sentence: string): string {
  return sentence.replace(/\.$/, "");
}

/** Reports whether an event is worth a sentence while the scenario plays. */
function isImportant(event: TimelineEvent, { servers }: Moment): boolean {
  switch (event.kind) {
    case "server":
      if (commitsConfiguration(event.commitIndex ?? 0, servers[event.server])) return true;
      return event.up !== undefined || event.cut !== undefined || event.role === "leader" || event.role === "candidate";
    case "sent":
      // A refused vote no longer matters once the term has a leader.
      return (
        event.type.includes("Vote") &&
        event.yes === false &&
        !servers.some(({ up, cut, role, term }) => up && !cut && role === "leader" && term >= event.term)
      );
    case "note":
    case "broken":
      return true;
    default:
      return false;
  }
}

/** Reports whether a server is a leader, and the entry at its commit index changes the membership. */
function commitsConfiguration(index: number, server: ServerNow | undefined): boolean {
  return index > 1 && server?.role === "leader" && server.log[index - server.firstIndex]?.kind === "configuration";
}
