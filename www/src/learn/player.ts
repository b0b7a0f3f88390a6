// The player keeps the pictures up to date. The stage has the playhead. The player follows it, adds
// up the story to that moment, and gives both to everything that draws.
//
// A step moves the playhead in one jump. People need to see what happened in it. So the pictures
// run through a short jump in a quarter of a second.

import { linkFields } from "../ui/link";
import { rememberedInTab, rememberInTab } from "../client/web-storage";
import { momentOf, placeAt, type Moment, type Story } from "../pictures/story";
import type { Opened, Playhead, Stage } from "./stage";

export interface Scene {
  story: Story;
  moment: Moment;
  /** The time to show. */
  at: number;
  /** The time for the messages. It is null if the user prefers reduced motion: then they stand
   * still half way. */
  moving: number | null;
  playing: boolean;
  /** The place of the first event that is new since the last scene; Infinity if there is no new
   * event. */
  from: number;
}

/** How long a step takes to be shown, and the longest jump that is shown like this, in milliseconds
 * of real and virtual time. */
export const stepTime = 260;
const longestStep = 400;

/** What a tab remembers of its story while it is hidden: the page's address, and a result of Stage.link. When memory is
 * short, browsers discard hidden tabs, and load them again when people return. */
interface PutAside {
  hash: string;
  link: string;
  playing: boolean;
}
const asideKey = "tabraft/story";

export class Player {
  #watchers: ((scene: Scene) => void)[] = [];
  #moment: Moment | undefined;
  #from = 0;
  #shown: Playhead = { at: -1, place: -1 };
  #playing = false;
  #step: { from: number; to: number; began: number } | undefined;
  #begin = 0;
  #frame = 0;
  /** The last error, until it is shown. */
  trouble = "";
  #calm = matchMedia("(prefers-reduced-motion: reduce)");

  constructor(readonly stage: Stage) {
    stage.listen(({ from }) => {
      this.#from = Math.min(this.#from, from);
      if (this.#moment && from < this.#moment.place) this.#moment = undefined;
      this.#soon();
    });
    stage.onmove = () => this.#soon();
  }

  /** Calls fn for each scene that differs from the previous one. */
  watch(fn: (scene: Scene) => void): void {
    this.#watchers.push(fn);
    this.#from = 0;
    this.#shown = { at: -1, place: -1 };
    this.#soon();
  }

  /** Opens the story or lesson that a link names: hash is the part after #. If the link is damaged,
   * it opens the first lesson. The story plays, unless the link shows a certain moment. kept returns the link to an
   * earlier story of the lesson that was opened, to go on with it. A story that was put aside goes on instead. */
  async open(hash: string, kept?: (lesson: number) => string | undefined): Promise<Opened> {
    const aside = JSON.parse(rememberedInTab()[asideKey] ?? "null") as PutAside | null;
    const left = aside?.hash === hash ? aside : undefined;
    const opened = await this.stage.open(hash).catch((error: Error) => {
      this.trouble = error.message;
      return this.stage.open("");
    });
    this.#begin = this.stage.now().at;
    const earlier = left?.link ?? (!linkFields(hash).has("s") && opened.lesson && kept?.(opened.lesson.number));
    if (earlier) await this.stage.resume(earlier);
    if (left?.playing ?? (!/[#&]at=/.test(hash) || this.trouble)) this.stage.play();
    void this.putAside();
    return opened;
  }

  /** Remembers the story in this tab while it is hidden. */
  async putAside(): Promise<void> {
    const link = document.hidden ? await this.stage.link() : "",
      { playing } = this.stage;
    if (document.hidden !== (link !== "")) return; // somebody has returned
    rememberInTab(asideKey, link && JSON.stringify({ hash: location.hash, link, playing } satisfies PutAside));
  }

  /** Plays, or says why the lesson does not go on by itself. */
  go(): void {
    this.stage.play();
    if (this.stage.playing) return;
    this.trouble = this.stage.stands;
    this.again();
  }

  /** Returns to the time at which the story was opened, and begins another story there. The present
   * story is kept as a branch. */
  async back(): Promise<void> {
    this.stage.pause();
    this.stage.seek(this.#begin);
    await this.run("play 0s");
    this.stage.play();
  }

  /** Runs commands. An error goes to trouble. If the stage was playing, it goes on. */
  async run(commands: string): Promise<void> {
    const { playing } = this.stage;
    this.stage.pause();
    try {
      await this.stage.run(commands);
    } catch (error) {
      this.trouble = (error as Error).message;
    }
    if (playing) this.stage.play();
    this.again();
  }

  /** Draws the scene again, even if the playhead has not moved. */
  again(): void {
    this.#shown = { ...this.#shown, place: -1 };
    this.#soon();
  }

  /** Draws in the next frame, and in those after it while something moves. The browser takes much
   * processor time for a page that asks for each frame, even if nothing changes in it. */
  #soon(): void {
    this.#frame ||= requestAnimationFrame(() => {
      this.#frame = 0;
      this.#draw();
      if (this.stage.playing || this.#step) this.#soon();
    });
  }

  #draw(): void {
    const { story, playing } = this.stage;
    const now = this.#between(this.stage.now());
    if (
      now.at === this.#shown.at &&
      now.place === this.#shown.place &&
      this.#from === Infinity &&
      playing === this.#playing
    )
      return;
    this.#shown = now;
    this.#playing = playing;
    this.#moment = momentOf(story, now.place, this.#moment);
    const scene = {
      story,
      moment: this.#moment,
      at: now.at,
      moving: this.#calm.matches ? null : now.at,
      playing,
      from: this.#from,
    };
    this.#from = Infinity;
    for (const fn of this.#watchers) fn(scene);
  }

  /** Returns the playhead that the pictures show now, on their way to the target. */
  #between(target: Playhead): Playhead {
    const now = performance.now();
    if (this.stage.playing || this.#calm.matches || this.#shown.at < 0) {
      this.#step = undefined;
      return target;
    }
    if (this.#step?.to !== target.at) {
      const far = Math.abs(target.at - this.#shown.at);
      this.#step = far > 0 && far < longestStep ? { from: this.#shown.at, to: target.at, began: now } : undefined;
    }
    if (!this.#step) return target;
    const share = (now - this.#step.began) / stepTime;
    if (share >= 1) {
      this.#step = undefined;
      return target;
    }
    const at = this.#step.from + (this.#step.to - this.#step.from) * share;
    return { at, place: Math.min(placeAt(this.stage.story, at), this.stage.story.events.length) };
  }
}
