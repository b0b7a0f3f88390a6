// <tabraft-tour> shows the tour's current step. It has a place of its own, so that the banner's notices never
// displace it.

import type { State } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { at } from "../../ui/site";
import { mayReopen, openAnotherTab } from "../invitation";
import { isClassRoom } from "../left-room";
import { live } from "../live";
import { cutOff } from "../network";
import { recentCommands } from "../recent-commands";
import { advance, stepCount, stepOf, storedStage, storeStage, type Action, type Step } from "../tour";
import type { CommandConsole } from "./command-console";

export class TourGuide extends HTMLElement {
  #number = h("p", { class: "summary" });
  #title = h("h2");
  #text = h("p");
  #button = button("", () => this.#act?.(), { class: "primary" });
  #act: (() => void) | undefined;

  connectedCallback(): void {
    this.setAttribute("role", "region");
    this.setAttribute("aria-label", "Tour");
    this.append(
      h("div", { role: "status" }, this.#number, this.#title, this.#text),
      this.#button,
      button("✕", () => this.#end(), { class: "quiet", "aria-label": "End the tour" }),
    );
    live.watch((state) => this.#draw(state));
  }

  #end(): void {
    storeStage("seen");
    live.redraw();
  }

  async #draw(state: State): Promise<void> {
    const stored = storedStage(),
      isBusy = isClassRoom(state.room) || document.querySelector("tabraft-lesson:not([hidden]), tabraft-welcome");
    if (stored === undefined || stored === "seen" || isBusy) {
      set(this, "hidden", true);
      return;
    }
    await recentCommands.follow(state, (from, to) => live.api!.entriesOf(from, to));
    if (storedStage() !== stored) return; // another tab has moved on meanwhile
    const scene = { state, commandsOf: (id: string) => recentCommands.of(id) },
      stage = advance(stored, scene);
    if (stage !== stored) storeStage(stage);
    const step = stage === "seen" ? undefined : stepOf(stage, scene);
    if (step) this.#show(step, state);
    else if (this.hidden) this.#show({ number: undefined, title: "Joining the cluster…", text: "" }, state);
  }

  #show({ number, title, text, action }: Step, state: State): void {
    const [label, act] = (action && this.#buttonFor(action, state)) ?? [];
    set(this, "hidden", false);
    set(this, "data-action", action?.kind ?? false);
    say(this.#number, number === undefined ? "Tour" : `Step ${number} of ${stepCount}`);
    say(this.#title, title);
    say(this.#text, text);
    say(this.#button, label ?? "");
    set(this.#button, "hidden", label === undefined);
    this.#act = act;
  }

  #buttonFor(action: Action, state: State): [label: string, act: () => void] | undefined {
    const { groups } = state.teaching;
    switch (action.kind) {
      case "open":
        return ["Open another tab", openAnotherTab];
      case "reopen":
        return mayReopen(action.member, state) ? ["Reopen its tab", openAnotherTab] : undefined;
      case "enter":
        return [action.line, () => document.querySelector<CommandConsole>("tabraft-console")!.enter(action.line)];
      case "cut":
        return [`Cut off ${action.member.name}`, () => void live.api?.partition(cutOff(groups, action.member.id))];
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
