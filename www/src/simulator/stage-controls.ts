// <stage-controls> has the playback buttons and the time slider. The slider's track has the color of the leader's term,
// and is gray where there was no leader.

import { button, h, say, set } from "../ui/dom";
import type { Timeline } from "../pictures/timeline";
import type { Player, Scene } from "./player";

/** Virtual time divided by real time. */
const speeds = [0.001, 0.004, 0.01, 0.05, 0.1, 0.2, 1];

export class StageControls extends HTMLElement {
  #player!: Player;
  #play = button("", () => this.toggle(), { class: "play", "aria-label": "Play" });
  #back = button("", () => this.step(-1), {
    title: "Previous event (←)",
    "aria-label": "Previous event",
    class: "icon back",
  });
  #forward = button("", () => this.step(1), { title: "Next event (→)", "aria-label": "Next event", class: "icon on" });
  #slider = h("input", { type: "range", min: 0, max: 1, step: "any", value: 0, "aria-label": "Simulated time" });
  #time = h("span", { class: "time" }); // not an <output>, whose changes are spoken
  #speed = h(
    "select",
    { title: "Relative to real time (+ and −)", "aria-label": "Speed" },
    ...speeds.map((speed) => h("option", { value: speed }, speedText(speed))),
  );
  #earlierAttempt = button("Earlier attempt", () => void this.#player.stage.goBackTo(0), {
    class: "other",
    hidden: true,
  });
  #timeline = new LeaderTimeline();

  start(player: Player): void {
    this.#player = player;
    this.append(
      h("div", { class: "buttons" }, this.#back, this.#play, this.#forward),
      h("div", { class: "track" }, this.#slider),
      this.#time,
      h("label", {}, h("span", {}, "Speed "), this.#speed),
      this.#earlierAttempt,
    );
    this.#slider.addEventListener("input", () => {
      player.stage.pause();
      player.stage.seek(this.#slider.valueAsNumber);
    });
    this.#speed.addEventListener("change", () => this.#setSpeed(Number(this.#speed.value)));
    player.watch((scene) => this.#draw(scene));
  }

  toggle(): void {
    if (this.#player.stage.playing) this.#player.stage.pause();
    else this.#player.go();
  }

  step(n: number): void {
    this.#player.stage.pause();
    void this.#player.stage.step(n);
  }

  /** Moves the playhead to the beginning or the end of the scenario. */
  jump(to: "begin" | "end"): void {
    this.#player.stage.pause();
    this.#player.stage.seek(to === "begin" ? 0 : this.#player.stage.timeline.end);
  }

  faster(by: number): void {
    const now = speeds.filter((speed) => speed < this.#player.stage.speed - 1e-9).length;
    this.#setSpeed(speeds[Math.max(0, Math.min(speeds.length - 1, now + by))]!);
  }

  otherBranch(): void {
    if (!this.#earlierAttempt.hidden) this.#earlierAttempt.click();
  }

  #setSpeed(speed: number): void {
    const { stage } = this.#player;
    const playing = stage.playing;
    stage.play(speed);
    if (!playing) stage.pause();
    this.#player.redraw();
  }

  #draw({ timeline, at, playing, from }: Scene): void {
    const end = Math.max(timeline.end, at, 1);
    set(this.#play, "data-playing", playing);
    set(this.#play, "aria-label", playing ? "Pause" : "Play");
    set(this.#play, "title", playing ? "Pause (space)" : "Play (space)");
    this.#slider.max = String(end);
    this.#slider.value = String(at);
    set(this.#slider, "aria-valuetext", clock(at));
    say(this.#time, clock(at));
    this.#speed.value = String(speeds.find((speed) => Math.abs(speed - this.#player.stage.speed) < 1e-9) ?? "");
    const left = this.#player.stage.branches[0];
    this.#earlierAttempt.hidden = left === undefined;
    if (left) set(this.#earlierAttempt, "title", `Return to the earlier attempt: ${left.label}`);
    if (from < Infinity) this.#timeline.add(timeline, from);
    this.#slider.style.setProperty("--timeline", this.#timeline.gradient(end));
  }
}

function clock(ms: number): string {
  return ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(ms < 10_000 ? 2 : 1)} s`;
}

function speedText(speed: number): string {
  return speed < 1 ? `1/${Math.round(1 / speed)}` : String(speed);
}

/** Records the periods that had a leader, with its term. With several leaders, the highest term counts. */
class LeaderTimeline {
  #periods: { at: number; term: number }[] = [];
  #leaders = new Map<number, number>();
  #terms: number[] = [];
  #eventsRead = 0;

  add(timeline: Timeline, from: number): void {
    if (from < this.#eventsRead) {
      this.#periods = [];
      this.#leaders.clear();
      this.#terms = [];
      this.#eventsRead = 0;
    }
    for (; this.#eventsRead < timeline.events.length; this.#eventsRead++) {
      const event = timeline.events[this.#eventsRead]!;
      if (event.kind !== "server") continue;
      if (event.term !== undefined) this.#terms[event.server] = event.term;
      if (event.role === undefined && event.up === undefined) continue;
      if (event.role === "leader") this.#leaders.set(event.server, this.#terms[event.server] ?? 0);
      else this.#leaders.delete(event.server);
      const term = Math.max(0, ...this.#leaders.values());
      if (this.#periods.at(-1)?.term !== term) this.#periods.push({ at: event.at, term });
    }
  }

  /** Returns the CSS gradient for a slider that ends at the given time. */
  gradient(end: number): string {
    const color = (term: number) => (term === 0 ? "var(--line)" : `var(--term-${term % 6})`);
    const stops = this.#periods.map(
      ({ at, term }, i) =>
        `${color(term)} ${((100 * at) / end).toFixed(2)}% ` +
        `${((100 * (this.#periods[i + 1]?.at ?? end)) / end).toFixed(2)}%`,
    );
    return (
      `linear-gradient(90deg, var(--line) ` +
      `${((100 * (this.#periods[0]?.at ?? end)) / end).toFixed(2)}%${stops.map((stop) => `, ${stop}`).join("")})`
    );
  }
}
