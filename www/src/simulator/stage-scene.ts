// <stage-scene> shows the main picture, which is the ring or the logs, and puts the other one beside the trace. A click
// on a server or a message opens a menu of actions, and dispatches a "picked" event.

import { button, adaptToTouch, drawOnce, h, onKey, say, set } from "../ui/dom";
import type { Pick, RingServer } from "../pictures/ring";
import { momentOf } from "../pictures/timeline";
import { isHeartbeat, kindOf } from "../pictures/words";
import { messageActions, serverActions } from "./actions";
import { clientRows, clientsLesson, operationsOf, withValue } from "./clients";
import { narration } from "./narration";
import type { Player, Scene } from "./player";
import { electionLesson } from "./stage-history";
import type { Action } from "./view";

/** How long an error is shown, in milliseconds. */
const errorDuration = 6000;

export class StageScene extends HTMLElement {
  /** Whether the logs are detailed also outside the playground. */
  showsDetails = false;
  #ring = h("cluster-ring");
  #logs = h("cluster-logs");
  /** The element beside the trace that holds the secondary picture. */
  #side!: HTMLElement;
  #message = h("p", { class: "said", role: "status" });
  #continue = button("Continue", () => this.#player.go(), { hidden: true });
  #narration = h("div", { class: "narration" }, this.#message, this.#continue);
  #quorums = h("div", { class: "quorums" });
  #clients = h("div", { class: "clients", role: "group", "aria-label": "The clients' operations", hidden: true });
  #violationText = h("p");
  #violation = h(
    "div",
    { class: "broken", role: "alert", hidden: true },
    this.#violationText,
    button("Start over", () => void this.#player.back()),
  );
  #menu = h("div", { class: "menu", role: "menu", hidden: true });
  #player!: Player;
  #scene: Scene | undefined;
  #picked: Pick | undefined;
  /** The button of the picked server, if it was picked in the logs. */
  #opener: HTMLElement | undefined;
  /** True if playback must resume when the menu closes. */
  #resume = false;
  /** What the logs and the narration last showed. They change far less often than the ring. */
  #drawnLogs = "";
  #narrated = "";
  /** True if the style sheet leaves the ring no room for the servers' roles. */
  #isRingSmall = false;
  /** While this timer runs, an error is shown. */
  #errorTimer = 0;
  /** The number of events when the error was shown. If one of them is replaced, the error no longer applies. */
  #errorPlace = 0;

