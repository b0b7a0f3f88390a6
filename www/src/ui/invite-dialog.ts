// <tabraft-invite> invites others into this room, with a link and a QR code.

import { copy } from "./clipboard";
import { hasWebRTC } from "../platform/webrtc";
import { button, dialog, h, say, set } from "./dom";
import { qrCode } from "./qr";
import type { State, Tabraft } from "../client/api";
import { shareableLinks, signalAddress } from "./site";
import { newLinkText } from "./labels";

/** A room whose link can be renewed. `state` and `api` are undefined until its server is up. */
export interface RenewableRoom {
  readonly state: State | undefined;
  readonly api: Pick<Tabraft, "newLink"> | undefined;
  watch(fn: (state: State) => void): void;
}

/** The first click may have moved the dialog's content, so the second one of a double click could hit anything. */
function ignoreSecondClick(event: MouseEvent): void {
  if (event.detail < 2) return;
  event.preventDefault();
  event.stopPropagation();
}

export class InviteDialog extends HTMLElement {
  /** A subclass sets this if the room's link can be renewed. That of a lab room cannot. */
  declare protected readonly room?: RenewableRoom;
  #dialog = dialog({ "aria-labelledby": "invite-title" });
  #qrCode = h("div", { class: "code" });
  #addresses = h("select", { "aria-label": "Address" });
  /** The whole link, wrapped if necessary, because users may have to type it. */
  #link = h("output", { "aria-label": "Invite link", translate: "no" });
  #instructions = h("p");
  #status = h("p", { role: "status" });
  #consequence = h("p");
  #copyButton = button("Copy link", () => void this.#copy(), { class: "primary", autofocus: true });
  #renewButton = button("Make a new link", () => void this.#newLink());
  #renew = h(
    "details",
    {},
    h("summary", {}, "Did the link reach the wrong people?"),
    this.#consequence,
    this.#renewButton,
  );
  /**
   * The room's link as this tab knows it, before localhost is replaced with an address that other devices can reach.
   */
  #roomLink = "";

  connectedCallback(): void {
    this.#dialog.append(
      h(
        "header",
        {},
        h("h2", { id: "invite-title" }, "Invite others"),
        button("✕", () => this.#dialog.close(), { class: "quiet", "aria-label": "Close" }),
      ),
      this.#qrCode,
      this.#instructions,
      this.#addresses,
      this.#link,
      h("div", { class: "actions" }, this.#copyButton, this.#status),
      this.#renew,
    );
    this.#addresses.addEventListener("change", () => this.#show(this.#addresses.value));
    this.#dialog.addEventListener("click", ignoreSecondClick, { capture: true });
    this.append(this.#dialog);
    this.#renew.addEventListener("toggle", () => this.#renew.scrollIntoView({ block: "nearest" }));
    this.room?.watch((state) => {
      if (!this.#dialog.open) return;
      say(this.#consequence, newLinkText(state));
      if (state.room.link !== this.#roomLink) void this.#renewed(state.room.link);
    });
  }

  /** Opens the dialog for a link, whose host may be localhost. With `offersNew`, the button for a new link is shown. */
  async open(own: string, offersNew = false): Promise<void> {
    this.#renew.open = offersNew;
    const state = this.room?.state;
    this.#renew.hidden = own !== state?.room.link;
    if (state) say(this.#consequence, newLinkText(state));
    say(this.#status, "");
    await this.#load(own);
    if (!this.#dialog.open) this.#dialog.showModal();
  }

  async #load(own: string): Promise<void> {
    this.#roomLink = own;
    const links = await shareableLinks(new URL(own, location.href));
    this.#addresses.replaceChildren(...links.map((link) => h("option", { value: link }, new URL(link).host)));
    this.#addresses.hidden = links.length < 2;
    this.#show(links[0] ?? own);
    say(
      this.#instructions,
      signalAddress() === ""
        ? "This page connects the tabs of one browser only. The link opens the room in another tab."
        : !hasWebRTC()
          ? "This browser has no WebRTC, so the link opens the room in other tabs of this browser only."
          : links.length === 0
            ? "The link works on this computer only. To invite others, open this page by the computer's address " +
              "in its network, such as http://192.168.1.5:8080/, and press Invite there."
            : "Scan the code or open the link: the tab joins this room as one more server.",
    );
  }

  async #newLink(): Promise<void> {
    this.#setRenewing(true);
    say(this.#status, "Making a new link…");
    try {
      await this.room!.api!.newLink();
      await this.#renewed(this.room!.state!.room.link);
    } catch (error) {
      say(this.#status, `The link may not have changed: ${(error as Error).message}`);
    }
    this.#setRenewing(false);
    this.#copyButton.focus(); // the pressed button has lost the focus
  }

  /** Keeps the user from passing on a link that is about to be revoked. */
  #setRenewing(isRenewing: boolean): void {
    this.#copyButton.disabled = this.#renewButton.disabled = isRenewing;
    set(this.#dialog, "data-renewing", isRenewing);
  }

  /** Shows a new link, which may have been created in another tab. */
  async #renewed(link: string): Promise<void> {
    this.#renew.open = false;
    await this.#load(link);
    say(this.#status, "This is the new link. The old one now works only in browsers that have got this one.");
  }

  #show(link: string): void {
    say(this.#link, link);
    this.#qrCode.replaceChildren(qrCode(link, "QR code of the invite link"));
  }

  async #copy(): Promise<void> {
    const done = await copy(this.#link.textContent!);
    say(this.#status, done ? "Copied." : "Select the link and copy it manually.");
  }
}
