// <stage-history> shows the diagram, and below it the logs at the time of the playhead.

import { h } from "../ui/dom";
import type { Seek } from "../pictures/diagram";
import type { Moment } from "../pictures/story";
import type { Player } from "./player";

/** The logs take at most this share of the height. On a phone they have a place of their own, and so many rows. */
const logsShare = 0.62;
const phoneRows = 12;

export class StageHistory extends HTMLElement {
  #diagram = h("story-diagram");
  #logs = h("story-logs");

  start(player: Player): void {
    this.append(this.#diagram, this.#logs);
    this.#diagram.addEventListener("seek", (event) => {
      player.stage.pause();
      player.stage.seek((event as CustomEvent<Seek>).detail.at);
    });
    new ResizeObserver(() => player.again()).observe(this); // the logs get as many rows as fit
    let broken: Moment["broken"] = null;
    let read = -1;
    player.watch(({ story, moment, at, playing, from }) => {
      if (from < Infinity) this.#diagram.setStory(story, from);
      this.#diagram.show(at, !playing);
      const { clientHeight: height } = this;
      this.#logs.most =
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
