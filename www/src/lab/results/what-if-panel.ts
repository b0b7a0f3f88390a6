// Shows another run beside the one of a test: see Beside.

import { button, h, say } from "../../ui/dom";
import type { Beside } from "../run/what-if";
import { headline } from "./evidence";
import { RunPicture } from "./run-picture";

export class BesidePanel {
  #words = h("h4", { tabindex: -1 });
  #verdict = h("p", { role: "status" });
  #picture: RunPicture;
  #link: HTMLButtonElement;
  readonly element: HTMLElement;

  /** copy copies a link to this run. */
  constructor(
    readonly beside: Beside,
    copy: () => void,
  ) {
    this.#picture = new RunPicture((message, never) => void beside.ask(message, never, beside.outcome!));
    this.#link = button("Copy link to this run", copy, {
      title: "The link holds your files and this run",
    });
    this.element = h(
      "section",
      { class: "beside", "aria-label": "Another run", hidden: true },
      this.#words,
      this.#verdict,
      this.#picture.element,
      h(
        "div",
        { class: "actions" },
        this.#link,
        button("Close", () => this.#close()),
      ),
    );
    beside.changed.on(() => this.draw());
  }

  #close(): void {
    this.beside.clear();
    this.element.closest<HTMLElement>("lab-test")?.focus(); // the button that had the focus is gone
  }

  draw(): void {
    const { words, outcome, first } = this.beside,
      failed = outcome?.verdict === "failed";
    const isNew = this.element.hidden && words !== "";
    this.element.hidden = words === "";
    this.#link.hidden = !outcome;
    say(this.#words, words);
    const verdict = !outcome
      ? ""
      : !failed
        ? "Then the test passes."
        : headline(outcome.finding?.text ?? outcome.line).join(" ");
    say(this.#verdict, first ? `${verdict} The runs differ from ${(first.at / 1000).toFixed(3)} s on.` : verdict);
    this.#picture.draw(outcome?.story, failed, outcome?.finding?.certain, first);
    if (isNew) this.#words.focus();
  }
}
