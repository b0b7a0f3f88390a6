// The box with which a student says that nobody else uses this device.

import { people } from "../../membership/person";
import { h } from "../../ui/dom";

const warning =
  "Other people have work on this device. If it stops asking who is here, they will see your code, and their work " +
  "will count as yours. Are you the only one who uses it from now on?";

export class SoleBox {
  #input = h("input", { type: "checkbox" });
  readonly element = h("label", { class: "sole" }, this.#input, "Only I use this device, so do not ask who is here");

  constructor(isTicked = false) {
    this.#input.checked = isTicked;
    this.#input.addEventListener("change", () => (this.#input.checked &&= people().length < 2 || confirm(warning)));
  }

  get isTicked(): boolean {
    return this.#input.checked;
  }
}
