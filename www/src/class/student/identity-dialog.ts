// Asks who is at the computer, and whose work the browser has, when it joins a class and somebody has used it before.

import { button, h, onKey } from "../../ui/dom";
import { formatList } from "../../ui/labels";
import { lessons } from "../../ui/progress";
import { keepsOwnedWork, type Answer, type Arrival } from "./enrollment";
import { hasUnownedWork, unownedWork, type UnownedWork } from "./ownership";

const whereCodeGoes = "That code is then kept in the lab, under File, Earlier versions.";

/** `answer` gets undefined if the person does not want to join. */
export function askForIdentity(arrival: Arrival, answer: (given: Answer | undefined) => void): void {
  const { student, lastUser, isLastUser } = arrival;
  const element = h("dialog", { class: "class-identity", "aria-labelledby": "class-identity-title" });
  const name = (text: string) => h("bdi", { translate: "no" }, text);
  const decline = button("Do not join", () => answer(undefined), { class: "quiet" });
  const show = (title: (Node | string)[], text: (Node | string)[], ...choices: HTMLElement[]) => {
    // The heading has the focus, so that a stray Enter does not answer.
    const heading = h("h2", { id: "class-identity-title", tabindex: -1, autofocus: true }, ...title);
    element.replaceChildren(heading, h("p", {}, ...text), h("div", { class: "actions" }, ...choices));
    heading.focus();
  };
  const offerUnownedWork = (given: Answer) => {
    const keepsOwned = keepsOwnedWork(arrival, given);
    if (!hasUnownedWork(keepsOwned)) return answer(given);
    const work = unownedWork(keepsOwned);
    const consequence = work.code ? ` Otherwise the lab starts over. ${whereCodeGoes}` : "";
    show(
      ["Is this work yours?"],
      [`This browser does not know who did ${describe(work)}. If it is yours, your teacher will see it.${consequence}`],
      button("It is mine", () => answer({ ...given, claims: true })),
      lastUser
        ? button("It is not mine", () => answer(given))
        : button("Start afresh", () => answer({ ...given, startsAfresh: true })),
      decline,
    );
  };
  const offerFreshStart = (isStudent: boolean) =>
    show(
      ["Start afresh?"],
      [
        "This browser has the progress and code of ",
        name(lastUser),
        `. Unless they are your own, start afresh. ${whereCodeGoes}`,
        hasUnownedWork(false) ? " You can then claim the work that was done later." : "",
      ],
      button("Start afresh", () => offerUnownedWork({ isStudent, startsAfresh: true }), { class: "primary" }),
      button("Keep the progress and code", () => offerUnownedWork({ isStudent })),
    );
  const askWho = () => {
    const same = button("Continue as ", () =>
      isLastUser ? offerUnownedWork({ isStudent: true }) : offerFreshStart(true),
    );
    same.append(name(student));
    show(
      ["Are you ", name(student), "?"],
      ["This browser was last used by ", name(lastUser), isLastUser ? "." : ", in another class."],
      same,
      button("I am someone else", () => offerFreshStart(false)),
      decline,
    );
  };
  const begin = () => {
    element.showModal();
    if (lastUser) askWho();
    else offerUnownedWork({ isStudent: false });
  };
  // Escape is no answer, so it only leads back to the first question.
  element.addEventListener("close", begin);
  onKey(element, (event) => event.stopPropagation()); // the page behind it binds keys, too
  document.body.append(element);
  begin();
}

/** Returns "lessons 2 and 5, and the latest work in the lab". */
function describe({ lessons: finished, code }: UnownedWork): string {
  const positions = lessons.flatMap((id, i) => (finished.includes(id) ? [String(i + 1)] : []));
  const ofLessons = positions.length > 0 && `${positions.length > 1 ? "lessons" : "lesson"} ${formatList(positions)}`;
  return [ofLessons, code && "the latest work in the lab"].filter(Boolean).join(", and ");
}
