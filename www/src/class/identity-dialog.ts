// Asks who is at the computer, when it joins a class and a student has used it before.

import { button, h, onKey } from "../ui/dom";
import type { Identity } from "./enrollment";

/** `previous` is the name of that student. `answer` gets undefined if the person does not want to join. */
export function askForIdentity(previous: string, answer: (who: Identity | undefined) => void): void {
  const element = h("dialog", { class: "class-identity", "aria-labelledby": "class-identity-title" });
  const name = () => h("bdi", { translate: "no" }, previous);
  const show = (title: (Node | string)[], text: (Node | string)[], ...choices: HTMLElement[]) => {
    // The heading has the focus, so that a stray Enter does not answer.
    const heading = h("h2", { id: "class-identity-title", tabindex: -1, autofocus: true }, ...title);
    element.replaceChildren(heading, h("p", {}, ...text), h("div", { class: "actions" }, ...choices));
    heading.focus();
  };
  const offerFreshStart = () =>
    show(
      ["Start afresh?"],
      [
        "This browser has the progress and code of ",
        name(),
        ". If you start afresh, that code is kept in the lab, under File, Earlier versions.",
      ],
      button("Start afresh", () => answer("afresh"), { class: "primary" }),
      button("Keep the progress and code", () => answer("new")),
    );
  const same = button("Continue as ", () => answer("same"));
  same.append(name());
  show(
    ["Are you ", name(), "?"],
    ["This browser was last used by ", name(), "."],
    same,
    button("I am someone else", offerFreshStart),
    button("Do not join", () => answer(undefined), { class: "quiet" }),
  );
  element.addEventListener("close", () => answer(undefined));
  onKey(element, (event) => event.stopPropagation()); // the page behind it binds keys, too
  document.body.append(element);
  element.showModal();
}