  /** Draws five placeholder servers for the first lesson while the simulator loads. */
  expect(): void {
    this.append(this.#ring);
    const servers = [0, 1, 2, 3, 4].map((n) => ({ id: `S${n}`, name: `S${n}` }));
    const events = servers.map((_, server) => ({ kind: "server" as const, at: 0, server, term: 1 }));
    this.#ring.draw(servers, momentOf({ servers, events, end: 0 }, events.length), 0);
  }

  start(player: Player, side: HTMLElement): void {
    this.#player = player;
    this.#side = side;
    this.append(this.#menu, this.#quorums, this.#clients, this.#violation, this.#narration);
    for (const picture of [this.#ring, this.#logs])
      picture.addEventListener("pick", (event) => this.pick((event as CustomEvent<Pick>).detail, picture));
    onKey(this.#menu, (event) => this.#onKey(event));
    document.addEventListener("pointerdown", ({ target }) => {
      if (!(target as Element).closest("stage-scene .menu, cluster-ring, cluster-logs button")) this.#close();
    });
    player.stage.listen(() => player.stage.opened ?? this.#close(false)); // another lesson is opening
    player.stage.listen(({ from }) => {
      if (this.#errorTimer > 0 && from < this.#errorPlace) this.#endError();
    });
    this.#ring.addEventListener("click", (event) => {
      if ((event.target as Element).closest("[role=button]") === null) this.#close();
    });
    this.#ring.addEventListener("pointermove", () => player.stage.view.playground && player.stage.slowMessages());
    new ResizeObserver(() => {
      this.#isRingSmall = getComputedStyle(this.#ring).getPropertyValue("--ring-labels") === "names";
      player.redraw();
    }).observe(this.#ring);
    player.watch((scene) => this.#draw(scene));
  }

  #draw(scene: Scene): void {
    this.#scene = scene;
    const { picture, lessonNumber, view } = this.#player.stage;
    if (this.dataset["picture"] !== picture) {
      this.dataset["picture"] = picture;
      this.prepend(picture === "logs" ? this.#logs : this.#ring);
      this.#side.prepend(picture === "logs" ? this.#ring : this.#logs);
    }
    set(this.#logs, "hidden", lessonNumber === electionLesson);
    // In the playground, a server appears when it is added.
    const present = scene.timeline.servers.slice(0, view.playground ? view.servers : undefined);
    const servers = present.map((server, i): RingServer => {
      // The logs already show each server's role, so the small ring beside them omits it.
      if (picture === "logs") return { ...server, standing: [] };
      const now = scene.moment.servers[i]!,
        side = now.cut ? view.playground?.sides[i] : undefined;
      const shown = lessonNumber === clientsLesson ? withValue(present, i, now) : { ...server, side };
      return this.#isRingSmall ? { ...shown, standing: [] } : shown;
    });
    set(this.#ring, "data-paused", !scene.playing);
    this.#ring.draw(servers, scene.moment, scene.moving, this.#picked);
    const isDetailed = this.showsDetails || view.playground !== undefined,
      logs = `${scene.moment.place} ${present.length} ${isDetailed}`;
    if (!this.#logs.hidden && (logs !== this.#drawnLogs || scene.from < Infinity))
      this.#logs.draw(present, scene.moment, isDetailed);
    this.#drawnLogs = logs;
    this.#drawQuorums();
    this.#drawClients(scene);
    this.#narrate(scene);
  }

  #drawClients({ moment, timeline }: Scene): void {
    set(this.#clients, "hidden", this.#player.stage.lessonNumber !== clientsLesson);
    if (this.#clients.hidden) return;
    const operations = operationsOf(timeline, moment.place);
    drawOnce(this.#clients, operations, () => clientRows(operations));
  }

  #drawQuorums(): void {
    const { quorums } = this.#player.stage.view;
    drawOnce(this.#quorums, quorums, () =>
      quorums.map(({ stored, voters }, i) =>
        h(
          "label",
          {},
          `${i === 0 ? "old" : "new"} voters ${stored}/${voters}${2 * stored > voters ? " ✓" : ""}`,
          h("meter", { value: stored, max: voters, low: voters / 2 + 0.1, high: voters / 2 + 0.1, optimum: voters }),
        ),
      ),
    );
  }

  /** Shows a violation, an error, or the sentence about the moment. */
  #narrate({ timeline, moment, playing, from }: Scene): void {
    const { place, broken } = moment;
    const news = broken !== null && this.#violation.hidden;
    if (broken === null && !this.#violation.hidden) this.#endError(); // the refusal to go on no longer applies
    this.#violation.hidden = broken === null;
    if (broken) say(this.#violationText, `Violated: ${broken.rule}. ${broken.text.replace(/\.$/, "")}.`);
    if (news) this.#violation.scrollIntoView({ block: "nearest" });
    if (this.#player.trouble) {
      say(this.#message, this.#player.trouble);
      this.#player.trouble = "";
      clearTimeout(this.#errorTimer);
      this.#errorTimer = window.setTimeout(() => this.#endError(), errorDuration);
      this.#errorPlace = timeline.events.length;
    }
    const { stage } = this.#player,
      { view } = stage;
    const caption = timeline.events[place - 1]?.at === view.captionAt ? stage.caption : ""; // once it has been drawn
    set(this.#narration, "data-caption", caption !== "");
    set(this.#narration, "data-error", this.#errorTimer > 0);
    set(this.#continue, "hidden", caption === "");
    const isOpening = stage.opened === undefined,
      shown = `${place} ${playing} ${caption} ${isOpening}`;
    if (this.#errorTimer > 0 || (shown === this.#narrated && from === Infinity)) return;
    this.#narrated = shown;
    // A lesson's primary button names the next action.
    const invitation = stage.lessonNumber > 0 || isOpening ? "" : invitationFor(timeline.servers.length);
    say(this.#message, caption || narration(timeline, moment, view, playing) || invitation);
  }

  #endError(): void {
    clearTimeout(this.#errorTimer);
    this.#errorTimer = 0;
    this.#narrated = "";
    this.#player.redraw();
  }

  /** Opens the menu of a server or a message. The simulator pauses until the menu is closed. */
  pick(what: Pick, picture = this.firstElementChild): void {
    if (!this.#scene) return;
    const same = JSON.stringify(what) === JSON.stringify(this.#picked);
    this.#close();
    if (same) return;
    const { moment, timeline } = this.#scene;
    let actions: Action[];
    let title: [string, string];
    if ("server" in what) {
      const { stage } = this.#player,
        { view } = stage;
      if (!moment.servers[what.server] || (view.playground && what.server >= view.servers)) return;
      // Actions take effect at the playhead, which the picture reaches only after a step's animation.
      actions = serverActions(what.server, stage.moment(), view);
      title = [timeline.servers[what.server]!.name, ""];
    } else {
      const flight = moment.flights.get(what.message);
      if (!flight) return;
      actions = messageActions(flight);
      title = [kindOf(flight), flight.text];
    }
    this.#resume = this.#player.stage.playing;
    this.#player.stage.pause();
    this.#picked = what;
    this.dispatchEvent(new CustomEvent<Pick>("picked", { detail: what, bubbles: true }));
    this.#opener = "server" in what && picture === this.#logs ? this.#logs.buttonOf(what.server) : undefined;
    this.#menu.replaceChildren(
      h("p", {}, h("strong", {}, title[0]), ` ${title[1]}`),
      ...actions.map((action) =>
        button(action.label, () => void this.#run(action), {
          role: "menuitem",
          ...(action.title ? { title: action.title } : {}),
        }),
      ),
    );
    this.#menu.hidden = false;
    this.#positionMenu(what);
    this.#menu.querySelector("button")?.focus({ preventScroll: true });
    this.#player.redraw();
  }

  /** Opens the menu of the server with this name, if there is one. */
  pickByName(name: string): void {
    this.pick({ server: this.#scene?.timeline.servers.findIndex((server) => server.name === name) ?? -1 });
  }

  /** Opens the menu of the message that will arrive next. */
  pickMessage(): void {
    const flights = [...(this.#scene?.moment.flights.values() ?? [])].sort((a, b) => (a.due ?? a.at) - (b.due ?? b.at));
    const next = flights.find((flight) => !isHeartbeat(flight)) ?? flights[0];
    if (next) this.pick({ message: next.message });
  }

  /** Returns the center and the radius of a server or a message, relative to this element. */
  #positionOf(what: Pick): { x: number; y: number; radius: number } {
    const origin = this.getBoundingClientRect(),
      opener = this.#opener;
    const { left, top, width, height } = (opener ?? this.#ring).getBoundingClientRect();
    const { x, y, radius } = opener ? { x: width / 2, y: height / 2, radius: width / 2 } : this.#ring.positionOf(what);
    return { x: x + left - origin.left, y: y + top - origin.top, radius };
  }

  /** Positions the menu next to the picked item, on the side facing the center. */
  #positionMenu(what: Pick): void {
    const at = this.#positionOf(what);
    const { offsetWidth: width, offsetHeight: height } = this.#menu;
    const right = document.documentElement.clientWidth - this.getBoundingClientRect().left;
    const left = at.x > this.clientWidth / 2 ? at.x - at.radius - width - 12 : at.x + at.radius + 12;
    this.#menu.style.left = `${Math.max(4, Math.min(left, right - width - 4))}px`;
    this.#menu.style.top = `${Math.max(4, Math.min(at.y - height / 2, this.clientHeight - height - 4))}px`;
  }

  async #run(action: Action): Promise<void> {
    const resume = this.#resume;
    this.#close(false);
    await this.#player.run(action.command);
    if (resume && this.#player.stage.caption === "") this.#player.stage.play();
  }

  #close(resume = this.#resume): void {
    if (this.#menu.hidden) return;
    const inside = this.#menu.contains(document.activeElement);
    this.#menu.hidden = true;
    const picked = this.#picked;
    this.#picked = undefined;
    if (inside && this.#opener) this.#opener.focus({ preventScroll: true });
    else if (inside && picked) this.#ring.focusOn(picked);
    if (resume) this.#player.stage.play();
    this.#resume = false;
    this.#player.redraw();
  }

  #onKey(event: KeyboardEvent): void {
    const items = [...this.#menu.querySelectorAll("button")];
    const at = items.indexOf(document.activeElement as HTMLButtonElement);
    const to = { ArrowDown: at + 1, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
    if (event.key === "Escape") this.#close();
    else if (to !== undefined) items.at(to % items.length)?.focus();
    else return;
    event.preventDefault();
    event.stopPropagation();
  }
}

function invitationFor(servers: number): string {
  return servers > 0
    ? adaptToTouch("Click a server, or a message in flight.")
    : "This scenario has no servers. Create them with a script, or open the playground from the lessons' menu.";
}
