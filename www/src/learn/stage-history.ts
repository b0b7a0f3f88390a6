// <stage-history> shows the diagram, and below it the logs at the time of the playhead.

import { h } from "../ui/dom";
import type { Seek } from "../pictures/diagram";
import type { Moment, StoryEvent } from "../pictures/story";
import type { Player } from "./player";

/**
 * The largest fraction of the height that the logs may take, and the number of log rows on a phone, where the logs are
 * laid out separately.
 */
const logsShare = 0.62;
const phoneRows = 12;

/** The first lesson is about elections only. The log is introduced in the next one. */
const electionLesson = 1;

/** Returns an event without its log entries. An event about the log alone becomes an empty change, so that all events
 * keep their positions. */
function withoutLog(event: StoryEvent): StoryEvent {
  if (event.kind === "log") return { kind: "server", at: event.at, server: event.server };
  if (event.kind === "sent") return { ...event, entries: [] };
  if (event.kind !== "server") return event;
  const { commitIndex: _commitIndex, ...rest } = event;
  return rest;
}

export class StageHistory extends HTMLElement {
  #diagram = h("story-diagram");
  #logs = h("story-logs");
  #variant = "";

  start(player: Player): void {
    this.append(this.#diagram, this.#logs);
    this.#diagram.addEventListener("seek", (event) => {
      player.stage.pause();
      player.stage.seek((event as CustomEvent<Seek>).detail.at);
    });
    new ResizeObserver(() => player.redraw()).observe(this); // the logs get as many rows as fit
    let broken: Moment["broken"] = null;
    let read = -1;
    const events: StoryEvent[] = []; // as the diagram shows them
    player.watch(({ story, moment, at, playing, from }) => {
      const simplified = player.stage.lessonNumber === electionLesson;
      const variant = `${simplified} ${story.servers[0]?.name}`;
      if (variant !== this.#variant) {
        this.#variant = variant;
        from = 0;
        this.#logs.replaceWith((this.#logs = h("story-logs", { hidden: simplified }))); // it caches the names
      }
      if (from < Infinity) {
        events.length = Math.min(events.length, from);
        for (const event of story.events.slice(events.length)) events.push(simplified ? withoutLog(event) : event);
        this.#diagram.setStory({ ...story, events }, from);
      }
      this.#diagram.show(at, !playing);
      const { clientHeight: height } = this;
      this.#logs.maxRows =
        height === 0
          ? phoneRows
          : Math.max(3, Math.floor((height * logsShare) / (1.62 * parseFloat(getComputedStyle(this).fontSize))) - 1);
      this.#logs.draw(story.servers, moment);
      if (!playing && read !== moment.place) this.#diagram.read();
      read = moment.place;
      if (broken !== moment.broken) this.#diagram.prove(moment.broken?.proof ?? []);
      broken = moment.broken;
    });
  }
}
