// <class-board> shows a row per student, with the current activity and a dot for each lesson, gap and test. Clicking a
// name opens a dialog to rename, merge or remove the student.

import { button, dialog, drawOnce, h, say, set } from "../ui/dom";
import { headline, isStuck, statusText, type Student } from "./board";
import type { Classroom } from "./classroom";

/** The lessons (by number), gaps and tests that a student can complete, in order. */
export interface Course {
  lessons: readonly number[];
  gaps: number;
  tests: readonly string[];
}

export class ClassBoard extends HTMLElement {
  #room!: Classroom;
  #headline = h("h2", { role: "status" });
  #rows = new Map<string, HTMLTableRowElement>();
  #body = h("tbody");
  #table = h(
    "table",
    {},
    h(
      "thead",
      {},
      h("tr", {}, ...["Name", "Now", "Lessons", "Gaps", "Tests"].map((title) => h("th", { scope: "col" }, title))),
    ),
    this.#body,
  );
  #removed = h("p", { class: "removed" });
  #dialog = dialog({ "aria-labelledby": "person-title" });

  begin(room: Classroom): void {
    this.#room = room;
    this.append(this.#headline, this.#table, this.#removed, this.#dialog);
  }

  draw(people: readonly Student[], course: Course): void {
    const now = Date.now();
    say(this.#headline, headline(people, now));
    this.#table.hidden = people.length === 0;
    this.#rows = new Map(people.map(({ id }) => [id, this.#rows.get(id) ?? h("tr")]));
    for (const person of people) this.#drawRow(this.#rows.get(person.id)!, person, now, course);
    const elements = [...this.#rows.values()];
    if (
      elements.some((element, i) => element !== this.#body.children[i]) ||
      elements.length !== this.#body.children.length
    )
      this.#body.replaceChildren(...elements);
    const { removed } = this.#room;
    this.#removed.hidden = removed.length === 0;
    drawOnce(this.#removed, removed, () => [
      "Removed: ",
      ...removed.flatMap(({ id, name }) => [
        `${name} `,
        button("Restore", () => this.#room.remove(id, false), { "aria-label": `Restore ${name}` }),
        " ",
      ]),
    ]);
  }

  #drawRow(row: HTMLTableRowElement, person: Student, now: number, course: Course): void {
    const { name, here } = person,
      { lessons, gaps, tests } = course,
      words = statusText(person, now, lessons);
    set(row, "data-here", here);
    set(row, "data-stuck", isStuck(person, now));
    drawOnce(row, [name, words, person.lessons, person.gaps, person.tests, course], () => [
      h(
        "th",
        { scope: "row" },
        button(name, () => this.#open(person), { class: "quiet", translate: "no" }),
      ),
      h("td", { class: "now" }, words),
      dots(
        "lessons",
        lessons.map((lesson) => person.lessons.includes(lesson)),
      ),
      dots(
        "gaps",
        Array.from({ length: gaps }, (_, i) => person.gaps.includes(i + 1)),
      ),
      dots(
        "tests",
        tests.map((test) => person.tests.includes(test)),
      ),
    ]);
  }

  /** Opens the dialog for a student. */
  #open({ id, name }: Student): void {
    const field = h("input", { type: "text", maxlength: 30, value: name, "aria-label": "Name", autocomplete: "off" });
    const others = this.#room.people.filter((one) => one.id !== id),
      same = h(
        "select",
        { "aria-label": "Merge with" },
        h("option", { value: "" }, "Merge with…"),
        ...others.map((one) => h("option", { value: one.id }, one.name)),
      );
    const form = h("form", { class: "actions" }, field, h("button", { type: "submit", class: "primary" }, "Rename"));
    const done = (what: () => void) => () => {
      this.#dialog.close();
      what();
    };
    form.addEventListener("submit", (event) => {
      event.preventDefault();
      done(() => this.#room.rename(id, field.value))();
    });
    same.addEventListener(
      "change",
      done(() => this.#room.mergeRows(id, same.value)),
    );
    this.#dialog.replaceChildren(
      h("h2", { id: "person-title" }, name),
      form,
      h("p", { hidden: others.length === 0 }, "If this student joined twice, merge the two rows:"),
      same,
      h(
        "div",
        { class: "actions" },
        button(
          "Remove from the class",
          done(() => this.#room.remove(id, true)),
          { class: "danger" },
        ),
        button("Close", () => this.#dialog.close()),
      ),
    );
    same.hidden = others.length === 0;
    this.#dialog.showModal();
  }
}

function dots(what: string, done: readonly boolean[]): HTMLElement {
  return h(
    "td",
    { class: `dots ${what}` },
    h(
      "span",
      { role: "img", "aria-label": `${done.filter((one) => one).length} of ${done.length} ${what}` },
      ...done.map((one) => h("i", { "data-on": one })),
    ),
  );
}
