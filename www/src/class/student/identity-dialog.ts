// Asks who is at the computer, when it joins a class and a student has used it before.

import { button, h, onKey } from "../../ui/dom";
import type { Answer, Arrival } from "./enrollment";

/** `answer` gets undefined if the person does not want to join. */
export function askForIdentity(
  { student, lastUser, isLastUser }: Arrival,
  answer: (given: Answer | undefined) => void,
): void {
  const element = h("dialog", { class: "class-identity", "aria-labelledby": "class-identity-title" });
  const name = (text: string) => h("bdi", { translate: "no" }, text);
  const show = (title: (Node | string)[], text: (Node | string)[], ...choices: HTMLElement[]) => {
    // The heading has the focus, so that a stray Enter does not answer.
    const heading = h("h2", { id: "class-identity-title", tabindex: -1, autofocus: true }, ...title);
    element.replaceChildren(heading, h("p", {}, ...text), h("div", { class: "actions" }, ...choices));
    heading.focus();
  };
  const offerFreshStart = (isStudent: boolean) =>
    show(
      ["Start afresh?"],
      [
        "This browser has the progress and code of ",
        name(lastUser),
        ". Unless they are your own, start afresh. That code is then kept in the lab, under File, Earlier versions.",
      ],
      button("Start afresh", () => answer({ isStudent, startsAfresh: true }), { class: "primary" }),
      button("Keep the progress and code", () => answer({ isStudent })),
    );
  const same = button("Continue as ", () => (isLastUser ? answer({ isStudent: true }) : offerFreshStart(true)));
  same.append(name(student));
  show(
    ["Are you ", name(student), "?"],
    ["This browser was last used by ", name(lastUser), isLastUser ? "." : ", in another class."],
    same,
    button("I am someone else", () => offerFreshStart(false)),
    button("Do not join", () => answer(undefined), { class: "quiet" }),
  );
  element.addEventListener("close", () => answer(undefined));
  onKey(element, (event) => event.stopPropagation()); // the page behind it binds keys, too
  document.body.append(element);
  element.showModal();
}
