// <tabraft-teaching> has the tools for a lecture: slow motion, partitions and Raft's optional rules, for all tabs of
// the room. Every tab's banner shows the active settings and a button that resets them.

import type { State, Teaching } from "../../client/api";
import { button, h } from "../../ui/dom";
import { ActionAnswer } from "./action-answer";
import { live } from "../live";
import { mayTimeOut, timeOutText, timeOutTitle } from "../time-out";
import { isTouring, storeStage } from "../tour";
import { at } from "../../ui/site";
import { membersOf } from "../../ui/labels";

const paces = [1, 10, 50];
const refinements = [
  ["preVote", "Pre-vote", "A server checks that it could win before it increments its term."],
  ["checkQuorum", "Check-quorum", "A leader steps down if it does not hear from a quorum."],
  ["stickiness", "Stickiness", "A server that hears from a leader ignores vote requests."],
] as const;

export class TeachingPanel extends HTMLElement {
  #answer = new ActionAnswer();
  #paces = paces.map((slow) =>
    this.#choice("radio", slow === 1 ? "off" : `×${slow}`, (on) => on && this.#teach({ slow })),
  );
  #refinements = refinements.map(([name, label, meaning]) => {
    const choice = this.#choice("checkbox", label, (on) => this.#teach({ [name]: on }));
    choice.element.append(h("small", {}, meaning));
    return choice;
  });
  #servers = h("ul");
  #listedIds = "";
  #stopped = h("p", { hidden: true }, "This server has stopped, so it does not know the room's settings.");

  connectedCallback(): void {
    this.hidden = true;
    this.setAttribute("role", "region");
    this.setAttribute("aria-labelledby", "teaching-title");
    this.append(
      h(
        "header",
        {},
        h("h2", { id: "teaching-title" }, "Teaching tools"),
        h("p", { class: "summary" }, "for all tabs"),
        button("✕", () => (this.hidden = true), { class: "quiet", "aria-label": "Close" }),
      ),
      this.#answer.element, // outside the scroller, so that it is in sight from every button
      h(
        "div",
        { class: "scroller" },
        this.#stopped,
        h("fieldset", { class: "paces" }, h("legend", {}, "Slow motion"), ...this.#paces.map((pace) => pace.element)),
        h("fieldset", {}, h("legend", {}, "Partition these servers from the rest"), this.#servers),
        h(
          "fieldset",
          {},
          h("legend", {}, "Turn a rule off to see why it is needed"),
          ...this.#refinements.map((choice) => choice.element),
        ),
        h("p", {}, "A class with lessons, a test and grades: ", h("a", { href: at("class/") }, "start one"), "."),
      ),
    );
    live.watch((state) => this.#draw(state));
  }

  /**
   * Opens or closes the teaching tools. If a server's details are covering them, it closes the details and shows the
   * tools.
   */
  toggle(): void {
    const details = document.querySelector<HTMLElement>("tabraft-details")!;
    this.hidden = !this.hidden && details.hidden;
    if (this.hidden) return;
    details.hidden = true;
    // The tour's instructions would contradict the teacher's, and its card takes the tools' space.
    if (isTouring()) storeStage("seen");
    live.redraw();
    if (live.state) this.#draw(live.state);
    this.scrollIntoView({ block: "nearest" });
  }

  #draw(state: State): void {
    if (this.hidden) return;
    const { teaching } = state,
      isStopped = state.role === "stopped";
    this.#stopped.hidden = !isStopped;
    for (const settings of this.querySelectorAll("fieldset")) settings.hidden = isStopped;
    this.#paces.forEach((pace, i) => {
      pace.input.checked = teaching.slow === paces[i];
    });
    this.#refinements.forEach((choice, i) => {
      choice.input.checked = teaching[refinements[i]![0]];
    });
    const members = membersOf(state);
    const listed = members.map((member) => member.id).join();
    if (listed !== this.#listedIds) {
      this.#listedIds = listed;
      this.#servers.replaceChildren(
        ...members.map((member) => {
          const side = this.#choice("checkbox", member.name, () => this.#partition());
          side.input.value = member.id;
          const timeOut = button("Time out now", () => this.#do(this.#timeOut(member.id)), { title: timeOutTitle });
          return h("li", {}, side.element, timeOut);
        }),
      );
    }
    this.#servers.querySelectorAll("button").forEach((timeOut, i) => {
      timeOut.disabled = !mayTimeOut(members[i]!, state);
    });
    const away = new Set(teaching.groups.slice(0, -1).flat());
    for (const input of this.#partitionBoxes()) {
      input.checked = away.has(input.value);
      input.disabled = members.length < 2;
    }
  }

  async #timeOut(id: string): Promise<void> {
    const why = timeOutText(id, live.state!);
    await live.api?.campaign(id);
    this.#answer.show(why);
  }

  #partitionBoxes(): HTMLInputElement[] {
    return [...this.#servers.querySelectorAll("input")];
  }

  /** Partitions the checked servers from the others. */
  #partition(): void {
    this.#do(
      live.api?.partition([
        this.#partitionBoxes()
          .filter((side) => side.checked)
          .map((side) => side.value),
      ]),
    );
  }

  #teach(change: Partial<Teaching>): void {
    this.#do(live.api?.teach(change));
  }

  #do(action: Promise<void> | undefined): void {
    this.#answer.show("");
    action?.catch((error: Error) => this.#answer.show(error.message)).finally(() => live.redraw());
  }

  /** Returns a checkbox or a radio button with a label. */
  #choice(
    type: "radio" | "checkbox",
    label: string,
    changed: (on: boolean) => void,
  ): { element: HTMLLabelElement; input: HTMLInputElement } {
    const input = h("input", { type, ...(type === "radio" && { name: "pace" }) });
    input.addEventListener("change", () => changed(input.checked));
    return { element: h("label", {}, input, h("span", {}, label)), input };
  }
}
