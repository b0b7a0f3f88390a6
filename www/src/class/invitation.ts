// How students join: a QR code, and what to type instead.

import { toLink } from "../ui/bytes";
import { copy } from "../ui/clipboard";
import { addressParts, button, h, say } from "../ui/dom";
import { qrCode } from "../ui/qr";
import { at, forOthers } from "../ui/site";
import type { Classroom } from "./classroom";
import { codeWords } from "./seal";

export class Invitation {
  #code = h("div", { class: "code" });
  #typed = h("p", { class: "typed" });
  #unreachable = h("p", { class: "unreachable", role: "status", hidden: true });
  #addresses = h("select", { "aria-label": "Address" });
  #here: string;
  /** The link for students, as other devices can open it. */
  link: string;
  readonly element = h(
    "section",
    { class: "panel join", "aria-label": "How students join" },
    this.#code,
    this.#typed,
    this.#unreachable,
    this.#addresses,
    button("Copy link", () => void this.#copy()),
  );

  /** changed is called after the link has changed, and told says what came of a click. */
  constructor(
    readonly room: Classroom,
    readonly changed: () => void,
    readonly told: (words: string) => void,
  ) {
    this.link = this.#here = at(`learn/#class=${toLink(room.publicKey)}`);
    this.#addresses.addEventListener("change", () => this.#show(this.#addresses.value));
    // This computer may come to another network later.
    for (const event of ["online", "focus"]) addEventListener(event, () => void this.#find());
    this.#show(this.link);
    void this.#find();
  }

  /** What people type who cannot scan the code. */
  get address(): string {
    return `${new URL(this.link).host}${new URL(at("join"), this.link).pathname}`;
  }

  async #copy(): Promise<void> {
    this.told((await copy(this.link)) ? "The link for students is copied." : this.link);
  }

  #show(link: string): void {
    this.link = link;
    this.#code.replaceChildren(qrCode(link, "QR code to join the class"));
    const { address } = this,
      href = `${new URL(link).protocol}//${address}`;
    this.#typed.replaceChildren(
      "or open ",
      h("a", { href, target: "_blank", translate: "no" }, ...addressParts(address)),
      " and type ",
      h("strong", { class: "letters", translate: "no" }, codeWords(this.room.code)),
    );
    this.changed();
  }

  /** Finds the addresses that phones can open. */
  async #find(): Promise<void> {
    const links = await forOthers(new URL(this.#here));
    this.#addresses.replaceChildren(...links.map((one) => h("option", { value: one }, new URL(one).host)));
    this.#addresses.hidden = links.length < 2;
    this.#unreachable.hidden = links.length > 0;
    say(
      this.#unreachable,
      "Phones cannot open this address yet. Connect this computer to their network, and " +
        "the right one appears here. If it does not, open this page with the computer's own address in place of " +
        `${location.hostname}.`,
    );
    if (!links.includes(this.link)) this.#show(links[0] ?? this.link);
    this.#addresses.value = this.link;
  }
}
