// The panel that invites students: a QR code, and an address and a class code to type instead.

import { toLink } from "../../ui/bytes";
import { copy } from "../../ui/clipboard";
import { button, h, say, set } from "../../ui/dom";
import { qrCode } from "../../ui/qr";
import { at, shareableLinks } from "../../ui/site";
import { showAddress } from "./address";
import type { Classroom } from "./classroom";
import { formatCode } from "../net/crypto";

export class Invitation {
  #code = h("div", { class: "code" });
  #lead = h("span", { class: "lead" });
  #address = h("a", { class: "address", target: "_blank", translate: "no" });
  #letters = h("strong", { class: "letters", translate: "no" });
  #unreachable = h(
    "p",
    { class: "unreachable", role: "status", hidden: true },
    "Phones cannot reach this address. Connect this computer to their network, serve with " +
      `-addr :${location.port || 80}, or open this page with ` +
      `the computer's IP address instead of ${location.hostname}.`,
  );
  #addresses = h("select", { "aria-label": "Address" });
  #localLink: string;
  /** The join link, with an address that other devices can reach. */
  link: string;
  readonly element = h(
    "section",
    { class: "panel join", "aria-label": "How students join" },
    h("h2", {}, "Invite your students"),
    this.#unreachable,
    this.#code,
    h("p", { class: "typed" }, this.#lead, this.#address),
    h("p", { class: "class-code" }, h("span", { class: "lead" }, "and type the code"), this.#letters),
    h(
      "div",
      { class: "actions" },
      button("Copy link", () => void this.#copy()),
      this.#addresses,
    ),
    h("p", { class: "summary" }, "The board and the activities appear when the first student joins."),
  );

  /** `changed` is called when the link changes. `report` shows the outcome of a click. */
  constructor(
    readonly room: Classroom,
    readonly changed: () => void,
    readonly report: (text: string) => void,
  ) {
    this.link = this.#localLink = at(`learn/#class=${toLink(room.publicKey)}`);
    this.#addresses.addEventListener("change", () => this.#show(this.#addresses.value));
    // Look up the addresses again later, because this computer may join another network.
    for (const event of ["online", "focus"]) addEventListener(event, () => void this.#findAddresses());
    this.#show(this.link);
    void this.#findAddresses();
  }

  /** The link for a QR code, or "" if phones cannot reach it. */
  get scannable(): string {
    return this.#code.hidden ? "" : this.link;
  }

  /** The address for students who cannot scan the QR code. */
  get address(): string {
    return `${new URL(this.link).host}${new URL(at("join"), this.link).pathname}`;
  }

  async #copy(): Promise<void> {
    this.report((await copy(this.link)) ? "The join link was copied." : this.link);
  }

  #show(link: string): void {
    this.link = link;
    this.#code.replaceChildren(qrCode(link, "QR code to join the class"));
    say(this.#lead, this.#code.hidden ? "On this computer, open" : "Scan, or open");
    showAddress(this.#address, this.address);
    set(this.#address, "href", `${new URL(link).protocol}//${this.address}`);
    say(this.#letters, formatCode(this.room.code));
    this.changed();
  }

  /** Looks up the addresses of this computer that phones can reach. */
  async #findAddresses(): Promise<void> {
    const links = await shareableLinks(new URL(this.#localLink));
    this.#addresses.replaceChildren(...links.map((one) => h("option", { value: one }, new URL(one).host)));
    this.#addresses.hidden = links.length < 2;
    this.#unreachable.hidden = links.length > 0;
    this.#code.hidden = links.length === 0;
    this.#show(links.includes(this.link) ? this.link : (links[0] ?? this.#localLink));
    this.#addresses.value = this.link;
  }
}
