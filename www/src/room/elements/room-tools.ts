// <tabraft-room> is the part of the header that belongs to the room: its name, and buttons for the
// server in this tab and for everybody.

import type { State } from "../../client/api";
import { button, h, say, set } from "../../ui/dom";
import { invitation, openAnotherTab } from "../invitation";
import { live } from "../live";
import { roomWords } from "../../ui/labels";
import type { InviteDialog } from "./invite-dialog";
import type { TeachingPanel } from "./teaching-panel";

export class RoomTools extends HTMLElement {
  #room = h("h1", { class: "room offscreen" }, "Real tabs");
  #crash = button("Crash", () => void live.api?.crash(), {
    class: "danger",
    title: "This server loses its memory and keeps what it stored",
  });

  connectedCallback(): void {
    this.append(
      this.#room,
      h(
        "div",
        { class: "actions" },
        button("Open another tab", () => openAnotherTab(), { class: "primary" }),
        button("Teach", () => document.querySelector<TeachingPanel>("tabraft-teaching")?.toggle(), {
          title: "Slow motion, partitions and elections for the whole room",
        }),
        this.#crash,
        button("Invite", () => void document.querySelector<InviteDialog>("tabraft-invite")?.open(invitation()), {
          title: "A link and a QR code for others",
        }),
      ),
    );
    live.watch((state) => this.#draw(state));
  }

  #draw(state: State): void {
    say(this.#room, roomWords(state) || "Real tabs");
    this.#room.classList.toggle("offscreen", roomWords(state) === ""); // the door beside it says the same
    const guest = "This is not your own room. The plain address of this page opens that one.";
    set(this.#room, "title", state.room.guest ? guest : false);
    this.#crash.disabled = state.role === "stopped"; // the banner has the button for a restart
  }
}
