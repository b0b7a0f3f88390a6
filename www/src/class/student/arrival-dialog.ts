// Asks the questions of enrollment.ts: who is at the computer, whose the guest's work is, and which class is meant.

import { fullText } from "../../membership/entry";
import { guestId, people, type Person } from "../../membership/person";
import { button, h, onKey, say } from "../../ui/dom";
import { formatList } from "../../ui/labels";
import { countDone, hasWorkedInLab, lessons, progress } from "../../ui/progress";
import { at } from "../../ui/site";
import { codeOf, formatCode } from "../net/crypto";
import { arrive, asGuest, newcomer, nextQuestion, type Answers, type Invitation } from "./enrollment";
import { nameOf } from "./memberships";
import { SoleBox } from "./sole-box";

/** Asks what is not known about whoever has arrived, and stores the answers. Resolves when that is done. */
export function welcome(invitation?: Invitation): Promise<void> {
  return new Promise((resolve) => new ArrivalDialog(invitation, resolve).ask({}));
}

class ArrivalDialog {
  #element = h("dialog", { class: "class-identity", "aria-labelledby": "class-identity-title" });
  #error = h("p", { class: "refused", role: "alert" });
  #sole = new SoleBox();
  /** The names that the dialog lists at present, which another tab may change. */
  #listed: string | undefined;

  constructor(
    readonly invitation: Invitation | undefined,
    readonly done: () => void,
  ) {
    onKey(this.#element, (event) => event.stopPropagation()); // the page behind it binds keys, too
    addEventListener("storage", () => {
      if (this.#listed !== undefined && this.#listed !== namesOfPeople()) this.ask({});
    });
  }

  ask(answers: Answers): void {
    const question = nextQuestion(this.invitation, answers);
    const choice = (label: string, more: Answers) => button(label, () => this.ask({ ...answers, ...more }));
    this.#listed = question?.about === "who" ? namesOfPeople() : undefined;
    // Escape keeps the person's class. It answers no other question, so it leads back to the first one.
    this.#element.onclose = () => this.ask(question?.about === "class" ? { ...answers, joins: false } : {});
    if (!question) this.#finish(answers);
    else if (question.about === "who") this.#askWho(question.people);
    else if (question.about === "work") {
      this.#show(
        "Is this work yours?",
        h("p", {}, `A guest has left ${describeWork(guestId())} here. If that is yours, it counts as your progress.`),
        actions(
          choice("It is mine", { claims: true }),
          choice("It is not mine", { claims: false }),
          quiet(choice("Do not join", asGuest())),
        ),
      );
    } else {
      const [from, to] = [formatCode(question.from), formatCode(question.to)];
      this.#show(
        `Switch to class ${to}?`,
        h(
          "p",
          {},
          `You are in class ${from}. One class at a time gets your progress, including all that you have done so far.`,
        ),
        actions(choice(`Switch to ${to}`, { joins: true }), choice(`Stay in ${from}`, { joins: false })),
      );
    }
  }

  #askWho(offered: readonly Person[]): void {
    const code = this.invitation && codeOf(this.invitation.teacher);
    const answer = (who: string) => this.ask({ who, isSole: this.#sole.isTicked });
    const rows = offered
      .map((person) => ({ ...person, name: nameOf(person) }))
      .sort((a, b) => Number(b.code === code) - Number(a.code === code) || a.name.localeCompare(b.name))
      .map((person) => {
        const one = button("Continue as ", () => answer(person.id));
        one.append(h("b", { translate: "no", dir: "auto" }, person.name), " ", h("small", {}, detailsOf(person)));
        return h("li", {}, one);
      });
    const join = () => location.assign(at("join/"));
    this.#show(
      "Who is at this computer?",
      this.#sole.element,
      h("ul", {}, ...rows),
      actions(
        button("Someone new", code ? () => this.ask({ who: newcomer }) : join),
        quiet(button("Guest, without a class", () => this.ask(asGuest()))),
      ),
    );
  }

  #show(title: string, ...content: HTMLElement[]): void {
    // The heading has the focus, so that a stray Enter does not answer.
    const heading = h("h2", { id: "class-identity-title", tabindex: -1, autofocus: true }, title);
    this.#element.replaceChildren(heading, ...content, this.#error);
    if (!this.#element.isConnected) document.body.append(this.#element);
    if (!this.#element.open) this.#element.showModal();
    heading.focus();
  }

  #finish(answers: Answers): void {
    // Without a question, the page goes on with what it could not store, and says so itself.
    if (!arrive(this.invitation, answers) && this.#element.open) return say(this.#error, fullText);
    this.#element.onclose = null;
    this.#element.close();
    this.#element.remove();
    this.done();
  }
}

const namesOfPeople = () => people().map(nameOf).sort().join("\n");

const actions = (...buttons: HTMLElement[]) => h("div", { class: "actions" }, ...buttons);

function quiet(element: HTMLElement): HTMLElement {
  element.classList.add("quiet");
  return element;
}

/** Returns what tells namesakes apart. */
function detailsOf({ id, code, hasLeft, usedAt }: Person): string {
  const time = new Date(usedAt).toLocaleString([], {
    day: "numeric",
    month: "short",
    hour: "numeric",
    minute: "numeric",
  });
  const details = [hasLeft ? "no class" : `class ${formatCode(code)}`, `${countDone(progress(id))} done`];
  return [...details, ...(usedAt > 0 ? [`last here ${time}`] : [])].join(" · ");
}

/** Returns "lessons 2 and 5, and code in the lab". */
function describeWork(id: string): string {
  const finished = progress(id).lessons;
  const positions = lessons.flatMap((lesson, i) => (finished.includes(lesson) ? [String(i + 1)] : []));
  const ofLessons = positions.length > 0 && `${positions.length > 1 ? "lessons" : "lesson"} ${formatList(positions)}`;
  return [ofLessons, hasWorkedInLab(id) && "code in the lab"].filter(Boolean).join(", and ") || "some answers";
}
