// <class-board> shows who needs help and with what, and below that a row per student with three counts. Clicking a name
// opens the student's details.

import { button, drawOnce, h, say, set } from "../../ui/dom";
import { count } from "../../ui/labels";
import type { Activities } from "./activities";
import type { Student } from "../model/board";
import type { Course } from "../model/course";
import { headline, isStuck, needsHelp, problemsOf, statusText, type Problem } from "../model/help";
import { countsNote, courseInUse, isWaiting, scoresOf, type Score } from "../model/standing";
import { StudentDialog } from "./student-dialog";

/** The cards show this many problems, and share this many names. The students' rows have the rest. */
const maxProblems = 4;
const maxNames = 12;

export class ClassBoard extends HTMLElement {
  #activities!: Activities;
  #showRun!: (rule: string) => void;
  #headline = h("h2");
  #problems = h("ul", { class: "problems", "aria-label": "Who needs help" });
  #moreProblems = h("p", { class: "summary" });
  #rows = new Map<string, HTMLTableRowElement>();
  #body = h("tbody");
  #table = h(
    "table",
    { "aria-label": "Students" },
    h(
      "thead",
      {},
      h("tr", {}, ...["Name", "Now", "Lessons", "Gaps", "Tests"].map((title) => h("th", { scope: "col" }, title))),
    ),
    this.#body,
  );
  #countsNote = h("p", { class: "summary" });
  #removed = h("p", { class: "removed" });
  #dialog!: StudentDialog;

  /** `showRun` puts a run that violated a rule on the projector. */
  begin(activities: Activities, showRun: (rule: string) => void): void {
    this.#activities = activities;
    this.#showRun = showRun;
    this.#dialog = new StudentDialog(activities);
    this.append(
      h("div", { role: "status" }, this.#headline),
      this.#problems,
      this.#moreProblems,
      h("div", { class: "rows" }, this.#table, this.#countsNote, this.#removed),
      this.#dialog.element,
    );
  }

  draw(): void {
    const { room, course, rules } = this.#activities;
    const { people } = room;
    const now = Date.now();
    say(this.#headline, headline(people, course, now));
    this.#drawProblems(problemsOf(people, course, rules, now));
    const counted = courseInUse(course, people);
    this.#drawTable(people, counted, now);
    say(this.#countsNote, people.length > 0 ? countsNote(course, counted) : "");
    this.#drawRemoved();
    this.#dialog.draw();
  }

  #drawProblems(problems: readonly Problem[]): void {
    const shown = problems.slice(0, maxProblems);
    const others = problems.slice(maxProblems).flatMap(({ students }) => students).length;
    this.#problems.hidden = shown.length === 0;
    drawOnce(this.#problems, shown, () =>
      shown.map((problem) => this.#card(problem, Math.floor(maxNames / shown.length))),
    );
    say(
      this.#moreProblems,
      others > 0 ? `The list below marks ${count(others, "more student")} with other problems.` : "",
    );
  }

  #card({ title, why, rule, students }: Problem, most: number): HTMLElement {
    const names = students.slice(0, most).map(({ id, name, waited }) => {
      const element = button("", () => this.#dialog.open(id));
      element.append(h("span", { translate: "no" }, name), waited && ` · ${waited}`);
      return element;
    });
    const more = students.length > most ? [h("span", {}, `and ${students.length - most} more`)] : [];
    const project = button("Show on the projector", () => this.#showRun(rule), {
      class: "quiet project",
      title: "Shows a run with this mistake, without a name",
      hidden: rule === "",
    });
    return h(
      "li",
      { "data-stuck": students.some(({ waited }) => waited !== "") },
      h("h3", {}, title),
      h("p", { title: why }, why),
      h("div", { class: "actions" }, ...names, ...more, project),
    );
  }

  #drawTable(people: readonly Student[], course: Course, now: number): void {
    this.#table.hidden = people.length === 0;
    this.#rows = new Map(people.map(({ id }) => [id, this.#rows.get(id) ?? h("tr")]));
    for (const person of people) this.#drawRow(this.#rows.get(person.id)!, person, course, now);
    const rows = [...this.#rows.values()];
    const { children } = this.#body;
    if (rows.length !== children.length || rows.some((row, i) => row !== children[i]))
      this.#body.replaceChildren(...rows);
  }

  #drawRow(row: HTMLTableRowElement, person: Student, course: Course, now: number): void {
    const status = statusText(person, course, now);
    const scores = scoresOf(person, course);
    set(row, "data-state", stateOf(person, course, now));
    drawOnce(row, [person.name, status, scores], () => [
      h(
        "th",
        { scope: "row" },
        button(person.name, () => this.#dialog.open(person.id), { class: "quiet", translate: "no", title: "Details" }),
      ),
      h("td", { class: "status" }, status),
      scoreCell(scores.lessons, "lessons"),
      scoreCell(scores.gaps, "gaps"),
      scoreCell(scores.tests, "tests"),
    ]);
  }

  #drawRemoved(): void {
    const { room } = this.#activities;
    const { removed } = room;
    this.#removed.hidden = removed.length === 0;
    drawOnce(this.#removed, removed, () => [
      "Removed: ",
      ...removed.flatMap(({ id, name }) => [
        `${name} `,
        button("Restore", () => room.remove(id, false), { "aria-label": `Restore ${name}` }),
        " ",
      ]),
    ]);
  }
}

function stateOf(person: Student, course: Course, now: number): string {
  if (!person.here) return "away";
  if (person.lacksLaptop) return "excused";
  if (isStuck(person, course, now)) return "stuck";
  if (needsHelp(person, course, now)) return "failing";
  return isWaiting(person, course) ? "finished" : "working";
}

/** The unit appears only on a phone, where the table has no column headings. */
function scoreCell({ done, of }: Score, unit: string): HTMLElement {
  return h(
    "td",
    { class: "score", "data-none": done === 0 },
    h("b", {}, String(done)),
    ` of ${of}`,
    h("span", { class: "unit" }, ` ${unit}`),
  );
}
