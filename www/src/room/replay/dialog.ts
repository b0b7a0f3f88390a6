// The dialog that replays an election slowly, on the ring of the lessons. The room runs on behind it.

import type { RingServer } from "../../pictures/ring";
import { momentOf, type Moment } from "../../pictures/timeline";
import { standing } from "../../pictures/words";
import { button, dialog, h, onKey, say, set, showOnce } from "../../ui/dom";
import { formatThousands } from "../../ui/labels";
import type { ElectionSummary } from "../election";
import { replayOf, type ElectionRecord, type Replay } from "./record";

/** In milliseconds: how long a step is shown, and how long its messages move. */
const stepTime = 4000,
  travelTime = 1500;
/** The share of its way after which a message stays, so that it can still be seen. A lost one stops halfway. */
const lastPosition = 0.8,
  lostPosition = 0.5;

/** Opens the replay of an election, which the server with the ID `self` has recorded. */
export function showReplay(record: ElectionRecord, summary: ElectionSummary, self: string): void {
  const player = new Player(replayOf(record, summary, self), summary.term, self);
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
    if (this.#isPlaying) this.#timer = window.setTimeout(() => this.#show(index + 1), stepTime);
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

  /** Returns the servers' labels. A server that has sent nothing yet has no role, because this tab does not know it. */
  #labels({ servers }: Moment): RingServer[] {
    const all = this.replay.timeline.servers,
      name = (index: number) => all[index]!.name;
    return all.map((server, i) => {
      const now = servers[i]!,
        isKnown = now.term > 0 || now.role !== "follower";
      const roles = now.up ? (isKnown ? standing(now, i, name) : [""]) : ["gone"];
      return { ...server, standing: roles, note: server.id === this.self ? "this tab" : "" };
    });
  }

  #stopTimers(): void {
    clearTimeout(this.#timer);
    cancelAnimationFrame(this.#frame);
  }
}
