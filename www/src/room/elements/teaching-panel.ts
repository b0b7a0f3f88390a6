// <tabraft-teaching> has the tools for a lecture. They change time, the network and Raft itself for
// all tabs of the room. The banner of every tab shows what was changed, and has a button to end it.

import type { State, Teaching } from "../../client/api";
import { button, h, say } from "../../ui/dom";
import { live } from "../live";
import { at } from "../../ui/site";
import { membersOf } from "../../ui/labels";

const paces = [1, 10, 50];
const refinements = [
  ["preVote", "Pre-vote", "Before a server raises its term, it asks whether it could win."],
  ["checkQuorum", "Check-quorum", "A leader that no majority answers steps down."],
  ["stickiness", "Stickiness", "A server that hears a leader gives its vote to nobody else."],
] as const;

export class TeachingPanel extends HTMLElement {
  #trouble = h("p", { class: "trouble", role: "alert" });
  #paces = paces.map((slow) =>
    this.#choice("radio", slow === 1 ? "off" : `×${slow}`, (on) => on && this.#teach({ slow })),
  );
  #refinements = refinements.map(([name, label, meaning]) => {
    const choice = this.#choice("checkbox", label, (on) => this.#teach({ [name]: on }));
    choice.element.append(h("small", {}, meaning));
    return choice;
  });
  #servers = h("ul");
  #listed = "";

  connectedCallback(): void {
    this.hidden = true;
    this.setAttribute("role", "region");
    this.setAttribute("aria-labelledby", "teaching-title");
    this.append(
      h(
        "header",
        {},
        h("h2", { id: "teaching-title" }, "Teach"),
        h("p", { class: "summary" }, "for all tabs of the room"),
        button("✕", () => this.toggle(), { class: "quiet", "aria-label": "Close" }),
      ),
      h(
        "div",
        { class: "scroller" },
        this.#trouble,
        h("fieldset", { class: "paces" }, h("legend", {}, "Slow motion"), ...this.#paces.map((pace) => pace.element)),
        h("fieldset", {}, h("legend", {}, "Tick the servers to cut off"), this.#servers),
        h(
          "fieldset",
          {},
          h("legend", {}, "Untick a rule to see what it is for"),
          ...this.#refinements.map((choice) => choice.element),
        ),
        h("p", {}, "A class with lessons, a test and marks: ", h("a", { href: at("class/") }, "start one"), "."),
      ),
    );
    live.watch((state) => this.#draw(state));
  }

  /** Opens or closes the tools. */
  toggle(): void {
    this.hidden = !this.hidden;
    if (live.state) this.#draw(live.state);
  }

  #draw(state: State): void {
    if (this.hidden) return;
    const { teaching } = state;
    this.#paces.forEach((pace, i) => {
      pace.input.checked = teaching.slow === paces[i];
    });
    this.#refinements.forEach((choice, i) => {
      choice.input.checked = teaching[refinements[i]![0]];
    });
    const members = membersOf(state);
    const listed = members.map((member) => member.id).join();
    if (listed !== this.#listed) {
      this.#listed = listed;
      this.#servers.replaceChildren(
        ...members.map((member) => {
          const side = this.#choice("checkbox", member.name, () => this.#part());
          side.input.value = member.id;
          return h(
            "li",
            {},
            side.element,
            button("Start election", () => this.#do(live.api?.campaign(member.id)), {
              title: `${member.name} waits no longer for the leader, and asks for votes`,
            }),
          );
        }),
      );
    }
    const away = new Set(teaching.groups.slice(0, -1).flat());
    for (const input of this.#sides()) input.checked = away.has(input.value);
  }

  #sides(): HTMLInputElement[] {
    return [...this.#servers.querySelectorAll("input")];
  }

  /** Separates the servers that are ticked from the others. */
  #part(): void {
    this.#do(
      live.api?.partition([
        this.#sides()
          .filter((side) => side.checked)
          .map((side) => side.value),
      ]),
    );
  }

  #teach(change: Partial<Teaching>): void {
    this.#do(live.api?.teach(change));
  }

  #do(action: Promise<void> | undefined): void {
    say(this.#trouble, "");
    action?.catch((error: Error) => say(this.#trouble, error.message)).finally(() => live.stale());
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
