// Offers a student who has just joined a field for a name. The student may keep the generated one instead.

import { pagePerson, setSoleUser, soleUser } from "../../membership/person";
import { button, h, onKey, say } from "../../ui/dom";
import { SoleBox } from "./sole-box";

export class NameDialog {
  #field = h("input", { type: "text", autocomplete: "off", autocapitalize: "words", autofocus: true });
  #sole = new SoleBox(soleUser() === pagePerson());
  #error = h("p", { class: "refused", role: "alert" });
  #keep = button("", () => this.#choose(this.#generated), { class: "quiet" });
  #element = h("dialog", { class: "class-name", "aria-labelledby": "class-name-title" });
  #generated = "";

  /** `rename` returns why the name was refused, or "" if it was accepted. */
  constructor(readonly rename: (name: string) => string) {
    const form = h(
      "form",
      {},
      h("h2", { id: "class-name-title" }, "Welcome to the class"),
      h("label", {}, "Your name, so that your teacher can help you", this.#field),
      this.#error,
      this.#sole.element,
      h("div", { class: "actions" }, h("button", { type: "submit", class: "primary" }, "Continue"), this.#keep),
    );
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      this.#choose(this.#field.value.trim() || this.#generated);
    });
    this.#element.addEventListener("cancel", () => this.#choose(this.#generated));
    onKey(this.#element, (event) => event.stopPropagation()); // the page behind it binds keys, too
    this.#element.append(form);
    document.body.append(this.#element);
  }

  /** True while leaving the page would lose what the student has typed. */
  get isEdited(): boolean {
    return this.#element.open && this.#field.value !== "";
  }

  /** Opens or closes the dialog. `name` is the student's present name. */
  draw(name: string, open: boolean): void {
    this.#generated = name;
    say(this.#keep, `Keep “${name}”`);
    if (open === this.#element.open) return;
    if (open) this.#element.showModal();
    else this.#element.close();
  }

  #choose(name: string): void {
    setSoleUser(this.#sole.isTicked ? pagePerson() : null);
    say(this.#error, this.rename(name));
  }
}
