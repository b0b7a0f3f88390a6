// The dialog that replays an election slowly, on the ring of the lessons. The room runs on behind it.

import type { RingServer } from "../../pictures/ring";
import { momentOf, type Moment } from "../../pictures/timeline";
import { button, dialog, h, onKey, say, set, showOnce } from "../../ui/dom";
import { formatThousands } from "../../ui/labels";
import { refreshed, type ElectionSummary } from "../election";
import { live } from "../live";
import { isUnknown, labelsAt, replayOf, type Replay } from "./record";

/** In milliseconds: how long a step is shown, at least and per character, and how long its messages move. */
const stepTime = 4000,
  characterTime = 50,
  travelTime = 1500;
/** The share of its way after which a message stays, so that it can still be seen. A lost one stops halfway. */
const lastPosition = 0.8,
  lostPosition = 0.5;

/** Opens the replay of an election. */
export async function showReplay(summary: ElectionSummary): Promise<void> {
  const replay = replayOf(await refreshed(summary, () => live.api!.electionRecord())),
    player = new Player(replay, summary.election.term, summary.self);
  showOnce(player.element);
  player.start();
}

class Player {
  readonly element: HTMLDialogElement;
  #ring = h("cluster-ring", { inert: true });
  #rows: HTMLButtonElement[];
  #caption = h("p", { class: "offscreen", role: "status" });
  #back = button("Back", () => this.#choose(this.#index - 1));
  #next = button("Next", () => this.#choose(this.#index + 1));
  #play = button("", () => this.#toggle(), { autofocus: true });
  #index = 0;
  #isPlaying = false;
  #isCalm = matchMedia("(prefers-reduced-motion: reduce)").matches;
  #timer = 0;
  #frame = 0;

  constructor(
    readonly replay: Replay,
    term: number,
    readonly self: string,
  ) {
    this.#rows = replay.steps.map(({ at, phase, sentence }, i) => {
      const row = button("", () => this.#choose(i), { class: "quiet" });
      row.append(h("time", {}, `${formatThousands(at)} ms`), " ", h("b", {}, phase), " ", h("span", {}, sentence));
      return row;
    });
    const leave = button("Back to the room", () => this.element.close(), { "aria-keyshortcuts": "Escape" });
    leave.append(" ", h("kbd", { class: "keyboard" }, "Esc"));
    this.element = dialog(
      { class: "replay", "aria-labelledby": "replay-title" },
      h("header", {}, h("h2", { id: "replay-title" }, `The election of term ${term}`), leave),
      this.#ring,
      h("ol", {}, ...this.#rows.map((row) => h("li", {}, row))),
      h("div", { class: "actions" }, this.#back, this.#play, this.#next),
      h("p", { class: "source" }, replay.source),
      this.#caption,
    );
    this.element.addEventListener("close", () => this.#stopTimers());
    onKey(this.element, (event) => {
      const by = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[event.key];
      if (by === undefined) return;
      event.preventDefault();
      this.#choose(this.#index + by);
    });
  }

  start(): void {
    this.#isPlaying = !this.#isCalm;
    this.#show(0);
  }

  /** Shows the step that the user has asked for, and stays there. */
  #choose(index: number): void {
    this.#isPlaying = false;
    this.#show(Math.max(0, Math.min(index, this.#rows.length - 1)));
  }

  #toggle(): void {
    const restarts = !this.#isPlaying && this.#index === this.#rows.length - 1;
    this.#isPlaying = !this.#isPlaying;
    this.#show(restarts ? 0 : this.#index);
  }

  #show(index: number): void {
    const step = this.replay.steps[index]!,
      isLast = index === this.#rows.length - 1;
    this.#stopTimers();
    this.#index = index;
    if (isLast) this.#isPlaying = false;
    const readingTime = Math.max(stepTime, characterTime * step.sentence.length);
    if (this.#isPlaying) this.#timer = window.setTimeout(() => this.#show(index + 1), readingTime);
    this.#rows.forEach((row, i) => set(row, "aria-current", i === index && "step"));
    this.#rows[index]!.scrollIntoView({ block: "nearest" });
    say(this.#caption, `${step.phase}. ${step.sentence}`);
    say(this.#play, this.#isPlaying ? "Pause" : isLast ? "Play again" : "Play");
    set(this.#back, "aria-disabled", index === 0 && "true");
    set(this.#next, "aria-disabled", isLast && "true");
    this.#animate(momentOf(this.replay.timeline, step.place), step.lost);
  }

  /** Moves a step's messages. The ring's time runs from 0 to 1 while a message travels. */
  #animate(moment: Moment, lost: readonly number[]): void {
    const servers = this.#labels(moment),
      began = performance.now();
    for (const [number, flight] of moment.flights) moment.flights.set(number, { ...flight, at: 0, due: 1 });
    const draw = () => {
      const share = this.#isCalm ? 1 : Math.min(1, (performance.now() - began) / travelTime),
        at = share * lastPosition;
      for (const number of at >= lostPosition ? lost : []) {
        const flight = moment.flights.get(number);
        if (flight) moment.lost.push({ flight, at: lostPosition });
        moment.flights.delete(number);
      }
      this.#ring.draw(servers, moment, at);
      if (share < 1) this.#frame = requestAnimationFrame(draw);
    };
    draw();
  }

  #labels(moment: Moment): RingServer[] {
    const labels = labelsAt(this.replay, moment);
    return this.replay.timeline.servers.map((server, i) => ({
      ...server,
      standing: labels[i]!,
      unknown: isUnknown(moment.servers[i]!),
      note: server.id === this.self ? "this tab" : "",
    }));
  }

  #stopTimers(): void {
    clearTimeout(this.#timer);
    cancelAnimationFrame(this.#frame);
  }
}
