// <tabraft-tour> shows the tour's current step. It has a place of its own, so that the banner's notices never
// displace it.

import type { State } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { at } from "../../ui/site";
import { crashedServers } from "../crashed-servers";
import { lastElection } from "../election";
import { openAnotherTab } from "../invitation";
import { isClassRoom } from "../../membership/teacher-room";
import { live } from "../live";
import { cutOff } from "../network";
import { isPhone } from "../phone";
import { recentCommands } from "../recent-commands";
import { showReplay } from "../replay/dialog";
import { followTour, isTouring, stepCount, storeStage, type Action, type Step } from "../tour";
import type { CommandConsole } from "./command-console";
import { lessonsButton } from "./lessons-button";

const withoutQuotes = (text: string) => text.replace(/“.*”/, "");

export class TourGuide extends HTMLElement {
  #number = h("p", { class: "summary" });
  #title = h("h2");
  #text = h("p");
  #status = h("div", { role: "status" }, this.#number, this.#title, this.#text);
  #replay = button("Replay the election", () => this.#showReplay(), { class: "replay" });
  #lessons = lessonsButton();
  #button = button("", () => this.#act?.(), { class: "action" });
  /** The replay is highlighted until it has been opened, and then the step's action. */
  #hasReplayed = false;
  #step: Step | undefined;
  #act: (() => void) | undefined;

  connectedCallback(): void {
    this.setAttribute("role", "region");
    this.setAttribute("aria-label", "Tour");
    this.append(
      this.#status,
      this.#replay,
      this.#lessons,
      this.#button,
      button("✕", () => this.#end(), { class: "quiet", "aria-label": "End the tour" }),
    );
    live.watch((state) => this.#draw(state));
  }

  #end(): void {
    storeStage("seen");
    live.redraw();
  }

  #showReplay(): void {
    void showReplay(this.#step!.replay!);
    this.#hasReplayed = true;
    live.redraw();
  }

  async #draw(state: State): Promise<void> {
    const isBusy = isClassRoom(state.room) || document.querySelector("tabraft-lesson:not([hidden]), tabraft-welcome");
    if (!isTouring() || isBusy) return this.#show(undefined, state);
    await recentCommands.follow(state, (from, to) => live.api!.entriesOf(from, to));
    const election = await lastElection.follow(state, () => live.api!.electionRecord()),
      crashed = await crashedServers(state);
    this.#show(followTour({ state, commands: recentCommands, election, crashed, isPhone: isPhone() }), state);
  }

  #show(step: Step | undefined, state: State): void {
    set(this, "hidden", step === undefined);
    set(document.body, "data-tour", step !== undefined && (step.action?.kind ?? true));
    set(this, "data-step", step?.number ?? false);
    if (!step) return;
    const { number, title, text, action, replay, offersLessons } = step,
      [label, act] = action ? this.#buttonFor(action, state) : [];
    // Each further write changes the quoted command, which is no reason for a screen reader to repeat the step.
    if (text !== this.#step?.text)
      set(this.#status, "aria-live", withoutQuotes(text) === withoutQuotes(this.#step?.text ?? "") && "off");
    this.#step = step;
    this.#act = act;
    say(this.#number, number === undefined ? "Tour" : `Step ${number} of ${stepCount}`);
    say(this.#title, title);
    say(this.#text, text);
    set(this.#replay, "hidden", replay === undefined);
    set(this.#lessons, "hidden", !offersLessons);
    this.#lessons.classList.toggle("primary", offersLessons === true);
    set(this.#button, "hidden", label === undefined);
    set(this.#button, "translate", action?.kind === "enter" && "no");
    say(this.#button, label ?? "");
    const isReplayNext = replay !== undefined && !this.#hasReplayed;
    this.#replay.classList.toggle("primary", isReplayNext);
    this.#button.classList.toggle("primary", !isReplayNext && !offersLessons);
  }

  #buttonFor(action: Action, state: State): [label: string, act: () => void] {
    switch (action.kind) {
      case "open":
        return ["Open another tab", openAnotherTab];
      case "enter":
        return [action.line, () => document.querySelector<CommandConsole>("tabraft-console")!.enter(action.line)];
      case "cut":
        return [`Cut off ${action.member.name}`, () => void live.api?.partition(cutOff(state, action.member.id))];
      case "heal":
        return ["Heal the partition", () => void live.api?.partition([])];
      case "learn":
        return [
          "Go to the lessons",
          () => {
            this.#end();
            window.open(at("learn/"), "_blank", "noopener");
          },
        ];
    }
  }
}
