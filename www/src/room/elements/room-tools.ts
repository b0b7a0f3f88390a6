// <tabraft-room> is the page's title row: the headline, the room's name, and the actions for the room.

import type { State } from "../../client/api";
import { button, h, popover, say, set } from "../../ui/dom";
import { roomText } from "../../ui/labels";
import { at } from "../../ui/site";
import { invitation, openAnotherTab } from "../invitation";
import { live } from "../live";
import { isTouring, storeStage } from "../tour";
import type { InviteDialog } from "../../ui/invite-dialog";
import type { TeachingPanel } from "./teaching-panel";

export const headline = "A Raft cluster in your browser tabs";

export class RoomTools extends HTMLElement {
  #room = h("p", { class: "room" });
  #open = button("Open another tab", () => openAnotherTab(), { class: "primary" });
  #crash = button("Crash this server", () => void live.api?.crash(), {
    class: "danger",
    title: "It loses its memory and keeps its storage",
  });
  #tour = button("Start the tour", () => {
    storeStage("begun");
    live.redraw();
  });
  #home = h("a", { href: at(""), target: "_blank", rel: "noopener", hidden: true }, "My own room");

  connectedCallback(): void {
    this.setAttribute("role", "region");
    this.setAttribute("aria-label", "Room");
    this.append(
      h("h1", {}, headline),
      this.#room,
      h(
        "div",
        { class: "actions" },
        this.#open,
        button("Invite", () => void document.querySelector<InviteDialog>("tabraft-invite")?.open(invitation()), {
          title: "A link and a QR code for other devices",
        }),
        popover(
          "More",
          button("Teaching tools", () => document.querySelector<TeachingPanel>("tabraft-teaching")?.toggle(), {
            title: "Slow motion, partitions and elections for the whole room",
          }),
          this.#tour,
          this.#crash,
          this.#home,
        ),
      ),
    );
    live.watch((state) => this.#draw(state));
  }

  #draw(state: State): void {
    say(this.#room, roomText(state));
    set(this.#home, "hidden", !state.room.guest);
    set(this.#tour, "hidden", isTouring());
    // During a lesson or the tour, its step is the primary action.
    this.#open.classList.toggle("primary", !document.querySelector(":is(tabraft-lesson, tabraft-tour):not([hidden])"));
    this.#crash.disabled = state.role === "stopped"; // the banner offers the restart
  }
}
